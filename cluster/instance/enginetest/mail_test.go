package enginetest_test

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"mime"
	"mime/multipart"
	"net"
	"net/http"
	"net/http/httptest"
	"net/mail"
	"net/textproto"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/xuri/excelize/v2"

	"github.com/winnowdb/winnow/catalog/schedule"
	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/ddlexport"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/diag"
)

// letter has the parts of a mail: "subject", "bcc", the texts by their type, and the files by their name.
type letter map[string]string

// office is an engine with a mail server. Its administrator is root.
type office struct {
	*testing.T
	engine *instance.Engine
	root   *coord.Conn
	dir    string
	mails  chan []byte
}

func newOffice(t *testing.T) *office {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	o := &office{T: t, dir: filepath.ToSlash(t.TempDir()), mails: make(chan []byte, 10)}
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			o.receive(textproto.NewConn(c))
		}
	}()
	t.Setenv("WINNOW_SMTP", "smtp://"+l.Addr().String()+"?from=reports@example.org")
	policy := &privileges.Policy{Admins: []string{"root"}}
	o.engine = enginetest.Open(t, enginetest.Config(o.dir), instance.Cluster{Rights: func() *privileges.Policy { return policy }})
	o.engine.Reports.Log = slog.New(slog.DiscardHandler)
	o.root = o.engine.Coord.Connect("root")
	t.Cleanup(func() { instance.Close(o.root) })
	return o
}

func (o *office) receive(c *textproto.Conn) {
	defer c.Close()
	for reply := "220 ready"; c.PrintfLine("%s", reply) == nil; {
		line, err := c.ReadLine()
		switch reply = "250 ok"; {
		case err != nil:
			return
		case line == "QUIT":
			reply = "221 bye"
		case line == "DATA" && c.PrintfLine("354 go on") == nil:
			text, _ := c.ReadDotBytes() // a part of a mail fails the test
			o.mails <- text
		}
	}
}

func (o *office) sql(script string) {
	o.Helper()
	runScript(o.T, o.root, strings.ReplaceAll(script, "$DIR", o.dir))
}

// run runs the scheduled query q for a day of December 2026, and returns its mail, or nil.
func (o *office) run(day int) letter {
	o.Helper()
	first := time.Date(2026, 12, day, 0, 0, 0, 0, time.UTC)
	if _, err := o.engine.Reports.Backfill(o.Context(), "q", first, first.Add(23*time.Hour), true); err != nil {
		o.Fatal(err)
	}
	return o.runDue()
}

func (o *office) runDue() letter {
	o.Helper()
	if _, _, err := o.engine.Reports.RunDue(o.Context()); err != nil || len(o.mails) > 1 {
		o.Fatalf("%d mails: %v", len(o.mails), err)
	}
	if len(o.mails) == 0 {
		return nil
	}
	m, err := mail.ReadMessage(bytes.NewReader(<-o.mails))
	if err != nil {
		o.Fatal(err)
	}
	l := letter{"subject": m.Header.Get("Subject"), "bcc": m.Header.Get("Bcc")}
	o.readParts(l, m.Header.Get("Content-Type"), "", m.Body)
	return l
}

func (o *office) readParts(l letter, contentType, name string, body io.Reader) {
	kind, params, err := mime.ParseMediaType(contentType)
	if err != nil {
		o.Fatal(err)
	}
	if params["boundary"] == "" {
		if name != "" {
			kind, body = name, base64.NewDecoder(base64.StdEncoding, body)
		}
		b, err := io.ReadAll(body)
		if l[kind] = string(b); err != nil {
			o.Fatal(err)
		}
		return
	}
	parts := multipart.NewReader(body, params["boundary"])
	for p, err := parts.NextPart(); err == nil; p, err = parts.NextPart() {
		o.readParts(l, p.Header.Get("Content-Type"), p.FileName(), p)
	}
}

// want checks that a part of l has some texts, and lacks those that begin with "!".
func (o *office) want(l letter, part string, texts ...string) {
	o.Helper()
	for _, text := range texts {
		if text, absent := strings.CutPrefix(text, "!"); strings.Contains(l[part], text) == absent {
			o.Errorf("%s: %q is there: %v\n%s", part, text, absent, l[part])
		}
	}
}

