package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/coord"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/planner/parse"
	"github.com/winnowdb/winnow/proto/diag"
)

var update = flag.Bool("update", false, "write the rows and errors that are got into the goldens")

// TestQueries runs testdata/queries: each file is data, statements, and the rows or the error of the last
// one, with $DIR for the folder of the data. Data that is not text is a Go string in a file named *.quoted.
func TestQueries(t *testing.T) { runGoldens(t, "queries") }

// TestBadInput runs testdata/bad: what comes in broken, and exactly what is answered.
func TestBadInput(t *testing.T) { runGoldens(t, "bad") }

// TestErrorTexts runs testdata/errors: what the user of a statement that cannot be carried out is told.
func TestErrorTexts(t *testing.T) { runGoldens(t, "errors") }

func runGoldens(t *testing.T, folder string) {
	files, err := filepath.Glob(filepath.Join("..", "..", "testdata", folder, "*.txtar"))
	if err != nil || len(files) == 0 {
		t.Fatalf("no files: %v", err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txtar"), func(t *testing.T) { runGolden(t, file) })
	}
}

// sections of a golden that are not data.
const (
	sqlSection   = "sql"
	rowsSection  = "rows"
	errorSection = "error"
	statsSection = "stats"
	warnSection  = "warnings"
)

func runGolden(t *testing.T, file string) {
	ar, err := txtar.ParseFile(file)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	sql := ""
	for _, f := range ar.Files {
		switch f.Name {
		case sqlSection:
			sql = string(f.Data)
		case rowsSection, errorSection, statsSection, warnSection:
		default:
			if base, quoted := strings.CutSuffix(f.Name, ".quoted"); quoted {
				text, err := strconv.Unquote(strings.TrimSpace(string(f.Data)))
				if err != nil {
					t.Fatalf("%s: %v", f.Name, err)
				}
				f = txtar.File{Name: base, Data: []byte(text)}
			}
			enginetest.Write(t, dir, f)
		}
	}
	got := answer(t, dir, strings.ReplaceAll(sql, "$DIR", dir))
	for i, f := range ar.Files {
		text, ok := got[f.Name]
		if !ok {
			continue
		}
		text = strings.ReplaceAll(text, dir, "$DIR")
		if *update {
			ar.Files[i].Data = []byte(text)
		} else if text != string(f.Data) {
			t.Errorf("%s:\n%swant:\n%s", f.Name, text, f.Data)
		}
	}
	if *update {
		if err := os.WriteFile(file, txtar.Format(ar), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// answer carries out the statements in a new warehouse and returns what the sections hold.
func answer(t *testing.T, dir, sql string) map[string]string {
	t.Helper()
	conn := enginetest.Connect(t, dir)
	got := map[string]string{rowsSection: "", errorSection: "", statsSection: "", warnSection: ""}
	statements, rest := parse.Split(dialect.Hive, sql)
	if !parse.Blank(rest) {
		statements = append(statements, rest)
	}
	for i, s := range statements {
		rows, sum, err := enginetest.Rows(conn, s)
		if err == nil {
			got[rowsSection] = rows
			// A statement that reads a file twice may find it in a cache the second time.
			files := sum.Stats.Files + sum.Stats.FilesSkipped + sum.Stats.FilesCached + sum.Stats.FilesReused
			got[statsSection] = fmt.Sprintf("partitions %d/%d files %d corrupt %d bad %d\n",
				sum.PartitionsKept, sum.PartitionsTotal, files, sum.Stats.BadRows, sum.Stats.BadValues)
			got[warnSection] += lines(sum.Stats.Warnings)
			if i == len(statements)-1 {
				askAgain(t, conn, s, rows, sum)
			}
			continue
		}
		text := err.Error()
		var d *diag.Error
		if errors.As(err, &d) {
			text = d.Render(strings.TrimSpace(s))
		}
		if i < len(statements)-1 {
			t.Fatalf("%s\n%s", s, text)
		}
		got[errorSection] = text + "\n"
		if kind := diag.KindOf(err); kind == diag.Internal || strings.Contains(text, "*ast.") || strings.Contains(text, "*logical.") {
			t.Errorf("%s: the user is told of the program: %s", s, text)
		}
	}
	return got
}

// askAgain asks s once more: if its answer was kept, it is the same in all that was told of it.
func askAgain(t *testing.T, conn *coord.Conn, s, rows string, sum coord.Summary) {
	t.Helper()
	if _, asks := map[string]bool{"select": true, "with": true, "from": true}[strings.ToLower(strings.Fields(s)[0])]; !asks {
		return
	}
	again, kept, err := enginetest.Rows(conn, s)
	if err != nil {
		t.Errorf("asked again: %v", err)
	} else if told := func(s coord.Summary) string {
		return fmt.Sprint(s.Rows, s.PartitionsKept, s.PartitionsTotal, s.Stats.BadRows, s.Stats.BadValues, s.Stats.ExtraFields, s.Stats.LongLines, s.Stats.BadUtf8, s.Stats.Bad, lines(s.Stats.Warnings))
	}; kept.Cached && (again != rows || told(kept) != told(sum)) {
		t.Errorf("the answer that was kept is\n%s%s\nit was\n%s%s", again, told(kept), rows, told(sum))
	}
}

func lines(texts []string) string {
	out := ""
	for _, text := range texts {
		out += text + "\n"
	}
	return out
}
