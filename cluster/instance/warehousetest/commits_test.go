package warehousetest

import (
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/scaletest"
)

// process is an engine with one connection.
type process struct {
	*instance.Engine
	t    *testing.T
	conn *coord.Conn
}

// processIn returns a process whose warehouse is in dir.
func processIn(t *testing.T, dir string) process {
	e := enginetest.Open(t, enginetest.Config(dir), instance.Cluster{})
	return process{e, t, enginetest.ConnectTo(t, e)}
}

// do runs statements that must succeed.
func (p process) do(script string) {
	p.t.Helper()
	for sql := range strings.SplitSeq(script, ";") {
		enginetest.SortedRows(p.t, p.conn, sql)
	}
}

// has checks the column a of a table, and returns the warnings of the query.
func (p process) has(table, want string) string {
	p.t.Helper()
	rows, sum, err := enginetest.Rows(p.conn, "select a from "+table+" order by a")
	if got := strings.Join(strings.Fields(rows), " "); err != nil || got != want {
		p.t.Errorf("%s has %q, %v; want %q", table, got, err, want)
	}
	return strings.Join(sum.Stats.GetWarnings(), "\n")
}

// fails checks that a statement fails with an error that has a text in its message or hint.
func (p process) fails(sql, want string) {
	p.t.Helper()
	_, _, err := enginetest.Rows(p.conn, sql)
	if d := (*diag.Error)(nil); !errors.As(err, &d) || !strings.Contains(d.Msg+d.Hint, want) {
		p.t.Errorf("%s: got %v, want an error with %q", sql, err, want)
	}
}

// beforeCommit calls f once, when the next statement has put its files in place and is about to commit.
func (p process) beforeCommit(f func()) { p.onceAt("catalog.change", f) }

// hold keeps replaced files in place, as a running query does.
func (p process) hold() (release func()) {
	_, release, err := p.Catalog.Hold(p.t.Context())
	if err != nil {
		p.t.Fatal(err)
	}
	p.t.Cleanup(release)
	return release
}

// copied returns a process on a copy of the warehouse, whose files have new times.
func (p process) copied() process {
	dir := p.t.TempDir()
	if err := os.CopyFS(enginetest.Config(dir).Warehouse, os.DirFS(p.Warehouse)); err != nil {
		p.t.Fatal(err)
	}
	return processIn(p.t, dir)
}

// onEachStore runs f with a folder outside the warehouse, on disk and on S3. A run of all tests samples the latter.
func onEachStore(t *testing.T, f func(t *testing.T, shared string)) {
	t.Run("disk", func(t *testing.T) { f(t, filepath.ToSlash(t.TempDir())) })
	t.Run("s3", func(t *testing.T) {
		scaletest.Sample(t)
		enginetest.StartBucket(t)
		f(t, "s3://b/shared")
	})
}

func TestSecondWarehouseSeesWholeWrites(t *testing.T) {
	onEachStore(t, func(t *testing.T, shared string) {
		first, second := processIn(t, t.TempDir()), processIn(t, t.TempDir())
		first.do(fmt.Sprintf("create table t (a int) partitioned by (p int) location '%s/t'; insert into t values (1, 1), (2, 2)", shared))
		second.do(fmt.Sprintf("create external table t (a int) partitioned by (p int) location '%s/t'", shared))
		first.hold()
		first.beforeCommit(func() {
			if warned := second.has("t", "1 2"); strings.Contains(warned, "not committed") {
				t.Errorf("a running write is reported: %q", warned)
			}
		})
		first.do("insert overwrite table t partition (p) values (3, 1), (4, 3)")
		second.has("t", "2 3 4")
		first.do("truncate table t partition (p = 2)")
		second.has("t", "3 4")
		second.fails("insert overwrite table t partition (p = 1) values (5)", "winnow.force.overwrite")
		second.do("set winnow.force.overwrite=true; insert overwrite table t partition (p = 1) values (5)")
		first.has("t", "4 5")
	})
}

