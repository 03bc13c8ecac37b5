package warehousetest

import (
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/winnowdb/winnow/catalog/glue/gluetest"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/connectors/stores/s3/s3test"
	"github.com/winnowdb/winnow/proto/warning"
)

const (
	forced   = "set winnow.force.overwrite=true"
	unforced = "set winnow.force.overwrite=false"
)

// receipt runs a statement and returns what it says about the files that it moves to the trash.
func (p process) receipt(sql string) string {
	p.t.Helper()
	_, sum, err := enginetest.Rows(p.conn, sql)
	if err != nil {
		p.t.Fatalf("%s: %v", sql, err)
	}
	return strings.Join(sum.Stats.WarningList().Where(warning.Warning.IsReceipt).Texts(), "\n")
}

// remove runs a statement with winnow.force.overwrite, and returns the command with which its receipt ends.
func (p process) remove(sql string) (undo string) {
	p.t.Helper()
	p.do(forced)
	receipt := p.receipt(sql)
	p.do(unforced)
	p.Coord.Trash().Background.Wait()
	if undo = regexp.MustCompile(`UNDELETE FROM .* ENTRY '\w+'$`).FindString(receipt); undo == "" {
		p.t.Fatalf("%s: no command in %q", sql, receipt)
	}
	return undo
}

// shipped returns a process with the table t, for which another program has delivered the rows 1 to 4 of three days.
func shipped(t *testing.T, dir, shared string) process {
	p := processIn(t, dir)
	for name, text := range map[string]string{"1/a": "1\n", "1/b": "2\n", "2/a": "3\n", "3/a": "4\n"} {
		p.deliver(shared+"/t/day="+name, text)
	}
	p.do("create external table t (a int) partitioned by (day int) location '" + shared + "/t'")
	return p
}

// contents returns the lines of the visible files below a folder, by their paths.
func (p process) contents(folder string) map[string]string {
	p.t.Helper()
	files, err := p.Coord.Trash().FilesBelow(p.t.Context(), folder)
	p.check(err)
	all := map[string]string{}
	for name, o := range files {
		if !visibility.Hidden(name) {
			lines, err := p.Set.Lines(p.t.Context(), o)
			p.check(err)
			all[name] = strings.Join(lines, "\n")
		}
	}
	return all
}

func (p process) shows(sql, want string) {
	p.t.Helper()
	if got := strings.Join(strings.Fields(enginetest.SortedRows(p.t, p.conn, sql)), " "); got != want {
		p.t.Errorf("%s: got %q, want %q", sql, got, want)
	}
}

// playUndo runs the lines of a script that follows a removal. UNDO stands for its command, and @ for the shared folder.
//
//	put NAME ROW        another program delivers a file to t
//	has ROWS            the rows of t
//	STATEMENT -> TEXT   it warns with the text
//	STATEMENT !! TEXT   it fails with the text
//	STATEMENT == ROWS   its result
//	STATEMENT           it succeeds without a warning
func (p process) playUndo(undo, shared, script string) {
	p.t.Helper()
	_, entry, _ := strings.Cut(undo, " ENTRY ")
	for line := range strings.Lines(strings.NewReplacer("UNDO", undo, "$ENTRY", entry, "@", shared).Replace(script)) {
		line = strings.TrimSpace(line)
		words := strings.Fields(line)
		if sql, text, found := strings.Cut(line, " -> "); found {
			p.tells(sql, text)
		} else if sql, text, found := strings.Cut(line, " !! "); found {
			p.fails(sql, text)
		} else if sql, rows, found := strings.Cut(line, " =="); found {
			p.shows(sql, strings.TrimSpace(rows))
		} else if words[0] == "put" {
			p.deliver(shared+"/t/"+words[1], words[2]+"\n")
		} else if words[0] == "has" {
			p.has("t", strings.Join(words[1:], " "))
		} else {
			p.tells(line, "")
		}
	}
}

