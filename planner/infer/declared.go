package infer

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/text/ansi"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// This file narrows samples to the text from which the declared format of a table is inferred. A pattern or a delimiter
// that was stretched over several formats would fit none of them, while scans can read each as what it is.

// ofOneStyle returns samples in which either all lines are JSON, or all are pairs, or none is. That is the style of most,
// except in a log of messages, since only its own reader joins the lines of an entry. ok is false if that changes little or nothing.
func ofOneStyle(samples []Sample, isLog bool) (_ []Sample, ok bool) {
	const other, object, pair = "", "{", "="
	styleOf := func(text []byte) string {
		switch {
		case !serde.NamesItsFields(text):
			return other
		case text[0] == '{':
			return object
		}
		return pair
	}
	var styles []string
	for _, s := range samples {
		for _, l := range firstLines(s.Text) {
			styles = append(styles, styleOf([]byte(l.text)))
		}
	}
	style, n := commonest(styles)
	if 10*n >= 9*len(styles) {
		return nil, false
	}
	if isLog && slices.Contains(styles, other) {
		style = other
	}
	return mapParts(samples, func(part []byte, _ bool) (kept []byte) {
		for l := range bytes.Lines(part) {
			if styleOf(l) == style {
				kept = append(kept, l...)
			}
		}
		return kept
	}), true
}

// ofOneLayout returns samples without the logs whose level is in another place than in most.
func ofOneLayout(samples []Sample) []Sample {
	places, all := map[string]string{}, []string{}
	for _, s := range samples {
		if l := s.findLayout(linesOf(ansi.Strip(s.beginning().Text))); l != nil && l.levelled {
			for _, e := range l.elements()[:l.group(levelKind)] {
				if !e.rare {
					places[s.Path] += string(e.kind)
				}
			}
			all = append(all, places[s.Path])
		}
	}
	usual, _ := commonest(all)
	return slices.DeleteFunc(slices.Clone(samples), func(s Sample) bool {
		return places[s.Path] != "" && places[s.Path] != usual
	})
}

// declaredBy returns the table that infer gives for samples, or for a part of them if that table was stretched.
func declaredBy(infer func([]Sample) *Guess, samples []Sample, o Options) *Guess {
	g := infer(samples)
	if !o.DetectsFormats() {
		return g
	}
	if g == nil || g.delimited || g.isVague() || g.isLayout() {
		if some, ok := ofOneStyle(samples, g != nil && g.isLayout()); ok {
			some = slices.DeleteFunc(some, func(s Sample) bool { return len(bytes.TrimSpace(s.Text)) == 0 })
			if narrow := infer(some); narrow != nil && narrow.CanDetectFormats() {
				g, samples = narrow, some
				g.Enriched, g.hasStrays = true, true
			}
		}
	}
	if g != nil && g.isLayout() && o.AllFields && len(samples) > 1 {
		if some := ofOneLayout(samples); len(some) < len(samples) {
			g = cmp.Or(infer(some), g)
			g.Enriched = true
		}
	}
	return g
}

func (g *Guess) isLayout() bool { return g.log == nil && propOf(g.Props, property.Regex.Key) != "" }

// nameRareFields is for a statement that names a missing column. A field that is rare in the sample may be usual in
// other files.
func (g *Guess) nameRareFields() {
	for i, c := range g.Columns {
		if c.meant != "" && g.index(c.meant) < 0 {
			g.Columns[i].Name = c.meant
		}
	}
}