// wantWorkbook checks the rows of the first worksheet of an attachment, as a spreadsheet program shows them.
func (o *office) wantWorkbook(l letter, name, want string) {
	o.Helper()
	f, err := excelize.OpenReader(strings.NewReader(l[name]))
	if err != nil {
		o.Fatalf("%s: %v\n%s", name, err, l["text/plain"])
	}
	defer f.Close()
	if rows, err := f.GetRows(f.GetSheetName(0)); err != nil || fmt.Sprint(rows[1:]) != want {
		o.Errorf("%s has %v, want %s: %v", name, rows, want, err)
	}
}

const traffic = `create external table traffic (day date, hits bigint, rate double) stored by 'xlsx' location '$DIR/traffic.xlsx'
	tblproperties ('formats'='rate: percent', 'chart'='line');
	insert into traffic values (date '2026-12-01', 1100, 0.01);`

func TestReportFillsWorkbookAndMailsIt(t *testing.T) {
	o := newOffice(t)
	o.sql(traffic + `create external table log (day date) stored by 'csv' location '$DIR/log.csv';
		create scheduled query q cron '0 6 * * *' disabled properties ('notify'='ann@example.org', 'attach'='xlsx', 'chart'='line', 'chart.columns'='hits',
			'subject'='Traffic of ${run.date}\r\nBcc: eve@example.org', 'message'='<b>Good</b> morning')
		as from (select 1) one insert into traffic select '${run.date}', 1234567, 8.55431993156544E-4 insert into log select '${run.date}'`)

	// The first attempt ends after the workbook has got its row.
	writes := 0
	o.engine.Machine.Fault = func(point string) error {
		if point == "write.rows" {
			if writes++; writes == 4 {
				return diag.Errorf(diag.Conflict, "try later")
			}
		}
		return nil
	}
	if l := o.run(2); l != nil {
		t.Fatalf("a mail before all rows have arrived: %s", l["text/plain"])
	}
	wantRows(t, o.root, "select count(*) from traffic", "2\n")
	o.engine.Reports.Now = func() time.Time { return o.engine.Machine.Now().Add(time.Hour) }
	l := o.runDue()
	if l["subject"] != "Traffic of 2026-12-02 Bcc: eve@example.org" || l["bcc"] != "" {
		t.Errorf("subject %q, bcc %q", l["subject"], l["bcc"])
	}
	o.want(l, "text/plain", "<b>Good</b> morning", "2 rows", "1 new row in traffic", "2026-12-02  1,234,567  0.086%", "1 new row in log", "!2026-12-01", "!chart")
	o.want(l, "text/html", "&lt;b&gt;Good", `src="cid:chart1.png" alt="hits by day"`, ">1,234,567<")
	o.want(l, "chart1.png", "\x89PNG")
	o.wantWorkbook(l, "traffic.xlsx", "[[2026-12-01 1,100 1.00%] [2026-12-02 1,234,567 0.09%]]")
	o.wantWorkbook(l, "q-log-2026-12-02-0600.xlsx", "[[2026-12-02]]")
	if left, err := os.ReadDir(o.engine.Reports.Folder); len(left) > 0 || err != nil {
		t.Errorf("%v stay behind: %v", left, err)
	}
}

