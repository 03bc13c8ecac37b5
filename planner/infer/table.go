package infer

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/format/csvform"
	"github.com/winnowdb/winnow/exec/slots"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

const (
	csvSerDe   = "org.apache.hadoop.hive.serde2.OpenCSVSerde"
	jsonSerDe  = "org.apache.hadoop.hive.serde2.JsonSerDe"
	regexSerDe = "org.apache.hadoop.hive.serde2.RegexSerDe"
)

// delimitedFile is a sample of delimited text with the properties detected from that sample alone.
type delimitedFile struct {
	Sample
	hints  csvform.Hints
	found  csvform.Found
	rows   []csvform.Row // of its start
	layout csvform.Layout
}

// layoutRows is the number of leading rows that are examined to detect the layout of a file, such as its titles and header.
const layoutRows = 200

// isTabular reports whether the options or the file names indicate that the samples are delimited text.
func isTabular(samples []Sample, o Options) bool {
	return o.Format == FormatCSV || !slices.ContainsFunc(samples, func(s Sample) bool { return !csvform.HintsOf(s.Path).Tabular })
}

// manyFields is a number of tab-separated fields that is larger than a line of a message log is expected to have.
const manyFields = 8

// showTables reports whether every sample is clearly tabular, even if its rows begin with a time like log lines. That is the case if a delimiter splits
// the first rows into equal numbers of fields, and either the delimiter is a control character or the sample has a header or quoted fields.
func showTables(samples []Sample, o Options) bool {
	return !slices.ContainsFunc(samples, func(s Sample) bool {
		if csvform.HintsOf(s.Path).Tabular {
			return false
		}
		s.Text, s.Whole, s.More = s.Text[:min(len(s.Text), kindBytes)], s.Whole && len(s.Text) <= kindBytes, nil
		if o.Delimiter == 0 && !slices.ContainsFunc(s.Text, isClearDelimiter) {
			return true
		}
		f := sniffDialect(s, o)
		if f.found.Width < 2 || f.found.Even < 1 && (f.found.Sep >= ' ' || f.found.Even < 0.95 || f.found.Width < manyFields) || strings.IndexByte(" :^~", f.found.Sep) >= 0 {
			return true
		}
		f.findHeader(o)
		named := f.layout.Sure && f.layout.Header != nil && !slices.ContainsFunc(f.layout.Header, hasClock().MatchString)
		quoted := slices.ContainsFunc(f.rows, func(r csvform.Row) bool { return r.Quoted > 0 }) && !slices.ContainsFunc(f.rows, func(r csvform.Row) bool { return r.Flaws > 0 })
		return !named && !quoted && (f.found.Sep >= ' ' || f.found.Sep == '\t' && f.found.Width < manyFields)
	})
}

func isClearDelimiter(c byte) bool {
	return c == ',' || c == ';' || c == '|' || c < ' ' && c != '\n' && c != '\r'
}

var hasClock = lazyregexp.New(`\d:\d\d`)

// table infers a table for delimited text. It returns nil if the file names do not indicate tables and no separator gives a consistent number of fields.
func table(samples []Sample, o Options) *Guess {
	files := make([]delimitedFile, len(samples))
	slots.Parallel(len(samples), func(i int) { files[i] = sniff(samples[i], o) })
	usual := usualFile(files)
	if !isTabular(samples, o) && !usual.isTable() {
		return nil
	}
	if usual.found.Sep == ' ' && o.Format == "" && bytes.ContainsAny(usual.Text, `"[{`) && (usual.layout.Header == nil || !usual.layout.Sure) {
		if g := fieldsLog(joined(samples)); g != nil {
			return g
		}
	}
	t := newDelimitedTable(usual, files, o)
	for range 2 { // a name that one file adds can make the first row of another a header
		for _, f := range files {
			t.unite(f)
		}
	}
	for _, f := range files {
		t.read(f)
	}
	return t.guess(usual)
}

// sniff detects the parts of one sample's format that the options do not specify.
func sniff(s Sample, o Options) delimitedFile {
	f := sniffDialect(s, o)
	f.findHeader(o)
	return f
}

