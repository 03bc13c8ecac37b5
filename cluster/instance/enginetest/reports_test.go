package enginetest_test

import (
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/planner/privileges"
)

func runScript(t *testing.T, conn *coord.Conn, script string) {
	t.Helper()
	for sql := range strings.SplitSeq(script, ";") {
		enginetest.SortedRows(t, conn, sql)
	}
}

func wantRows(t *testing.T, conn *coord.Conn, sql, want string) {
	t.Helper()
	if got := enginetest.SortedRows(t, conn, sql); got != want {
		t.Errorf("%s:\n%swant:\n%s", sql, got, want)
	}
}

func TestBackfillBeyondHistory(t *testing.T) {
	e := enginetest.Open(t, enginetest.Config(t.TempDir()), instance.Cluster{})
	conn := enginetest.ConnectTo(t, e)
	runScript(t, conn, "create table days (d string); create scheduled query q cron '0 6 * * *' disabled as insert into days select '${run.date}'")
	first := time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC)
	for _, step := range []struct{ days, runs int }{{111, 111}, {112, 1}} {
		if _, err := e.Reports.Backfill(t.Context(), "q", first, first.AddDate(0, 0, step.days), false); err != nil {
			t.Fatal(err)
		}
		enginetest.RunDue(t, e, step.runs)
	}
	wantRows(t, conn, "select count(*), count(distinct d) from days", "112 | 112\n")
	wantRows(t, conn, "select count(*) < 111 from information_schema.scheduled_executions", "true\n")
}

func TestRunKeepsDatabaseAndDialect(t *testing.T) {
	f := enginetest.Config(t.TempDir())
	conn := enginetest.ConnectTo(t, enginetest.Open(t, f, instance.Cluster{}))
	runScript(t, conn, `create table t as select 'default' a; create database test; create table test.t (a string);
		create scheduled query q cron '0 0 1 1 *' disabled as insert into t select 'first'; use test;
		alter scheduled query q defined as insert overwrite table t select "text"; alter scheduled query q execute`)
	f.Dialect = "athena"
	enginetest.RunDue(t, enginetest.Open(t, f, instance.Cluster{}), 1)
	wantRows(t, conn, "select a from default.t", "default\n")
	wantRows(t, conn, "select a from test.t", "text\n")
}

func TestEachTargetOfRunGetsItsRows(t *testing.T) {
	dir := t.TempDir()
	e := enginetest.Open(t, enginetest.Config(dir), instance.Cluster{})
	conn := enginetest.ConnectTo(t, e)
	for _, name := range []string{"x0", "x1", "x2"} {
		runScript(t, conn, "create external table "+name+" (n int) stored by 'xlsx' location '"+filepath.ToSlash(dir)+"/"+name+".xlsx'")
	}
	runScript(t, conn, `create table src as select 1 a, 20 b; create table t (n int);
		create scheduled query q cron '0 0 1 1 *' disabled properties ('empty'='skip') as from src insert into x0 select a where a < 0
			insert into x1 select a insert into t select a + b insert into x2 select b;
		alter scheduled query q execute`)
	enginetest.RunDue(t, e, 1)
	wantRows(t, conn, "select * from x1, x2, t", "1 | 20 | 21\n")
	wantRows(t, conn, "select rows_written from information_schema.scheduled_executions", "3\n")
}

func TestRunsOfUsersAreLeftToServer(t *testing.T) {
	rules, err := privileges.ParseRules([]byte(`{"tables": [{"user": "bob", "table": "sales", "filter": "region = 'north'"}]}`))
	if err != nil {
		t.Fatal(err)
	}
	policy := &privileges.Policy{Admins: []string{"root"}, Rules: rules}
	f := enginetest.Config(t.TempDir())
	server := enginetest.Open(t, f, instance.Cluster{Rights: func() *privileges.Policy { return policy }})
	local := enginetest.Open(t, f, instance.Cluster{})
	root, shell := server.Coord.Connect("root"), enginetest.ConnectTo(t, local)
	defer instance.Close(root)
	create := func(name, as string) string {
		return "create scheduled query " + name + " cron '0 0 1 1 *' " + as + " disabled as insert into copy select '" + name + "', region from sales;" +
			"alter scheduled query " + name + " execute"
	}
	runScript(t, root, `create table sales as select explode(array('north', 'south')) region; create table copy (q string, region string);
		grant all on database default to user bob;`+create("a", "executed as 'bob'"))
	runScript(t, shell, create("b", "executed as 'bob'")+";"+create("c", ""))
	enginetest.RunDue(t, local, 1)
	enginetest.RunDue(t, server, 2)
	wantRows(t, root, "select * from copy", "a | north\nb | north\nc | north\nc | south\n")
}

