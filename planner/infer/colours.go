package infer

import (
	"bytes"
	"slices"

	"github.com/winnowdb/winnow/exec/text/ansi"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// This file finds the tables that must ignore colour codes. Logs are always inferred from the text without them.

// withColoursOf makes g ignore colour codes if a sample has any, also within a string of JSON.
func (g *Guess) withColoursOf(samples []Sample) *Guess {
	hasCodes := func(text []byte) bool { return ansi.Has(text) || bytes.Contains(text, []byte(`\u001b[`)) }
	isColoured := func(s Sample) bool { return hasCodes(s.Text) || slices.ContainsFunc(s.More, hasCodes) }
	if !g.delimited && g.SerDe != "lines" && slices.ContainsFunc(samples, isColoured) {
		g.ignoreColours()
	}
	return g
}

func (g *Guess) ignoreColours() {
	if propOf(g.Props, property.IgnoreColors.Key) == "" {
		g.set(property.IgnoreColors.Key, "true")
	}
}
