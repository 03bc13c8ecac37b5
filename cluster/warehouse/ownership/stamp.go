package ownership

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// A job that begins with an empty warehouse has no record of its earlier output, and a lifecycle rule can expire the
// label of a folder. So the name of a data file has a stamp, which says for which table it was written, and lasts
// exactly as long as its rows. The field of the name that follows the write consists of:
//
//   - the number of the target within its statement;
//   - the fingerprints of the sources of LOAD DATA, with 14 digits each;
//   - a ManagedStamp or an ExternalStamp; managed tables have none inside the warehouse, or up to version 0.3.0;
//   - ForeignMark, in some merged or moved files.

// ForeignMark follows the stamp in the name of a merged or moved file whose sources were not all written for its table.
const ForeignMark = "x"

// ExternalStamp returns the stamp for an external table or a table in a metastore. It depends on the location, so that
// a copy of a file in another table does not match.
func ExternalStamp(name, location string) string {
	sum := sha256.Sum256([]byte(name + "\x00" + new(catalog.Resolver).Folder(location)))
	return fmt.Sprintf("t%x", sum[:4])
}

// ExportStamp returns the stamp for the files that are written to a folder by its path.
func ExportStamp(folder string) string { return ExternalStamp("export", folder) }

// ManagedStamp returns the stamp for a managed table with the given full name, whose folder can move. It is decimal,
// so that version 0.3.0 takes it for a part of the target's number, and still finds the files of earlier runs.
func ManagedStamp(table string) string {
	sum := sha256.Sum256([]byte(table))
	return fmt.Sprintf("%09d", binary.BigEndian.Uint64(sum[:])%1e9)
}

var targetField = lazyregexp.New(`^(?:\d(?:\d{14})+|\d{1,5})(\d{9}|t[0-9a-f]{8})?(` + ForeignMark + `)?-`)

// Marks are what the name of a data file says about the origin of its rows.
type Marks struct {
	Stamp       string
	ForeignRows bool // the name has ForeignMark
}

// MarksOf reads the name of a file. The files of other programs have no marks.
func MarksOf(file string) Marks {
	_, write, rest := catalog.SplitName(file)
	match := targetField().FindStringSubmatch(rest)
	if write == "" || match == nil {
		return Marks{}
	}
	return Marks{Stamp: match[1], ForeignRows: match[2] != ""}
}

// ForManaged reports whether winnow wrote a file for any managed table of any warehouse. Up to version 0.1.0, all its
// files had such names.
func ForManaged(file string) bool {
	return ByWinnow(file) && !strings.HasPrefix(MarksOf(file).Stamp, "t")
}

// numberedWrite matches the files of catalog formats 1 and 2, which were named after a query and after a numbered
// write. A number alone could be part of Spark's UUID.
var numberedWrite = lazyregexp.New(`(^|/)part-(\d{8}_\d{6}_\d+\.\d+(-\d+){3}|[a-z0-9]{6}(-\d+){5})-\d{5}[^/]*$`)

// ByWinnow reports whether a file has the name that a write gave it.
func ByWinnow(file string) bool {
	write, _ := catalog.ParseWrite(catalog.WriteOf(file))
	return write.ID != "" || (write.Tag != "" && numberedWrite().MatchString(file))
}

// stampsOf returns the stamps of all names that the managed table t has had in its folder.
func stampsOf(t *catalog.Table) (stamps []string) {
	for _, name := range t.NamesInFolder() {
		stamps = append(stamps, ManagedStamp(name))
	}
	return stamps
}

// MatchStamps is like MatchLabel for a folder without a label, given its files.
func MatchStamps(files []connectors.Object, t *catalog.Table) Match {
	match, stamps := Unlabeled, stampsOf(t)
	for _, f := range files {
		stamp := MarksOf(f.Path).Stamp
		if slices.Contains(stamps, stamp) {
			match = SameName
		} else if stamp != "" && ForManaged(f.Path) {
			return OtherName
		}
	}
	return match
}
