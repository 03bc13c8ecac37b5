package sharedindex

import (
	"fmt"
	"math/rand/v2"
	"strings"

	"github.com/zeebo/xxh3"
)

// Format is the version of the hashes that all releases share, in the cache too, and of the segments of entries.
const Format = 1

// termsFormat is the version of the segments of terms.
const termsFormat = 2

// rangesFormat is the version of the segments of key ranges.
const rangesFormat = 3

// name is what the name of a segment says.
type name struct {
	format   int
	kind     Kind
	root     uint64 // a hash of the folder of the table that has written it
	owner    uint64 // a hash of Place.Files of that table
	from, to int64  // the union of Key.Span
	head     int64  // the length of its directory or head
	unique   uint64 // random, apart from a tag
}

// The first 16 bits of name.unique can tell how the entries of a segment were chosen. That only guides merges, so it
// does no harm if a random number looks like a tag.
const (
	tagShift  = 48
	noTag     = 0
	sortedTag = 0x5071 // they follow each other in time, and none exceeds longSeconds
	longTag   = 0x5072 // all exceed longSeconds
)

func (n name) tag() uint64 { return n.unique >> tagShift }

const namePattern = "_%d_%x_%x_%x_%d_%d_%d_%x"

func (n name) String() string {
	return fmt.Sprintf(namePattern, n.format, n.kind[:], n.root, n.owner, n.from, n.to, n.head, n.unique)
}

// parseName returns false for a file that is not a segment of a known format.
func parseName(text string) (n name, ok bool) {
	spaced := func(s string) string { return strings.ReplaceAll(s, "_", " ") }
	var kind []byte
	_, err := fmt.Sscanf(spaced(text), spaced(namePattern),
		&n.format, &kind, &n.root, &n.owner, &n.from, &n.to, &n.head, &n.unique)
	copy(n.kind[:], kind)
	isKnown := n.format == Format || n.format == termsFormat || n.format == rangesFormat
	return n, err == nil && isKnown && n.String() == text
}

// newName names a segment whose directory or head has contents of the given length.
func (x *Index) newName(format int, kind Kind, span Span, head int) name {
	return name{format, kind, x.root, x.owner, span.From, span.To, int64(head) + checksumBytes, rand.Uint64()}
}

// mayKnow reports whether the name of f allows it to have an entry for key.
func (f *segmentFile) mayKnow(key Key) bool {
	return key.From >= f.from && key.To <= f.to && f.hasFolderOf(key.Path)
}

func (f *segmentFile) hasFolderOf(path string) bool { return f.root == f.index.root || f.isAbove(path) }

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
