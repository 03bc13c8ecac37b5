package trino

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/cluster/statement/coord/coordtest"
)

// serve returns the URL of a server that sends no page before it has rows or the outcome.
func serve(t *testing.T) string {
	t.Helper()
	c, _ := coordtest.New(t)
	return serveWaiting(t, c, time.Hour)
}

func serveWaiting(t *testing.T, c *coord.Coordinator, pollWait time.Duration) string {
	t.Helper()
	s := New(c, "test", time.Now)
	s.pollWait = pollWait
	mux := http.NewServeMux()
	s.Register(mux)
	server := httptest.NewServer(mux)
	t.Cleanup(func() {
		server.Close()
		s.Close()
	})
	return server.URL
}

// received is a response as a client reads it.
type received struct {
	response
	Data json.RawMessage `json:"data"`
}

func call(t *testing.T, method, url, body string, header map[string]string) (received, http.Header, int) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("X-Trino-User", "me")
	for k, v := range header {
		r.Header.Set(k, v)
	}
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	b, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	var a received
	if resp.StatusCode == http.StatusOK {
		if err := json.Unmarshal(b, &a); err != nil {
			t.Fatalf("%s: %v", b, err)
		}
	}
	return a, resp.Header, resp.StatusCode
}

// firstPage submits a statement and follows the first link.
func firstPage(t *testing.T, url, sql string, header map[string]string) (received, http.Header) {
	t.Helper()
	queued, _, _ := call(t, "POST", url+statement, sql, header)
	a, h, _ := call(t, "GET", queued.NextURI, "", nil)
	return a, h
}

// TestFirstResponseHasOnlyALink: Trino's Go driver takes rows only from the responses to GET.
func TestFirstResponseHasOnlyALink(t *testing.T) {
	url := serve(t)
	for _, tt := range []struct{ sql, state, rows string }{
		{"select 1", "FINISHED", "[[1]]"},
		{"select 1 where false", "FINISHED", ""},
		{"create table t as select * from (values 1, 2) v (n)", "FINISHED", "[[2]]"},
		{"use default", "FINISHED", "[[true]]"},
		{"selec 1", "FAILED", ""},
	} {
		a, _, _ := call(t, "POST", url+statement, tt.sql, nil)
		hasOutcome := a.Data != nil || a.Columns != nil || a.Error != nil || a.UpdateCount != nil
		if hasOutcome || a.NextURI == "" || a.Stats != (stats{State: "QUEUED", Queued: true}) {
			t.Fatalf("%s: the first response is %+v", tt.sql, a)
		}
		a, _, _ = call(t, "GET", a.NextURI, "", nil)
		if a.Stats.State != tt.state || a.Stats.Queued || string(a.Data) != tt.rows {
			t.Errorf("%s: the second response is %+v", tt.sql, a)
		}
	}
}

// TestLostResponse: each page is requested twice, as by a client whose response was lost, and no row is lost or doubled.
func TestLostResponse(t *testing.T) {
	url := serve(t)
	a, _, _ := call(t, "POST", url+statement, "select n, repeat('x', 100) from unnest(sequence(1, 30000)) t (n)", nil)
	var rows []json.RawMessage
	for pages := 1; ; pages++ {
		var page []json.RawMessage
		if a.Data != nil {
			if err := json.Unmarshal(a.Data, &page); err != nil {
				t.Fatal(err)
			}
		}
		rows = append(rows, page...)
		if a.NextURI == "" {
			if a.Error != nil || pages < 3 || len(rows) != 30000 {
				t.Fatalf("%d rows in %d pages, %+v", len(rows), pages, a.Error)
			}
			return
		}
		next := a.NextURI
		first, _, _ := call(t, "GET", next, "", nil)
		var status int
		if a, _, status = call(t, "GET", next, "", nil); status != 200 || string(a.Data) != string(first.Data) || a.NextURI != first.NextURI {
			t.Fatalf("page %d differs when it is asked for again: %d", pages, status)
		}
	}
}

// TestRequests: a statement that the headers have prepared, the place of an error, and a request without a user.
func TestRequests(t *testing.T) {
	url := serve(t)
	a, _ := firstPage(t, url, "execute s1 using 7", map[string]string{"X-Trino-Prepared-Statement": "s1=select+%3F+as+n"})
	if string(a.Data) != "[[7]]" {
		t.Errorf("%s %+v", a.Data, a.Error)
	}
	if a, _ = firstPage(t, url, "select nothere", nil); a.Error == nil || *a.Error.Location != (location{1, 8}) || a.Stats.State != "FAILED" {
		t.Errorf("%+v", a)
	}
	if _, header, status := call(t, "POST", url+statement, "select 1", map[string]string{"X-Trino-User": ""}); status != 401 || header.Get("WWW-Authenticate") == "" {
		t.Errorf("without a user: %d", status)
	}
}

