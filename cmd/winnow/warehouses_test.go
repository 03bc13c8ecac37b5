package main

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/store"
	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/planner/parse"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/compat"
)

const warehouses = "../../testdata/warehouses"

// TestWarehouses opens a warehouse of each format of the catalog, made by a version of its time, at another place than it had. All answer
// the same, and take writes.
func TestWarehouses(t *testing.T) {
	file := filepath.Join(warehouses, "session.txtar")
	ar, err := txtar.ParseFile(file)
	if err != nil {
		t.Fatal(err)
	}
	packed, err := filepath.Glob(filepath.Join(warehouses, "format*.tar.gz"))
	if err != nil || len(packed) < 2 {
		t.Fatalf("%d warehouses: %v", len(packed), err)
	}
	for i, p := range packed {
		dir := t.TempDir()
		unpack(t, p, dir)
		got := session(t, dir, string(ar.Files[0].Data))
		if *update && i == 0 {
			ar.Files[0].Data = []byte(got)
			if err := os.WriteFile(file, txtar.Format(ar), 0o644); err != nil {
				t.Fatal(err)
			}
		} else if want := string(ar.Files[0].Data); got != want {
			t.Errorf("%s: %s", filepath.Base(p), firstDifference(want, got))
		}
	}
}

// TestBackupOfEachFormat: a backup does not change a warehouse of an older format, and restores to one that answers the same.
func TestBackupOfEachFormat(t *testing.T) {
	ar, err := txtar.ParseFile(filepath.Join(warehouses, "session.txtar"))
	if err != nil {
		t.Fatal(err)
	}
	want := strings.Replace(string(ar.Files[0].Data), "> undrop table dropped\n", "> create table dropped as select 55 x, 5 k\n", 1) // the trash is left out
	for _, name := range []string{"format1.tar.gz", "format2.tar.gz"} {
		old, dir := t.TempDir(), t.TempDir()
		unpack(t, filepath.Join(warehouses, name), old)
		before := contentsOf(t, old)
		output(t, "backup", dir+"/backup", "--warehouse", "file://"+old+"/warehouse")
		if !maps.Equal(before, contentsOf(t, old)) {
			t.Errorf("%s: the backup has changed the warehouse", name)
		}
		output(t, "restore", dir+"/backup", "--warehouse", dir+"/warehouse")
		if got := session(t, dir, want); got != want {
			t.Errorf("%s: %s", name, firstDifference(want, got))
		}
	}
}

// TestTakeOver: restore names the folders that a copy shares with its original, until the copy takes them over.
func TestTakeOver(t *testing.T) {
	dir := filepath.ToSlash(t.TempDir())
	output(t, "sql", "-q", "--warehouse", dir+"/first", "-e", "create table m location '"+dir+"/m' as select 1 a")
	if err := os.CopyFS(dir+"/copy", os.DirFS(dir+"/first")); err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		flag  string
		names bool
	}{{"--adopt", true}, {"--take-over", true}, {"--adopt", false}} {
		if got := output(t, "restore", step.flag, "--warehouse", dir+"/copy"); strings.HasSuffix(got, "/m\n") != step.names {
			t.Errorf("%s: %s", step.flag, got)
		}
	}
}

// TestHelpOfBackup: the command and the page have one name.
func TestHelpOfBackup(t *testing.T) {
	if got := output(t, "help", "backup"); !strings.Contains(got, "winnow backup DEST [flags]") || !strings.Contains(got, "\n# Backup") {
		t.Error(got)
	}
}

