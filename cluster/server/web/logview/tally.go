package logview

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/winnowdb/winnow/cluster/logsearch"
	"github.com/winnowdb/winnow/planner/ast"
)

// maxInlined limits the bytes of the counts or the paths that a query contains.
const maxInlined = 128 << 10

// group is some matching records.
type group struct {
	first, last  *time.Time // nil: they have no time
	series, path *string
	records      int64
}

// cell is a series within a bar.
type cell struct {
	start              int64
	series             string
	hasTime, hasSeries bool
}

// tally adds up groups to a histogram.
type tally struct {
	from, to time.Time // zero: not known
	buckets  Buckets
	cells    map[cell]int64
	bytes    int  // about those of cells in SQL
	isUnfit  bool // a group spans two bars, or the cells are too large
	files    fileSet
}

func (t *tally) isClosed() bool { return !t.from.IsZero() && !t.to.IsZero() }

// setRange takes the missing bounds from the times of the first and the last record, which may be nil.
func (t *tally) setRange(first, last *time.Time) {
	if first != nil && t.buckets.Step == 0 {
		t.from, t.to = cmp.Or(t.from, *first), cmp.Or(t.to, last.Add(time.Second))
		t.buckets = barsOf(t.from, t.to).Buckets
	}
}

// hasBars reports whether the range is known. It may begin at the zero time.
func (t *tally) hasBars() bool { return t.isClosed() || t.buckets.Step > 0 }

func (t *tally) add(g group) {
	t.files.add(g.path)
	if t.isUnfit {
		return
	}
	c := cell{hasTime: g.first != nil, hasSeries: g.series != nil}
	if c.hasTime {
		c.start = t.buckets.startOf(*g.first)
	}
	if c.hasSeries {
		c.series = *g.series
	}
	if t.cells[c] == 0 {
		const rowBytes = 48
		t.bytes += rowBytes + len(c.series)
	}
	t.cells[c] += g.records
	spansBars := c.hasTime && t.buckets.startOf(*g.last) != c.start
	t.isUnfit = spansBars || t.bytes > maxInlined || !utf8.ValidString(c.series)
}

// query returns a query that has the rows of the histogram as literals.
func (t *tally) query(src *source, series *Field) string {
	rows := []string{"(" + logsearch.NoTime + ", null, cast(0 as bigint))"} // VALUES cannot be empty
	for c, records := range t.cells {
		start, value := "null", "null"
		if c.hasTime {
			start = timestamp(time.Unix(c.start, 0).UTC())
		}
		if c.hasSeries {
			value = src.literal(c.series, *series)
		}
		rows = append(rows, fmt.Sprintf("(%s, %s, %d)", start, value, records))
	}
	slices.Sort(rows)
	item, keys := "", "1"
	if series != nil {
		item = fmt.Sprintf("cast(series as %s) as %s, ", ast.TypeSQL(series.typ), seriesName(series))
		keys = "1, 2"
	}
	// A chart adds up its smaller series only if the query shows that the values are sums.
	const sql = "select bar as `time`, %ssum(n) as records\nfrom (values %s) counted (bar, series, n)\n" +
		"where n > 0\ngroup by %s\norder by %[3]s"
	return fmt.Sprintf(sql, item, strings.Join(rows, ", "), keys)
}

// fileSet collects paths, as long as a query can name them all.
type fileSet struct {
	paths     map[string]bool
	bytes     int
	isUnknown bool
}

func (s *fileSet) add(path *string) {
	s.isUnknown = s.isUnknown || path == nil || !utf8.ValidString(*path) || s.bytes > maxInlined
	if s.isUnknown || s.paths[*path] {
		return
	}
	if s.paths == nil {
		s.paths = map[string]bool{}
	}
	s.paths[*path] = true
	s.bytes += len(*path)
}
