package enginetest_test

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/cluster/node/dispatch"
	"github.com/winnowdb/winnow/cluster/node/member"
	"github.com/winnowdb/winnow/cluster/node/worker"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/cluster/warehouse/commands"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

func (o *office) file(name, text string) {
	enginetest.Write(o, o.dir, txtar.File{Name: name, Data: []byte(text)})
}

func (o *office) wantRows(conn *coord.Conn, sql, want string) {
	o.Helper()
	if got := enginetest.SortedRows(o, conn, sql); got != want {
		o.Errorf("%s: %q, want %q", sql, got, want)
	}
}

func TestRestrictedUsersLearnOnlyTheKind(t *testing.T) {
	o := newOffice(t)
	o.file("hush/a", "{\"n\":1}\n"+strings.Repeat("{\"hush\n", 9))
	o.sql(`create external table t (n int, s string) stored as jsonfile location '$DIR/hush';
		grant select (n) on t to ann;
		create scheduled query q cron '0 6 * * *' executed as 'ann'
			properties ('notify'='ann@example.org', 'max.bad.rows'='1%') as select sum(n) from t`)
	o.want(o.run(1), "text/plain", "beyond the tolerance", "!9 of", "!hush")
	o.sql("alter scheduled query q properties ('max.bad.rows'='95%')")
	o.want(o.run(2), "text/plain", "Some records", "within the tolerance", "!9 of", "!hush")

	ann := o.engine.Coord.Connect("ann")
	defer instance.Close(ann)
	for _, strict := range []string{"false", "true"} {
		o.wantRows(ann, "set winnow.strict="+strict, "")
		_, sum, err := enginetest.Rows(ann, "select sum(n) from t")
		told := fmt.Sprint(sum.Stats, err)
		if !strings.Contains(told, warning.CorruptRows.Meaning()) || strings.Contains(told, "hush") {
			t.Errorf("strict=%s: %s", strict, told)
		}
	}
	const recorded = "select distinct warning_codes, warnings like '%hush%' from sys.queries where incomplete"
	o.wantRows(ann, recorded, "CORRUPT_ROWS | false\n")
	o.wantRows(o.root, recorded, "CORRUPT_ROWS | true\n")
}

func TestWarningsOutliveAFailedDelivery(t *testing.T) {
	o := newOffice(t)
	o.file("t/a", "1\n<b>=2\n")
	o.sql(`create external table t (n int) location '$DIR/t';
		create external table book (n bigint) stored by 'xlsx' location '$DIR/book.xlsx'`)
	o.file("book.xlsx", "not a workbook")
	var told warning.List
	var checked bool
	run := &coord.Scheduled{
		Saved: o.dir + "/saved/1", Verdict: &checked,
		Check: func(coord.Evidence) error {
			checked = true
			return nil
		},
		Caveats: func(all warning.List) warning.List { return all },
		Delivered: func(_ []commands.Sheet, all warning.List) error {
			told = all
			return os.ErrClosed // nothing is to be committed
		},
	}
	for _, broken := range []bool{true, false} {
		checked = false
		_, err := o.root.RunScheduled(t.Context(), "insert into book select sum(n) from t", run)
		if err == nil || !checked || told.AffectsResult() == broken {
			t.Fatalf("broken=%v: %v, %v", broken, told, err)
		}
		o.file("t/a", "5\n")
		if broken {
			if err := os.Remove(o.dir + "/book.xlsx"); err != nil {
				t.Fatal(err)
			}
		}
	}
	o.wantRows(o.root, "select n from book", "1\n")
	o.wantRows(o.root, "select code from read_xlsx('"+o.dir+"/book.xlsx', sheet => 'Data warnings')", "BAD_VALUES\n")
}

