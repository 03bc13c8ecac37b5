package enginetest_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/schedule"
	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/cluster/warehouse/commands"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/warning"
)

// TestWriteThroughView: a user who reads through a view learns nothing about its files, but gets warnings about the rows that they write.
func TestWriteThroughView(t *testing.T) {
	policy := &privileges.Policy{Admins: []string{"root"}}
	e := enginetest.Open(t, enginetest.Config(t.TempDir()), instance.Cluster{Rights: func() *privileges.Policy { return policy }})
	defer e.Coord.Disconnect(context.Background())
	root, bob := e.Coord.Connect("root"), e.Coord.Connect("bob")
	for _, sql := range []string{
		"create table hidden as select cast(unhex('ff2c61') as string) as note", // reading it warns, with the name of the file
		"create view shown as select note from hidden",
		"create table commas (note string) row format delimited fields terminated by ','",
		"grant select on table shown to user bob",
		"grant insert on table commas to user bob",
	} {
		enginetest.SortedRows(t, root, sql)
	}
	_, sum, err := enginetest.Rows(bob, "insert into commas select note from shown")
	if got := sum.Stats.GetWarnings(); err != nil || len(got) != 2 || !strings.Contains(got[0], "column note") || strings.Contains(got[1], "hidden") {
		t.Errorf("warnings %q, error %v", got, err)
	}
	if _, _, err = enginetest.Rows(bob, `insert into commas select concat(note, '\n') from shown`); err == nil || !strings.Contains(err.Error(), "column note") {
		t.Errorf("error %v", err)
	}
}

func TestWarningsOfScheduledRuns(t *testing.T) {
	dir := t.TempDir()
	conn := enginetest.Connect(t, dir)
	enginetest.SortedRows(t, conn, "create table commas (note string) row format delimited fields terminated by ','")
	enginetest.SortedRows(t, conn, "create table sheet (a int, b int) stored by 'csv' location '"+dir+"/sheet.csv'")
	var got []string
	res, err := conn.RunScheduled(t.Context(), "from (select 1) x insert into commas select 'a,b' insert into sheet select null, null", &coord.Scheduled{
		Saved: dir + "/saved", Check: func(coord.Evidence) error { return nil }, Delivered: func(_ []commands.Sheet, all warning.List) error { got = all.Texts(); return nil },
		Caveats: func(all warning.List) warning.List { return all },
		Commit: func(warning.List) catalog.Change {
			return catalog.Schedules{Do: func(schedule.State) error { return nil }}
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer res.Close()
	for _, want := range []string{"column note", "blank rows"} {
		if !slices.ContainsFunc(got, func(text string) bool { return strings.Contains(text, want) }) {
			t.Errorf("no warning of %s in %q", want, got)
		}
	}
}
