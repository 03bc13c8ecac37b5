package serde

import (
	"slices"
	"testing"

	"github.com/winnowdb/winnow/exec/text/textsearch"
)

func TestCasedClues(t *testing.T) {
	for _, c := range []struct {
		format, sought, record string
		candidate              bool
	}{
		{"delimited", "ошибка", "ОШИБКА", true}, {"delimited", "ошибка", "\u1c82шибка", true},
		{"delimited", "ошибка", "Успех", false}, {"delimited", "STRASSE", "Straße", true},
		{"delimited", "kite", "Straße", false}, {"csv", "ошибка", `Оши\бка`, true},
		{"json", "kite", `{"s":"\u212aite"}`, true}, {"json", "ошибка", `{"s":"\u041eшибка"}`, true},
		{"json", "ошибка", `{"s":"Успех"}`, false},
	} {
		table, _ := tableOf(t, c.format, nil, "s string")
		clues := table.Clues(Sought{Literal: textsearch.Exact(c.sought), Cased: true})
		skipped := slices.ContainsFunc(clues, func(clue Clue) bool {
			at, _ := textsearch.NewSet(slices.Concat(clue.Literals, clue.Escapes)).Index([]byte(c.record), 0)
			return at < 0 && clue.Foreign != AnyForeign
		})
		if skipped == c.candidate {
			t.Errorf("%+v: the clues are %v", c, clues)
		}
	}
}
