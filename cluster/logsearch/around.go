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

// Context specifies how many records of the same file are shown before and after a match. Fetching them takes two queries. Places finds the file blocks
// that contain matches, and Around then numbers only the records in those blocks and the adjacent ones.
type Context struct{ Before, After int }

// reach returns the block size in bytes. A context record that begins farther than this from the match is not shown.
func (c Context) reach() int64 { return int64(max(c.Before, c.After)/100+1) << 20 }

// Place identifies a file block that contains matches.
type Place struct {
	Source, Path, Partition string
	Block                   int64
}

// Places returns the query that finds the file blocks containing the records that s selects. Its columns are the fields of Place, followed by the number
// of matches.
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

// Around returns the query for the matching records in the given blocks, together with their context records. The list of places must not be empty.
//
// The query has the columns of Records, followed by the columns "matches" (a boolean) and "run" (a number shared by consecutive records of a file). Runs
// are ordered by the time of their first match.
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

// mostListed is the maximum length of a list of values in a generated condition. Longer lists are omitted, which only makes the query slower.
const mostListed = 5000

// near returns an SQL condition that selects the records in the given blocks and the adjacent blocks. The condition also prunes partitions and files.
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
