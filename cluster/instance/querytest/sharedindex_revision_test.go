package querytest

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/cluster/statement/coord/coordtest"
	"github.com/winnowdb/winnow/proto/buildinfo"
)

// TestStatisticsArePinned analyzes sample files. testdata/pinned.txtar says what to do if it fails.
func TestStatisticsArePinned(t *testing.T) {
	defer func(version string) { buildinfo.Version = version }(buildinfo.Version)
	buildinfo.Version = "the next release"
	files := map[string]string{}
	for _, path := range []string{"../../../planner/infer/testdata/logs.txtar", "testdata/pinned.txtar"} {
		archive, err := txtar.ParseFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range archive.Files {
			files[f.Name] = string(f.Data)
		}
	}
	for line := range strings.SplitSeq(strings.TrimSpace(files["pinned"]), "\n") {
		name, want, _ := strings.Cut(line, " ")
		t.Run(name, func(t *testing.T) {
			sample, _, _ := strings.Cut(name, "/")
			if got := digestsOfIndex(t, analyze(t, files[sample], files[name+".sql"])); got != want {
				t.Errorf("got %s %s, want %s: see testdata/pinned.txtar", name, got, want)
			}
		})
	}
}

// analyze returns the index of the table t, which script creates over a sample. Without a script, it is inferred.
func analyze(t *testing.T, sample, script string) (index string) {
	dir, index := t.TempDir(), t.TempDir()
	file := filepath.Join(dir, "sample")
	written := time.Date(2024, 12, 31, 0, 0, 0, 0, time.UTC) // some logs take their year from it
	if err := errors.Join(os.WriteFile(file, []byte(sample), 0o600), os.Chtimes(file, written, written)); err != nil {
		t.Fatal(err)
	}
	c, _ := coordtest.New(t, func(cfg *coord.Config) {
		cfg.Index = index
		cfg.Machine.Now = func() time.Time { return time.Now().Add(time.Hour) } // a new file gets no statistics
	})
	conn := c.Connect("ann")
	script = cmp.Or(script, "create table t like file '$DIR'") + "; analyze t"
	for sql := range strings.SplitSeq(strings.ReplaceAll(script, "$DIR", dir), ";") {
		res, err := conn.Query(t.Context(), sql)
		if err == nil {
			err = res.Close()
		}
		if err != nil {
			t.Fatalf("%s: %v", sql, err)
		}
	}
	return index
}
