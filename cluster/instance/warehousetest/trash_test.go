package warehousetest

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/glue/gluetest"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/connectors/stores/s3/s3test"
	"github.com/winnowdb/winnow/proto/warning"
)

// leaves checks the number of files in a folder, with hidden ones, once nothing moves.
func (p process) leaves(folder string, want int) {
	p.t.Helper()
	p.Coord.Trash().Background.Wait()
	if n := p.visibleFiles(folder); n != want {
		p.t.Errorf("%s has %d files, want %d", folder, n, want)
	}
}

// faultsOf returns the warnings of a statement, apart from those that only say what it has removed.
func faultsOf(sum coord.Summary) warning.List {
	return sum.Stats.WarningList().Where(func(w warning.Warning) bool { return !w.IsReceipt() })
}

// tells runs a statement and checks that it warns with a text, or not at all if that is "".
func (p process) tells(sql, want string) {
	p.t.Helper()
	_, sum, err := enginetest.Rows(p.conn, sql)
	got := strings.Join(faultsOf(sum).Texts(), "\n")
	if err != nil || !strings.Contains(got, want) || want == "" && got != "" {
		p.t.Errorf("%s: %v, with the warnings %q; want %q", sql, err, got, want)
	}
}

// stall starts a statement, and stops it before it opens a file. finish returns its rows.
func (p process) stall(sql string) (finish func() string) {
	reached, resume, rows := make(chan struct{}), make(chan struct{}), make(chan string, 1)
	reach := sync.OnceFunc(func() { close(reached) })
	p.Machine.Fault = func(point string) error {
		if point == "scan.open" {
			reach()
			<-resume
		}
		return nil
	}
	go func() {
		defer reach()
		got, _, err := enginetest.Rows(p.conn, sql)
		if err != nil {
			p.t.Errorf("%s: %v", sql, err)
		}
		rows <- strings.TrimSpace(got)
	}()
	<-reached
	return func() string {
		close(resume)
		return <-rows
	}
}

func TestOnlyReadersOfAFolderKeepItsFiles(t *testing.T) {
	for sql, keeps := range map[string]bool{
		"select a from other":                                  false,
		"select a from parts where p = 1":                      false,
		"insert into sink select a from other":                 false,
		"select a from t":                                      true,
		"select a from alias":                                  true,
		"select a from parts where p = 2":                      true,
		"select a from other where a = (select max(a) from t)": true,

		"select a from days where p = (select max(a) from other)":      false,
		"select a from parts where p = (select max(a) + 1 from other)": true,

		"from other insert into sink select a insert into other select a where a in (select a from t)": true,
	} {
		t.Run("", func(t *testing.T) {
			onEachStore(t, func(t *testing.T, shared string) {
				dir := t.TempDir()
				writer, reader := processIn(t, dir), processIn(t, dir)
				writer.do(strings.ReplaceAll(`create external table t (a int) location '@/t'; insert into t values (1);
					create table other location '@/other' as select 1 a; create table sink (a int);
					create external table alias (a int) location '@/t';
					create table parts (a int) partitioned by (p int) stored as textfile; insert into parts values (1, 1);
					create table days like parts; insert into days values (1, 1), (2, 2);
					alter table parts add partition (p = 2) location '@/t'; set winnow.force.overwrite=true`, "@", shared))
				finish := reader.stall(sql)
				writer.do("insert overwrite table t values (2)")
				if kept := writer.visibleFiles(shared+"/t") > 1; kept != keeps {
					t.Errorf("%s: the old file is kept: %v", sql, kept)
				}
				if rows := finish(); strings.HasPrefix(sql, "select") && rows != "1" {
					t.Errorf("%s: got %q", sql, rows)
				}
				reader.leaves(shared+"/t", 1)
			})
		})
	}
}