func TestUndeleteOfDeliveredFiles(t *testing.T) {
	for name, script := range map[string]string{
		"once": `UNDO
			has 1 2 3 4
			show trash t ==
			UNDO !! the trash has no entry`,
		"still protected": `UNDO
			insert overwrite table t partition (day = 1) values (9) !! did not write
			delete from t where day = 2 !! did not write
			drop table t
			create external table t (a int) partitioned by (day int) location '@/t'
			has 1 2 3 4`,
		"refilled": `put day=2/new 5
			UNDO -> new files in day=2
			has 1 2 4 5
			UNDO !! nothing was returned
			UNDO FORCE -> returned although
			has 1 2 3 4 5`,
		"name taken": `put day=2/a 5
			UNDO FORCE -> returned although
			has 1 2 3 4 5
			select a from t where ` + "`$path`" + ` like '%day=2/a' == 5
			insert overwrite table t partition (day = 2) values (9) !! did not write`,
		"delivered again": `put day=2/a 3
			UNDO
			has 1 2 3 4`,
		"delivered again with other names": `put day=2/again 3
			UNDO -> new files in day=2
			has 1 2 3 4`,
		"loaded again": `insert into t values (3, 2)
			UNDO -> new files in day=2
			has 1 2 3 4`,
		"other spelling": `put day=02/a 3
			UNDO -> new files in day=2
			has 1 2 3 4`,
		"after a kill": `put day=1/b 2
			UNDO
			has 1 2 3 4`,
		"in parts": `UNDO PARTITION (day = 2)
			has 3 4
			UNDO PARTITION (day = 2) !! no partition of the entry matches
			UNDO
			has 1 2 3 4`,
		"renamed table": `alter table t rename to u
			create external table t (a int) partitioned by (day int) location '@/other'
			UNDO !! the trash has no entry
			undelete from u entry $ENTRY
			select a from u == 1 2 3 4`,
		"later table": `drop table t
			create external table t (a int) partitioned by (day int) location '@/t'
			show trash t ==
			UNDO !! the trash has no entry
			has 4`,
		"added column": `alter table t add columns (b int)
			UNDO
			has 1 2 3 4`,
		"renamed column": `alter table t change a b int
			UNDO !! columns of default.t have been renamed
			UNDO FORCE
			select b from t == 1 2 3 4`,
		"floor": `alter table t set tblproperties ('winnow.keep'='85d')
			set winnow.strict=true
			UNDO
			has 1 2 3 4`,
	} {
		t.Run(name, func(t *testing.T) {
			onEachStore(t, func(t *testing.T, shared string) {
				p := shipped(t, t.TempDir(), shared)
				undo := p.remove("delete from t where day < 3")
				p.has("t", "4")
				p.playUndo(undo, shared, script)
			})
		})
	}
}

func TestUndeleteOfOwnFiles(t *testing.T) {
	const parts = "create table t (a int) partitioned by (day int) stored as textfile $AT;" +
		"insert into t values (1, 1), (2, 2), (3, 3); alter table t add partition (day = 0)"
	const flat, drop = "create table t $AT as select 1 a", "alter table t drop partition (day < 3)"
	const whole = "UNDO \n has 1 2 3 \n show partitions t == day=0 day=1 day=2 day=3 \n show trash t =="
	for name, c := range map[string]struct{ create, remove, script string }{
		"delete":         {parts, "delete from t where day < 3", whole},
		"delete all":     {parts, "delete from t", whole},
		"drop partition": {parts, drop, whole},
		"truncate":       {parts, "truncate table t", whole},
		"flat":           {flat, "truncate table t", "UNDO \n has 1"},
		"flat refilled": {flat, "delete from t", `insert into t values (2)
			UNDO !! there are new files in default.t
			UNDO FORCE -> returned although
			has 1 2`},
		"still its own": {parts, drop, `UNDO
			insert overwrite table t partition (day = 1) values (9)
			has 2 3 9`},
		"renamed": {parts, drop, `alter table t rename to u
			undelete from u entry $ENTRY
			select a from u == 1 2 3`},
		"undropped": {parts, drop, "drop table t \n undrop table t \n" + whole},
		"replaced": {flat, "truncate table t", `create or replace table t as select 2 a
			UNDO !! the trash has no entry`},
		"other format": {parts, drop, `alter table t set fileformat parquet
			UNDO
			has 1 2 3`},
		"flat in another format": {flat, "truncate table t", `alter table t set fileformat parquet
			UNDO !! another file format`},
	} {
		run := func(t *testing.T, at string) {
			p := processIn(t, t.TempDir())
			p.do(strings.ReplaceAll(c.create, "$AT", at))
			p.playUndo(p.remove(c.remove), "", c.script)
		}
		t.Run(name, func(t *testing.T) {
			run(t, "")
			onEachStore(t, func(t *testing.T, shared string) { run(t, "location '"+shared+"/t'") })
		})
	}
}

func TestUndeleteRestoresNamesAndEmptiesTheTrash(t *testing.T) {
	onEachStore(t, func(t *testing.T, shared string) {
		p := shipped(t, t.TempDir(), shared)
		before := p.contents(shared + "/t")
		p.tells(p.remove("delete from t"), "")
		p.vacuum()
		if after := p.contents(shared + "/t"); !maps.Equal(after, before) {
			t.Errorf("the table has %v, want %v", after, before)
		}
		p.holds(shared, "1 2 3 4")
	})
}

