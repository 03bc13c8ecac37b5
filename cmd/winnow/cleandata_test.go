package main

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/proto/warning"
)

func TestCleanDataIsQuiet(t *testing.T) {
	for _, strict := range []string{"false", "true"} {
		t.Run("strict="+strict, func(t *testing.T) {
			t.Parallel()
			on, statements := openWithStatements(t, "clean-data.txtar")
			for _, sql := range slices.Insert(statements, 0, "set winnow.strict="+strict) {
				got := on.run(t, "", sql)
				if got.err != nil {
					t.Errorf("%s\n%v", sql, got.err)
				}
				for _, w := range got.warnings.Grouped() {
					if w.Code != warning.PrunedByPath && !w.IsReceipt() {
						t.Errorf("%s\n%s: %s", sql, w.Code, w.Text)
					}
				}
			}
		})
	}
}

func TestLossesAreNoNotes(t *testing.T) {
	on, cases := openWithStatements(t, "notes.txtar")
	for _, line := range cases {
		want, sql, _ := strings.Cut(line, ": ")
		if want == "remove" {
			if err := os.RemoveAll(on.expand(sql)); err != nil {
				t.Fatal(err)
			}
			continue
		}
		out := on.run(t, "", sql)
		got := fmt.Sprintf("%s (%s)", codesOf(out.warnings.Grouped()), codesOf(out.warnings.Notes()))
		if strings.TrimSpace(got) != want || out.err != nil {
			t.Errorf("%s\ngot %s, error %v\n%s", line, got, out.err, lines(out.warnings.Texts()))
		}
	}
}

// openWithStatements starts an engine on the files of an archive, and returns the lines of its last section.
func openWithStatements(t *testing.T, name string) (*stage, []string) {
	archive, err := txtar.ParseFile(filepath.Join(testdata, name))
	if err != nil {
		t.Fatal(err)
	}
	last := len(archive.Files) - 1
	files := forEachNumber(forEachNumber(archive.Files[:last], "{day}", 1, 3), "{hour}", 0, 23)
	for i, f := range files {
		if strings.HasSuffix(f.Name, ".gz") {
			var packed bytes.Buffer
			w := gzip.NewWriter(&packed)
			_, err := w.Write(f.Data)
			if err := errors.Join(err, w.Close()); err != nil {
				t.Fatal(err)
			}
			files[i].Data = packed.Bytes()
		}
	}
	return suite{}.open(t, t.TempDir(), files), strings.Split(strings.TrimSpace(string(archive.Files[last].Data)), "\n")
}

// forEachNumber repeats the files that have mark in their names, with each number in its place.
func forEachNumber(files []txtar.File, mark string, first, last int) (all []txtar.File) {
	for _, f := range files {
		if !strings.Contains(f.Name, mark) {
			all = append(all, f)
			continue
		}
		for n := first; n <= last; n++ {
			fill := strings.NewReplacer(mark, fmt.Sprintf("%02d", n)).Replace
			all = append(all, txtar.File{Name: fill(f.Name), Data: []byte(fill(string(f.Data)))})
		}
	}
	return all
}