// sniffDialect is the first half of sniff. It leaves the rows and the layout unset.
func sniffDialect(s Sample, o Options) delimitedFile {
	f := delimitedFile{Sample: s, hints: csvform.HintsOf(s.Path)}
	f.hints.Sep, f.hints.Quote, f.hints.Escape, f.hints.Tabular = o.Delimiter, o.Quote, o.Escape, f.hints.Tabular || o.Format == FormatCSV
	text := csvform.Text{Bytes: s.Text, Whole: s.Whole, Comment: o.Comment}
	f.found = csvform.Sniff(text, f.hints)
	f.found.Dialect = csvform.Revised(f.found.Dialect, append([][]byte{s.Text}, s.More...), f.hints)
	return f
}

// findHeader sets the rows and the layout of f.
func (f *delimitedFile) findHeader(o Options) {
	text := csvform.Text{Bytes: f.Text, Whole: f.Whole, Comment: o.Comment}
	f.rows = f.found.Rows(text, layoutRows)
	if o.Skip == nil {
		f.layout = csvform.FindLayout(f.rows, f.hints.Tabular)
	} else {
		titles := slices.IndexFunc(f.rows, func(r csvform.Row) bool { return r.Line > *o.Skip })
		if titles < 0 {
			f.rows = f.found.Rows(text, math.MaxInt)
			titles = len(slices.DeleteFunc(slices.Clone(f.rows), func(r csvform.Row) bool { return r.Line > *o.Skip }))
		}
		f.layout = csvform.LayoutAt(f.rows, titles, f.hints.Tabular)
		f.layout.Units = false
	}
	switch {
	case o.Header == nil && f.found.Sep == ' ' && !f.hints.Tabular && !f.layout.Sure: // lines of words
		f.layout = csvform.Layout{Sure: true}
	case o.Header == nil:
	case !*o.Header && o.Skip == nil:
		f.layout = csvform.Layout{Sure: true}
	case !*o.Header:
		f.layout = csvform.Layout{Titles: f.layout.Titles, Sure: true}
	case f.layout.Header == nil && f.layout.Titles < len(f.rows):
		f.layout = csvform.Layout{Titles: f.layout.Titles, Header: f.rows[f.layout.Titles].Fields, Sure: true}
	default:
		f.layout.Sure = true
	}
}

// entryStart matches the start of a log line whose time contains a comma.
var entryStart = lazyregexp.New(`(?m)^\[?\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d,\d{3}[\] :]`)

// isTable reports whether a file is delimited text, judging by its content and not its name.
func (f delimitedFile) isTable() bool {
	if f.found.Width < 2 {
		return f.layout.Header != nil && f.layout.Sure && f.layout.Titles == 0
	}
	start := f.Text[:min(len(f.Text), 4<<10)]
	if f.found.Sep == ',' && len(entryStart().FindAllIndex(start, -1))*2 > bytes.Count(start, []byte{'\n'}) {
		return false
	}
	return f.found.Even >= 0.8 || f.layout.Header != nil && f.layout.Sure && f.found.Even >= 0.3
}

// usualFile returns the file on which the table definition is based: one with the most common header, preferably a header detected with certainty.
func usualFile(files []delimitedFile) delimitedFile {
	key := func(f delimitedFile) string {
		return fmt.Sprint(f.found.Sep, f.found.Width, csvform.Names(f.layout.Header))
	}
	counts := map[string]int{}
	for _, f := range files {
		counts[key(f)]++
	}
	rank := func(f delimitedFile) int {
		n := 2 * counts[key(f)]
		if f.layout.Header != nil && (f.layout.Sure || n > 2) && len(f.rows) > f.layout.Skip() {
			n += 4 * len(files)
		} else if f.layout.Header != nil {
			n++
		}
		return n
	}
	usual := files[0]
	for _, f := range files {
		if rank(f) > rank(usual) {
			usual = f
		}
	}
	for _, f := range files {
		if d, u := f.found.Dialect, usual.found.Dialect; key(f) == key(usual) && (u.Quote == 0 && d.Quote != 0 || u.Escape == 0 && d.Escape != 0) {
			usual = f // its quotes read the other files too
		}
	}
	if len(files) > 2 && !usual.hints.Tabular && !usual.layout.Sure && counts[key(usual)] == 1 {
		usual.layout = csvform.Layout{Titles: usual.layout.Titles} // each file begins with other words
	}
	return usual
}
