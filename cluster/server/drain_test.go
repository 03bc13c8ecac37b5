package server

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/client"
	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
)

// startHeld starts a node with both roles, and returns a query that cannot end before release is called. Its second scan begins after that.
func startHeld(t *testing.T, drainTimeout time.Duration) (n *Node, sql string, release func()) {
	dir := t.TempDir()
	enginetest.Write(t, dir, txtar.File{Name: "t/a", Data: []byte("1\n")})
	enginetest.Write(t, dir, txtar.File{Name: "wait.sh", Data: fmt.Appendf(nil, "until [ -e '%s/go' ]; do sleep 0.05; done; cat\n", dir)})
	cfg := Loopback(enginetest.Config(dir))
	cfg.DrainTimeout, cfg.Engine.AllowTransform, cfg.Engine.Cache.DefaultDir = drainTimeout, []string{"sh"}, filepath.Join(dir, "cache")
	cfg.Athena = Athena{API: true, Output: filepath.Join(dir, "results")}
	n, err := Start(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(n.Close)
	if _, err := byHTTP(t, n, fmt.Sprintf("create external table t (a int) location '%s/t'; create table copy (a bigint)", dir)); err != nil {
		t.Fatal(err)
	}
	sql = fmt.Sprintf(`select count(*) + 41 from (select transform(a) using 'sh "%s/wait.sh"' as b from t) x join t on x.b = t.a`, dir)
	return n, sql, func() { enginetest.Write(t, dir, txtar.File{Name: "go"}) }
}

// call makes a request on a connection of its own. A status other than 200 is an error.
func call(method, url, body string) (string, error) {
	r, err := http.NewRequest(method, url, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	r.Close = true
	r.Header.Set("X-Trino-User", "ann")
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	b, err := io.ReadAll(resp.Body)
	if err == nil && resp.StatusCode != http.StatusOK {
		err = fmt.Errorf("%d %s", resp.StatusCode, b)
	}
	return string(b), err
}

func callJSON(method, url, body string, out any) error {
	text, err := call(method, url, body)
	if err != nil {
		return err
	}
	return json.Unmarshal([]byte(text), out)
}

func byHTTP(_ *testing.T, n *Node, sql string) (string, error) {
	return call("POST", "http://"+n.addresses.HTTP+"/v1/query", sql)
}

// clients run a statement to its end, and return a text that has its rows.
var clients = map[string]func(t *testing.T, n *Node, sql string) (string, error){
	"HTTP": byHTTP,
	"a script": func(t *testing.T, n *Node, sql string) (string, error) {
		return byHTTP(t, n, "create temporary table kept as "+sql+"; select * from kept")
	},
	"Trino": func(_ *testing.T, n *Node, sql string) (rows string, err error) {
		for method, url := "POST", "http://"+n.addresses.HTTP+"/v1/statement"; url != ""; method, sql = "GET", "" {
			var page struct {
				NextURI string
				Data    json.RawMessage
				Error   *struct{ Message string }
			}
			if err := callJSON(method, url, sql, &page); err != nil {
				return "", err
			}
			if page.Error != nil {
				return "", errors.New(page.Error.Message)
			}
			rows, url = rows+string(page.Data), page.NextURI
		}
		return rows, nil
	},
	"Athena": func(_ *testing.T, n *Node, sql string) (string, error) {
		var out struct {
			QueryExecutionID string
			QueryExecution   struct {
				Status struct{ State, StateChangeReason string }
			}
		}
		at, status := "http://"+n.addresses.HTTP+"/query-executions", &out.QueryExecution.Status
		err := callJSON("POST", at, fmt.Sprintf(`{"QueryString": %q}`, sql), &out)
		for at += "/" + out.QueryExecutionID; err == nil && status.State != "SUCCEEDED"; time.Sleep(10 * time.Millisecond) {
			if err = callJSON("GET", at, "", &out); status.State == "FAILED" || status.State == "CANCELLED" {
				err = errors.New(status.StateChangeReason)
			}
		}
		if err != nil {
			return "", err
		}
		return call("GET", at+"/results", "")
	},
	"Flight SQL": func(t *testing.T, n *Node, sql string) (string, error) {
		c, err := client.Dial(t.Context(), client.Server{Address: n.addresses.Flight})
		if err != nil {
			return "", err
		}
		defer c.Close()
		rows, err := c.Query(t.Context(), sql)
		if err != nil {
			return "", err
		}
		defer rows.Close()
		rec, err := rows.Next(t.Context())
		if err != nil {
			return "", err
		}
		defer rec.Release()
		return rec.Column(0).ValueStr(0), nil
	},
	"the web UI": func(_ *testing.T, n *Node, sql string) (string, error) {
		var run struct {
			ID, State string
			Error     *struct{ Message string }
		}
		at := "http://" + n.addresses.HTTP + "/ui/"
		err := callJSON("POST", at+"run", fmt.Sprintf(`{"session": %q, "sql": %q}`, sql, sql), &run)
		for err == nil && run.State == "running" {
			err = callJSON("GET", at+"result/"+run.ID+"?wait=500", "", &run)
		}
		if err != nil {
			return "", err
		}
		if run.Error != nil {
			return "", errors.New(run.Error.Message)
		}
		return call("GET", at+"result/"+run.ID+"/save/rows.csv", "")
	},
}

type answer struct {
	client, rows string
	err          error
}

// startClients returns when each client's statement runs or is queued, beside others that were there before.
func startClients(t *testing.T, n *Node, sql string, others int) <-chan answer {
	answers := make(chan answer, len(clients))
	for name, run := range clients {
		go func() {
			rows, err := run(t, n, sql)
			answers <- answer{name, rows, err}
		}()
	}
	for len(n.engine.Coord.Tracker.Running()) < len(clients)+others {
		select {
		case a := <-answers:
			t.Fatalf("%s has ended early: %v", a.client, a.err)
		case <-time.After(time.Millisecond):
		}
	}
	return answers
}

func TestDrainFinishesStatements(t *testing.T) {
	t.Parallel()
	n, sql, release := startHeld(t, time.Minute)
	if _, err := byHTTP(t, n, "create scheduled query q cron '0 0 1 1 *' disabled as insert into copy "+sql+"; alter scheduled query q execute"); err != nil {
		t.Fatal(err)
	}
	n.stopScheduler() // a new one looks for due runs at once
	n.stopScheduler = startScheduler(n.engine, n.log)
	answers := startClients(t, n, sql, 1)
	drained := make(chan struct{})
	go func() {
		defer close(drained)
		n.Drain()
	}()
	for !n.draining.Load() {
		time.Sleep(time.Millisecond)
	}
	for path, want := range map[string]string{"/readyz": "503 not ready", "/healthz": "<nil>"} {
		if _, err := call("GET", "http://"+n.addresses.HTTP+path, ""); !strings.HasPrefix(fmt.Sprint(err), want) {
			t.Errorf("%s: %v", path, err)
		}
	}
	for name, run := range clients {
		if _, err := run(t, n, "select 1"); !strings.Contains(fmt.Sprint(err), "accepts no new statements") {
			t.Errorf("a new statement by %s: %v", name, err)
		}
	}
	release()
	for range clients {
		if a := <-answers; a.err != nil || !strings.Contains(a.rows, "42") {
			t.Errorf("%s: %q, %v", a.client, a.rows, a.err)
		}
	}
	<-drained
	conn := enginetest.ConnectTo(t, enginetest.Open(t, n.cfg.Engine, instance.Cluster{}))
	if got := enginetest.SortedRows(t, conn, "select * from copy"); got != "42\n" {
		t.Errorf("the scheduled query has written %q", got)
	}
}

func TestDrainTimeoutIsTold(t *testing.T) {
	t.Parallel()
	n, sql, _ := startHeld(t, 0)
	answers := startClients(t, n, sql, 0)
	n.Drain()
	n.Close()
	for range clients {
		if a := <-answers; !strings.Contains(fmt.Sprint(a.err), "did not finish within the --drain-timeout") {
			t.Errorf("%s: %q, %v", a.client, a.rows, a.err)
		}
	}
}

// TestLateError: after the first rows, the error is the last line of a response that does not end properly.
func TestLateError(t *testing.T) {
	t.Parallel()
	n, _, _ := startHeld(t, 0)
	const sql = "select repeat('x', 100), explode(sequence(1, 3000)); select assert_true(a < 0) from t"
	for _, version := range []string{"1.0", "1.1"} {
		for _, accept := range []string{"text/csv", "application/json"} {
			c, err := net.Dial("tcp", n.addresses.HTTP)
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			fmt.Fprintf(c, "POST /v1/query HTTP/%s\r\nHost: localhost\r\nAccept: %s\r\nContent-Length: %d\r\n\r\n%s", version, accept, len(sql), sql)
			var sent strings.Builder
			resp, err := http.ReadResponse(bufio.NewReader(io.TeeReader(c, &sent)), nil)
			if err != nil {
				t.Fatal(err)
			}
			body, err := io.ReadAll(resp.Body)
			lines := strings.Split(strings.TrimSpace(string(body)), "\n")
			var last struct{ Kind string }
			if json.Unmarshal([]byte(lines[len(lines)-1]), &last) != nil || last.Kind != "BAD_VALUE" || len(lines) <= 3000 || err == nil {
				t.Errorf("HTTP/%s, %s: %d lines that end with %q, and the error %v", version, accept, len(lines), lines[len(lines)-1], err)
			}
			if version == "1.1" && !strings.HasSuffix(sent.String(), "}\r\n1\r\n\n") {
				t.Errorf("%s: the response does not end right after the data of a chunk", accept)
			}
		}
	}
}

// TestResultIsNotContinued: a request for the rest of a result, as wget sends it after a late error, is refused.
func TestResultIsNotContinued(t *testing.T) {
	t.Parallel()
	n, _, _ := startHeld(t, 0)
	for part, want := range map[string]int{"bytes=0-": http.StatusOK, "bytes=70000-": http.StatusBadRequest} {
		req, err := http.NewRequest("POST", "http://"+n.addresses.HTTP+"/v1/query", strings.NewReader("select 1"))
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set("Range", part)
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		if resp.Body.Close(); resp.StatusCode != want {
			t.Errorf("Range: %s has the status %d, want %d", part, resp.StatusCode, want)
		}
	}
}

// TestWriteIsNotRepeated: once a request has written rows, an error does not have a status that curl --retry repeats.
func TestWriteIsNotRepeated(t *testing.T) {
	t.Parallel()
	n, held, _ := startHeld(t, 0)
	const insert, limited = "insert into copy values (1); ", "set winnow.max.scan.bytes=1; select sum(a) from t"
	check := func(sql, status, kind string, changed bool) {
		_, err := byHTTP(t, n, sql)
		got := fmt.Sprint(err)
		if !strings.HasPrefix(got, status) || !strings.Contains(got, kind) || strings.Contains(got, "have made changes") != changed {
			t.Errorf("%s: %s, want %s and %s", sql, got, status, kind)
		}
	}
	dir := t.TempDir()
	enginetest.Write(t, dir, txtar.File{Name: "more", Data: []byte("2\n")})
	for _, change := range []string{
		"insert into copy values (1)",
		"execute immediate 'insert into copy values (1)'",
		"load data local inpath 'DIR/more' into table copy",
		"unload (select 1 as a) to 'DIR/unloaded/' with (format = 'TEXTFILE')",
		"copy (select 1 as a) to 'DIR/copied.csv'",
		"alter table copy add columns (b int)",
		"alter table copy replace columns (a bigint)",
		"create scheduled query once every 1 day disabled as insert into copy values (3)",
		"alter scheduled query once execute",
	} {
		check(strings.ReplaceAll(change, "DIR", dir)+"; "+limited, "409", "LIMIT", true)
	}
	for _, read := range []string{"", "show tables; ", "use default; select 1; ", "explain insert into copy values (1); "} {
		check(read+limited, "429", "LIMIT", false)
	}
	check("set winnow.max.scan.bytes=1; insert into copy select a from t", "429", "LIMIT", false)
	check("create external table sheet (a int) stored by 'csv' location '"+dir+"/sheet.csv'; select from", "400", "SYNTAX", true)
	check("set winnow.max.scan.bytes=1; insert into sheet select a from t", "409", "LIMIT", true)
	check("set winnow.max.scan.bytes=1; copy (select a from t) to '"+dir+"/late.csv'", "409", "LIMIT", true)
	check(insert+"select from", "400", "SYNTAX", true)
	answered := make(chan struct{})
	go func() {
		defer close(answered)
		check(insert+held, "409", "UNAVAILABLE", true)
	}()
	for running := ""; !strings.Contains(running, "wait.sh"); running, _ = call("GET", "http://"+n.addresses.HTTP+"/v1/queries", "") {
		select {
		case <-answered:
			t.Fatal("the request has ended early")
		case <-time.After(time.Millisecond):
		}
	}
	n.Drain()
	<-answered
}

// TestTrinoClientLeavesEarly: a statement whose client has not waited for its ID does not run on until the client timeout.
func TestTrinoClientLeavesEarly(t *testing.T) {
	t.Parallel()
	n, sql, _ := startHeld(t, 0)
	ctx, leave := context.WithCancel(t.Context())
	leave()
	r := httptest.NewRequestWithContext(ctx, "POST", "/v1/statement", strings.NewReader(sql))
	r.Header.Set("X-Trino-User", "ann")
	mux := http.NewServeMux()
	n.trino.Register(mux)
	w := httptest.NewRecorder()
	mux.ServeHTTP(w, r)
	if ended := n.engine.Coord.Requests.Wait(ctx, 0); w.Code != http.StatusOK || !ended {
		t.Errorf("status %d; the request has ended: %v", w.Code, ended)
	}
}
