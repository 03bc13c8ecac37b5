package catalog

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/winnowdb/winnow/proto/diag"
)

// Write represents a statement that writes, replaces or moves files. Each file that it creates has the write's Name in its file name. The files become
// visible when Apply commits the write.
type Write struct {
	Name   string // the tag of the catalog and a random ID; see NewWrite
	Seen   uint64 // version of the snapshot that the statement uses
	Folder string // temporary folder, removed at the end of the write
	Access Access
	Files  []string // paths of its new files
	// Export is set if the statement only writes to folders by path. Other programs read those folders, so the files that it replaces are moved out
	// immediately.
	Export bool
	User   string // the authenticated user, if the statement writes to a folder by path
	// Roots are the folders of the tables and exports outside the warehouse whose files it changes.
	Roots   []string
	Version uint64 // of the catalog after its commit; set by Apply
}

// FilePrefix is the first part of the names of files that winnow writes.
const FilePrefix = "part-"

// MergedMark takes the place of FilePrefix in a merged file. It follows the start of the sources' names, which patterns
// and layouts depend on.
const MergedMark = "merged-"

// A write ID consists of idMark, the catalog version of the write's snapshot, and random bits. The version and the random bits are written in base 32.
// The version makes files sort in the order in which they were written. The random bits distinguish the writes of a catalog from the writes of its
// copies.
const (
	idMark        = "w"
	versionDigits = 7
	randomDigits  = 8
	idLength      = len(idMark) + versionDigits + randomDigits
)

// NewWrite returns a Write with a new name. tag identifies the catalog, seen is the version of the statement's snapshot, and random supplies the random
// bits of the ID.
func NewWrite(tag string, seen, random uint64) *Write {
	digits := func(n uint64, width int) string {
		return fmt.Sprintf("%0*s", width, strconv.FormatUint(n%(1<<(5*width)), 32))
	}
	return &Write{Name: tag + "-" + idMark + digits(seen, versionDigits) + digits(random, randomDigits), Seen: seen}
}

// appendBit is the first of the random bits. It is set in the ID of a write that only adds files.
const appendBit = 1 << (5*randomDigits - 1)

// WriteBits returns the random bits for NewWrite, so that OnlyAppends reports appends.
func WriteBits(random uint64, appends bool) uint64 {
	if appends {
		return random | appendBit
	}
	return random &^ appendBit
}

// OnlyAppends reports whether the named write replaces no files. The result is arbitrary for writes up to version 0.2.0.
func OnlyAppends(write string) bool {
	name, _ := ParseWrite(write)
	return name.Number&appendBit != 0
}

// WriteName is the parsed name of a write.
type WriteName struct {
	Tag    string
	ID     string // "" for a write of catalog format 2, which has only a number
	Number uint64 // the random bits of ID, or that number
}

// ParseWrite parses the name of a write.
func ParseWrite(name string) (w WriteName, ok bool) {
	tag, id, _ := strings.Cut(name, "-")
	if len(id) == idLength && strings.HasPrefix(id, idMark) {
		n, err := strconv.ParseUint(id[idLength-randomDigits:], 32, 64)
		return WriteName{tag, id, n}, err == nil
	}
	n, err := strconv.ParseUint(id, 10, 64)
	return WriteName{Tag: tag, Number: n}, err == nil
}

// WriteOf returns the name of the write that created the file at p, or "" if the file is not named like the file of a write.
func WriteOf(p string) string {
	_, write, _ := SplitName(p)
	return write
}

// SplitName returns the write in the name of the file at p, and the text before and after it, without FilePrefix or
// MergedMark. A name without a write is all rest.
func SplitName(p string) (start, write, rest string) {
	name := p[strings.LastIndexByte(p, '/')+1:]
	if at := strings.LastIndex(name, MergedMark); at >= 0 {
		write, rest = CutWrite(name[at+len(MergedMark):])
		if w, _ := ParseWrite(write); w.ID != "" {
			return name[:at], write, rest
		}
	}
	if after, ok := strings.CutPrefix(name, FilePrefix); ok {
		if write, rest = CutWrite(after); write != "" {
			return "", write, rest
		}
	}
	return "", "", name
}

// IsMerged reports whether the file at p has a MergedMark, and so has rows that were in the table before.
func IsMerged(p string) bool {
	start, write, _ := SplitName(p)
	return write != "" && strings.HasPrefix(p[strings.LastIndexByte(p, '/')+1:], start+MergedMark)
}

// CutWrite splits s into a leading write name and the text after the hyphen that follows the name. If s does not begin with a write name, it returns ""
// and s.
func CutWrite(s string) (name, rest string) {
	tag, rest, _ := strings.Cut(s, "-")
	id, rest, ok := strings.Cut(rest, "-")
	if !ok {
		return "", s
	}
	name = s[:len(tag)+1+len(id)]
	if _, ok := ParseWrite(name); !ok {
		return "", s
	}
	return name, rest
}

// Bare returns what follows the write in the name of the file at p, or the whole name if it has none.
func Bare(p string) string {
	_, _, rest := SplitName(path.Base(p))
	return rest
}

// Access lists the folders that a write uses. The commit fails if the write is not serializable with a concurrent write that has already committed.
type Access struct {
	Read     []string `json:",omitempty"` // its queries read these, and the folders below
	Added    []string `json:",omitempty"` // it adds files
	Replaced []string `json:",omitempty"` // it replaces the files that it has seen
	Moved    []string `json:",omitempty"` // it drops, renames or reformats what is in these and below
}

// Conflict returns an error if two writes conflict. The receiver describes the write that is about to commit. The argument describes another write,
// which committed after the receiver's write took its snapshot.
func (a Access) Conflict(earlier Access) error {
	mine, theirs := slices.Concat(a.Added, a.Replaced, a.Moved), slices.Concat(earlier.Added, earlier.Replaced, earlier.Moved)
	conflict := func(what, folder string) error {
		return diag.Errorf(diag.Conflict, "write conflict: another statement has %s %s since this one began", what, folder).
			WithHint("nothing was written: run the statement again if you still need it")
	}
	if folder := common(a.Replaced, earlier.Replaced, false); folder != "" {
		return conflict("replaced the files of", folder)
	}
	if folder := common(a.Moved, theirs, true); folder != "" {
		return conflict("written to", folder)
	}
	if folder := common(earlier.Moved, mine, true); folder != "" {
		return conflict("dropped, moved or altered", folder)
	}
	// a did not see the other write's rows, so it must be serialized first. That is impossible if the other write would have read or replaced the rows
	// of a.
	missed := cmp.Or(common(a.Read, theirs, true), common(a.Replaced, earlier.Added, false))
	if missed != "" && (common(earlier.Read, mine, true) != "" || common(earlier.Replaced, a.Added, false) != "") {
		return conflict("written to", missed)
	}
	return nil
}

// common returns a folder that appears in both lists, or "" if there is none. If the last argument is true, a folder in the second list also matches if
// it is a descendant of a folder in the first.
func common(set, folders []string, below bool) string {
	if len(set) == 0 {
		return ""
	}
	has := make(map[string]bool, len(set))
	for _, f := range set {
		has[Canonical(f)] = true
	}
	for _, f := range folders {
		for at := Canonical(f); at != ""; at = at[:max(0, strings.LastIndexByte(at, '/'))] {
			if has[at] {
				return f
			}
			if !below {
				break
			}
		}
	}
	return ""
}