// TestTools: what Superset reads by the names of columns, and the cost that it asks for before a query.
func TestTools(t *testing.T) {
	url := serve(t)
	for _, tt := range []struct{ sql, column, row string }{
		{"create table days (n int) partitioned by (day string) stored as textfile", "rows", "[0]"},
		{"insert into days values (1, '2024-01-02')", "rows", "[1]"},
		{"SHOW FUNCTIONS", "Function", `["!",`},
		{"SHOW TABLES FROM winnow.default", "Table", `["days"]`},
		{`SHOW COLUMNS FROM "default"."days"`, "Column", `["n","integer","",""]`},
		{`DESCRIBE "winnow"."default"."days"`, "Column", `["day","varchar","partition key",""]`},
		{"SHOW STATS FOR default.days", "column_name", `["n",null,null,null,null,null,null],["day",null,1.0,0.0,null,null,null],[null,null,null,null,null,null,null]`},
		{"SHOW STATS FOR (SELECT n FROM days WHERE day = '2024-01-02')", "column_name", `["n",null,null,null,null,null,null],[null,null,null,null,null,null,null]`},
		{"SHOW SESSION LIKE 'winnow.dialect'", "Name", `["winnow.dialect","athena","hive","varchar",`},
		{"SELECT node_id, coordinator, state FROM system.runtime.nodes", "node_id", `["here",true,"active"]`},
		{"SELECT state, source FROM system.runtime.queries WHERE query LIKE 'create table days%'", "state", `["FINISHED","tester"]`},
		{"SELECT count(*) FROM system.runtime.tasks WHERE state = 'FINISHED' AND processed_input_rows >= 0", "_col0", `[[`},
		{"SELECT catalog_name FROM system.metadata.catalogs", "catalog_name", `["winnow"]`},
		{"EXPLAIN (TYPE IO, FORMAT JSON) SELECT * FROM days", "Query Plan", `\"estimate\":{\"outputSizeInBytes\":2,\"cpuCost\":2}}`},
	} {
		got, _, _ := call(t, "POST", url+statement, tt.sql, map[string]string{"X-Trino-Source": "tester"})
		columns, data := got.Columns, string(got.Data)
		for got.NextURI != "" {
			got, _, _ = call(t, "GET", got.NextURI, "", nil)
			columns, data = got.Columns, data+string(got.Data)
		}
		if got.Error != nil || len(columns) == 0 || columns[0].Name != tt.column || !strings.Contains(data, tt.row) {
			t.Errorf("%s: %v, columns %v, rows %.300s", tt.sql, got.Error, columns, data)
		}
	}
}

// TestTimeout: a statement is cancelled at the time limit that its client sets, and the client gets that error.
func TestTimeout(t *testing.T) {
	url := serve(t)
	const slow = "select count(*) from unnest(sequence(1, 100000)) a (x) cross join unnest(sequence(1, 100000)) b (y) where x * y % 7 = 8"
	for set, want := range map[string]string{"query_max_run_time=50ms": "EXCEEDED_TIME_LIMIT", "query_max_execution_time=0.05s": "EXCEEDED_TIME_LIMIT", "query_max_run_time=soon": "INVALID_SESSION_PROPERTY"} {
		a, _, _ := call(t, "POST", url+statement, slow, map[string]string{"X-Trino-Session": set})
		for a.NextURI != "" {
			a, _, _ = call(t, "GET", a.NextURI, "", nil)
		}
		if a.Error == nil || a.Error.Name != want {
			t.Errorf("%s: %+v", set, a.Error)
		}
	}
}

