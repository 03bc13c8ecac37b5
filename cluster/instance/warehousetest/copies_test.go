package warehousetest

import (
	"os"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/cluster/warehouse/backup"
)

// sharingWarehouse returns a process whose managed tables d.m and d.p lie in shared.
func sharingWarehouse(t *testing.T, shared string) process {
	p := processIn(t, t.TempDir())
	p.do("create database d location '" + shared + "'; create table d.m (a int); insert into d.m values (1);" +
		"create table d.p (a int) partitioned by (k int); insert into d.p partition (k = 1) values (2)")
	return p
}

// restored returns a process on a warehouse that is restored from a backup.
func (p process) restored() process {
	place, dir := p.t.TempDir(), p.t.TempDir()
	if _, err := backup.Create(p.t.Context(), p.Set, p.Machine, p.Warehouse, place); err != nil {
		p.t.Fatal(err)
	}
	if _, err := backup.Restore(p.t.Context(), p.Set, p.Machine, place, enginetest.Config(dir).Warehouse); err != nil {
		p.t.Fatal(err)
	}
	return processIn(p.t, dir)
}

// moveAway takes the warehouse from its path, so that its copies no longer find it.
func (p process) moveAway() {
	if err := os.Rename(p.Warehouse, p.Warehouse+".old"); err != nil {
		p.t.Fatal(err)
	}
}

// vacuum empties the trash, and returns the number of dropped tables whose files it leaves.
func (p process) vacuum() (left int) {
	p.t.Helper()
	trash, err := p.Coord.Trash().List(p.t.Context())
	if err != nil {
		p.t.Fatal(err)
	}
	for _, e := range trash {
		if err := p.Coord.Trash().Vacuum(p.t.Context(), e); err != nil {
			p.t.Fatal(err)
		}
		if e.Left != "" {
			left++
		}
	}
	return left
}

// warns runs a statement and returns its warnings.
func (p process) warns(sql string) string {
	p.t.Helper()
	_, sum, err := enginetest.Rows(p.conn, sql)
	if err != nil {
		p.t.Fatalf("%s: %v", sql, err)
	}
	return strings.Join(faultsOf(sum).Texts(), "\n")
}

func TestCopyKeepsTheOriginalsRows(t *testing.T) {
	onEachStore(t, func(t *testing.T, shared string) {
		original := sharingWarehouse(t, shared)
		for _, c := range []struct{ allowed, refused string }{
			{allowed: "drop database d cascade"},
			{allowed: "alter table d.m rename to d.n; alter table d.p rename to default.p; drop table p"},
			{allowed: "drop table d.m; undrop table d.m"},
			{allowed: "create table n (a int) location '$/m'; drop table d.m; drop table n"},
			{"drop table d.m", "create table n (a int) location '$/m'"},
			{"drop table d.m; create external table e (a int) location '$/m'", "insert overwrite table e values (5)"},
			{"select 1", "insert overwrite table d.m values (5)"},
			{"select 1", "truncate table d.p"},
			{"select 1", "alter table d.p drop partition (k = 1)"},
			{"alter table d.p rename to d.q", "alter table d.q partition (k = 1) rename to partition (k = 2)"},
			{"create table q like d.p", "alter table q exchange partition (k = 1) with table d.p"},
		} {
			twin := original.copied()
			twin.do(strings.ReplaceAll(c.allowed, "$", shared))
			for _, p := range []process{twin, twin.copied()} {
				if c.refused != "" {
					p.fails(strings.ReplaceAll(c.refused, "$", shared), "which would lose rows because it also uses")
				}
				p.vacuum()
			}
			original.has("d.m", "1")
			original.has("d.p", "2")
			if t.Failed() {
				t.Fatalf("after %+v", c)
			}
		}
	})
}

func TestCopyAddsRowsUnderItsOwnTag(t *testing.T) {
	onEachStore(t, func(t *testing.T, shared string) {
		original := sharingWarehouse(t, shared)
		twin, heir := original.copied(), original.copied()
		twin.do("insert into d.m values (2); insert into d.p values (3, 3)")
		twin.copied().do("insert into d.m values (3); insert into d.p values (4, 4)")
		for _, p := range []process{original, twin} {
			if warned, err := p.has("d.m", "1 2 3"), p.Catalog.Ready(t.Context()); warned != "" || err != nil {
				t.Errorf("the warnings are %q: %v", warned, err)
			}
		}
		heir.takeOver()
		heir.has("d.p", "2 3 4")
		twin.fails("insert into d.m values (5)", takenOver)
	})
}

func TestOlderCatalogInAMovedWarehouse(t *testing.T) {
	for _, beforeSaving := range []string{"select 1", "insert into d.p values (3, 3)"} {
		moved := sharingWarehouse(t, t.TempDir()).copied()
		moved.do(beforeSaving)
		saved := moved.copied()
		moved.do("insert into d.m values (2)")
		if err := os.Rename(saved.Warehouse+"/.catalog.db", moved.Warehouse+"/.catalog.db"); err != nil {
			t.Fatal(err)
		}
		moved.do("create table other as select 1 a")
		moved.fails("select * from d.m", "--adopt")
	}
}

func TestCopyOwnsItsNewTables(t *testing.T) {
	onEachStore(t, func(t *testing.T, shared string) {
		twin := sharingWarehouse(t, shared).copied()
		twin.do("drop table d.m; create table d.n as select 2 a; insert overwrite table d.n values (3); drop table d.n")
		if left, files := twin.vacuum(), twin.visibleFiles(shared+"/n"); left != 1 || files > 0 {
			t.Errorf("vacuum left %d tables, and %d files of the copy's own", left, files)
		}
	})
}