func TestMailsQuoteNoDamage(t *testing.T) {
	o := newOffice(t)
	o.file("t/a\x1b[2J", "1\n<b>x\n")
	o.sql(`create external table t (n int) location '$DIR/t';
		create scheduled query q cron '0 6 * * *' properties ('notify'='ann@example.org') as select sum(n) from t`)
	o.want(o.run(1), "text/html", "1 of 2 records", "!<b>", "!\x1b")
	o.engine.Reports.Senders.SMTP = nil
	o.run(2)
	o.wantRows(o.root, "select state, incomplete, notification from information_schema.scheduled_executions",
		"FINISHED | true | RETRYING\nFINISHED | true | SENT\n")
}

func TestAllErrorsAreListed(t *testing.T) {
	o := newOffice(t)
	o.file("t/a", strings.Repeat("x,2026-01-07\n", 12_500)+"6.7,2026-01-07junk\n\n1,2026-01-07 10:00:00,3\n")
	o.sql("create external table t (n int, d date) row format delimited fields terminated by ',' location '$DIR/t'")
	o.wantRows(o.root, "select code, count(*), max(line) from `t$errors` group by code",
		"BAD_VALUES | 12500 | 12500\nBLANK_LINES | 1 | 12502\nEXTRA_FIELDS | 1 | 12503\n"+
			"LOST_FRACTIONS | 1 | 12501\nTRUNCATED_DATES | 1 | 12501\n")
	o.wantRows(o.root, "select line from `t$errors` limit 1", "1\n")
	o.sql("alter table t set tblproperties ('strict'='true')")
	if _, _, err := enginetest.Rows(o.root, "select max(d) from t"); diag.KindOf(err) != diag.BadValue {
		t.Errorf("a strict table gives %v", err)
	}
}

func TestRangesWaitForTheirPartitions(t *testing.T) {
	o := newOffice(t)
	for _, day := range []string{"01", "02", "04"} {
		o.file("d/day=2024-03-"+day+"/a", "2024-03-"+day+" 10:00:00\n")
		o.file("h/year=2024/month=03/day="+day+"/hour=10/a", "1\n")
	}
	o.sql(`create external table d (ts timestamp) partitioned by (day string) location '$DIR/d'
			tblproperties ('winnow.time.column'='ts');
		create external table h (n int) partitioned by (year int, month int, day int, hour int) location '$DIR/h'`)
	for from, want := range map[string]string{
		"d":                           "",
		"d where day <= '2024-03-04'": "",
		"d where day <= '2024-03-03'": "day=2024-03-03",
		"d where day between '2023-01-01' and '2024-03-04'": "",
		"d where day between '2024-03-01' and '2024-03-02'": "",
		"d where day between '2024-03-01' and '2024-03-04'": "day=2024-03-03",
		"d where day >= '2024-03-04'":                       "",
		"d where ts >= '2024-03-02' and ts < '2024-03-03'":  "",
		"d where ts >= '2024-03-03' and ts < '2024-03-04'":  "day=2024-03-03",
		"d where ts >= '2024-02-29' and ts < '2024-03-01'":  "of default.d",
		"h where month = 3 and day between 1 and 2":         "",
		"h where month = 3 and day between 2 and 3":         "year=2024/month=03/day=03",
		"h where day = 2 and hour >= 10":                    "year=2024/month=03/day=02/hour=11",
	} {
		_, st, err := o.root.Parse(t.Context(), "select count(*) from "+from)
		if err != nil {
			t.Fatal(err)
		}
		got, err := o.root.Inputs(t.Context(), st, time.Date(2024, 3, 5, 6, 0, 0, 0, time.UTC))
		if err != nil || got.Missing != want {
			t.Errorf("%s: %q, want %q; %v", from, got.Missing, want, err)
		}
	}
}

func TestAttachmentsAndEmptyResultsKeepTheirWarnings(t *testing.T) {
	o := newOffice(t)
	o.file("t/a", "1\nmany\n")
	o.sql(`create external table t (n int) location '$DIR/t';
		create scheduled query q cron '0 6 * * *' properties ('notify'='ann@example.org', 'attach'='xlsx', 'empty'='skip')
			as select n from t where n > 5`)
	o.want(o.run(1), "subject", "incomplete")
	o.file("t/b", "7\n")
	l := o.run(2)
	o.want(l, "subject", "incomplete")
	o.file("sent.xlsx", l["q-2026-12-02-0600.xlsx"])
	o.wantRows(o.root, "select code from read_xlsx('"+o.dir+"/sent.xlsx', sheet => 'Data warnings')", "BAD_VALUES\n")
}

