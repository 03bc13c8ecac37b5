// Package infer finds the definition of a table from samples of its text files: format, delimiter, header, and columns with their types. It also
// says how certain it is about each part. It does not read files; the caller passes their first bytes, decompressed.
//
// Read Infer first.
package infer

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"
)

// Sample is the beginning of one file's text.
type Sample struct {
	Path  string
	Text  []byte
	Whole bool // Text is all of the file
}

// Guess is the table that samples make.
type Guess struct {
	What      string // the format in words, such as "CSV with a header"
	Log       string // the name of STORED AS LOG; "" if it is none
	SerDe     string // the class of ROW FORMAT SERDE; "" for DELIMITED, or with Log
	Props     []Prop // of the SerDe
	Table     []Prop // TBLPROPERTIES
	Columns   []Column
	Partition []Column
	Notes     []string // what is uncertain about the table as a whole
	Records   int      // in the sample
	misfits   []Misfit // records that do not have the table's form
	skip      int      // records above the data of a delimited text
	totals    bool     // the last record of a file has the sums of the others
}

// Prop is one property.
type Prop struct{ Key, Value string }

// Column is a column with the evidence for its type.
type Column struct {
	Name, Type string
	Sure       int    // percent of the values in the sample that are of the type
	Note       string // why it may be of another type; "" if nothing speaks for that
	Misfits    []Misfit
}

// Misfit is a text that disagrees with the guess.
type Misfit struct {
	Line int // of the sample, from 1
	Text string
}

// maxMisfits is how many of a column, or of the table, are named.
const maxMisfits = 3

func (g *Guess) set(key, value string) { g.Props = append(g.Props, Prop{key, value}) }

func (g *Guess) setTable(key, value string) { g.Table = append(g.Table, Prop{key, value}) }

// parquetSerDe is the class of tables of Parquet files.
const parquetSerDe = "org.apache.hadoop.hive.ql.io.parquet.serde.ParquetHiveSerDe"

// Parquet returns the table of Parquet files. The caller adds the columns, which are in the files.
func Parquet() *Guess { return &Guess{What: "Parquet", SerDe: parquetSerDe} }

// Infer returns the table for samples of the files in a folder. It never fails: the result for an unknown format is a table of lines, with a note.
func Infer(samples []Sample) *Guess {
	samples = clean(samples)
	if len(samples) == 0 {
		g := lines(nil)
		g.Notes = append(g.Notes, "there is no text to look at")
		return g
	}
	best := choose(samples)
	g := best.guess
	g.charset(samples)
	switch {
	case g.totals && len(samples) == 1:
		g.setTable("skip.footer.line.count", "1")
		g.Notes = append(g.Notes, "the last line has totals and is left out")
	case g.totals: // a file without totals would lose a row
		g.Notes = append(g.Notes, "unsure: lines of totals are read as rows; 'skip.footer.line.count'='1' leaves out the last line of each file")
	}
	return g
}

// judgement is a sample with the table that would be inferred from it alone.
type judgement struct {
	Sample
	guess *Guess
}

// choose returns the judgement that most samples share, by the longest of them, and notes which differ.
func choose(samples []Sample) judgement {
	groups, keys := map[string][]judgement{}, []string{}
	for _, s := range samples {
		j := judgement{s, judge(s)}
		k := j.guess.shape()
		if groups[k] == nil {
			keys = append(keys, k)
		}
		groups[k] = append(groups[k], j)
	}
	slices.SortStableFunc(keys, func(a, b string) int { return len(groups[b]) - len(groups[a]) })
	best := groups[keys[0]][0]
	for _, j := range groups[keys[0]] {
		if len(j.Text) > len(best.Text) {
			best = j
		}
	}
	for _, j := range groups[keys[0]] {
		if j.Path != best.Path {
			best.guess.widen(j)
		}
	}
	if len(keys) > 1 {
		other := groups[keys[1]][0]
		best.guess.Notes = append(best.guess.Notes, fmt.Sprintf("unsure: %d of %d files that were looked at differ: %s is %s with %d columns",
			len(samples)-len(groups[keys[0]]), len(samples), other.Path, other.guess.What, len(other.guess.Columns)))
	}
	return best
}

// judge tries the readers one after the other. Those that rarely accept files of other formats come first.
func judge(s Sample) *Guess {
	for _, reader := range []func(Sample) *Guess{
		jsonValues, directives, knownLog, pairs, table, fieldsLog, messageLog,
	} {
		if g := reader(s); g != nil && len(g.Columns) > 0 { // objects without keys give none
			return g
		}
	}
	return lines(s.Text)
}

