package main

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/proto/diag"
)

// sessionSection is the section of a file of testdata/sessions that is not data.
const sessionSection = "session"

// TestSessions runs testdata/sessions, a file per section of the language: data, and a session of lines that begin with
// "> ", a statement each, and below each its rows or the first line of its error; $DIR is the folder of the data.
func TestSessions(t *testing.T) {
	sessionFiles(t, "sessions", func(t *testing.T, dir string) (func(txtar.File), func(string) string) {
		data := func(f txtar.File) {
			f.Data = []byte(strings.ReplaceAll(string(f.Data), "$DIR", dir))
			enginetest.Write(t, dir, f)
		}
		return data, func(text string) string { return session(t, dir, text) }
	})
}

// sessionFiles runs the files of a folder of testdata. For each, begin returns what takes its other sections, and what carries out the session
// and returns it with its answers. The flag -update writes them.
func sessionFiles(t *testing.T, folder string, begin func(t *testing.T, dir string) (data func(txtar.File), answer func(text string) string)) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join("..", "..", "testdata", folder, "*.txtar"))
	if err != nil || len(files) == 0 {
		t.Fatalf("no files: %v", err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txtar"), func(t *testing.T) {
			ar, err := txtar.ParseFile(file)
			if err != nil {
				t.Fatal(err)
			}
			data, answer := begin(t, t.TempDir())
			for i, f := range ar.Files {
				if f.Name != sessionSection {
					data(f)
					continue
				}
				got := answer(string(f.Data))
				if *update {
					ar.Files[i].Data = []byte(got)
				} else if got != string(f.Data) {
					t.Errorf("got\n%swant\n%s", got, f.Data)
				}
			}
			if *update {
				if err := os.WriteFile(file, txtar.Format(ar), 0o644); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
}

// session carries out the statements of text on one connection to a new warehouse and returns it with what they answer.
func session(t *testing.T, dir, text string) string {
	t.Helper()
	conn := enginetest.Connect(t, dir, "cat")
	var out strings.Builder
	var warnings []string
	for line := range strings.Lines(text) {
		sql, ok := strings.CutPrefix(line, "> ")
		if !ok {
			continue
		}
		out.WriteString(line)
		if sql == "\\warnings\n" { // of the statement before, as in the shell
			for _, w := range warnings {
				out.WriteString(strings.ReplaceAll(w, dir, "$DIR") + "\n")
			}
			continue
		}
		rows, summary, err := enginetest.Rows(conn, strings.ReplaceAll(sql, "$DIR", dir))
		warnings = summary.Stats.GetWarnings()
		if err != nil {
			rows = err.Error() + "\n"
			var d *diag.Error
			if errors.As(err, &d) {
				rows = string(d.Kind) + ": " + d.Msg + "\n"
			}
		}
		out.WriteString(strings.ReplaceAll(rows, dir, "$DIR"))
	}
	return out.String()
}

// TestReportInS3 writes a report over the last one, in a store that cannot move files.
func TestReportInS3(t *testing.T) {
	enginetest.StartBucket(t)
	const want = `> insert overwrite directory 's3://b/report' select 1
> set winnow.force.overwrite=true
> insert overwrite directory 's3://b/report' select 2
> create external table report (n int) location 's3://b/report'
> select * from report
2
`
	if got := session(t, t.TempDir(), want); got != want {
		t.Error(firstDifference(want, got))
	}
}

// TestRelativeLocations keeps each kind of location absolute, so that the folder from which one asks does not matter.
func TestRelativeLocations(t *testing.T) {
	dir := t.TempDir()
	for i, want := range []string{`> create database d location 'd'
> create table d.t as select 1 as n
> create table made location 'made' as select 2 as n
> create table p (n int) partitioned by (k int)
> alter table p set location 'p'
> alter table p add partition (k=1) location 'one' partition (k=2)
> alter table p partition (k=2) set location 'two'
> insert into p values (4, 1), (8, 2), (16, 3)
`, `> select sum(n) from (select n from d.t union all select n from made union all select n from p)
31
`} {
		t.Chdir(t.TempDir())
		if got := session(t, dir, want); got != want {
			t.Errorf("session %d: %s", i, firstDifference(want, got))
		}
	}
}