func TestCopiesMakeTheSameTable(t *testing.T) {
	for _, sql := range []string{"drop table d.n", "alter table d.n rename to d.o", "drop database d cascade"} {
		onEachStore(t, func(t *testing.T, shared string) {
			original := sharingWarehouse(t, shared)
			twin := original.copied()
			twin.do("create table d.n (a int)")
			original.do("create table d.n as select 3 a")
			twin.do(sql)
			twin.vacuum()
			original.has("d.n", "3")
		})
	}
}

func TestCopyKeepsPartitionsElsewhere(t *testing.T) {
	onEachStore(t, func(t *testing.T, shared string) {
		original := processIn(t, t.TempDir())
		original.do("create table p (a int) partitioned by (k int); alter table p add partition (k = 1) location '" + shared + "/one';" +
			"insert into p values (1, 1), (2, 2)")
		twin := original.copied()
		twin.fails("truncate table p", "would lose rows")
		twin.do("truncate table p partition (k = 2); drop table p")
		twin.vacuum()
		original.has("p", "1 2")
	})
}

func TestRestoredWarehouseKeepsTheOriginalsRows(t *testing.T) {
	onEachStore(t, func(t *testing.T, shared string) {
		original := sharingWarehouse(t, shared)
		restored := original.restored()
		restored.do("insert overwrite table d.m values (5)")
		restored.fails("insert overwrite directory '"+shared+"/m' select 9", "would lose rows")
		original.has("d.m", "1")
	})
}

func TestRestoredWarehouseRunsTheOriginalsJobs(t *testing.T) {
	onEachStore(t, func(t *testing.T, shared string) {
		original := processIn(t, t.TempDir())
		job := "drop table if exists m; create table m (a int) location '" + shared + "/m'; insert into m values (1)"
		original.do(job + "; create table p (a int) partitioned by (k int); insert into p values (1, 1);" +
			"alter table p add partition (k = 2) location '" + shared + "/two'; insert into p values (2, 2); alter table p set location '" + shared + "/p'")
		restored := original.restored()
		original.do(job)
		original.moveAway()
		restored.takeOver()
		restored.do(job + "; insert overwrite table p select a + 1, k from p")
		restored.has("m", "1")
		restored.has("p", "2 3")
	})
}

func TestMovedWarehouseRedefinesATableOverItsFiles(t *testing.T) {
	onEachStore(t, func(t *testing.T, shared string) {
		original := sharingWarehouse(t, shared)
		moved := original.copied()
		original.moveAway()
		moved.do("alter table d.m set tblproperties ('EXTERNAL' = 'TRUE'); drop table d.m; create table m (a bigint) location '" + shared + "/m'")
		moved.has("m", "1")
	})
}

func TestTableOverFilesOfAnotherWarehouse(t *testing.T) {
	onEachStore(t, func(t *testing.T, shared string) {
		sharingWarehouse(t, shared)
		other := processIn(t, t.TempDir())
		for folder, warns := range map[string]bool{"m": true, "p": true, "empty": false} {
			w := other.warns("create table " + folder + " (a int) location '" + shared + "/" + folder + "'")
			if strings.Contains(w, "files that winnow wrote") != warns {
				t.Errorf("%s: the warnings are %q", folder, w)
			}
		}
	})
}

func TestMovedWarehouseTakesOver(t *testing.T) {
	onEachStore(t, func(t *testing.T, shared string) {
		original := sharingWarehouse(t, shared)
		moved := original.copied()
		original.moveAway()
		moved.fails("truncate table d.m", "--take-over")
		moved.do("insert into d.m values (5); drop table d.p")
		moved.vacuum()
		if folders := moved.takeOver().Folders; len(folders) != 2 {
			t.Fatalf("took over %q", folders)
		}
		moved.do("create table d.p (a int) partitioned by (k int) location '" + shared + "/p'; insert into d.p partition (k = 1) values (3)")
		moved.has("d.p", "3")
		if w := moved.warns("insert overwrite table d.m values (6)"); strings.Contains(w, "--take-over") {
			t.Errorf("afterwards the warnings are %q", w)
		}
		moved.has("d.m", "6")
		moved.do("drop table d.m")
		if left, files := moved.vacuum(), moved.visibleFiles(shared+"/m"); left > 0 || files > 0 {
			t.Errorf("vacuum left %d tables and %d files", left, files)
		}
	})
}

func TestJobWithANewWarehouseEachTime(t *testing.T) {
	onEachStore(t, func(t *testing.T, shared string) {
		for night, value := range []string{"1", "2", "3"} {
			job := processIn(t, t.TempDir())
			job.do("create table m (a int) location '" + shared + "/m'")
			warnings := job.warns("insert overwrite table m values (" + value + ")")
			if warnings != "" {
				t.Errorf("night %d: the warnings are %q", night, warnings)
			}
			job.has("m", value)
		}
	})
}

func TestJobWithANewWarehouseClearsItsPartition(t *testing.T) {
	onEachStore(t, func(t *testing.T, shared string) {
		sharingWarehouse(t, shared)
		for _, sql := range []string{"truncate table p", "delete from p where k = 1", "alter table p drop partition (k = 1)"} {
			job := processIn(t, t.TempDir())
			job.do("create table p (a int) partitioned by (k int) location '" + shared + "/p'; msck repair table p")
			if warnings := job.warns(sql); warnings != "" {
				t.Errorf("%s: the warnings are %q", sql, warnings)
			}
			job.do("insert into p values (3, 1)")
			job.has("p", "3")
		}
	})
}
