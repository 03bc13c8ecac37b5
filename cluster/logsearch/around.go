package logsearch

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
)

// Context is how many records of its file are shown before and after a match. It takes two queries: Places finds the blocks of files that have
// matches, and Around numbers the records in and beside these blocks only.
type Context struct{ Before, After int }

// reach returns the size of a block in bytes. A neighbour that begins further from the match is not shown.
func (c Context) reach() int64 { return int64(max(c.Before, c.After)/100+1) << 20 }

// Place is a block of a file with matches.
type Place struct {
	Source, Path, Partition string
	Block                   int64
}

// Places returns the query for the places of the selected records. Its columns are the fields of Place, and the number of matches.
func (s Search) Places(tables []*Table, c Context) (string, error) {
	for _, t := range tables {
		if !t.Records {
			return "", diag.Errorf(diag.Unsupported, "cannot show context lines for %s: it is not a table of text files, or you may read only some of its values", t.Name)
		}
	}
	return s.union(tables, func(t *Table, condition string) string {
		block := fmt.Sprintf("`$offset` div %d", c.reach())
		return fmt.Sprintf("select %s, `$path`, `$partition`, %s, count(*) from %s where %s group by `$path`, `$partition`, %[2]s", t.Quote(t.Name), block, t.From, condition)
	})
}

// Around returns the query for the selected records at some places, and for their neighbours whether they are selected or not. It has the columns of
// Records, and then matches (boolean) and run: a number that is the same for records of a file that follow each other. Runs are in the order of the
// times of their first matches. places is not empty.
func (s Search) Around(tables []*Table, places []Place, c Context) (string, error) {
	of := map[string][]Place{}
	for _, p := range places {
		of[p.Source] = append(of[p.Source], p)
	}
	tables = slices.DeleteFunc(slices.Clone(tables), func(t *Table) bool { return of[t.Name] == nil })
	sql, err := s.union(tables, func(t *Table, condition string) string {
		return fmt.Sprintf("select %s, coalesce(%s, false) as `matches` from %s where %s", t.recordColumns(), condition, t.From, t.near(of[t.Name], c))
	})
	const file, match = "partition by `source`, `path` order by `offset`", "case when `matches` then `offset` end"
	sql = fmt.Sprintf("select *, row_number() over (%[1]s) as `n`,\n"+
		"  max(%[2]s) over (%[1]s rows between %[3]d preceding and current row) as `last`,\n"+
		"  min(%[2]s) over (%[1]s rows between current row and %[4]d following) as `next` from (\n%[5]s\n) candidates", file, match, c.After, c.Before, sql)
	sql = fmt.Sprintf("select *, `n` - row_number() over (%s) as `run` from (\n%s\n) numbered where `offset` - `last` <= %d or `next` - `offset` <= %[3]d", file, sql, c.reach())
	return "select `time`, `source`, `path`, `offset`, `text`, `matches`, `run` from (\n" + sql + "\n) shown\n" +
		"order by min(case when `matches` then `instant` end) over (partition by `source`, `path`, `run`) nulls last, `source`, `changed`, `path`, `offset`", err
}

// mostListed is the length of the longest list of values in a condition. Longer ones are left out, which only costs time.
const mostListed = 5000

// near returns a condition that is true for the records in and beside some blocks, and prunes partitions and files.
func (t *Table) near(places []Place, c Context) string {
	values := map[string]map[string]bool{}
	add := func(x, value string) {
		if values[x] == nil {
			values[x] = map[string]bool{}
		}
		values[x][value] = true
	}
	for _, p := range places {
		add("`$path`", t.Quote(p.Path))
		for _, block := range []int64{max(0, p.Block-1), p.Block, p.Block + 1} {
			add(fmt.Sprintf("`$offset` div %d", c.reach()), strconv.FormatInt(block, 10))
		}
		keys := strings.Split(p.Partition, "/")
		for i, v := range catalog.ParsePartitionName(p.Partition) {
			key, _, _ := strings.Cut(keys[i], "=")
			if at := slices.IndexFunc(t.Columns, func(f arrow.Field) bool { return strings.EqualFold(f.Name, key) }); at >= 0 {
				add(ast.QuoteName(key), t.partitionValue(v, t.Columns[at].Type))
			}
		}
	}
	all := []string{"true"}
	for _, x := range slices.Sorted(maps.Keys(values)) {
		if list := values[x]; len(list) <= mostListed && !list[""] {
			all = append(all, x+" in ("+strings.Join(slices.Sorted(maps.Keys(list)), ", ")+")")
		}
	}
	return strings.Join(all, " and ")
}

// partitionValue returns v as a literal; "" if no literal is certain to be equal to it.
func (t *Table) partitionValue(v catalog.Value, typ arrow.DataType) string {
	n, err := strconv.ParseInt(v.Text, 10, 32)
	_, isDate := datatype.ParseDate([]byte(v.Text))
	switch {
	case v.Null:
	case datatype.Equal(typ, datatype.String):
		return t.Quote(v.Text)
	case datatype.IsInteger(typ) && err == nil:
		return strconv.FormatInt(n, 10)
	case typ.ID() == arrow.DATE32 && isDate:
		return "cast(" + t.Quote(v.Text) + " as date)"
	}
	return ""
}
