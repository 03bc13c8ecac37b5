// Package columnar defines what winnow needs from a file format that stores typed columns in groups of rows, and has
// the code that such formats share. Scans, inference and the optimizer use only these interfaces.
//
// Read Format first, then File and Reader.
package columnar

import (
	"github.com/apache/arrow/go/v15/arrow"
)

// File is a file whose footer has been read. It may be used by several goroutines.
type File interface {
	// Columns returns the columns as a table would declare them: with names in lower case, and with types that can
	// represent all values.
	Columns() []arrow.Field
	// Names returns the names of Columns, and is cheaper.
	Names() []string
	// Stored returns the type of column i, with void for the leaves that have no type and contain only NULL. Columns
	// reports them as strings.
	Stored(i int) arrow.DataType
	// Nameless reports whether the writer made up the names, so that columns can only be matched by position.
	Nameless() bool
	// Named returns a copy whose leading columns have the given names. The other columns are dropped.
	Named(names []string) File

	// Rows returns the number of rows.
	Rows() int64
	// Groups returns the row groups that begin between two offsets. Groups are numbered from 0 in the order of the rows.
	Groups(from, to int64) []int
	// GroupRows returns the number of rows in group g.
	GroupRows(g int) int64
	// Bounds returns the statistics of column c in group g, in the type of c.
	Bounds(g int, c Column, cast Cast) Bounds
	// MayContain returns false if a Bloom filter shows that c has none of the values in group g. It makes small reads.
	MayContain(src Source, g int, c Column, values arrow.Array) bool
	// Distinct estimates the number of distinct values of c in the file. It returns 0 if that is unknown.
	Distinct(c Column) int64

	// Directory returns the bytes that Sections reads for group g. It is empty if the footer suffices.
	Directory(g int) Section
	// Sections returns, for each column in want, the bytes that a Reader may request in some groups.
	Sections(src Source, groups []int, want []Column, opts Options) ([][]Section, error)

	// Memory returns about how many bytes the File takes.
	Memory() int64
	// NewReader returns a reader of the columns in want. A column that the file lacks is NULL. It fails if the values
	// of a column cannot be read as the wanted type.
	NewReader(src Source, want []Column, opts Options) (Reader, error)
}

// Column is a column of a table: its name in lower case and its type.
type Column struct {
	Name string
	Type arrow.DataType
	// Fields are the needed fields of a struct, as paths of names in lower case joined by dots. The other fields are NULL. If Fields is nil, all are
	// needed.
	Fields []string
	// FromMetadata says that the metadata of a table format gives the type, so the user cannot declare another.
	FromMetadata bool
}

// RowNumbers is the column in which pandas stores the numbers of the rows.
const RowNumbers = "__index_level_0__"