// contentsOf returns the files below dir that are not empty.
func contentsOf(t *testing.T, dir string) map[string]string {
	t.Helper()
	all := map[string]string{}
	if err := filepath.WalkDir(dir, func(file string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		data, err := os.ReadFile(file)
		if len(data) > 0 {
			all[file] = string(data)
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
	return all
}

// attempt runs a command line and returns what it prints.
func attempt(t *testing.T, args ...string) (stdout, stderr string, err error) {
	var out, errs strings.Builder
	root := rootCommand()
	root.SetArgs(args)
	root.SetOut(&out)
	root.SetErr(&errs)
	err = root.ExecuteContext(t.Context())
	return out.String(), errs.String(), err
}

// output is attempt for a command that must succeed.
func output(t *testing.T, args ...string) string {
	t.Helper()
	out, errs, err := attempt(t, args...)
	if err != nil {
		t.Fatalf("%q: %v\n%s", args, err, errs)
	}
	return out
}

// TestDump runs testdata/warehouses/dump.txtar.
func TestDump(t *testing.T) {
	file := filepath.Join(warehouses, "dump.txtar")
	ar, err := txtar.ParseFile(file)
	if err != nil {
		t.Fatal(err)
	}
	data, first, second := t.TempDir(), t.TempDir(), t.TempDir()
	sections := map[string]string{}
	for _, f := range ar.Files {
		if sections[f.Name] = strings.ReplaceAll(string(f.Data), "$DIR", data); strings.Contains(f.Name, "/") {
			enginetest.Write(t, data, f)
		}
	}
	dump := func(dir string, more ...string) string {
		return output(t, append([]string{"export", "ddl", "--for", "winnow", "--warehouse", dir + "/warehouse"}, more...)...)
	}
	roundTrip := func(from, to string, logins bool) string {
		script := dump(from, "--secrets")
		runScript(t, to, script, logins)
		if again := dump(to, "--secrets"); again != script {
			t.Errorf("logins %v: the second dump differs: %s", logins, firstDifference(script, again))
		}
		if want, got := runScript(t, from, sections["questions"], false), runScript(t, to, sections["questions"], false); got != want {
			t.Errorf("logins %v: %s", logins, firstDifference(want, got))
		}
		return script
	}
	runScript(t, first, sections["setup"], false)
	roundTrip(first, t.TempDir(), false)
	if err := os.RemoveAll(data + "/far"); err != nil { // the next table there would get a folder with a number
		t.Fatal(err)
	}
	runScript(t, second, sections["setup"]+sections["users"], true)
	got := roundTrip(second, t.TempDir(), true)
	if *update {
		ar.Files[len(ar.Files)-1].Data = []byte(strings.ReplaceAll(got, data, "$DIR"))
		if err := os.WriteFile(file, txtar.Format(ar), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if got != sections["dump"] {
		t.Error(firstDifference(sections["dump"], got))
	}

	if shown := dump(first); strings.Contains(shown, "mellon-42") || !strings.Contains(shown, "'password'='***'") {
		t.Errorf("without --secrets:\n%s", shown)
	}
	if one := dump(first, "far.t"); strings.Count(one, "CREATE") != 2 || !strings.Contains(one, "CREATE TABLE `far`.`t`") {
		t.Errorf("one table:\n%s", one)
	}
	runScript(t, first, "create table gone (n int); create view broken as select * from gone; drop table gone;", false)
	script, errs, err := attempt(t, "export", "ddl", "--for", "winnow", "--secrets", "--warehouse", first+"/warehouse")
	if err == nil || !strings.Contains(errs, "default.broken is left out") {
		t.Errorf("with a view that is not valid: %v, %q", err, errs)
	}
	runScript(t, t.TempDir(), script, false)
}

func TestDumpKeepsVariablesAsText(t *testing.T) {
	const text = "'$' '{env:PATH}'"
	script := strings.ReplaceAll(`create database d comment @ with dbproperties ('k'=@);
		create table t (a int comment @) comment @ partitioned by (p string) tblproperties (@=@);
		alter table t add partition (p=@);
		create external table e (a int) location '`+t.TempDir()+`/' @;
		create function f(x int) returns string language sql as '"' @ '"';
		set winnow.dialect=athena; create view v comment @ as select 1 a;`, "@", text)
	for range 2 {
		dir := t.TempDir()
		runScript(t, dir, script, false)
		script = output(t, "export", "ddl", "--for", "winnow", "--secrets", "--warehouse", dir+"/warehouse")
		if strings.Contains(script, "${") || strings.Count(script, "{env:PATH}") != 10 {
			t.Fatal(script)
		}
	}
}

// TestDumpOfEarlyViews: a view that a build before 0.1.0 stored is left out if a new one with its text would differ.
func TestDumpOfEarlyViews(t *testing.T) {
	dir := t.TempDir()
	runScript(t, dir, `create database d; use d; create table t (n int); set winnow.dialect=athena;
		create view default.plain as select n, null as nothing from t;
		create view default.unit as select interval '1' day as i; create view default.nested as select cast(row(1) as row(col1 int)) as r;`, false)
	s, err := store.Open(filepath.Join(dir, "warehouse"), sys.Host(""))
	if err != nil {
		t.Fatal(err)
	}
	snap, err := s.Load(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{"plain": "select n, null from t", "unit": "select 1 day", "nested": "select r from (values row(1)) t(r)"} {
		old := snap.Table("default", name)
		early := old.Clone()
		early.View.Text, early.View.Level = text, compat.Prerelease
		if err := s.Apply(t.Context(), nil, catalog.ReplaceTable{Old: old, New: early}); err != nil {
			t.Fatal(err)
		}
	}
	conn := enginetest.ConnectTo(t, enginetest.Open(t, enginetest.Config(dir), instance.Cluster{}))
	for view, want := range map[string]int{"plain": 0, "unit": 1, "nested": 1} {
		_, summary, err := enginetest.Rows(conn, "select * from "+view)
		if got := summary.Stats.WarningList(); err != nil || len(got) != want {
			t.Errorf("%s: warnings %v, %v", view, got, err)
		}
	}
	script, errs, err := attempt(t, "export", "ddl", "--for", "winnow", "--warehouse", dir+"/warehouse")
	if err == nil || strings.Count(errs, "is left out: its query was stored by an earlier version") != 2 || !strings.Contains(script, `CREATE VIEW "default"."plain"`) {
		t.Errorf("%v\n%s\n%s", err, errs, script)
	}
}

// runScript runs statements in the warehouse in dir and returns their rows. With logins they are an administrator's.
func runScript(t *testing.T, dir, script string, logins bool) string {
	t.Helper()
	var cluster instance.Cluster
	if logins {
		cluster.Rights = func() *privileges.Policy { return &privileges.Policy{Admins: []string{"root"}} }
	}
	conn := enginetest.Open(t, enginetest.Config(dir), cluster).Coord.Connect("root")
	defer instance.Close(conn)
	var rows strings.Builder
	for {
		sql, rest, ended := parse.First(conn.Session.Dialect(), script)
		if !ended {
			return rows.String()
		}
		rows.WriteString(enginetest.SortedRows(t, conn, sql))
		script = rest
	}
}

// TestMigratedUnderReader has one process migrate the catalog while another plans a query. That one must plan again, and not find the table empty.
func TestMigratedUnderReader(t *testing.T) {
	dir := t.TempDir()
	unpack(t, filepath.Join(warehouses, "format1.tar.gz"), dir)
	reader, err := store.Open(filepath.Join(dir, "warehouse"), sys.Host(""))
	if err != nil {
		t.Fatal(err)
	}
	snap, err := reader.Load(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	table := snap.Table("default", "p")
	const change = "> create table other (n int)\n"
	if got := session(t, dir, change); got != change {
		t.Fatal(got)
	}
	if _, n, err := reader.Partitions(t.Context(), table, nil); !errors.Is(err, catalog.ErrStale) {
		t.Errorf("%d partitions, %v; want %v", n, err, catalog.ErrStale)
	}
}

// unpack writes the warehouse in a .tar.gz to dir/warehouse.
func unpack(t *testing.T, file, dir string) {
	t.Helper()
	f, err := os.Open(file)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	z, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	for r := tar.NewReader(z); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return
		}
		if err != nil {
			t.Fatal(err)
		}
		if strings.HasSuffix(h.Name, "/") {
			continue
		}
		data, err := io.ReadAll(r)
		if err != nil {
			t.Fatal(err)
		}
		name := filepath.Join(dir, "warehouse", filepath.FromSlash(strings.TrimPrefix(h.Name, "wh/")))
		if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o777), os.WriteFile(name, data, 0o666), os.Chtimes(name, h.ModTime, h.ModTime)); err != nil {
			t.Fatal(err)
		}
	}
}
