package warehousetest

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/winnowdb/winnow/catalog/glue"
	"github.com/winnowdb/winnow/catalog/glue/gluetest"
	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/hmspb"
	"github.com/winnowdb/winnow/proto/warning"
)

// jobOn returns a process with an empty warehouse and with Glue.
func jobOn(t *testing.T, server *gluetest.Server) process { return jobIn(t, server, t.TempDir()) }

func jobIn(t *testing.T, server *gluetest.Server, dir string) process {
	config := enginetest.Config(dir)
	config.Metastore = server.URI()
	e := enginetest.Open(t, config, instance.Cluster{})
	return process{e, t, enginetest.ConnectTo(t, e)}
}

// filesBelow counts all files, including markers.
func (p process) filesBelow(folder string) (n int) {
	p.t.Helper()
	store, err := p.Coord.Config().Set.Store(folder)
	if err != nil {
		p.t.Fatal(err)
	}
	for o, err := range store.List(p.t.Context(), folder+"/") {
		if err != nil {
			p.t.Fatal(err)
		}
		if !strings.HasSuffix(o.Path, "/") {
			n++
		}
	}
	return n
}

// TestNightlyJob runs each job in a new warehouse every night. One run stands still before its commit, like one that
// was killed, while the next one runs.
func TestNightlyJob(t *testing.T) {
	onEachStore(t, func(t *testing.T, shared string) {
		server := gluetest.Start(t)
		for i, c := range []struct{ declare, write string }{
			{"create external table t (a int) location '$/t'", "insert overwrite table t values (N)"},
			{"create external table t (a int) partitioned by (k int) location '$/t'", "insert overwrite table t values (N, 1)"},
			{"create external table t (a int) location '$/t'", "insert overwrite directory '$/t' select N"},
			{"drop table if exists t", "create external table t location '$/t' as select N a"},
			{"GLUE; create table if not exists t (a int) partitioned by (k int)", "insert overwrite table t values (N, 1)"},
			{"GLUE; create external table if not exists t (a int) location '$/t'", "insert overwrite table t values (N)"},
			{"GLUE; drop table if exists t", "create table t partitioned by (k) as select N a, N k"},
			{"GLUE; drop table if exists t", "create external table t location '$/t' as select N a"},
		} {
			t.Run(fmt.Sprint(i), func(t *testing.T) {
				db, folder := fmt.Sprint("d", i), fmt.Sprint(shared, "/", i)
				server.AddDatabase(db, folder)
				begin := func(n string) (process, string) {
					p, r := jobOn(t, server), strings.NewReplacer("GLUE", "use hive."+db, "$", folder, "N", n)
					p.outlasts(p)
					p.do("set winnow.strict = true;" + r.Replace(c.declare))
					return p, r.Replace(c.write)
				}
				night := func(n string) {
					p, write := begin(n)
					p.do(write)
					if warned, files := p.has("t", n), p.filesBelow(folder+"/t"); files != 1 || warned != "" {
						t.Errorf("night %s leaves %d files, and the warnings %q", n, files, warned)
					}
				}
				night("1")
				night("2")
				killed, write := begin("3")
				killed.do("create table winnow.default.u (a int)") // so that the next change of the catalog is the commit
				var reached atomic.Bool
				killed.Machine.Fault = func(point string) error {
					if point != "catalog.change" || reached.Swap(true) {
						return nil
					}
					night("4")
					return os.ErrProcessDone
				}
				if _, _, err := enginetest.Rows(killed.conn, write); !errors.Is(err, os.ErrProcessDone) {
					t.Errorf("the killed run ends with %v", err)
				}
				night("5")
			})
		}
	})
}

