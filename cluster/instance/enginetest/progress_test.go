package enginetest_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/catalog/glue/gluetest"
	"github.com/winnowdb/winnow/catalog/metastore/metastoretest"
	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/cluster/statement/coord/coordtest"
	"github.com/winnowdb/winnow/cluster/statement/tracker"
	"github.com/winnowdb/winnow/proto/diag"
)

// TestRepairShowsProgress watches MSCK from another connection before each folder that it lists, and cancels it.
func TestRepairShowsProgress(t *testing.T) {
	dir := t.TempDir()
	for _, folder := range []string{"a=1/b=1/c=1", "a=1/b=1/c=2"} {
		if err := os.MkdirAll(dir+"/logs/"+folder, 0o777); err != nil {
			t.Fatal(err)
		}
	}
	e := enginetest.Open(t, enginetest.Config(t.TempDir()), instance.Cluster{})
	conn, other := enginetest.ConnectTo(t, e), enginetest.ConnectTo(t, e)
	enginetest.SortedRows(t, conn, "create external table logs (x int) partitioned by (a int, b int, c int) location '"+dir+"/logs'")
	const repair = "msck repair table logs"
	var seen []string
	e.Machine.Fault = func(point string) error {
		if point != "local.list" {
			return nil
		}
		id, p := conn.Current()
		listed, _, err := enginetest.Rows(other, "select listed from sys.queries where id = '"+id+"'")
		if seen = append(seen, fmt.Sprint(p.Listed, " ", strings.TrimSpace(listed))); err == nil && p.Listed == 2 {
			_, _, err = enginetest.Rows(other, "cancel query '"+id+"'")
		}
		return err
	}
	if _, _, err := enginetest.Rows(conn, repair); diag.KindOf(err) != diag.Cancelled {
		t.Errorf("it ends with %v", err)
	}
	if want := []string{"0 0", "1 1", "2 2"}; !slices.Equal(seen, want) {
		t.Errorf("progress %q, want %q", seen, want)
	}
	e.Machine.Fault = func(string) error { return nil }
	enginetest.SortedRows(t, conn, repair)
	if got := enginetest.SortedRows(t, other, "select listed from sys.queries where state = 'finished' and query = '"+repair+"'"); strings.TrimSpace(got) != "4" {
		t.Errorf("the history has %q", got)
	}
}

// TestPartitionsSent checks that sys.queries counts the partitions that a statement has added to a metastore or dropped from it.
func TestPartitionsSent(t *testing.T) {
	dir := t.TempDir()
	for _, hour := range []string{"1", "2", "3"} {
		enginetest.Write(t, dir, txtar.File{Name: "t/hour=" + hour + "/a", Data: []byte("1\n")})
	}
	hive, glue := metastoretest.Start(t, false), gluetest.Start(t)
	table := metastoretest.Text("logs", "t", "file:"+dir+"/t", []string{"a int"}, []string{"hour int"})
	hive.AddDatabase("logs", "file:"+dir)
	hive.AddTable(table)
	glue.AddDatabase("logs", "file:"+dir)
	glue.AddTable(table)
	for _, uri := range []string{hive.URI(), glue.URI()} {
		cfg := enginetest.Config(t.TempDir())
		cfg.Metastore = uri
		conn := enginetest.ConnectTo(t, enginetest.Open(t, cfg, instance.Cluster{}))
		for _, step := range [][2]string{
			{"msck repair table hive.logs.t", "3"},
			{"alter table hive.logs.t drop partition (hour > 1)", "2"},
			{"select count(*) from hive.logs.t", "0"},
		} {
			sql, want := step[0], step[1]
			enginetest.SortedRows(t, conn, sql)
			if got := enginetest.SortedRows(t, conn, "select partitions_sent from sys.queries where query = '"+sql+"'"); strings.TrimSpace(got) != want {
				t.Errorf("%s at %s has sent %q partitions, want %s", sql, uri, got, want)
			}
		}
	}
}

// TestFractionInsideFile looks at the fraction of a statement before each read of its one large file.
func TestFractionInsideFile(t *testing.T) {
	dir := coordtest.LargeFile(t)
	c, m := coordtest.New(t)
	conn, other := c.Connect("u"), c.Connect("u")
	defer instance.Close(conn)
	defer instance.Close(other)
	for _, sql := range []string{
		"set winnow.cache=false",
		"create external table packed (s string) location '" + dir + "'",
		"create external table checked (s string) location '" + dir + "' tblproperties ('on_bad_file'='skip')",
		"create table columnar stored as parquet as select s from packed",
		"create table small stored as textfile as select 1023 as n",
	} {
		enginetest.SortedRows(t, conn, sql)
	}
	for _, sql := range []string{
		"select max(s) from packed",
		"select min(s) from checked",
		"select max(s) from columnar",
		"select count(*) from packed join small on length(s) = n",
		"select count(*) from checked where s = (select min(upper(s)) from packed)",
	} {
		var mu sync.Mutex
		var seen []float64
		m.Fault = func(point string) error {
			if point == "scan.read" {
				mu.Lock()
				defer mu.Unlock()
				seen = append(seen, conn.Progress().Fraction)
			}
			return nil
		}
		enginetest.SortedRows(t, conn, sql)
		has := func(from, to float64) bool {
			return slices.ContainsFunc(seen, func(f float64) bool { return from < f && f < to })
		}
		if !slices.IsSorted(seen) || !has(0, 0.5) || !has(0.5, tracker.MaxFraction) || has(tracker.MaxFraction, 2) {
			t.Errorf("%s: the fractions are %.2f", sql, slices.Compact(seen))
		}
	}

	paused, resume := coordtest.PauseInFile(t, c, m)
	const sql, look = "select min(s) from packed", "select progress = 1, progress > 0 from sys.queries where query = 'select min(s) from packed'"
	ended := make(chan error)
	go func() {
		_, _, err := enginetest.Rows(conn, sql)
		ended <- err
	}()
	<-paused
	during := enginetest.SortedRows(t, other, look)
	resume()
	if err := <-ended; err != nil {
		t.Fatal(err)
	}
	if after := enginetest.SortedRows(t, other, look); strings.TrimSpace(during) != "false | true" || strings.TrimSpace(after) != "true | true" {
		t.Errorf("sys.queries has %q, and then %q", during, after)
	}
}