func TestUndeleteRestoresThePermissionsOfFolders(t *testing.T) {
	shared := filepath.ToSlash(t.TempDir())
	p := shipped(t, t.TempDir(), shared)
	p.deliver(shared+"/t/day=1/host/a", "5\n")
	p.do("alter table t set tblproperties ('recursive'='true')")
	modes := map[string]os.FileMode{"/t/day=1": 0o770 | os.ModeSticky, "/t/day=1/host": 0o700}
	for folder, mode := range modes {
		p.check(os.Chmod(shared+folder, mode))
	}
	p.tells(p.remove("delete from t"), "")
	for folder, mode := range modes {
		if info, err := os.Stat(shared + folder); err != nil || info.Mode() != mode|os.ModeDir {
			t.Errorf("%s: got %v, %v; want the mode %v", folder, info, err, mode)
		}
	}
}

func TestUndeleteOfPartitionsThatShareAFolder(t *testing.T) {
	onEachStore(t, func(t *testing.T, shared string) {
		p := shipped(t, t.TempDir(), shared)
		p.do("alter table t add partition (day = 2) partition (day = 9) location '" + shared + "/t/day=2'")
		p.tells(p.remove("delete from t"), "")
		p.has("t", "3 3")
	})
}

func TestUndeleteInGlueAndTemporaryTables(t *testing.T) {
	server, shared := gluetest.Start(t), filepath.ToSlash(t.TempDir())
	server.AddDatabase("d", shared)
	p := jobOn(t, server)
	p.do("create table hive.d.t (a int) partitioned by (day int); insert into hive.d.t values (1, 1), (2, 2)")
	p.tells(p.remove("alter table hive.d.t drop partition (day = 1)"), "")
	jobOn(t, server).has("hive.d.t", "1 2")

	p.do("create temporary table t as select 1 a")
	p.tells(p.remove("truncate table t"), "")
	p.has("t", "1")
}

func TestUndeleteAfterAnUnfinishedVacuum(t *testing.T) {
	shared := filepath.ToSlash(t.TempDir())
	p := shipped(t, t.TempDir(), shared)
	undo := p.remove("delete from t where day < 3")
	for _, path := range p.paths(shared + "/.winnow-trash") {
		if filepath.Base(path) == "b.replaced" {
			p.check(os.Remove(path))
		}
	}
	p.playUndo(undo, shared, `UNDO -> the trash has lost files of day=1
		has 3 4
		UNDO FORCE -> returned although
		has 1 3 4`)
}

func TestVacuumSparesWhatWasReturnedSinceItsListing(t *testing.T) {
	onEachStore(t, func(t *testing.T, shared string) {
		p := shipped(t, t.TempDir(), shared)
		undo := p.remove("delete from t where day < 3")
		listed, err := p.Coord.Trash().List(t.Context())
		p.check(err)
		p.tells(undo+" PARTITION (day = 1)", "")
		if err := p.Coord.Trash().Vacuum(t.Context(), listed[0]); err == nil {
			t.Error("vacuum has deleted an entry that has changed")
		}
		p.vacuum()
		p.fails(undo, "the trash has no entry")
		p.has("t", "1 2 4")
	})
}

func TestTwoUndeletesAtOnce(t *testing.T) {
	onEachStore(t, func(t *testing.T, shared string) {
		dir := t.TempDir()
		p := shipped(t, dir, shared)
		p.do("insert into t values (5, 1)")
		undo := p.remove("delete from t") + " FORCE"
		var both sync.WaitGroup
		var succeeded atomic.Int64
		for _, each := range []process{p, processIn(t, dir)} {
			both.Go(func() {
				if _, _, err := enginetest.Rows(each.conn, undo); err == nil {
					succeeded.Add(1)
				} else if !strings.Contains(err.Error(), "the trash has no entry") {
					t.Error(err)
				}
			})
		}
		if both.Wait(); succeeded.Load() != 1 {
			t.Errorf("%d statements have succeeded", succeeded.Load())
		}
		p.has("t", "1 2 3 4 5")
	})
}

func TestFailedUndeleteCanBeRepeated(t *testing.T) {
	onEachStore(t, func(t *testing.T, shared string) {
		p := shipped(t, t.TempDir(), shared)
		p.do("insert into t values (5, 1)")
		undo := p.remove("delete from t where day < 3")
		var failed atomic.Bool
		p.Machine.Fault = func(point string) error {
			if point == "catalog.change" && !failed.Swap(true) {
				return os.ErrProcessDone
			}
			return nil
		}
		if _, _, err := enginetest.Rows(p.conn, undo); err == nil {
			t.Fatal("the statement has committed")
		}
		p.tells(undo, "")
		p.has("t", "1 2 3 4 5")
	})
}

