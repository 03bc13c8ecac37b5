package main

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/proto/scaletest"
)

func TestGrepAndTail(t *testing.T) { testCommands(t, "grep.txtar", "") }

// testCommands runs the commands in the first two sections of an archive, each after setup in a folder with the other
// sections as files.
func testCommands(t *testing.T, name, setup string) {
	archive, err := txtar.ParseFile("../../testdata/" + name)
	if err != nil {
		t.Fatal(err)
	}
	cases, files := string(archive.Files[0].Data)+string(archive.Files[1].Data), archive.Files[2:]
	for _, c := range regexp.MustCompile(`(?m)^\$ `).Split(cases, -1)[1:] {
		command, want, _ := strings.Cut(c, "\n")
		t.Run("", func(t *testing.T) {
			scaletest.Sample(t) // each case starts several processes
			t.Parallel()
			dir, err := filepath.EvalSymlinks(t.TempDir())
			if err != nil {
				t.Fatal(err)
			}
			for _, f := range files {
				enginetest.Write(t, dir, f)
			}
			got := runShell(t, dir, setup+"\n"+command+` || echo "exit $?"`)
			if got = strings.ReplaceAll(got, dir, "$DIR"); got != want {
				t.Errorf("%s\ngot:\n%s\nwant:\n%s", command, got, want)
			}
		})
	}
}

func TestLogsBesideTableFormats(t *testing.T) {
	dir := t.TempDir()
	for name, data := range map[string]string{
		"lake/delta/_delta_log/0.json": "{}\n", "lake/delta/a.parquet": "error 0\n", "lake/logs/a.log": "error 1\n",
		"out/stream/_spark_metadata/0": "v1\n", "out/stream/part-00000-a.txt": "error 2\n",
	} {
		enginetest.Write(t, dir, txtar.File{Name: name, Data: []byte(data)})
	}
	for command, want := range map[string]string{
		"grep -rh error lake":   "error 1",
		"grep error lake":       "delta is the folder of a Delta Lake table",
		"grep error lake/delta": "UNSUPPORTED",
		"grep -r error out":     "error 2",
		"tail lake/delta":       "UNSUPPORTED",
		"tail out/stream":       "error 2",

		"sql --files lake -e 'select `$raw` from lake'": "error 1",
	} {
		got := runShell(t, dir, "winnow "+command+" 2>&1 || true")
		if !strings.Contains(got, want) || strings.Contains(got, "error 0") {
			t.Errorf("%s: got %q, want %q", command, got, want)
		}
	}
}
