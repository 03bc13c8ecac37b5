package infer

import (
	"cmp"
	"slices"
	"strings"
	"sync"

	"github.com/winnowdb/winnow/exec/format/envelope"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/text/ansi"
	"github.com/winnowdb/winnow/exec/text/javaregex"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// This file tells scans the format of the files and lines that differ from their table.

func init() { serde.RegisterInference(forScans{}) }

type forScans struct{}

// OfFile implements serde.Inference.
func (forScans) OfFile(path string, start []byte, whole bool) *serde.Inferred {
	samples, _ := clean([]Sample{{Path: path, Text: start, Whole: whole}}, "")
	if len(samples) == 0 {
		return nil
	}
	if g := fileTable(samples); g.NamesFields() {
		return g.inferred()
	}
	return nil
}

// fileTable returns the table for files of one format, without the fields of payloads, which are judged line by line.
func fileTable(samples []Sample) *Guess {
	o := Options{onlyEnvelope: true}
	g := unwrapped(samples, o)
	if g == nil {
		g = judge(samples, o)
	}
	if findsOnlyTimes := g.isLayout() && g.index("level") < 0; findsOnlyTimes { // as in equal shares of two formats
		if first := knownLog(Sample{Text: []byte(firstLine(ansi.Strip(samples[0].Text)).text + "\n")}); first != nil {
			g = first.finish(o)
		}
	}
	g.detectFormats(samples)
	return g
}

// The definitions of lines that name their own fields.
var (
	objectLine = &serde.Inferred{Format: "json", What: "JSON"}
	pairsLine  = &serde.Inferred{Format: "logfmt", What: "key=value pairs"}
)

// lineLog is a known format that a single line can show.
type lineLog struct {
	*Log
	outline  outline
	inferred func() *serde.Inferred
}

var lineLogs = sync.OnceValue(func() (all []lineLog) {
	for _, l := range currentFormats() {
		if l.pattern == "" || l.sign != nil || l.plausible != nil || l.Names[0] == envelope.CRI.Name {
			continue
		}
		g := &Guess{What: l.What, SerDe: regexSerDe, Props: l.complete().Props, log: &l}
		for _, c := range l.Columns {
			g.Columns = append(g.Columns, Column{Name: c.Name, Type: c.Type})
		}
		all = append(all, lineLog{&l, l.outline(), sync.OnceValue(g.inferred)})
	}
	return all
})

// OfLines implements serde.Inference.
func (forScans) OfLines() func([]byte) *serde.Inferred {
	logs := lineLogs()
	usual, unlike := make([]*javaregex.Searcher, len(logs)), make([]func(line) bool, len(logs))
	var entries *javaregex.Searcher
	var w serde.JSONWalker
	isWholeObject := func(text []byte) bool {
		w.Reset(text)
		return w.Peek() == '{' && w.Skip() && w.Peek() == 0
	}
	return func(text []byte) *serde.Inferred {
		switch {
		case isWholeObject(text):
			return objectLine
		case serde.ArePairs(text):
			return pairsLine
		}
		e := line{text: colbuf.String(text)}
		for i, l := range logs {
			if !l.outline.fits(e) {
				continue
			}
			if usual[i] == nil {
				usual[i], unlike[i] = l.usual().Searcher(), l.unlikeTest()
			}
			if matches(usual[i], e.text) && !unlike[i](e) {
				return l.inferred()
			}
		}
		if entries == nil {
			entries = entryPattern().Searcher()
		}
		if matches(entries, e.text) {
			return entryOf(text)
		}
		return nil
	}
}

// LinesWith implements serde.Inference.
func (forScans) LinesWith(column string) (starts []string) {
	fills := func(c LogColumn) bool { return c.Name == column || c.Name == "time" && column == serde.TimeText }
	isNumbered := column != "extra" && strings.TrimRight(column, "0123456789") == "extra"
	for _, l := range lineLogs() {
		if hasPlace := slices.ContainsFunc(l.Columns, fills) || l.open && isNumbered; !hasPlace {
			continue
		}
		starts = append(starts, l.head+l.pattern)
		if strings.Contains(l.pattern, clfTime) { // a line with a long request may be cut
			starts = append(starts, `[^"]* \[\d\d/\w{3}/\d{4}:`)
		}
	}
	if slices.ContainsFunc(columnsOf(entryColumns), fills) {
		head, _ := entryHead()
		starts = append(starts, head)
	}
	return starts
}

// serDe returns the SerDe of g, and the properties that the name of its log format stands for.
func (g *Guess) serDe() (*serde.Format, []Prop) {
	name, props := g.SerDe, []Prop(nil)
	if g.Log != "" {
		l, _ := FindLog(g.Log) // these names are of this package
		name, props = l.SerDe, slices.Concat(l.Table, l.Props)
	}
	f, _ := serde.Lookup(name)
	return f, props
}

// inferred returns the definition of g as a scan needs it.
func (g *Guess) inferred() *serde.Inferred {
	f, implied := g.serDe()
	in := &serde.Inferred{Format: f.Name, What: g.What, Layout: g.isLayout()}
	in.Props = map[string]string{}
	for _, p := range slices.Concat(implied, g.Table, g.Props, g.columnProps()) {
		in.Props[p.Key] = p.Value
	}
	delete(in.Props, property.Stated.Key) // the table decides which values are misfits
	for _, c := range g.Columns {
		t, _ := datatype.Parse(c.Type) // the type in the table counts, and CREATE TABLE checks it
		in.Columns = append(in.Columns, serde.Column{Name: c.Name, Type: cmp.Or(t, datatype.String)})
	}
	return in
}