func TestReadersWithoutAPlanKeepOnlyTheirFiles(t *testing.T) {
	for sql, keeps := range map[string]bool{
		"select * from 's3://b/slow/*.csv'":                       false,
		"select * from 's3://b/slow/a.csv' x, sink":               false,
		"select * from parts left join sink on parts.a = sink.a":  false,
		"show partitions parts":                                   false,
		"select * from 's3://b/slow/a.csv' x, t":                  true,
		"select * from 's3://b/slow/a.csv' x, 's3://b/t/part*' y": true,
		"load data inpath 's3://b/slow/a.csv' into table sink":    false,
		"msck repair table parts":                                 false,
	} {
		bucket, dir := enginetest.StartBucket(t), t.TempDir()
		writer, reader := processIn(t, dir), processIn(t, dir)
		writer.do(`create table t location 's3://b/t' as select 1 a; create table sink (a string);
			copy (select 1 a) to 's3://b/slow/a.csv';
			create external table parts (a int) partitioned by (p int) location 's3://b/parts'; insert into parts values (1, 1)`)
		var files atomic.Int64
		overwrite := sync.OnceFunc(func() {
			writer.do("insert overwrite table t values (2)")
			files.Store(int64(writer.visibleFiles("s3://b/t")))
		})
		bucket.Before(func(_ http.ResponseWriter, r *http.Request) bool {
			if r.Method == http.MethodGet && (r.URL.Path == "/b/slow/a.csv" || strings.HasPrefix(r.URL.Query().Get("prefix"), "parts/")) {
				overwrite()
			}
			return false
		})
		reader.do(sql)
		if n := files.Load(); n == 0 || n > 1 != keeps {
			t.Errorf("%s: the table had %d files meanwhile", sql, n)
		}
		reader.leaves("s3://b/t", 1)
	}
}

// TestOverwriteDuringPlanning replaces the row 1 of t by 2. A statement reads the old row, or starts again.
func TestOverwriteDuringPlanning(t *testing.T) {
	const steps = "with recursive r(n) as (select a from other union all select n + 1 from r where n < 1) "
	server := gluetest.Start(t)
	for i, c := range []struct {
		sql, rows string
		keeps     bool
	}{
		{steps + "select n from r", "1", false},
		{steps + "insert into other select n from r", "", false},
		{steps + "select a from r, v", "1", true},
		{steps + "select a from r, parts where p = 1", "1", false},
		{steps + "select a from r, parts where p = 2", "2", false},
		{steps + "select a from r, t, (with t as (select 1 b) select b from t) x", "2", false},
		{"pivot other on a using count(*)", "1", false},
		{"select a from parts where p = (select max(a) from other)", "1", false},
		{"select a from parts where p = (select max(a) + 1 from other)", "2", false},
	} {
		shared, dir := filepath.ToSlash(t.TempDir()), t.TempDir()
		server.AddDatabase(fmt.Sprint("d", i), shared)
		open := func() process {
			p := jobIn(t, server, dir)
			p.do(fmt.Sprint("use hive.d", i))
			return p
		}
		writer := open()
		writer.do(`create table t (a int) stored as textfile; insert into t values (1);
			create table other as select 1 a; create view v as select a from t;
			create table parts (a int) partitioned by (p int) stored as textfile; insert into parts values (1, 1);
			alter table parts add partition (p = 2) location '` + shared + "/t'")
		reader := open()
		finish := reader.stall(c.sql)
		writer.do("insert overwrite table t values (2)")
		kept := writer.visibleFiles(shared+"/t") > 1
		if rows := finish(); kept != c.keeps || rows != c.rows {
			t.Errorf("%s: got %q, and the old file is kept: %v", c.sql, rows, kept)
		}
		reader.leaves(shared+"/t", 1)
	}
}

func TestNobodyWaitsForTheCopiesOfOthers(t *testing.T) {
	bucket, dir := enginetest.StartBucket(t), t.TempDir()
	writer, reader := processIn(t, dir), processIn(t, dir)
	writer.do("create table t location 's3://b/t' as select 1 a; create table u location 's3://b/u' as select 1 a")
	copying, resume := make(chan struct{}), make(chan struct{})
	bucket.Before(func(_ http.ResponseWriter, r *http.Request) bool {
		if strings.HasPrefix(r.Header.Get("X-Amz-Copy-Source"), "b/t/") {
			close(copying)
			<-resume
		}
		return false
	})
	finish := reader.stall("select a from t")
	writer.tells("insert overwrite table t values (2)", "until the statements that may read them have ended")
	finish()
	<-copying
	reader.has("t", "2")
	writer.tells("insert overwrite table u values (2)", "")
	writer.leaves("s3://b/u", 1)
	close(resume)
	reader.leaves("s3://b/t", 1)
}

