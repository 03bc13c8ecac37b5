package xlsx

import (
	"fmt"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/connectors"
)

func TestFormulasWithoutResults(t *testing.T) {
	for rows, want := range map[string]string{ // the incomplete columns, and "*" for missing rows
		"x|1|=B2;y|2":                               "",
		"x|1;y|2;Total|<f>SUM(B2:B3)</f>":           "",
		"x|1|=B2;y|2|=B3;||<f>B4</f>":               "",
		"x|1|||<f>B2</f>":                           "",
		"x|1|=B2;y|2|<f>B3</f>":                     "c",
		"x|<f>1+1</f><v></v>":                       "b",
		`x|<f t="array" ref="B2:C2">H1:I1</f>`:      "bc",
		"<f>Other!A2</f>|<f>Other!B2</f>":           "ab*",
		"x|1|2;<f>Other!A2</f>|<f>H1</f>|<f>H2</f>": "abc*",
	} {
		h, _ := newHandler()
		r, err := h.Read(t.Context(), table(parts(t, grid(rows, ""), nil), "a string", "b int", "c int"))
		if err != nil {
			t.Fatal(err)
		}
		for r.Next() {
		}
		got := ""
		for column := range 3 {
			for _, w := range r.(connectors.ColumnWarner).ColumnWarnings(column).Affecting() {
				got += w.Column
			}
		}
		if r.(connectors.Warner).Warnings().AffectsResult() {
			got += "*"
		}
		if got != want || r.Err() != nil {
			t.Errorf("%s: %q, %v", rows, got, r.Err())
		}
		r.Release()
	}
}

func TestKeyWithoutResult(t *testing.T) {
	h, _ := newHandler()
	props := table(parts(t, grid("x|1;<f>H1</f>|2", ""), nil), "a string", "b int")
	props["key.columns"] = "a"
	added, err := h.Append(t.Context(), props, connectors.Run{}, rowsOf(t, props, "z|5"))
	if err != nil || !strings.Contains(fmt.Sprint(added.Warnings), "the key column a has formulas") {
		t.Error(added.Warnings, err)
	}
}
