package main

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
)

func TestGrepAndTail(t *testing.T) {
	archive, err := txtar.ParseFile("../../testdata/grep.txtar")
	if err != nil {
		t.Fatal(err)
	}
	cases, files := string(archive.Files[0].Data)+string(archive.Files[1].Data), archive.Files[2:]
	for _, c := range regexp.MustCompile(`(?m)^\$ `).Split(cases, -1)[1:] {
		command, want, _ := strings.Cut(c, "\n")
		t.Run("", func(t *testing.T) {
			t.Parallel()
			dir, err := filepath.EvalSymlinks(t.TempDir())
			if err != nil {
				t.Fatal(err)
			}
			for _, f := range files {
				enginetest.Write(t, dir, f)
			}
			got := runShell(t, dir, "export LC_ALL=C\n"+command+` || echo "exit $?"`)
			if got = strings.ReplaceAll(got, dir, "$DIR"); got != want {
				t.Errorf("%s\ngot:\n%s\nwant:\n%s", command, got, want)
			}
		})
	}
}