func TestPlaceOfTrashInBucket(t *testing.T) {
	for _, c := range []struct{ table, writable, bin, warning string }{
		{"lake/t", "", "lake/.winnow-trash/t/", ""},
		{"outer/x/t", "", ".winnow-trash/outer%2Fx%2Ft/", ""},
		{"lake/t/day=1", "", "lake/.winnow-trash/t%2Fday%3D1/", ""},
		{"", "", ".winnow-trash/2", "in a hidden folder"},
		{"lake/t", "lake/t/", "lake/t/.winnow-trash/", "in a hidden folder"},
		{"lake/t", "lake/t/p=", "lake/t/p=1/.winnow-trash/", "in a hidden folder"},
	} {
		bucket, p := enginetest.StartBucket(t), processIn(t, t.TempDir())
		bucket.Before(func(w http.ResponseWriter, r *http.Request) bool {
			denied := r.Method == http.MethodPut && !strings.HasPrefix(r.URL.Path, "/b/"+c.writable)
			if denied {
				s3test.Fail(w, http.StatusForbidden, "AccessDenied")
			}
			return denied
		})
		p.do("create external table o (a int) location 's3://b/outer'")
		p.do("create external table t (a int) partitioned by (p int) location 's3://b/" + c.table + "'")
		p.do("insert into t partition (p = 1) values (1)")
		p.tells("insert overwrite table t partition (p = 1) values (2)", c.warning)
		if keys := bucket.Keys(); len(keys) != 2 || !strings.HasPrefix(keys[0], c.bin) || string(bucket.Object(keys[0])) != "1\n" {
			t.Errorf("%v: the keys are %q", c, keys)
		}
		p.vacuum()
		p.has("t", "2")
		p.leaves("s3://b", 1)
	}
}

func TestArchivedFilesStayUntilVacuum(t *testing.T) {
	bucket, p := enginetest.StartBucket(t), processIn(t, t.TempDir())
	bucket.Put("t/cold", []byte("1\n"))
	bucket.Put("t/warm", []byte("2\n"))
	bucket.Archive("t/cold", "GLACIER", false)
	p.do("create external table t (a int) location 's3://b/t'; set winnow.force.overwrite=true")
	p.tells("insert overwrite table t values (3)", "archived")
	if bucket.Object("t/warm") != nil || bucket.Object("t/cold") == nil {
		t.Errorf("the keys are %q", bucket.Keys())
	}
	p.has("t", "3")
	p.vacuum()
	p.leaves("s3://b", 1)
}

// TestInterruptedMoveIsFinished cuts a process off at each request of a move.
func TestInterruptedMoveIsFinished(t *testing.T) {
	for last, cut := int32(0), true; cut; last++ {
		bucket, dir := enginetest.StartBucket(t), t.TempDir()
		p := processIn(t, dir)
		p.do("create table t location 's3://b/t' as select 1 a; insert into t values (2)")
		var requests atomic.Int32
		var moving atomic.Bool
		p.Machine.Fault = func(point string) error {
			if moving.Load() && point == "catalog.change" {
				return os.ErrProcessDone
			}
			moving.CompareAndSwap(false, point == "catalog.tidy")
			return nil
		}
		bucket.Before(func(w http.ResponseWriter, r *http.Request) bool {
			lost := moving.Load() && r.Method != http.MethodGet && requests.Add(1) > last
			if lost {
				s3test.Fail(w, http.StatusBadRequest, "Gone")
			}
			return lost
		})
		p.tells("insert overwrite table t values (3)", "may still see the old files")
		p.Coord.Trash().Background.Stop()
		cut = requests.Load() > last
		bucket.Before(nil)
		next := processIn(t, dir)
		next.has("t", "3")
		next.leaves("s3://b/t", 1)
		next.leaves("s3://b/.winnow-trash", 2)
		next.vacuum()
		next.leaves("s3://b", 1)
	}
}