func TestNightlyJobLeavesOtherFiles(t *testing.T) {
	shared := filepath.ToSlash(t.TempDir())
	declared := func(name, folder string) process {
		p := processIn(t, t.TempDir())
		p.do(fmt.Sprintf("create external table %s (a int) location '%s/%s'", name, shared, folder))
		return p
	}
	declared("t", "t").do("insert into t values (1)")
	declared("other", "t").fails("insert overwrite table other values (2)", "winnow.force.overwrite")
	err := errors.Join(os.CopyFS(shared+"/copy", os.DirFS(shared+"/t")), os.WriteFile(shared+"/t/000000_0", []byte("3\n"), 0o666))
	if err != nil {
		t.Fatal(err)
	}
	for _, folder := range []string{"t", "copy"} {
		declared("t", folder).fails("insert overwrite table t values (2)", "winnow.force.overwrite")
		processIn(t, t.TempDir()).fails("create external table t location '"+shared+"/"+folder+"' as select 2 a", "already contains")
	}
}

// TestFailuresInGlue fails each call to Glue and each commit of the warehouse in turn.
func TestFailuresInGlue(t *testing.T) {
	const (
		rows   = " as select explode(array(1, 2)) a"
		create = "create table t partitioned by (k) as select a, a k from (select explode(array(1, 2)) a) x"
		none   = "no table"
	)
	server := gluetest.Start(t)
	var left atomic.Int64
	var mode atomic.Value
	server.Before = func(operation string) string {
		if strings.Contains(operation, "Get") {
			return ""
		}
		switch n := left.Add(-1); {
		case n == 0 && mode.Load() == "lost":
			return "lost"
		case n == 0, n < 0 && mode.Load() == "for good":
			return "InvalidInputException"
		}
		return ""
	}
	p, databases := jobOn(t, server), 0
	p.Machine.Fault = func(point string) error {
		if point == "catalog.change" && mode.Load() == "once" && left.Add(-1) == 0 {
			return os.ErrProcessDone
		}
		return nil
	}
	state := func() string {
		rows, _, err := enginetest.Rows(p.conn, "select a from t order by a")
		if err != nil && strings.Contains(err.Error(), none) {
			return none
		} else if err != nil {
			t.Fatal(err)
		}
		return strings.Join(strings.Fields(rows), " ")
	}
	for _, c := range []struct{ setup, sql, after string }{
		{"select 1", "create table t" + rows, "1 2"},
		{"select 1", create, "1 2"},
		{create, "create or replace table t partitioned by (k) as select a + 2 a, k + 1 k from t", "3 4"},
		{create, "insert overwrite table t select a + 2, k + 1 from t", "1 3 4"},
		{create, "alter table t drop partition (k = 1)", "2"},
		{create, "drop table t", none},
		{create + "; drop table t", "undrop table t", "1 2"},
	} {
		for _, how := range []string{"once", "lost", "for good"} {
			for step, reached := int64(1), true; reached; step++ {
				databases++
				p.do(fmt.Sprintf("create database hive.d%[1]d location '%[2]s'; use hive.d%[1]d; %[3]s",
					databases, filepath.ToSlash(t.TempDir()), c.setup))
				before := state()
				mode.Store(how)
				left.Store(step)
				_, _, err := enginetest.Rows(p.conn, c.sql)
				mode.Store("")
				reached = left.Swap(-1) <= 0
				allowed := []string{before, c.after}
				if err == nil {
					allowed = []string{c.after}
				} else if how == "once" {
					allowed = []string{before}
				}
				got := state()
				if !slices.Contains(allowed, got) {
					t.Fatalf("%s, step %d fails %s with %v: the table has %q, want %q", c.sql, step, how, err, got, allowed)
				}
				if got == none {
					continue
				}
				p.do("insert into t select * from t where false") // it finishes an interrupted creation
				if warned := p.has("t", got); warned != "" {
					t.Errorf("%s, step %d fails %s: %s", c.sql, step, how, warned)
				}
			}
		}
	}
}

