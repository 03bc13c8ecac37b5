package logsearch

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
)

// Context specifies how many records of the same file are shown before and after a match. Fetching them takes three
// steps. Places finds the blocks of files that contain matches, Reach counts the records in the blocks near them, and
// Around numbers only the records in the blocks that Reach returns.
type Context struct{ Before, After int }

// block is the SQL for the number of the block in which a record begins.
const block = "`$offset` div 1048576"

// isSmall is the SQL condition that counting all records of a file costs less than the risk of another query.
const isSmall = "`$file_size` < 1048576"

// Place is a block of a file.
type Place struct {
	Source, Path, Partition string
	Block                   int64
	Records                 int64 // that a query has counted in it
	IsSmall                 bool  // its file is
}

// Places returns the query for the blocks with records that s selects. Its columns are the fields of Place up to
// Records, how many of the records WithTimeless has kept, and 1 for IsSmall.
func (s Search) Places(tables []*Table) (string, error) {
	for _, t := range tables {
		if err := t.NeedRecords("show context lines"); err != nil {
			return "", err
		}
	}
	return s.union(tables, s.places)
}

func (s Search) places(t *Table, condition string) string {
	const place = "`$path`, `$partition`, " + block
	return fmt.Sprintf("select %s, %s, count(*), %s, min(if(%s, 1, 0)) from %s where %s group by %[2]s",
		t.Quote(t.Name), place, s.timeless(t), isSmall, t.From, condition)
}

// sizesOf is like Places, but counts all records that meet a condition in the files of places, which must not be empty.
func sizesOf(tables []*Table, places []Place, condition string) (string, error) {
	tables, of := bySource(tables, places)
	var all Search
	return all.union(tables, func(t *Table, _ string) string {
		return all.places(t, t.inFiles(of[t.Name])+" and ("+condition+")")
	})
}

// bySource returns the tables that have places, and the places by the names of their tables.
func bySource(tables []*Table, places []Place) ([]*Table, map[string][]Place) {
	of := map[string][]Place{}
	for _, p := range places {
		of[p.Source] = append(of[p.Source], p)
	}
	return slices.DeleteFunc(slices.Clone(tables), func(t *Table) bool { return of[t.Name] == nil }), of
}

// Reach returns the blocks that hold matches or their context, given the result of Places. They include one more record
// on each side, which separates the runs. run must run a query like that of Places, or report the error of writing it.
//
// It first counts only the blocks near the matches, so that a shared index can skip the rest of a large file. Where
// those have too few records, it counts on to the start or the end of the file.
func (c Context) Reach(tables []*Table, matches []Place, run func(string, error) ([]Place, error)) ([]Place, error) {
	const recordsInBlock, widest = 1000, 16
	radius := int64(min(1+max(c.Before, c.After)/recordsInBlock, widest))
	sizes, err := run(sizesOf(tables, matches, isSmall+" or "+inBlocks(matches, radius)))
	if err != nil {
		return nil, err
	}
	r := c.reach(matches, sizes, radius)
	if r.short != nil {
		var more []Place
		more, err = run(sizesOf(tables, r.short, fmt.Sprintf("%s < %d or %[1]s > %[3]d", block, r.below, r.above)))
		r = c.reach(matches, append(sizes, more...), radius)
	}
	return slices.Collect(maps.Keys(r.blocks)), err
}

// reached is how far the context of matches extends in the blocks that were counted.
type reached struct {
	blocks map[Place]bool
	// short has the matches whose context may go on beyond the radius, in blocks before below or after above.
	short        []Place
	below, above int64
}

func (c Context) reach(matches, sizes []Place, radius int64) reached {
	byFile := func(a, b Place) int { return cmp.Or(cmp.Compare(a.Source, b.Source), cmp.Compare(a.Path, b.Path)) }
	inOrder := func(a, b Place) int { return cmp.Or(byFile(a, b), cmp.Compare(a.Block, b.Block)) }
	slices.SortFunc(sizes, inOrder)
	sizes = slices.CompactFunc(sizes, func(a, b Place) bool { return inOrder(a, b) == 0 })
	r := reached{blocks: map[Place]bool{}, above: math.MaxInt64}
	for _, match := range matches {
		at, found := slices.BinarySearchFunc(sizes, match, inOrder)
		first, last := match.Block-radius, match.Block+radius
		extend := func(step int, records int64) (isShort bool) {
			for i := at + step; records >= 0 && i >= 0 && i < len(sizes) && byFile(sizes[i], match) == 0; i += step {
				r.blocks[sizes[i]] = true
				records -= sizes[i].Records
				isShort = sizes[i].Block < first || sizes[i].Block > last
			}
			isAllCounted := found && sizes[at].IsSmall
			return (isShort || records >= 0) && !isAllCounted
		}
		r.blocks[match] = true
		if extend(-1, int64(c.Before)) && first > 0 {
			r.short = append(r.short, match)
			r.below = max(r.below, first)
		}
		if extend(1, int64(c.After)) {
			r.short = append(r.short, match)
			r.above = min(r.above, last)
		}
	}
	return r
}

