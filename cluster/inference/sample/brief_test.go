package sample

import (
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/winnowdb/winnow/planner/infer"
	"github.com/winnowdb/winnow/proto/warning"
)

func TestWithoutSchemas(t *testing.T) {
	for want, notes := range map[string]warning.List{
		"":                              nil,
		"a (1).log: one (1); two":       {warning.Inferred.New("one (1)"), warning.Inferred.New("two")},
		"a (1).log: x is read as y (z)": {warning.Unsure.New("x is read as y (z)")},
	} {
		columns := []infer.Column{{Name: "price", Type: "decimal(9,2)"}}
		table := Table{Guess: &infer.Guess{What: "JSON (further formats: syslog)", Columns: columns, Notes: notes}}
		var all warning.List
		table.Report("a (1).log", false, func(w warning.Warning) { all.Add(w) })
		if got := strings.Join(WithoutSchemas(all).Texts(), "\n"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestSummaryFitsInTwoLines(t *testing.T) {
	deep := infer.Column{Name: "a", Type: strings.Repeat("struct<a:", 40) + "int" + strings.Repeat(">", 40)}
	many := slices.Repeat([]infer.Column{{Name: "größe", Type: "bigint"}}, 500)
	for _, location := range []string{"a.log", "s3://bucket/" + strings.Repeat("ö/", 200) + "a.log"} {
		for _, format := range []string{"JSON", strings.Repeat("a log ", 50)} {
			for _, columns := range [][]infer.Column{{deep}, many, many[:1]} {
				table := Table{Guess: &infer.Guess{What: format, Columns: columns}}
				note := warning.Inferred.New(table.summary(location))
				isWhole := len(columns) == 1 && columns[0].Type == "bigint"
				switch text := note.String(); {
				case utf8.RuneCountInString(text) > 160, !strings.Contains(text, "a.log is read as "):
					t.Errorf("too long, or without the end of the location: %s", text)
				case strings.Contains(text, "DESCRIBE") == isWhole:
					t.Errorf("DESCRIBE is for the columns that are left out: %s", text)
				case len(WithoutSchemas(warning.List{note})) > 0:
					t.Errorf("a terminal gets %s", text)
				}
			}
		}
	}
}