func TestFailedRunNamesLocalAccount(t *testing.T) {
	policy := &privileges.Policy{Admins: []string{"root"}}
	f := enginetest.Config(t.TempDir())
	server := enginetest.Open(t, f, instance.Cluster{Rights: func() *privileges.Policy { return policy }})
	root, shell := server.Coord.Connect("root"), enginetest.Open(t, f, instance.Cluster{}).Coord.Connect("etl")
	defer instance.Close(root)
	defer instance.Close(shell)
	runScript(t, shell, `create table t (n int);
		create scheduled query q cron '0 0 1 1 *' disabled as insert into t select 1; alter scheduled query q execute`)
	server.Reports.Log = slog.New(slog.DiscardHandler)
	if _, failed, err := server.Reports.RunDue(t.Context()); failed != 1 || err != nil {
		t.Fatalf("%d runs failed, want 1: %v", failed, err)
	}
	wantRows(t, root, `select count(*) from information_schema.scheduled_executions
		where error_message like 'UNKNOWN: no table%as user "etl"%ALTER SCHEDULED QUERY q EXECUTED AS%'`, "1\n")
	runScript(t, root, "alter scheduled query q executed as 'root'; alter scheduled query q execute")
	enginetest.RunDue(t, server, 1)
}

func TestReplacedUser(t *testing.T) {
	policy := &privileges.Policy{Admins: []string{"root"}}
	e := enginetest.Open(t, enginetest.Config(t.TempDir()), instance.Cluster{Rights: func() *privileges.Policy { return policy }})
	defer e.Coord.Disconnect(t.Context())
	root, bob := e.Coord.Connect("root"), e.Coord.Connect("bob")
	runScript(t, root, `create table a (n int); create table b (n int); create table c (n int); create table d (n int); create role r;
		grant select on table a to user bob; grant select on table b to role r; grant role r to user bob; alter table c set owner user bob;
		grant select on table d to user bob`)
	wantRows(t, bob, "show tables", "a\nb\nc\nd\n")
	runScript(t, root, "drop table d")
	policy = &privileges.Policy{Admins: policy.Admins, Replaced: map[string]time.Time{"bob": e.Machine.Now()}}
	runScript(t, root, "undrop table d")
	wantRows(t, bob, "show tables", "")
	runScript(t, root, "grant role r to user bob")
	wantRows(t, bob, "show tables", "b\n")
}

func TestRemovedUserHasNoRuns(t *testing.T) {
	policy := &privileges.Policy{Admins: []string{"root", "bob"}}
	var removed time.Time
	e := enginetest.Open(t, enginetest.Config(t.TempDir()), instance.Cluster{
		Rights:  func() *privileges.Policy { return policy },
		Removed: func(user string, at time.Time) bool { return user == "bob" && removed.After(at) },
	})
	root := e.Coord.Connect("root")
	defer instance.Close(root)
	runScript(t, root, `create table t (n int);
		create scheduled query q cron '0 0 1 1 *' executed as 'bob' disabled as insert into t select 1;
		alter scheduled query q execute`)
	removed = time.Now()
	e.Reports.Log = slog.New(slog.DiscardHandler)
	if _, failed, err := e.Reports.RunDue(t.Context()); failed != 1 || err != nil {
		t.Fatalf("%d runs failed, want 1: %v", failed, err)
	}
	wantRows(t, root, "select count(*) from information_schema.scheduled_executions where error_message like 'AUTH%'", "1\n")
	runScript(t, root, "alter scheduled query q executed as 'bob'; alter scheduled query q execute") // the new one
	enginetest.RunDue(t, e, 1)
	wantRows(t, root, "select * from t", "1\n")
}