func TestCopiedWarehouse(t *testing.T) {
	onEachStore(t, func(t *testing.T, shared string) {
		original := processIn(t, t.TempDir())
		original.do(fmt.Sprintf("create external table e (a int) location '%s/e'; insert into e values (1)", shared))
		var twin process
		original.beforeCommit(func() {
			twin = original.copied()
			twin.has("e", "1")
			twin.do("create table other (a int)") // it cleans up after killed writes
		})
		original.do("insert into e values (2); insert into e values (3)")
		original.has("e", "1 2 3")
		if warned := twin.has("e", "1 2 3"); !strings.Contains(warned, "--adopt") {
			t.Errorf("the copy does not report the files of the original: %q", warned)
		}
		twin.do("insert into e values (4)")
		twin.has("e", "1 2 3 4")
		original.has("e", "1 2 3 4")
	})
}

func TestReplacedFilesStayReplacedInACopy(t *testing.T) {
	p := processIn(t, t.TempDir())
	p.do("create table t (a int); insert into t values (1)")
	enginetest.Write(t, p.Warehouse, txtar.File{Name: "t/by-hand", Data: []byte("2\n")})
	p.hold()
	p.do("insert overwrite table t select a + 10 from t")
	twin := p.copied()
	twin.has("t", "11 12")
	twin.has("t", "11 12") // the old files have gone to the trash
	if err := os.WriteFile(filepath.Join(p.Warehouse, "t/by-hand"), []byte("3\n"), 0o666); err != nil {
		t.Fatal(err)
	}
	p.has("t", "3 11 12")
}

func TestOlderCatalog(t *testing.T) {
	onEachStore(t, func(t *testing.T, shared string) {
		p := processIn(t, t.TempDir())
		p.do(fmt.Sprintf("create external table e (a int) location '%[1]s/e'; create table m (a int) location '%[1]s/m';"+
			"insert into e values (1); insert into m values (1)", shared))
		file := filepath.Join(p.Warehouse, ".catalog.db")
		old, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		p.do("insert into e values (2); insert overwrite table m values (2); insert overwrite table m values (3)")
		if err := errors.Join(p.Catalog.Ready(t.Context()), os.WriteFile(file, old, 0o666)); err != nil {
			t.Fatal(err)
		}
		for range 5 { // past the version that the catalog had
			p.do("insert into e select 0 where false")
		}
		p.do("insert into e values (3)")
		p.has("e", "1 2 3")
		p.fails("select * from m", "--adopt")
		p.fails("insert overwrite table m values (4)", "--adopt")
		if _, err := p.Coord.Trash().List(t.Context()); err == nil || p.Catalog.Ready(t.Context()) == nil {
			t.Errorf("an older catalog is ready, or lets vacuum run: %v", err)
		}
		if err := errors.Join(p.Catalog.Adopt(t.Context()), p.Catalog.Ready(t.Context())); err != nil {
			t.Fatal(err)
		}
		if warned := p.has("m", "3") + p.has("e", "1 2 3"); warned != "" {
			t.Errorf("warnings after the files were adopted: %s", warned)
		}
	})
}

func TestLostCatalog(t *testing.T) {
	for want, lose := range map[string]func(string) error{"is missing": os.Remove, "is empty": func(f string) error { return os.Truncate(f, 0) }} {
		p := processIn(t, t.TempDir())
		p.do("create table t as select 1 a")
		file := filepath.Join(p.Warehouse, ".catalog.db")
		whole, err := os.ReadFile(file)
		if err := errors.Join(err, lose(file)); err != nil {
			t.Fatal(err)
		}
		p.fails("select * from t", want)
		p.fails("create table t (a int)", want)
		if p.Catalog.Ready(t.Context()) == nil {
			t.Errorf("a catalog that %s is ready", want)
		}
		if err := os.WriteFile(file, whole, 0o666); err != nil {
			t.Fatal(err)
		}
		p.has("t", "1")
	}
}

