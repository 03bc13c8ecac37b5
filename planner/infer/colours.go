package infer

import (
	"bytes"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/text/ansi"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// This file finds the tables that must ignore colour codes. Logs are always inferred from the text without them.

// withColoursOf makes g ignore colour codes if a sample has any, also within a string of JSON.
func (g *Guess) withColoursOf(samples []Sample) *Guess {
	hasCodes := func(text []byte) bool { return ansi.Has(text) || bytes.Contains(text, []byte(`\u001b[`)) }
	isColoured := func(s Sample) bool { return hasCodes(s.Text) || slices.ContainsFunc(s.More, hasCodes) }
	switch {
	case g.SerDe == "lines" || !slices.ContainsFunc(samples, isColoured):
	case g.delimited:
		g.noteColouredFields()
	default:
		g.ignoreColours()
	}
	return g
}

// noteColouredFields adds a doubt to the columns of delimited text that have codes, since its readers keep them.
func (g *Guess) noteColouredFields() {
	hasCodes := func(v cell) bool { return strings.Contains(v.text, ansi.Escape+"[") }
	for i, c := range g.Columns {
		if !c.Tell && slices.ContainsFunc(c.values, hasCodes) {
			g.Columns[i].Note = `unsure: has colour codes, which regexp_replace(` + c.Name + `, '\\e\\[[0-9;]*m', '') removes`
			g.Columns[i].Tell = true
		}
	}
}

func (g *Guess) ignoreColours() {
	if propOf(g.Props, property.IgnoreColors.Key) == "" {
		g.set(property.IgnoreColors.Key, "true")
	}
}