func TestMailObeysPrivileges(t *testing.T) {
	o := newOffice(t)
	o.sql(traffic + `grant insert on table traffic to user bob;
		create scheduled query q cron '0 6 * * *' executed as 'bob' disabled properties ('notify'='ann@example.org', 'attach'='xlsx', 'chart'='auto')
		as insert into traffic select '${run.date}', 5, 0.5`)
	l := o.run(2)
	o.want(l, "text/plain", "The chart shows only the new rows", "traffic.xlsx contains data that the user of this report may not read")
	o.wantWorkbook(l, "q-2026-12-02-0600.xlsx", "[[2026-12-02 5 50.00%]]")
	onlyNew := l["chart1.png"]

	o.sql("grant select on table traffic to user bob")
	l = o.run(2)
	o.want(l, "text/plain", "Attached: traffic.xlsx", "!only the new rows")
	if l["chart1.png"] == onlyNew {
		t.Error("the chart lacks the earlier rows")
	}

	o.sql("create external table pay (n int) stored by 'xlsx' location '$DIR/traffic.xlsx' tblproperties ('xlsx.sheet'='Pay'); insert into pay values (1)")
	o.want(o.run(3), "text/plain", "traffic.xlsx contains data that the user of this report may not read", "!The chart has only", "!Attached: traffic.xlsx")
	o.sql("alter scheduled query q executed as 'root'")
	o.want(o.run(4), "text/plain", "Attached: traffic.xlsx")
}

func TestMailKeepsTimeZones(t *testing.T) {
	o := newOffice(t)
	o.sql(`set winnow.dialect=athena; create scheduled query q cron '0 6 * * *' disabled properties ('notify'='ann@example.org', 'attach'='csv')
		as select from_unixtime(1782900000, 'Europe/Berlin') t, 1 n, null nothing`)
	l := o.run(1)
	o.want(l, "text/plain", "2026-07-01 12:00 Europe/Berlin")
	o.want(l, "q-2026-12-01-0600.csv", "2026-07-01 12:00:00.000 Europe/Berlin,1")
}

// TestChartOfASheetKnowsItsQuery: the names of the columns suggest the opposite of their functions.
func TestChartOfASheetKnowsItsQuery(t *testing.T) {
	o := newOffice(t)
	o.sql(`create external table s (day date, errors bigint, peak bigint) stored by 'xlsx' location '$DIR/s.xlsx' tblproperties ('chart'='line');
		create scheduled query q cron '0 6 * * *' disabled properties ('notify'='ann@example.org', 'attach'='xlsx')
		as insert into s (peak, errors, day) select count(*), max(d), date_add('2026-12-01', d) from (values (1), (2), (4)) v (d) group by 3`)
	f, err := excelize.OpenReader(strings.NewReader(o.run(9)["s.xlsx"]))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if rows, err := f.GetRows(f.GetSheetName(1)); err != nil || fmt.Sprintf("%q", rows[5][1:]) != `["" "0"]` {
		t.Errorf("%q, %v", rows, err)
	}
}

// TestHistoryIsChosenByTime: the order in which days were added does not change the picture.
func TestHistoryIsChosenByTime(t *testing.T) {
	const november, before = "sequence(1, 30)", "sequence(31, 122)"
	var pictures []string
	for _, order := range [][]string{{before, november}, {november, before}} {
		o := newOffice(t)
		o.sql(`create external table s (day date, n bigint) stored by 'csv' location '$DIR/s.csv';
			create scheduled query q cron '0 6 * * *' disabled properties ('notify'='ann@example.org', 'chart'='line') as insert into s select '${run.date}', 5`)
		for _, days := range order {
			o.sql("insert into s select date_sub('2026-12-01', d), d from (select explode(" + days + ") d) v")
		}
		pictures = append(pictures, o.run(1)["chart1.png"])
	}
	if pictures[0] == "" || pictures[0] != pictures[1] {
		t.Error("the charts differ")
	}
}

func TestReportPropertiesOfATableAreWarnedOf(t *testing.T) {
	o := newOffice(t)
	_, sum, err := enginetest.Rows(o.root, "create external table s (n int) stored by 'xlsx' location '"+o.dir+"/s.xlsx' tblproperties ('chart.columns'='n')")
	if got := fmt.Sprint(sum.Stats.GetWarnings()); err != nil || !strings.Contains(got, "PROPERTIES of a scheduled query") {
		t.Errorf("%s, %v", got, err)
	}
}

