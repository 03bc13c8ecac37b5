package columnar

import "io"

// Piece is a file that can become a part of a larger one.
type Piece interface {
	// Kind is equal for the pieces that can share a file.
	Kind() string
	// NewJoiner begins a file for pieces of this kind.
	NewJoiner(w io.Writer) (Joiner, error)
}

// Joiner writes a file that consists of pieces.
type Joiner interface {
	// Add appends p, and reports whether the file has room for more.
	Add(p Piece) (more bool, err error)
	// Close writes the end of the file.
	Close() error
}