func TestWritesDropStatistics(t *testing.T) {
	ctx, server := t.Context(), gluetest.Start(t)
	var mayNotUpdate atomic.Bool
	server.Before = func(operation string) string {
		if mayNotUpdate.Load() && strings.Contains(operation, "Update") {
			return "AccessDeniedException"
		}
		return ""
	}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	server.AddDatabase("d", filepath.ToSlash(t.TempDir()))
	service, err := glue.New(server.URI(), sys.Host(""))
	must(err)
	p, names := jobOn(t, server), []string{"k=1", "k=2"}
	p.do("use hive.d; create table t (a int) partitioned by (k int); insert into t values (1, 1), (2, 2)")
	table, err := service.Table(ctx, "d", "t")
	must(err)
	analyze := func() {
		must(service.AlterTable(ctx, "d", "t", func(t *hmspb.Table) error {
			t.Parameters["spark.sql.statistics.numRows"] = "2"
			return nil
		}))
		must(service.AlterPartitions(ctx, table, names, func(p *hmspb.Partition) error {
			p.Parameters = map[string]string{"numRows": "1", "COLUMN_STATS_ACCURATE": "true", "team": "web"}
			return nil
		}))
	}
	for _, sql := range []string{
		"insert into t values (3, 1)", "insert overwrite table t partition (k = 1) values (3)", "truncate table t partition (k = 1)",
	} {
		analyze()
		p.do(sql)
		now, err := service.Table(ctx, "d", "t")
		must(err)
		parts, err := service.Partitions(ctx, table, names)
		must(err)
		got := fmt.Sprint(now.Parameters, parts[0].Parameters, parts[1].Parameters)
		if got != "map[EXTERNAL:TRUE winnow.managed:d.t] map[team:web] map[COLUMN_STATS_ACCURATE:true numRows:1 team:web]" {
			t.Errorf("%s leaves %s", sql, got)
		}
	}
	analyze()
	mayNotUpdate.Store(true)
	if warned := p.warns("insert into t values (4, 1)"); !strings.Contains(warned, "cannot be removed") {
		t.Errorf("the warnings are %q", warned)
	}
	p.do("create table u partitioned by (k) as select * from t")
	if warned := p.has("u", "2 4"); warned != "" {
		t.Error(warned)
	}
}

func TestCopyOfADefinitionOwnsNoFiles(t *testing.T) {
	server := gluetest.Start(t)
	server.AddDatabase("d", filepath.ToSlash(t.TempDir()))
	server.AddDatabase("copies", filepath.ToSlash(t.TempDir()))
	service, err := glue.New(server.URI(), sys.Host(""))
	if err != nil {
		t.Fatal(err)
	}
	p := jobOn(t, server)
	p.do("use hive.d; create table t as select 1 a")
	table, err := service.Table(t.Context(), "d", "t")
	if err != nil {
		t.Fatal(err)
	}
	table.DbName = "copies"
	if err := service.CreateTable(t.Context(), table); err != nil {
		t.Fatal(err)
	}
	p.do("drop table hive.copies.t")
	p.has("t", "1")
}

func TestServerSeesRebuiltTables(t *testing.T) {
	server := gluetest.Start(t)
	server.AddDatabase("d", filepath.ToSlash(t.TempDir()))
	job, reader := jobOn(t, server), jobOn(t, server)
	job.do("use hive.d; create table t as select 1 a; create table p partitioned by (k) as select 1 a, 1 k")
	reader.do("use hive.d; select * from t, p")
	job.do("create or replace table t as select 2 a; create or replace table p partitioned by (k) as select 2 a, 2 k")
	reader.has("t", "2")
	reader.has("p", "2")
	job.do("drop table t; create table t as select 'x' b, 3 a")
	reader.has("t", "3")
}

func TestManagedTableIsReadFromTheCacheWhenGlueFails(t *testing.T) {
	server := gluetest.Start(t)
	var failing atomic.Bool
	server.Before = func(operation string) string {
		if failing.Load() && operation == "GetTable" {
			return "InternalServiceException"
		}
		return ""
	}
	server.AddDatabase("d", filepath.ToSlash(t.TempDir()))
	p := jobOn(t, server)
	p.do("use hive.d; create table t as select 1 a")
	for _, fails := range []bool{false, true, false} {
		failing.Store(fails)
		if warned := p.has("t", "1"); strings.Contains(warned, "as it was cached") != fails {
			t.Errorf("Glue fails: %v; the warnings are %q", fails, warned)
		}
	}
}