func TestSubfoldersAreSkippedSilentlyOnlyOnPurpose(t *testing.T) {
	o := newOffice(t)
	o.file("t/old/a", "1\n")
	o.sql("create external table t (n int) location '$DIR/t'")
	for value, want := range map[string]bool{"false": false, "yes": true} {
		o.sql("alter table t set tblproperties ('recursive'='" + value + "')")
		_, sum, err := enginetest.Rows(o.root, "select n from t")
		if got := sum.Stats.WarningList(); err != nil || got.AffectsResult() != want {
			t.Errorf("%s: %v, %v", value, got, err)
		}
	}
}

func TestCellsThatCannotHoldTheirText(t *testing.T) {
	o := newOffice(t)
	o.sql(`create external table book (s string) stored by 'xlsx' location '$DIR/book.xlsx';
		insert into book select repeat('é', 32767);
		insert into book select repeat('y', 32768);
		insert into book select chr(27);
		create scheduled query q cron '0 6 * * *' properties ('notify'='ann@example.org', 'attach'='xlsx')
			as select repeat('y', 32768) as s;
		set winnow.strict = true`)
	o.want(o.run(1), "text/plain", "values of s are cut")
	o.wantRows(o.root, "select code from read_xlsx('"+o.dir+"/book.xlsx', sheet => 'Data warnings')",
		"WRITTEN_VALUES\nWRITTEN_VALUES\n")
	_, _, err := enginetest.Rows(o.root, "insert into book select repeat('y', 32768)")
	if diag.KindOf(err) != diag.BadValue {
		t.Errorf("strict mode gives %v", err)
	}
	o.wantRows(o.root, "select count(*) from book", "3\n")
}

func TestLimitOverCachedColumnsWarns(t *testing.T) {
	dir := t.TempDir()
	writeStoredGzip(t, dir, "t/a.gz", "12,80\n15,1,200\n"+strings.Repeat("1,5\n", 30_000))
	cfg := enginetest.Config(t.TempDir())
	cfg.Cache.DefaultDir = t.TempDir()
	conn := enginetest.ConnectTo(t, enginetest.Open(t, cfg, instance.Cluster{}))
	answer(t, conn, "create external table t (a int, b int) row format delimited fields terminated by ',' "+
		"location '"+dir+"/t'")
	answer(t, conn, "select sum(b) from t")
	_, sum := answer(t, conn, "select b from t limit 2")
	if sum.Stats.FilesCached != 1 || len(sum.Stats.WarningList().WithCode(warning.ExtraFields)) != 1 {
		t.Error(sum.Stats)
	}
}

func TestWhatNoWorkerCanRunRunsOnTheCoordinator(t *testing.T) {
	dir := t.TempDir()
	enginetest.Write(t, dir, txtar.File{Name: "t/a", Data: []byte("1\nx\n")})
	unreachable := func(context.Context, string) error { return os.ErrNotExist }
	remote := dispatch.NewRemote("coordinator", worker.NewPeers(sys.Host(dir), unreachable))
	absent := member.Worker{Name: "w", Address: "127.0.0.1:1", Slots: 1}
	cluster := instance.Cluster{Remote: remote, Members: member.Fixed{absent}}
	go remote.Watch(t.Context(), "coordinator", cluster.Members)
	conn := enginetest.ConnectTo(t, enginetest.Open(t, enginetest.Config(t.TempDir()), cluster))
	answer(t, conn, "create external table t (n int) location '"+dir+"/t'")
	if got, _ := answer(t, conn, "select line, n from `t$errors` join t on path = `$path` and n = 1"); got != "2 | 1\n" {
		t.Error(got)
	}
}
