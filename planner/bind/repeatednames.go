package bind

import (
	"strconv"

	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// repetition says whether later columns of a subquery had the name of a column too.
type repetition uint8

const (
	notRepeated     repetition = iota
	repeatedByQuery            // as by the star of a join, where the columns are often equal
	repeatedInList             // as in t(a, a)
)

// unlike makes the column names of a subquery unique by renaming each column that has the same name as an earlier one.
// As in Hive, the new name is _col followed by the position. listed has the names from lists of aliases.
func unlike(cols []column, listed []ast.Ident) {
	first, inList := map[string]int{}, map[string]int{}
	for _, name := range listed {
		inList[name.Name]++
	}
	for i := range cols {
		if k, seen := first[cols[i].Name]; seen {
			cols[k].repeated = repeatedByQuery
			if inList[cols[i].Name] > 1 {
				cols[k].repeated = repeatedInList
			}
			cols[i].Name, cols[i].Title = "_col"+strconv.Itoa(i), ""
		}
		first[cols[i].Name] = i
	}
}

// listedAliases returns the list of aliases that follows q, or without one, the lists with which q names its columns.
func listedAliases(following []ast.Ident, q *ast.Query) (names []ast.Ident) {
	if len(following) > 0 || q == nil { // the rows of a recursive step have no query
		return following
	}
	switch body := q.Body.(type) {
	case *ast.Values:
		return body.Columns
	case *ast.Select:
		for _, it := range body.Items {
			names = append(names, it.Aliases...)
		}
	}
	return names
}

// checkRepeated refuses or warns of a reference to c by a name that other columns had too. Views are exempt, because
// their stars are stored as names.
func (b *binder) checkRepeated(c column, at diag.Span) error {
	switch {
	case !b.ownText():
	case c.repeated == repeatedInList:
		return diag.At(at, diag.Unknown, "%q is ambiguous: the list of aliases has it more than once", c.Name).
			WithHint("give each column its own name")
	case c.repeated == repeatedByQuery:
		b.warnAmbiguous(c.Name, "the first column of the subquery with that name")
	}
	return nil
}

func (b *binder) warnAmbiguous(name, meaning string) {
	if b.ownText() {
		b.warn(warning.SuspiciousSQL.Newf("%q is ambiguous, and is taken as %s: give each its own name", name, meaning))
	}
}