func TestDropWarnsOfOtherReadersInGlue(t *testing.T) {
	const parts = "create external table u (a int) partitioned by (k int) location '@/u'; alter table u add partition (k = 1)"
	for _, c := range []struct{ setup, drop, warning string }{
		{parts, "drop table t", ""},
		{parts + " location '@/t'", "drop table t", "partition k=1 of hive.d.u also reads"},
		{parts + " location '@/t'", "create or replace table t as select 2 a", "partition k=1 of hive.d.u also reads"},
		{parts + " location '@/t'", "drop database hive.d cascade", ""},
		{"create external table hive.e.u (a int) location '@/t'", "drop table t", "table hive.e.u also reads"},
		{"create external table hive.e.u (a int) location '@/t'", "drop database hive.d cascade", "table hive.e.u also reads"},
	} {
		server, shared := gluetest.Start(t), filepath.ToSlash(t.TempDir())
		server.AddDatabase("d", shared)
		server.AddDatabase("e", shared+"/e")
		p := jobOn(t, server)
		p.do("use hive.d; create table t as select 1 a;" + strings.ReplaceAll(c.setup, "@", shared))
		p.tells(c.drop, c.warning)
	}
}

func TestBackfillOfManagedTableAfterAddColumns(t *testing.T) {
	server := gluetest.Start(t)
	server.AddDatabase("d", filepath.ToSlash(t.TempDir()))
	p := jobOn(t, server)
	for _, format := range []string{"parquet", "textfile", "jsonfile"} {
		p.do("use hive.d; create table t partitioned by (k) stored as " + format + " as select 1 b, explode(array(1, 2)) k")
		p.do("alter table t add columns (a int); insert overwrite table t select b, k, k from t")
		p.do("alter table t add columns (c int); insert into t partition (k = 1) values (1, 3, 1)")
		p.has("t", "1 2 3")
		p.do("drop table t")
	}
}

func TestRebuiltTableBehindTheViewOfAnotherUser(t *testing.T) {
	server := gluetest.Start(t)
	server.AddDatabase("d", filepath.ToSlash(t.TempDir()))
	job := jobOn(t, server)
	job.do("create table hive.d.t as select 1 a")
	config, policy := enginetest.Config(t.TempDir()), &privileges.Policy{Admins: []string{"root"}}
	config.Metastore = server.URI()
	e := enginetest.Open(t, config, instance.Cluster{Rights: func() *privileges.Policy { return policy }})
	defer e.Coord.Disconnect(t.Context())
	root, bob := process{e, t, e.Coord.Connect("root")}, process{e, t, e.Coord.Connect("bob")}
	root.do("create view v as select a from hive.d.t; grant select on table v to user bob")
	bob.has("v", "1")
	job.do("create or replace table hive.d.t as select 2 a")
	bob.has("v", "2")
	server.Down()
	if warned := bob.has("v", "2"); strings.Contains(warned, "d.t") {
		t.Errorf("the warnings name the table: %q", warned)
	}
}

func TestPlainCreateWarnsOfEarlierRuns(t *testing.T) {
	onEachStore(t, func(t *testing.T, shared string) {
		for i, layout := range []string{
			"(a int, k int) location '$'",
			"(a int) partitioned by (k int) location '$'",
			"(a int) partitioned by (k int) location '$' tblproperties ('winnow.partitions'='path')",
		} {
			layout = strings.ReplaceAll(layout, "$", fmt.Sprint(shared, "/", i))
			processIn(t, t.TempDir()).do("create table t " + layout + "; insert into t values (1, 1)")
			for _, c := range []struct {
				create, rows string
				warnings     int
			}{{"table", "1", 1}, {"table if not exists", "1", 0}, {"or replace table", "", 0}, {"table", "", 0}} {
				p := processIn(t, t.TempDir())
				p.do("set winnow.strict = true")
				_, sum, err := enginetest.Rows(p.conn, "create "+c.create+" t "+layout)
				all := faultsOf(sum)
				if shown := all.Where(warning.Warning.ShownWhenQuiet); err != nil || len(shown) != c.warnings || len(all) > len(shown) {
					t.Errorf("create %s t %s: %v, %v", c.create, layout, err, all)
				}
				p.has("t", c.rows)
			}
		}
	})
}
