package warehousetest

import (
	"context"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/doctor"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/cluster/inference/sample"
	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/planner/infer"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// timedArchive is an engine with logins, and the table logs of 22 days. Its column ts agrees with the folders. late does so too, except for one row.
type timedArchive struct {
	*testing.T
	dir       string
	engine    *instance.Engine
	root, bob *coord.Conn
}

func newTimedArchive(t *testing.T) *timedArchive {
	a := &timedArchive{T: t, dir: t.TempDir()}
	for day := 1; day <= 22; day++ {
		late := day
		if day == 22 {
			late = 19
		}
		enginetest.Write(t, a.dir, txtar.File{
			Name: fmt.Sprintf("logs/dt=2031-05-%02d/a.json", day),
			Data: fmt.Appendf(nil, `{"late":"2031-05-%02d 10:00:00","ts":"2031-05-%02d 10:00:00","n":1}`+"\n", late, day),
		})
	}
	policy := &privileges.Policy{Admins: []string{"root"}}
	a.engine = enginetest.Open(t, enginetest.Config(a.dir), instance.Cluster{Rights: func() *privileges.Policy { return policy }, Paths: []string{a.dir}})
	a.root, a.bob = a.engine.Coord.Connect("root"), a.engine.Coord.Connect("bob")
	t.Cleanup(func() { a.engine.Coord.Disconnect(context.Background()) })
	a.run(a.root, "create external table logs (late timestamp, ts timestamp, n int) partitioned by (dt string) stored as jsonfile location '"+a.dir+"/logs'")
	return a
}

func (a *timedArchive) run(conn *coord.Conn, sql string) *winnowpb.Stats {
	a.Helper()
	_, summary, err := enginetest.Rows(conn, sql)
	if err != nil {
		a.Fatalf("%s: %v", sql, err)
	}
	return summary.Stats
}

// warns runs a query that must give one warning about a time property, which ends with want; none if want is empty.
func (a *timedArchive) warns(conn *coord.Conn, sql, want string) *winnowpb.Stats {
	a.Helper()
	stats := a.run(conn, sql)
	all := strings.Join(stats.Warnings, "\n")
	if n := strings.Count(all, "winnow.time."); want == "" && n > 0 || want != "" && (n != 1 || !strings.HasSuffix(all, want)) {
		a.Errorf("%s: got the warnings %q, want %q", sql, all, want)
	}
	return stats
}

const coveringSlack = "set tblproperties ('winnow.time.slack' = '3d')"

// TestLateRowsAreReportedOnce tells the first query that relies on the slack and meets a late row, unless its user may
// not see all rows. Either way, later queries find the row.
func TestLateRowsAreReportedOnce(t *testing.T) {
	for user, advice := range map[string]string{"root": coveringSlack, "bob": ""} {
		a := newTimedArchive(t)
		a.run(a.root, "alter table logs set tblproperties ('winnow.time.column' = 'ts')")
		a.run(a.root, "create view part as select ts from logs where n = 1")
		a.run(a.root, "grant select on part to user bob")
		late := txtar.File{Name: "logs/dt=2031-05-12/b.json", Data: []byte(`{"ts":"2031-05-09 11:00:00","n":1}`)}
		enginetest.Write(t, a.dir, late)
		conn := a.engine.Coord.Connect(user)
		a.warns(conn, "select count(*) from part where ts > '2031-05-12'", advice)
		a.warns(conn, "select count(*) + 1 from part where ts > '2031-05-12'", "")
		if got := enginetest.SortedRows(t, conn, "select count(*) from part where to_date(ts) = '2031-05-09'"); got != "2\n" {
			t.Errorf("%s counts %q rows, want 2", user, got)
		}
	}
}

// TestStraysInParquet finds a row by the bounds of its row group, and among texts. doctor finds it too.
func TestStraysInParquet(t *testing.T) {
	a := newTimedArchive(t)
	a.run(a.root, "create table packed (late timestamp, text string) partitioned by (dt string) stored as parquet")
	a.run(a.root, "insert into packed select late, cast(late as string), dt from logs where dt > '2031-05-20'")
	for column, filter := range map[string]string{"late": "late > '2031-05-22'", "text": "text > '2031' and text like '%x'"} {
		a.run(a.root, "alter table packed set tblproperties ('winnow.time.column' = '"+column+"')")
		a.warns(a.root, "select count(*) from packed where "+filter, coveringSlack)
		found, err := a.root.Browser().Doctor(t.Context(), "packed")
		if err != nil || len(found) != 1 || !strings.HasSuffix(found[0].Mend, coveringSlack) {
			t.Errorf("doctor with %s: %q, %v", column, found, err)
		}
	}
}

// TestTimeIsCheckedByCommands gets warnings from the statements that declare a time column and that write rows.
func TestTimeIsCheckedByCommands(t *testing.T) {
	a := newTimedArchive(t)
	a.warns(a.root, "alter table logs set tblproperties ('winnow.time.column' = 'ts')", "")
	a.warns(a.root, "alter table logs set tblproperties ('winnow.time.column' = 'late')", coveringSlack)
	a.warns(a.root, "alter table logs set tblproperties ('winnow.time.pattern' = 'dt=dd.MM.yyyy')", "to their time format")
	a.warns(a.root, "create table copy (ts timestamp) partitioned by (dt string) tblproperties ('winnow.time.column' = 'ts')", "")
	a.warns(a.root, "insert into copy partition (dt) select ts, dt from logs", "")
	a.warns(a.root, "insert into copy partition (dt = '2031-05-22') select late from logs where dt = '2031-05-22'", coveringSlack)
	a.warns(a.root, "create table made partitioned by (dt) stored as parquet tblproperties ('winnow.time.column' = 'late') "+
		"as select late, dt from logs where dt > '2031-05-20'", coveringSlack)
}

// TestTimeCheckShowsNoClosedFiles declares a time column over files that the user may no longer read.
func TestTimeCheckShowsNoClosedFiles(t *testing.T) {
	a := newTimedArchive(t)
	a.run(a.root, "grant select, insert on table logs to user bob")
	a.run(a.root, "grant create on database default to user bob")
	a.run(a.bob, "create external table own (line string) partitioned by (dt string) location '"+a.dir+"/logs'")
	a.run(a.root, "revoke select, insert on table logs from user bob")
	got := strings.Join(a.run(a.bob, "alter table own set tblproperties ('winnow.time.column' = 'line')").Warnings, "\n")
	if strings.Contains(got, "2031") || !strings.Contains(got, "you may not read") {
		t.Errorf("got the warnings %q", got)
	}
}

// TestTimeHint gives the hint only to who may alter the table, and only while the files are really read.
func TestTimeHint(t *testing.T) {
	a := newTimedArchive(t)
	a.run(a.root, "grant select on logs to user bob")
	a.run(a.bob, "set winnow.cache = false")
	a.warns(a.bob, "select n from logs where ts > '2031-05-22 09:00:00'", "")
	a.warns(a.root, "select n from '"+a.dir+"/logs' where late > '2031-05-22 09:00:00'", "")
	a.warns(a.root, "select n from logs where ts > '2031-05-22 09:00:00'", "alter table default.logs set tblproperties ('winnow.time.column' = 'ts')")
	if stats := a.warns(a.root, "select n from logs where ts > '2031-05-22 08:00:00'", ""); stats.FilesSkipped != 21 {
		t.Errorf("statistics have skipped %d files, want 21", stats.FilesSkipped)
	}
}

// TestOfferTime infers tables of two days. $ stands for the day of the folder.
func TestOfferTime(t *testing.T) {
	a := newTimedArchive(t)
	for i, c := range []struct{ row, want string }{
		{`{"born":"2001-05-0$ 10:00:00","day":"2031-05-0$","ts":"2031-05-0$ 10:00:00"}`, "ts"},
		{`{"id":$,"at":{"ms":1935430000$00}}`, ""},
		{`{"id":$,"at":{"n":1935446000$00}}`, "at.n 1000000000000"},
		{`{"ts":"2031-05-01 10:00:00","n":$}`, ""},
	} {
		for _, day := range []string{"1", "2"} {
			enginetest.Write(t, a.dir, txtar.File{Name: fmt.Sprintf("%d/dt=2031-05-0%s/a.json", i, day), Data: []byte(strings.ReplaceAll(c.row, "$", day) + "\n")})
		}
		found, err := sample.Infer(t.Context(), visibility.Unguarded(a.engine.Set), filepath.Join(a.dir, fmt.Sprint(i)), infer.Options{})
		if err != nil {
			t.Fatal(err)
		}
		offer, err := doctor.OfferTime(t.Context(), visibility.Unguarded(a.engine.Set), found, "t")
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, groups := range regexp.MustCompile(`'winnow\.time\.\w+' = '(.*?)'`).FindAllStringSubmatch(offer, -1) {
			got = append(got, groups[1])
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %q, want %q", c.row, got, c.want)
		}
	}
}