// TestPairsOfStatements lets a quick statement run while a slow one is about to commit.
func TestPairsOfStatements(t *testing.T) {
	const rename = "alter table t partition (p = 'new') rename to partition (p = 'done')"
	for _, c := range []struct {
		slow, quick string
		conflict    bool
		rows        string
	}{
		{rename, "insert into t values (2, 'new')", true, "1 2"},
		{rename, "insert into t values (2, 'other')", false, "1 2"},
		{"insert into t values (2, 'new')", rename, true, "1"},
		{"insert overwrite table t partition (p = 'done') values (2)", rename, true, "1"},
		{"alter table u exchange partition (p = 'new') with table t", "insert into t values (2, 'new')", true, "1 2"},
		{"alter table t drop partition (p = 'new')", "insert into t values (2, 'new')", true, "1 2"},
		{"truncate table t", rename, true, "1"},
		{"truncate table t", "insert into t values (2, 'new')", false, "2"},
		{"truncate table t", "insert into t select a + 1, p from t", true, "1 2"},
		{"truncate table t", "insert into t select a + 1, 'other' from t", true, "1 2"},
		{"insert into t select a + 1, 'other' from t", "truncate table t", true, ""},
		{"truncate table t", "insert into t values (2, 'other')", false, "2"},
		{"alter table t set fileformat parquet", "insert into t values (2, 'other')", true, "1 2"},
		{"insert overwrite table t partition (p) select a + 10, p from t", "insert into t values (2, 'new')", false, "2 11"},
		{"insert into t select a + 10, p from t", "insert overwrite table t partition (p = 'new') values (2)", true, "2"},
		{"insert into t select max(a) + 1, 'new' from t", "insert into t select max(a) + 1, 'new' from t", true, "1 2"},
		{"insert into t values (2, 'new')", "insert into t values (3, 'new')", false, "1 2 3"},
		{"delete from t where a = 1", "insert into t values (2, 'new')", false, "2"},
		{"delete from t where a = 1", "insert into t select a + 1, p from t", true, "1 2"},
		{"insert into t select a + 1, 'other' from t", "delete from t where a = 1", true, ""},
		{"delete from t where a = 1", rename, true, "1"},
		{rename, "delete from t where a = 1", true, ""},
		{"delete from t where a = 1", "alter table u exchange partition (p = 'new') with table t", true, ""},
		{"delete from t where a = 1", "truncate table t", true, ""},
	} {
		t.Run(c.slow+" and "+c.quick, func(t *testing.T) {
			dir := t.TempDir()
			slow, quick := processIn(t, dir), processIn(t, dir)
			slow.do("create table t (a int) partitioned by (p string); create table u like t; insert into t values (1, 'new')")
			slow.beforeCommit(func() { quick.do(c.quick) })
			if _, _, err := enginetest.Rows(slow.conn, c.slow); c.conflict != (diag.KindOf(err) == diag.Conflict) || !c.conflict && err != nil {
				t.Errorf("got %v, want a conflict: %t", err, c.conflict)
			}
			quick.has("t", c.rows)
		})
	}
}

// TestBranchesReadTheSamePartitions adds a partition with rows while the first branch of a multi-insert writes.
func TestBranchesReadTheSamePartitions(t *testing.T) {
	dir, files := t.TempDir(), filepath.ToSlash(t.TempDir())
	slow, quick := processIn(t, dir), processIn(t, dir)
	slow.do("create external table t (a int) partitioned by (k int); alter table t add partition (k = 1); insert into t values (1, 1);" +
		"create table u (a int); create table v (a int); insert overwrite directory '" + files + "' select 2")
	var done atomic.Bool
	slow.Machine.Fault = func(point string) error {
		if point == "write.rows" && !done.Swap(true) {
			quick.do("alter table t add partition (k = 2) location '" + files + "'")
		}
		return nil
	}
	slow.do("from t insert into u select a insert into v select a")
	quick.has("t", "1 2")
	quick.has("u", "1")
	quick.has("v", "1")
}

// visibleFiles returns the number of files that other programs find in a folder.
func (p process) visibleFiles(folder string) (n int) {
	store, err := p.Set.Store(folder)
	if err != nil {
		p.t.Fatal(err)
	}
	for _, err := range store.List(p.t.Context(), folder+"/") {
		if err != nil {
			p.t.Fatal(err)
		}
		n++
	}
	return n
}