func TestUndeleteYieldsToAReloadBeforeItsCommit(t *testing.T) {
	dir := t.TempDir()
	p, loader := processIn(t, dir), processIn(t, dir)
	p.do("create table t (a int) partitioned by (day int); insert into t values (1, 1)")
	undo := p.remove("delete from t")
	p.beforeCommit(func() { loader.do("insert overwrite table t partition (day = 1) values (1)") })
	if _, _, err := enginetest.Rows(p.conn, undo); err == nil {
		t.Error("both statements have succeeded")
	}
	p.has("t", "1")
}

func TestUndeleteBesideAnOlderReader(t *testing.T) {
	onEachStore(t, func(t *testing.T, shared string) {
		p := shipped(t, t.TempDir(), shared)
		p.do("insert into t values (5, 5)")
		release := p.hold()
		own, delivered := p.remove("delete from t where day = 5"), p.remove("delete from t where day = 1")
		p.tells(own, "")
		p.fails(delivered, "try again when that statement has ended")
		p.has("t", "3 4 5")
		release()
		p.tells(delivered, "")
		p.vacuum()
		p.has("t", "1 2 3 4 5")
		p.holds(shared, "1 2 3 4 5")
	})
}

func TestUndeleteOfLinesThatWereAppendedDuringTheRemoval(t *testing.T) {
	shared := filepath.ToSlash(t.TempDir())
	p := shipped(t, t.TempDir(), shared)
	p.beforeCommit(func() { p.check(add("5\n")(shared + "/t/day=2/a")) })
	undo := p.remove("delete from t where day = 2")
	p.has("t", "1 2 4 5")
	p.do(undo)
	p.has("t", "1 2 3 4 5")
}

func TestUndeleteOfObjectsThatCouldNotBeMoved(t *testing.T) {
	bucket := enginetest.StartBucket(t)
	p := shipped(t, t.TempDir(), "s3://b/shared")
	bucket.Archive("shared/t/day=1/a", "GLACIER", false)
	undo := p.remove("delete from t where day < 3")
	p.has("t", "4")
	p.do(undo)
	p.vacuum()
	bucket.Archive("shared/t/day=1/a", "GLACIER", true)
	p.has("t", "1 2 3 4")
}

func TestUndeleteSparesAnObjectThatArrivesDuringItsCopy(t *testing.T) {
	bucket := enginetest.StartBucket(t)
	p := shipped(t, t.TempDir(), "s3://b/shared")
	undo := p.remove("delete from t where day = 2")
	arrive := sync.OnceFunc(func() { bucket.Put("shared/t/day=2/a", []byte("5\n")) })
	bucket.Before(func(_ http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodPut && r.URL.Path == "/b/shared/t/day=2/a" {
			arrive()
		}
		return false
	})
	if _, _, err := enginetest.Rows(p.conn, undo); err == nil {
		t.Error("the statement has succeeded")
	}
	p.has("t", "1 2 4 5")
	p.do(undo + " FORCE")
	p.has("t", "1 2 3 4 5")
}

func TestFailedUndeleteLeavesNoObject(t *testing.T) {
	bucket, p := enginetest.StartBucket(t), processIn(t, t.TempDir())
	for day := range 40 {
		bucket.Put(fmt.Sprintf("t/day=%d/a", day), []byte("1\n"))
	}
	p.do("create external table t (a int) partitioned by (day int) location 's3://b/t'")
	p.do("insert into t values (1, 19), (1, 21)")
	undo := p.remove("delete from t")
	bucket.Before(func(w http.ResponseWriter, r *http.Request) bool {
		refused := r.Method == http.MethodPut && r.URL.Path == "/b/t/day=20/a"
		if refused {
			s3test.Fail(w, http.StatusForbidden, "AccessDenied")
		}
		return refused
	})
	if _, _, err := enginetest.Rows(p.conn, undo); err == nil {
		t.Error("the statement has succeeded")
	}
	p.holds("s3://b/t", "")
}

func TestUndeleteCopiesWithinTheBucket(t *testing.T) {
	const days = 50
	bucket, p := enginetest.StartBucket(t), processIn(t, t.TempDir())
	for day := range days {
		bucket.Put(fmt.Sprintf("t/day=%d/a", day), []byte("1\n"))
	}
	p.do("create external table t (a int) partitioned by (day int) location 's3://b/t'")
	undo := p.remove("delete from t")
	before := bucket.Requests("")
	p.tells(undo, "")
	if n := bucket.Requests("") - before; n > 2*days+25 { // one asks for the encryption of a file
		t.Errorf("%d requests for %d files", n, days)
	}
	p.shows("select count(*) from t", fmt.Sprint(days))
}