// Around returns the query for the matching records in the given blocks, together with their context records. The list of places must not be empty.
//
// The query has the columns of Records, followed by the columns "matches" (a boolean) and "run" (a number shared by consecutive records of a file). Runs
// are ordered by the time of their first match, or ByFile.
func (s Search) Around(tables []*Table, places []Place, c Context) (string, error) {
	tables, of := bySource(tables, places)
	s.WithTimeless = false
	sql, err := s.union(tables, func(t *Table, condition string) string {
		return fmt.Sprintf("select %s, coalesce(%s, false) as `fits` from %s where %s and %s",
			t.recordColumns(), condition, t.From, t.inFiles(of[t.Name]), inBlocks(of[t.Name], 0))
	})
	matches := "`fits`"
	if s.Most > 0 {
		matches += fmt.Sprintf(" and count(case when `fits` then 1 end) over (%s) <= %d", inFile, s.Most)
	}
	sql = fmt.Sprintf("select *, %s as `matches` from (\n%s\n) tested", matches, sql)
	sql = fmt.Sprintf("select *, row_number() over (%[1]s) as `n`,\n"+
		"  max(case when `matches` then 1 end) over (%[1]s rows between %d preceding and %d following) as `near` "+
		"from (\n%s\n) candidates", inFile, c.After, c.Before, sql)
	sql = fmt.Sprintf("select *, `n` - row_number() over (%s) as `run`, %s as `place` from (\n%s\n) numbered "+
		"where `near` = 1", inFile, placeOfAsides, sql)
	keys := "min(case when `matches` then `place` end) over (partition by `source`, `path`, `run`) nulls last"
	if s.Order == ByFile {
		keys = s.fileKeys(tables[0])
	}
	return "select `time`, `source`, `path`, `offset`, `text`, `matches`, `run` from (\n" + sql + "\n) shown\n" +
		"order by " + keys + ", `source`, `changed`, `path`, `offset`", err
}

// mostListed is the maximum length of a list of values in a generated condition. Longer lists are omitted, which only makes the query slower.
const mostListed = 5000

// inBlocks returns an SQL condition that selects the blocks of places, and radius more on each side.
func inBlocks(places []Place, radius int64) string {
	numbers := map[string]bool{}
	for _, p := range places {
		for n := max(0, p.Block-radius); n <= p.Block+radius; n++ {
			numbers[strconv.FormatInt(n, 10)] = true
		}
	}
	return inList(block, numbers)
}

// inList returns an SQL condition that holds if x is one of literals, of which "" stands for any value.
func inList(x string, literals map[string]bool) string {
	if len(literals) > mostListed || literals[""] {
		return "true"
	}
	return x + " in (" + strings.Join(slices.Sorted(maps.Keys(literals)), ", ") + ")"
}

// inFiles returns an SQL condition that selects the files of places. It also prunes partitions.
func (t *Table) inFiles(places []Place) string {
	values := map[string]map[string]bool{}
	add := func(x, value string) {
		if values[x] == nil {
			values[x] = map[string]bool{}
		}
		values[x][value] = true
	}
	for _, p := range places {
		add("`$path`", t.Quote(p.Path))
		keys := strings.Split(p.Partition, "/")
		for i, v := range catalog.ParsePartitionName(p.Partition) {
			key, _, _ := strings.Cut(keys[i], "=")
			if at := slices.IndexFunc(t.Columns, func(f arrow.Field) bool { return strings.EqualFold(f.Name, key) }); at >= 0 {
				add(ast.QuoteName(key), t.partitionValue(v, t.Columns[at].Type))
			}
		}
	}
	var all []string
	for _, x := range slices.Sorted(maps.Keys(values)) {
		all = append(all, inList(x, values[x]))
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
