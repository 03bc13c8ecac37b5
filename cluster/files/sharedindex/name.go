package sharedindex

import (
	"fmt"
	"strings"

	"github.com/zeebo/xxh3"
)

// Format is the version of segments, and of the hashes in the word filters that all releases share.
const Format = 1

// name is what the name of a segment says.
type name struct {
	kind     Kind
	root     uint64 // a hash of the folder of the table that has written it
	owner    uint64 // a hash of Place.Files of that table
	from, to int64  // the union of Key.Span
	head     int64  // the length of its directory
	unique   uint64
}

const namePattern = "_%d_%x_%x_%x_%d_%d_%d_%x"

func (n name) String() string {
	return fmt.Sprintf(namePattern, Format, n.kind[:], n.root, n.owner, n.from, n.to, n.head, n.unique)
}

// parseName returns false for a file that is not a segment of this Format.
func parseName(text string) (n name, ok bool) {
	spaced := strings.NewReplacer("_", " ").Replace
	var format int
	var kind []byte
	_, err := fmt.Sscanf(spaced(text), spaced(namePattern),
		&format, &kind, &n.root, &n.owner, &n.from, &n.to, &n.head, &n.unique)
	copy(n.kind[:], kind)
	return n, err == nil && n.String() == text
}

func rootOf(folder string) uint64 { return xxh3.HashString(strings.TrimSuffix(folder, "/")) }

// isAbove reports whether the root of n is path or one of its folders.
func (n name) isAbove(path string) bool {
	for end := len(path); end > 0; end = strings.LastIndexByte(path[:end], '/') {
		if rootOf(path[:end]) == n.root {
			return true
		}
	}
	return false
}