func TestExportsCommit(t *testing.T) {
	onEachStore(t, func(t *testing.T, shared string) {
		dir, out := t.TempDir(), shared+"/out"
		p, other := processIn(t, dir), processIn(t, dir)
		export := func(n int) string { return fmt.Sprintf("insert overwrite directory '%s' select %d", out, n) }
		files := func(want int) {
			t.Helper()
			if n := p.visibleFiles(out); n != want {
				t.Errorf("the folder has %d files, want %d", n, want)
			}
		}
		p.do("create table src as select 1 a; create table t (a int)")
		p.fails("from src "+export(1)+" insert into t select assert_true(a < 0)", "assert")
		files(0)
		other.hold() // a running query does not keep the old files in the folder
		p.do(export(1) + ";" + export(2))
		files(1)
		p.beforeCommit(func() { other.do(export(4)) })
		p.fails(export(3), "has replaced the files")
		files(1)
		p.do(fmt.Sprintf("create external table back (a int) location '%s'", out))
		p.has("back", "4")
		p.do(export(5) + " where false")
		files(0)
	})
}

func TestDailyJobRunsAgain(t *testing.T) {
	onEachStore(t, func(t *testing.T, shared string) {
		p := processIn(t, t.TempDir())
		p.do(fmt.Sprintf("create external table e (a int) partitioned by (day int) location '%s/e'", shared))
		for n := range 3 {
			p.do(fmt.Sprintf("insert overwrite table e partition (day = 1) values (%d)", n))
		}
		p.has("e", "2")
		if n := p.visibleFiles(shared + "/e"); n != 1 {
			t.Errorf("other programs find %d files, want 1", n)
		}
	})
}