func TestVacuumFindsTheTrashOfLostCatalogs(t *testing.T) {
	onEachStore(t, func(t *testing.T, shared string) {
		var p process
		for night := range 4 {
			p = processIn(t, t.TempDir())
			p.do(fmt.Sprintf("create external table t (a int) location '%s/t'; set winnow.force.overwrite=true", shared))
			if night == 2 { // its old files stay behind their tombstone
				p.hold()
			}
			p.do(fmt.Sprintf("insert overwrite table t values (%d)", night))
		}
		p.vacuum()
		p.leaves(shared, 1)
		other := processIn(t, t.TempDir())
		other.do(fmt.Sprintf("create external table t (a int) location '%s/t'; set winnow.force.overwrite=true", shared))
		other.beforeCommit(func() {
			p.vacuum()
			p.has("t", "3")
		})
		other.do("insert overwrite table t values (4)")
	})
}

func TestLateFileOfLostTask(t *testing.T) {
	bucket, p := enginetest.StartBucket(t), processIn(t, t.TempDir())
	p.do("create external table t (a int) partitioned by (p int) location 's3://b/t'; insert into t values (1, 1)")
	late := bucket.Keys()[0]
	fields := strings.Split(late, "-")
	repeated := strings.Join(slices.Replace(fields, len(fields)-2, len(fields)-1, "9"), "-")
	bucket.Put(repeated, bucket.Object(late))
	write, attempt := catalog.WriteOf(late), strings.TrimSuffix(catalog.Bare(late), "-00000")
	tombstone := "s3://b/t/p=1/.winnow-replaced-" + write + "-" + write + "-" + attempt // as earlier versions left it
	if err := visibility.PutEntry(t.Context(), p.Set, tombstone); err != nil {
		t.Fatal(err)
	}
	p.vacuum()
	for i, location := range []string{"p=1", "*/part-*", "p=1/part-*", "**"} {
		p.do(fmt.Sprintf("create external table u%d (a int) location 's3://b/t/%s'", i, location))
		p.has(fmt.Sprint("u", i), "1")
	}
	if warned := p.has("t", "1"); !strings.Contains(warned, "a lost worker") {
		t.Errorf("the warnings are %q", warned)
	}
}

func TestTableIsCreatedAgainInBucket(t *testing.T) {
	enginetest.StartBucket(t)
	p := processIn(t, t.TempDir())
	p.do("create table t location 's3://b/t' as select 1 a; drop table t; create table t location 's3://b/t' as select 2 a")
	p.leaves("s3://b/t", 1)
}

func TestIndexesLeaveWithTheirFiles(t *testing.T) {
	for sql, left := range map[string]int{
		"insert into t partition (p = 1) values (2)":            2,
		"insert overwrite table t partition (p = 1) values (2)": 0,
		"alter table t drop partition (p = 1)":                  0,
		"truncate table t":                                      0,
	} {
		t.Run("", func(t *testing.T) {
			onEachStore(t, func(t *testing.T, shared string) {
				p := processIn(t, t.TempDir())
				p.do("create table t (a int) partitioned by (p int) stored as textfile location '" + shared + "/t'")
				p.do("insert into t values (1, 1)")
				for _, name := range []string{"a.lzo", "a.lzo.index"} {
					if err := p.Set.Put(t.Context(), shared+"/t/p=1/"+name, strings.NewReader("unread")); err != nil {
						t.Fatal(err)
					}
				}
				p.do(sql)
				p.Coord.Trash().Background.Wait()
				if paths := p.paths(shared + "/t"); strings.Count(fmt.Sprint(paths), "a.lzo") != left {
					t.Errorf("%s leaves %q", sql, paths)
				}
			})
		})
	}
}
