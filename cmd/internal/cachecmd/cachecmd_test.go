package cachecmd

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
)

func TestMeant(t *testing.T) {
	for name, want := range map[string][]string{
		"sales.logs":         {"sales.logs"},
		"`Sales`.`logs`":     {"sales.logs"},
		"logs":               {"default.logs", "sales.logs"},
		"s3://b/logs/":       {"s3://b/logs/2024"},
		"/var/access.log.gz": {"/var/access.log.gz"},
		"/other/logs":        {},
		"gz":                 {},
		"access.other":       {},
		"ogs":                {},
	} {
		if got := meant([]string{"default.access", "default.logs", "sales.logs", "s3://b/logs/2024", "/var/access.log.gz"}, name); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

// archive returns a folder with a compressed file, and the flags of an engine whose cache is in that folder.
func archive(t *testing.T) (dir string, f instance.Config) {
	dir = t.TempDir()
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	for i := range 2000 {
		fmt.Fprintln(z, i)
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	enginetest.Write(t, dir, txtar.File{Name: "t/a.gz", Data: packed.Bytes()})
	f = enginetest.Config(dir)
	f.Cache.Dir = filepath.Join(dir, "cache")
	return dir, f
}

func command(t *testing.T, f instance.Config, args ...string) string {
	t.Helper()
	var out strings.Builder
	cmd := Command(func(err error) error { return err })
	cmd.SetArgs(append(args, "--cache-dir", f.Cache.Dir, "--cache-bytes", "1GB"))
	cmd.SetOut(&out)
	if err := cmd.Execute(); err != nil {
		t.Fatal(err)
	}
	return strings.ReplaceAll(out.String(), f.Cache.Dir, "DIR")
}

// TestSwitches runs a query twice, and then another one over the same column.
func TestSwitches(t *testing.T) {
	for _, c := range []struct {
		flag, statement string
		kept, stored    bool // the result is kept; entries are stored
	}{
		{"true", "set winnow.cache=true", true, true},
		{"false", "set winnow.cache=true", false, false},
		{"true", "set winnow.cache=FALSE", false, false},
		{"true", "alter table t set tblproperties ('winnow.cache'='false')", false, false},
		{"true", "set hive.query.results.cache.nontransactional.tables.enabled=false", false, true},
	} {
		dir, f := archive(t)
		f.Cache.Off = c.flag == "false"
		conn := enginetest.ConnectTo(t, enginetest.Open(t, f, instance.Cluster{}))
		for _, sql := range []string{"create external table t (n int) location '" + dir + "/t'", c.statement, "select sum(n) from t"} {
			enginetest.SortedRows(t, conn, sql)
		}
		_, again, err := enginetest.Rows(conn, "select sum(n) from t")
		if err != nil || again.Cached != c.kept || again.Stats.FilesReused > 0 {
			t.Errorf("%v: %v, %v", c, again, err)
		}
		enginetest.SortedRows(t, conn, "select max(n) from t")
		want := map[bool]string{true: "0 | 1\n", false: "1 | 0\n"}[c.stored]
		if got := enginetest.SortedRows(t, conn, "select files, files_cached from sys.queries where query = 'select max(n) from t'"); got != want {
			t.Errorf("%v: sys.queries has %q", c, got)
		}
		if shown := command(t, f); strings.Contains(shown, "default.t") != c.stored {
			t.Errorf("%v: %s", c, shown)
		}
	}
}

func TestCommand(t *testing.T) {
	dir, f := archive(t)
	conn := enginetest.ConnectTo(t, enginetest.Open(t, f, instance.Cluster{}))
	for _, table := range []string{"a", "b"} {
		enginetest.SortedRows(t, conn, "create external table "+table+" (n int) location '"+dir+"/t'")
		enginetest.SortedRows(t, conn, "select sum(n) from "+table)
	}
	enginetest.SortedRows(t, conn, "select count(*) from '"+dir+"/t'")
	for _, sql := range []string{"alter table a set tblproperties ('winnow.cache'='no')", "create table c (n int) tblproperties ('winnow.cache'='0')", "set winnow.cache=off"} {
		if _, _, err := enginetest.Rows(conn, sql); err == nil || !strings.Contains(err.Error(), "true or false") {
			t.Errorf("%s: %v", sql, err)
		}
	}
	for _, c := range []struct{ args, want string }{
		{"clear DIR", `deleted .* kB of .*/t from DIR`},
		{"", `table +statistics +fragments +columns +copies +total\ndefault\.a .* kB +- .* kB\ndefault\.b .*\n.* kB of at most 1\.0 GB in DIR`},
		{"clear a", `deleted .* kB of default\.a from DIR`},
		{"clear a", `the cache in DIR has no entries of a: winnow cache lists the cached tables, .*`},
		{"", `table .*\ndefault\.b .*\n.* in DIR`},
		{"clear", `deleted .* kB from DIR`},
		{"", `0 B of at most 1\.0 GB in DIR`},
	} {
		args := strings.Fields(c.args)
		if at := slices.Index(args, "DIR"); at >= 0 {
			args[at] = dir
		}
		if got := command(t, f, args...); !regexp.MustCompile(`^` + c.want + `\n$`).MatchString(got) {
			t.Errorf("winnow cache %s: %s", c.args, got)
		}
	}
}