func TestOnlyIfChanged(t *testing.T) {
	o := newOffice(t)
	o.sql(`create scheduled query q cron '0 6 * * *' disabled properties ('notify'='ann@example.org', 'only.if.changed'='true', 'subject'='Hosts') as select 1`)
	for i, step := range []struct{ statement, want string }{
		{"select explode(array('a', 'b')) host, 0.3d n", "2 rows"},
		{"select explode(array('b', 'a')) host, 0.1d + 0.2d n", ""},
		{"select explode(array('b', 'a', 'a', 'a')) host, 0.3d n", "4 rows"},
		{"select assert_true(rand() < 0) host", "failed"},
		{"select explode(array('b', 'a', 'a', 'a')) host, 0.3d n", "after a failure"},
		{"select explode(array('b', 'a', 'a', 'a')) host, 0.3d n", ""},
		{"select '' host", "1 row"},
		{"select cast(null as string) host", "1 row"},
		{"select explode(sequence(1, 60)) n", "60 rows"},
		{"select n % 60 n from (select explode(sequence(1, 60)) n) s", "60 rows"},
	} {
		o.sql("alter scheduled query q defined as " + step.statement)
		l := o.run(i + 1)
		if (l == nil) != (step.want == "") || !strings.Contains(l["text/plain"], step.want) || (l["subject"] == "Failed: Hosts") != (step.want == "failed") {
			t.Errorf("%s: want %q, got %s\n%s", step.statement, step.want, l["subject"], l["text/plain"])
		}
	}
}

func TestUndeliveredNoticesAreNotSent(t *testing.T) {
	hook := httptest.NewServer(http.NotFoundHandler())
	defer hook.Close()
	o := newOffice(t)
	now := time.Now()
	o.engine.Reports.Now = func() time.Time { return now }
	o.sql(`create scheduled query q cron '0 6 * * *' disabled properties ('notify'='` + hook.URL + `', 'only.if.changed'='true') as select 1`)
	logged := func(runs int, want string) {
		t.Helper()
		o.sql(fmt.Sprintf(`select assert_true(count(*) = %d) from information_schema.scheduled_executions where warnings like '%%%s%%'`, runs, want))
	}
	o.run(1)
	o.run(2)
	logged(1, "failed at attempt 1 and will be retried")
	logged(1, "has not been delivered yet")
	for range 9 {
		now = now.Add(24 * time.Hour)
		o.runDue()
	}
	logged(1, "was abandoned after attempt 10")
	logged(0, "will be retried")
	o.run(3)
	logged(1, "will be retried")
}

func TestFormatsOfACSVTable(t *testing.T) {
	o := newOffice(t)
	o.sql(`create external table c (r double) stored by 'csv' location '$DIR/c.csv' tblproperties ('formats'='r: percent');
		create scheduled query q cron '0 6 * * *' disabled properties ('notify'='ann@example.org', 'message'='Rates') as insert into c select 0.5`)
	o.want(o.run(1), "text/plain", "50.00%")
	o.sql(`alter table c set tblproperties ('formats'='r: percent, nope: zzz')`)
	o.want(o.run(2), "text/plain", "The table property formats is not valid")
}

func TestProgramsGetExactValues(t *testing.T) {
	bodies := make(chan string, 2)
	hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var body struct {
			Text string
			Data struct{ Table struct{ Columns, Rows any } }
		}
		err := json.NewDecoder(r.Body).Decode(&body)
		bodies <- fmt.Sprint(body.Text, body.Data.Table, err)
	}))
	defer hook.Close()
	o := newOffice(t)
	o.sql(`create scheduled query q cron '0 6 * * *' disabled properties ('notify'='ann@example.org ` + hook.URL + ` slack:` + hook.URL + `', 'attach'='csv', 'formats'='rate: 0.00%')
		as select timestamp '2026-12-24 06:00:00' hour, 1234567 hits, 8.55431993156544E-4 rate, count(*)`)
	l := o.run(1)
	if len(bodies) != 2 {
		t.Fatalf("%d requests", len(bodies))
	}
	l["webhook"], l["slack"] = <-bodies, <-bodies
	o.want(l, "q-2026-12-01-0600.csv", "2026-12-24 06:00:00,1234567,0.000855431993156544")
	o.want(l, "webhook", "[hour hits rate _c3] [[2026-12-24 06:00:00 1234567 8.55431993156544E-4 1]]")
	o.want(l, "q-2026-12-01-0600.csv", "rate,_c3")
	for _, forPeople := range []string{"slack", "text/plain", "text/html"} {
		o.want(l, forPeople, "count(*)")
	}
	o.want(l, "slack", "2026-12-24 06:00  1,234,567  0.09%")
	o.want(l, "text/plain", "2026-12-24 06:00  1,234,567  0.09%")
}

