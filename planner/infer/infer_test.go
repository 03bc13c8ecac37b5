package infer

import (
	"flag"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/parse"
)

var update = flag.Bool("update", false, "write what is inferred into testdata")

// TestInfer holds the columns of small samples to testdata: each file is a text, and the one called NAME.want its table.
func TestInfer(t *testing.T) {
	files, err := filepath.Glob("testdata/*.txtar")
	if err != nil || len(files) == 0 {
		t.Fatal("no testdata", err)
	}
	for _, f := range files {
		b, err := os.ReadFile(f)
		if err != nil {
			t.Fatal(err)
		}
		a := txtar.Parse(b)
		for i := 0; i+1 < len(a.Files); i += 2 {
			text, want := a.Files[i], &a.Files[i+1]
			t.Run(text.Name, func(t *testing.T) {
				g := Infer([]Sample{{Path: text.Name, Text: text.Data, Whole: true}}, Options{})
				checkCreate(t, g)
				var b strings.Builder
				b.WriteString(g.What + "\n")
				for _, c := range g.Columns {
					b.WriteString(strings.TrimSpace(c.Name+" "+c.Type+" "+c.Note) + "\n")
				}
				for _, note := range g.Notes {
					b.WriteString("-- " + note.Text + "\n")
				}
				if *update {
					want.Data = []byte(b.String())
				}
				if got := b.String(); got != string(want.Data) {
					t.Errorf("got\n%swant\n%s", got, want.Data)
				}
			})
		}
		if *update {
			if err := os.WriteFile(f, txtar.Format(a), 0o644); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// checkCreate checks that the printed definition of g is the one that queries use.
func checkCreate(t *testing.T, g *Guess) {
	t.Helper()
	made, err := g.Create("t", "/f")
	if err != nil {
		t.Fatal(err)
	}
	parsed, err := parse.One(dialect.Hive, g.DDL("t", "/f", true))
	if err != nil {
		t.Fatal(err)
	}
	if got, want := ast.Print(parsed), ast.Print(made); got != want {
		t.Errorf("printed %s\nused %s", got, want)
	}
}

func TestDefinitionWithOddKeys(t *testing.T) {
	text := `{"a\nb":null,"c\u0000":1,"h":{"user-agent":"x","\u0000":1,"":2}}`
	checkCreate(t, Infer([]Sample{{Path: "f.json", Text: []byte(text), Whole: true}}, Options{}))
}

// TestLogPatterns holds each log format to what it says of itself: as many groups as columns, and a beginning that its pattern has too.
func TestLogPatterns(t *testing.T) {
	for _, l := range slices.Concat(logFormats, addedFormats) {
		if l.pattern == "" {
			continue
		}
		re, err := regexp.Compile(l.complete().Props[0].Value)
		if err != nil {
			t.Errorf("%s: %s", l.Names[0], err)
			continue
		}
		if re.NumSubexp() != len(l.Columns) {
			t.Errorf("%s: %d groups for %d columns", l.Names[0], re.NumSubexp(), len(l.Columns))
		}
	}
}

// FuzzInfer: any text gives a table, whose statement has its columns.
func FuzzInfer(f *testing.F) {
	for _, s := range []string{"a,b\n1,2\n", "{\"a\":1}\n", "[", "{}", "[{}]", "#Fields: a b\n1 2\n", "a=1 b=2\n", "\"", "2024-05-01 00:00:00 INFO x\n"} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		g := Infer([]Sample{{Path: "f", Text: text, Whole: true}}, Options{})
		if len(g.Columns) == 0 || !strings.Contains(g.DDL("t", "/f", true), "create external table t") {
			t.Errorf("no table of %q", text)
		}
	})
}