// TestKill: a client cancels its query by the ID that it received, and gets the columns and parameters of a prepared statement.
func TestKill(t *testing.T) {
	c, _ := coordtest.New(t)
	url := serveWaiting(t, c, time.Millisecond)
	long, _, _ := call(t, "POST", url+statement, "select count(*) from unnest(sequence(1, 100000)) a (x) cross join unnest(sequence(1, 100000)) b (y) where x * y % 7 = 8", nil)
	for len(c.Tracker.Running()) == 0 {
		time.Sleep(time.Millisecond)
	}
	finish := func(a received) received {
		for a.NextURI != "" {
			a, _, _ = call(t, "GET", a.NextURI, "", nil)
		}
		return a
	}
	kill, _, _ := call(t, "POST", url+statement, "CALL system.runtime.kill_query(query_id => '"+long.ID+"', message => 'enough')", nil)
	if kill = finish(kill); kill.Error != nil {
		t.Fatal(kill.Error.Message)
	}
	long = finish(long)
	if long.Error == nil || long.Error.Name != "USER_CANCELED" {
		t.Errorf("%+v", long)
	}
	url = serve(t)
	long, _, _ = call(t, "POST", url+statement, "select n, repeat('x', 100) from unnest(sequence(1, 30000)) t (n)", nil)
	call(t, "DELETE", long.NextURI, "", nil)
	if late, _, _ := call(t, "GET", long.NextURI, "", nil); late.NextURI != "" || late.Error == nil || late.Error.Name != "USER_CANCELED" {
		t.Errorf("a page of a cancelled statement: %+v", late)
	}
	prepared := map[string]string{"X-Trino-Prepared-Statement": "s1=select+n%2C+%3F+as+m+from+%28values+%281%29%29+t+%28n%29+where+n+%3D+%3F"}
	for sql, want := range map[string]string{
		"DESCRIBE OUTPUT s1": `["n","","","","integer",4,false]`,
		"DESCRIBE INPUT s1":  `[1,"integer"]`,
	} {
		if got, _ := firstPage(t, url, sql, prepared); got.Error != nil || !strings.Contains(string(got.Data), want) {
			t.Errorf("%s: %s %+v", sql, got.Data, got.Error)
		}
	}
	got, _ := firstPage(t, url, "execute immediate 'select 1, nothere + ?' using 2", nil)
	if got.Error == nil || got.Error.Location == nil || *got.Error.Location != (location{1, 11}) {
		t.Errorf("%+v", got.Error)
	}
}

func TestWarningsOfWrites(t *testing.T) {
	url := serve(t)
	a, _, _ := call(t, "POST", url+statement, "create table t with (field_delimiter = ',') as select 'a,b' as note", nil)
	for a.NextURI != "" {
		a, _, _ = call(t, "GET", a.NextURI, "", nil)
	}
	if len(a.Warnings) != 1 || !strings.Contains(a.Warnings[0].Message, "column note") {
		t.Errorf("warnings %+v, error %+v", a.Warnings, a.Error)
	}
}

func TestFirstResponseHasWarningsOfDefinitions(t *testing.T) {
	c, _ := coordtest.New(t)
	url := serveWaiting(t, c, time.Hour)
	first, _, _ := call(t, "POST", url+statement, "create database d managedlocation 'm'", nil)
	last, _, _ := call(t, "GET", first.NextURI, "", nil)
	if len(first.Warnings) != 1 || len(last.Warnings) != 1 {
		t.Errorf("the responses are %+v and %+v", first, last)
	}
}

// TestAbandoned: a statement whose client requests nothing ends, and the client learns why.
func TestAbandoned(t *testing.T) {
	c, _ := coordtest.New(t)
	var ahead atomic.Int64
	s := New(c, "test", func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) })
	defer s.Close()
	mux := http.NewServeMux()
	s.Register(mux)
	server := httptest.NewServer(mux)
	defer server.Close()
	a, _ := firstPage(t, server.URL, "select n, rpad('x', 1000, 'x') from unnest(sequence(1, 30000)) t (n)", nil)
	ahead.Add(int64(c.Requests.ClientTimeout + time.Second))
	s.sweep()
	if running := c.Tracker.Running(); len(running) > 0 {
		t.Errorf("%d statements run", len(running))
	}
	if back, _, _ := call(t, "GET", a.NextURI, "", nil); back.Error == nil || !strings.Contains(back.Error.Message, "fetched no rows for 5m") {
		t.Errorf("%+v", back)
	}
	ahead.Add(int64(c.Requests.ClientTimeout + time.Second))
	s.sweep()
	if _, _, status := call(t, "GET", a.NextURI, "", nil); status != http.StatusNotFound {
		t.Errorf("the statement is not forgotten: %d", status)
	}
}

func TestPagesOfIdleClientsAreDropped(t *testing.T) {
	c, _ := coordtest.New(t)
	c.Requests.Awaited.Limit = 1 << 20
	s := New(c, "test", time.Now)
	defer s.Close()
	mux := http.NewServeMux()
	s.Register(mux)
	server := httptest.NewServer(mux)
	defer server.Close()
	a, _ := firstPage(t, server.URL, "select rpad(n, 1000, 'x') from generate_series(1, 1000000) t (n)", nil)
	for len(c.Tracker.Running()) > 0 {
		c.Requests.Awaited.Hold(func() {}).Set(1 << 20) // another client
		time.Sleep(time.Millisecond)
	}
	for a.NextURI != "" {
		a, _, _ = call(t, "GET", a.NextURI, "", nil)
	}
	if a.Error == nil || a.Error.Failure["type"] != "winnow.LIMIT" {
		t.Errorf("got the error %+v", a.Error)
	}
}