// TestStoredQueryWithIneffectiveProperties: what an earlier release has accepted runs as before, and can be changed.
func TestStoredQueryWithIneffectiveProperties(t *testing.T) {
	o := newOffice(t)
	o.sql("create table t (n int); create scheduled query q cron '0 6 * * *' disabled as insert into t select 1")
	err := o.engine.Reports.Schedules.ChangeSchedules(t.Context(), func(s schedule.State) error {
		q, err := schedule.Find(s, "q")
		if err != nil {
			return err
		}
		q.Props = map[string]string{"notify": "ann@example.org", "attach": "xlsx", "chart": "line", "subject": "${run.nothing}"}
		return s.PutQuery(q)
	})
	if err != nil {
		t.Fatal(err)
	}
	if l := o.run(1); l != nil {
		t.Errorf("a mail without rows: %s", l["text/plain"])
	}
	wantRows(t, o.root, "select n from t", "1\n")
	dump, err := ddlexport.Warehouse(t.Context(), o.engine, o.root, nil, false)
	if err != nil {
		t.Fatal(err)
	}
	second := enginetest.Open(t, enginetest.Config(filepath.ToSlash(t.TempDir())), instance.Cluster{}).Coord.Connect("root")
	defer instance.Close(second)
	runScript(t, second, "create table t (n int);"+dump.Text[strings.Index(dump.Text, "CREATE SCHEDULED"):])
	o.sql(`alter scheduled query q enable; alter scheduled query q disable; alter scheduled query q cron '0 7 * * *';
		alter scheduled query q properties ('retries'='1', 'chart'=''); alter scheduled query q defined as insert into t select assert_true(rand() < 0)`)
	o.want(o.run(2), "subject", "Failed: ${run.nothing}")
	o.sql("set winnow.strict=true")
	if _, _, err := enginetest.Rows(o.root, "alter scheduled query q properties ('attach'='csv')"); diag.KindOf(err) != diag.Config {
		t.Errorf("attach is set again: %v", err)
	}
	o.sql("drop scheduled query q")
}