// TestOverwritesLeaveNoWork checks that a snapshot does not carry what earlier statements have replaced, and that a query changes nothing.
func TestOverwritesLeaveNoWork(t *testing.T) {
	onEachStore(t, func(t *testing.T, shared string) {
		p := processIn(t, t.TempDir())
		p.do(fmt.Sprintf("create table t (a int) partitioned by (hour int) location '%s/t'", shared))
		for n := range 6 {
			p.do(fmt.Sprintf("insert overwrite table t partition (hour = %d) values (%d)", n/2, n))
		}
		before, err := p.Catalog.Load(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		p.has("t", "1 3 5")
		after, err := p.Catalog.Load(t.Context())
		if err != nil || after.Version != before.Version || len(after.Files.Replaced) > 0 {
			t.Errorf("version %d became %d, with %d replaced files: %v", before.Version, after.Version, len(after.Files.Replaced), err)
		}
		trash, err := p.Coord.Trash().List(t.Context())
		if err != nil || len(trash) != 3 {
			t.Fatalf("the trash has %d entries, want 3: %v", len(trash), err)
		}
		for _, e := range trash {
			if err := p.Coord.Trash().Vacuum(t.Context(), e); err != nil {
				t.Fatal(err)
			}
		}
		p.has("t", "1 3 5")
		if n := p.visibleFiles(shared + "/t"); n != 3 {
			t.Errorf("%d files and markers are left, want 3", n)
		}
	})
}

// TestBucketWithFewPermissions writes where only partitions may be written and nothing may be deleted.
func TestBucketWithFewPermissions(t *testing.T) {
	enginetest.StartBucket(t).Before(func(w http.ResponseWriter, r *http.Request) bool {
		denied := r.URL.Query().Has("delete") || r.Method == http.MethodPut && !strings.Contains(r.URL.Path, "/t/p=")
		if denied {
			http.Error(w, "<Error><Code>AccessDenied</Code></Error>", http.StatusForbidden)
		}
		return denied
	})
	first, second := processIn(t, t.TempDir()), processIn(t, t.TempDir())
	const create = "create external table t (a int) partitioned by (p int) location 's3://b/t'"
	first.do(create + "; insert into t values (1, 1); insert into t partition (p = 2) values (2); insert overwrite table t partition (p = 2) values (3)")
	second.do(create)
	if warned := first.has("t", "1 3") + second.has("t", "1 3"); warned != "" {
		t.Errorf("warnings: %s", warned)
	}
	if _, err := os.Stat(filepath.Join(first.Warehouse, ".winnow-writing")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a write is left for later statements to clean up: %v", err)
	}
}

func TestExportToRelativePath(t *testing.T) {
	t.Chdir(t.TempDir())
	p := processIn(t, t.TempDir())
	p.do("insert overwrite directory 'out' select 1; insert overwrite directory './out/' select 2")
	p.do("create external table back (a int) location 'out'")
	p.has("back", "2")
	p.fails("insert overwrite directory '/' select 1", "cannot export to the root folder")
	p.do("create table t (a int)")
	p.fails("load data inpath 'missing' into table t", "no files")
}

func TestCopiesOfFilesAreNotOwn(t *testing.T) {
	p, shared := processIn(t, t.TempDir()), filepath.ToSlash(t.TempDir())
	export := func(folder string) string {
		return fmt.Sprintf("insert overwrite directory '%s/%s' select 1", shared, folder)
	}
	p.do(export("out"))
	files, err := filepath.Glob(shared + "/out/part-*")
	if err != nil || len(files) != 1 {
		t.Fatal(files, err)
	}
	if err := errors.Join(os.CopyFS(shared+"/archive", os.DirFS(shared+"/out")), os.WriteFile(files[0]+".md5", []byte("0"), 0o666)); err != nil {
		t.Fatal(err)
	}
	p.fails(export("archive"), "winnow.force.overwrite")
	p.fails(export("out"), "winnow.force.overwrite")
	if err := errors.Join(os.Remove(files[0]+".md5"), os.Symlink(shared+"/out", shared+"/link")); err != nil {
		t.Fatal(err)
	}
	p.do(export("link/") + ";" + export("out"))
}

// TestSheetWritersInBucket: another process adds a row while the file is uploaded. Both rows are there, once, also if the run is repeated.
func TestSheetWritersInBucket(t *testing.T) {
	bucket := enginetest.StartBucket(t)
	first, second := enginetest.Connect(t, t.TempDir()), enginetest.Connect(t, t.TempDir())
	for _, kind := range []string{"xlsx", "csv"} {
		create := fmt.Sprintf("create external table %[1]s_t (n int) stored by '%[1]s' location 's3://b/t.%[1]s'", kind)
		enginetest.SortedRows(t, first, create)
		enginetest.SortedRows(t, second, create)
		for _, n := range []int{1, 3} { // the file is new, and then it is there
			var overtaken atomic.Bool
			bucket.Before(func(_ http.ResponseWriter, r *http.Request) bool {
				if r.Method == "PUT" && r.URL.Path == "/b/t."+kind && !overtaken.Swap(true) {
					if _, _, err := enginetest.Rows(second, fmt.Sprintf("insert into %s_t values (%d)", kind, n+1)); err != nil {
						t.Error(err)
					}
				}
				return false
			})
			for range 2 {
				enginetest.SortedRows(t, first, fmt.Sprint("set winnow.run.id=run", n))
				enginetest.SortedRows(t, first, fmt.Sprintf("insert into %s_t values (%d)", kind, n))
			}
		}
		if got := enginetest.SortedRows(t, first, "select n from "+kind+"_t"); got != "1\n2\n3\n4\n" {
			t.Errorf("%s has %q", kind, got)
		}
	}
}

// TestWritesAreEncrypted: each object that statements create has the key of the session, also its copy in the trash.
func TestWritesAreEncrypted(t *testing.T) {
	bucket := enginetest.StartBucket(t)
	bucket.Before(func(_ http.ResponseWriter, r *http.Request) bool {
		if key := r.Header.Get("X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id"); r.Method == "PUT" && key != "alias/Logs" {
			t.Errorf("%s is written with the key %q", r.URL.Path, key)
		}
		return false
	})
	conn := enginetest.Connect(t, t.TempDir())
	for _, sql := range []string{
		"set fs.s3a.encryption.algorithm=SSE-KMS",
		"set fs.s3a.server-side-encryption.key=alias/Logs",
		"create external table t (n int) partitioned by (day int) location 's3://b/t'",
		"insert into t values (1, 1)",
		"insert overwrite table t partition (day=1) values (2)",
		"insert overwrite directory 's3://b/out' select 1",
		"insert overwrite directory 's3://b/out' select 2",
		"create external table book (n int) stored by 'xlsx' location 's3://b/book.xlsx'",
		"insert into book select n from t",
	} {
		enginetest.SortedRows(t, conn, sql)
	}
	if got := enginetest.SortedRows(t, conn, "select n from book"); got != "2\n" {
		t.Errorf("the rows are %q", got)
	}
	if keys := strings.Join(bucket.Keys(), " "); !strings.Contains(keys, ".winnow-trash/t/") {
		t.Errorf("nothing was moved to the trash: %s", keys)
	}
}