// clean drops byte order marks, last lines that are cut, and files without text.
func clean(in []Sample) (out []Sample) {
	for _, s := range in {
		s.Text = bytes.TrimPrefix(s.Text, []byte("\xef\xbb\xbf"))
		if !bytes.Contains(s.Text, []byte{'\n'}) {
			s.Text = bytes.ReplaceAll(s.Text, []byte{'\r'}, []byte{'\n'}) // as Excel for Mac ends lines
		}
		if !s.Whole {
			if end := bytes.LastIndexByte(s.Text, '\n'); end > 0 {
				s.Text = s.Text[:end+1]
			}
		}
		if len(bytes.TrimSpace(s.Text)) > 0 {
			out = append(out, s)
		}
	}
	return out
}

// lines returns the table of a text without any form that is known.
func lines(text []byte) *Guess {
	g := &Guess{What: "lines of text", SerDe: "lines", Columns: []Column{{Name: "line", Type: "string", Sure: 100}}}
	g.Records = bytes.Count(text, []byte{'\n'})
	g.Notes = append(g.Notes, "unsure: these lines fit no known format; each becomes one string")
	return g
}

// wholeRunes returns b without a last character that is cut.
func wholeRunes(b []byte) []byte {
	for i := len(b) - 1; i >= max(0, len(b)-utf8.UTFMax); i-- {
		if utf8.RuneStart(b[i]) {
			if !utf8.FullRune(b[i:]) {
				return b[:i]
			}
			break
		}
	}
	return b
}

// charset sets the encoding if some text is not UTF-8.
func (g *Guess) charset(samples []Sample) {
	for _, s := range samples {
		if !utf8.Valid(wholeRunes(s.Text)) {
			g.set("serialization.encoding", "windows-1252")
			g.Notes = append(g.Notes, "the text is not UTF-8; it might be of another encoding than windows-1252")
			return
		}
	}
}

// widen changes the types of g so that they also fit o, another file with the same shape.
func (g *Guess) widen(o judgement) {
	g.Records += o.guess.Records
	g.totals = g.totals || o.guess.totals
	for _, of := range o.guess.Columns {
		i := slices.IndexFunc(g.Columns, func(c Column) bool { return c.Name == of.Name })
		if i < 0 {
			g.Columns = append(g.Columns, of) // of JSON, whose records need not have all keys
			continue
		}
		c := &g.Columns[i]
		switch empty := func(c Column) bool { return c.Sure == 0 }; {
		case c.Type == of.Type || empty(of):
		case empty(*c):
			*c = of
		case isNumber(c.Type) && isNumber(of.Type):
			c.Type = wider(c.Type, of.Type)
		case isTime(c.Type) && isTime(of.Type):
			c.Type = "timestamp"
		case strings.HasPrefix(c.Type, "struct<") && strings.HasPrefix(of.Type, "struct<"):
			if len(of.Type) > len(c.Type) {
				c.Type = of.Type
			}
		default:
			c.Note = fmt.Sprintf("unsure: it looks like %s here and like %s in %s", c.Type, of.Type, o.Path)
			c.Type = "string"
		}
	}
	g.Props, g.Table = withMissing(g.Props, o.guess.Props), withMissing(g.Table, o.guess.Table)
}

// withMissing returns props with those of more whose keys it lacks.
func withMissing(props, more []Prop) []Prop {
	for _, p := range more {
		if !slices.ContainsFunc(props, func(have Prop) bool { return have.Key == p.Key }) {
			props = append(props, p)
		}
	}
	return props
}

func isTime(t string) bool { return t == "date" || t == "timestamp" }

func isNumber(t string) bool {
	return t == "int" || t == "bigint" || t == "double" || strings.HasPrefix(t, "decimal")
}

// wider returns the number type that has the values of both.
func wider(a, b string) string {
	for _, t := range []string{"double", "decimal(38,0)", "bigint"} {
		if a == t || b == t {
			return t
		}
	}
	return a
}

// shape returns the properties that all files of a table have in common. The keys of JSON records can differ.
func (g *Guess) shape() string {
	if g.SerDe == jsonSerDe {
		return g.SerDe
	}
	names := make([]string, len(g.Columns))
	for i, c := range g.Columns {
		names[i] = c.Name
	}
	return fmt.Sprint(g.Log, "|", g.SerDe, "|", g.skip, names)
}

// line is one line of a sample, or one entry of several lines.
type line struct {
	text string
	no   int // from 1
}

// linesOf returns the lines of text that have any.
func linesOf(text []byte) (out []line) {
	no := 0
	for l := range bytes.Lines(text) {
		no++
		if l = bytes.TrimRight(l, "\r\n"); len(bytes.TrimSpace(l)) > 0 {
			out = append(out, line{string(l), no})
		}
	}
	return out
}