func TestStrictModeRefusesIneffectiveProperties(t *testing.T) {
	o := newOffice(t)
	o.sql("set winnow.strict=true")
	o.sql(traffic + "create table t (n int); create table p (n int) partitioned by (d string); create view v as select * from p")
	const ann, hook, slack = "'notify'='ann@example.org', ", "'notify'='https://127.0.0.1/h', ", "'notify'='slack:https://127.0.0.1/h', "
	const query, sheet, table = "select 'a' url, 1 hits", "insert into traffic select null, 1, 1", "insert into t select 1"
	for _, c := range []struct{ properties, statement, want string }{
		{"'attach'='xlsx'", sheet, `"attach" has no effect: nobody is notified`},
		{"'notify.on'='failure'", table, `"notify.on" has no effect: nobody is notified`},
		{"'formats'='rate: percent'", sheet, "TBLPROPERTIES"},
		{"'only.if.changed'='false', 'empty'='write'", "drop table if exists x", ""},
		{slack + "'chart'='line'", query, "notify contains no email address"},
		{slack + "'formats'='hits: 0', 'message'='Hi', 'subject'='Hits'", query, ""},
		{hook + "'subject'='Hits'", query, "only webhooks"},
		{hook + "'formats'='hits: 0'", query, "only webhooks"},
		{hook + "'only.if.changed'='true'", sheet, ""},
		{ann + "'notify.on'='failure,recovery', 'attach'='xlsx'", sheet, "add success to notify.on"},
		{ann + "'notify.on'='failure', 'subject'='Hits'", table, ""},
		{ann + "'attach'='xlsx'", table, "writes to no spreadsheet"},
		{ann + "'only.if.changed'='true'", table, "writes to no spreadsheet"},
		{ann + "'message'='Done'", table, ""},
		{ann + "'chart'='bar'", "create table x as select 1", "has no rows for a notification"},
		{ann + "'attach'='csv'", "show tables", "typed columns"},
		{ann + "'attach'='csv'", "select array(1) a", `cannot hold the column "a"`},
		{ann + "'only.if.changed'='true'", "show tables", ""},
		{ann + "'formats'='hit: 0'", query, `no column "hit"`},
		{ann + "'formats'='url: percent'", query, `"url" is not numeric`},
		{ann + "'formats'='rate: 0%'", sheet, ""},
		{ann + "'chart'='line'", "select 'a' url", "no numeric column"},
		{ann + "'chart.columns'='hits'", query, "there is no chart"},
		{ann + "'chart'='auto', 'chart.columns'='url, hits'", query, ""},
		{ann + "'chart'='auto', 'chart.columns'='bytes'", query, `"chart.columns" has no effect: the rows have no column "bytes"`},
		{ann + "'chart'='auto', 'chart.columns'='hits, hits'", query, "only once"},
		{ann + "'chart'='auto', 'chart.columns'='a, b, c'", "select 'x' a, 'x' b, 'x' c, 1 n", `cannot draw the column "c"`},
		{ann + "'subject'='${run.dat}'", query, `"subject" has no effect`},
		{ann + "'message'='${run.date - 1 fortnight}'", query, `"message" has no effect`},
		{"'empty'='fail'", "msck repair table p", ""},
		{"'empty'='fail'", "alter table p add partition (d='1')", "no rows"},
		{"'max.bad.rows'='1%'", table, "reads no files"},
		{"'wait.quiet'='10m'", table, "reads no files"},
		{"'input.count'='any'", table, "reads no files"},
		{"'wait.quiet'='10m'", "from p insert into t select n insert into t select n", "one target"},
		{"'wait.partitions'='true'", "insert into p partition (d='1') select n from t", "no partitioned table"},
		{"'wait.partitions'='true', 'max.bad.rows'='1%'", "insert into t select (select max(n) from v where d = '${run.date}')", ""},
		{"'wait.partitions'='true'", "insert into t select 1 where exists (select 1 from p)", ""},
		{"'row.count'='check'", table, ""},
	} {
		_, _, err := enginetest.Rows(o.root, "create scheduled query q cron '0 6 * * 1' properties ("+c.properties+") as "+c.statement)
		if err == nil {
			o.sql("drop scheduled query q")
		}
		if (err == nil) != (c.want == "") || !strings.Contains(explained(err), c.want) {
			t.Errorf("(%s) as %s: %s, want %q", c.properties, c.statement, explained(err), c.want)
		}
	}
	o.sql("create scheduled query q cron '0 6 * * 1' properties (" + ann + "'attach'='xlsx', 'row.count'='check') as " + sheet)
	for change, want := range map[string]string{
		"properties ('notify'='')": "removed with properties ('attach'='')", "defined as " + table: "writes to no spreadsheet", "cron '0 6 1 * *'": "eight weeks",
	} {
		if _, _, err := enginetest.Rows(o.root, "alter scheduled query q "+change); !strings.Contains(explained(err), want) {
			t.Errorf("%s: %s, want %q", change, explained(err), want)
		}
	}
}

// TestUnknownEventIsIgnored checks that the other events of notify.on keep their effect.
func TestUnknownEventIsIgnored(t *testing.T) {
	o := newOffice(t)
	o.sql(`create table t (n int); create scheduled query q cron '0 6 * * *'
		properties ('notify'='ann@example.org', 'notify.on'='success,late', 'subject'='Done') as insert into t select 1`)
	o.want(o.run(1), "subject", "Done")
}

// explained returns an error with its hint.
func explained(err error) string {
	if d := (*diag.Error)(nil); errors.As(err, &d) {
		return d.Msg + ": " + d.Hint
	}
	return fmt.Sprint(err)
}
