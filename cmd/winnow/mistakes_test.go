package main

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/cluster/server"
	"github.com/winnowdb/winnow/cluster/server/httpapi"
	"github.com/winnowdb/winnow/exec/output/render"
	"github.com/winnowdb/winnow/proto/diag"
)

// TestMistakenFlags starts winnow with mistakes: each is told before anything is begun, with what to do (K1, K2, K3, K7, K8).
func TestMistakenFlags(t *testing.T) {
	dir := t.TempDir()
	broken := filepath.Join(dir, "broken")
	if err := os.MkdirAll(broken, 0o755); err != nil {
		t.Fatal(err)
	}
	names, err := brokenCatalog(dir, broken)
	if err != nil {
		t.Fatal(err)
	}
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	free := []string{"--flight", "127.0.0.1:0", "--http", "127.0.0.1:0", "--gossip", "127.0.0.1:0", "--rpc", "127.0.0.1:0"}
	serve := func(more ...string) []string {
		return append(append([]string{"serve", "--warehouse", filepath.Join(dir, "w")}, free...), more...)
	}
	sql := func(more ...string) []string {
		return append([]string{"sql", "--warehouse", filepath.Join(dir, "w"), "-e", "select 1"}, more...)
	}
	for _, c := range []struct {
		args []string
		want string
	}{
		{sql("--memry", "1GiB"), "memry"},
		{sql("--memory", "64MBs"), "64MBs"},
		{sql("--memory", "-1GiB"), "-1GiB"},
		{sql("--slots", "two"), "two"},
		{sql("--time-zone", "Europe/Berlim"), `unknown time zone "Europe/Berlim"`},
		{sql("--spill-dir", filepath.Join(dir, "nowhere")), "is not a folder"},
		{sql("--warehouse", broken), names},
		{sql("--warehouse", "s3://b/warehouse"), "must be a local folder"},
		{serve("--warehouse", "hdfs://nn/warehouse"), "must be a local folder"},
		{[]string{"ui", "--http", "127.0.0.1:0", "--warehouse", "s3a://b/warehouse"}, "must be a local folder"},
		{[]string{"restore", dir, "--warehouse", "gs://b/warehouse"}, "must be a local folder"},
		{[]string{"backup"}, "expected one new folder"},
		{serve("--role", "master"), "master"},
		{serve("--rpc", taken.Addr().String()), "is in use by another process"},
		{serve("--flight", taken.Addr().String()), "is in use by another process"},
		{serve("--http", taken.Addr().String()), "is in use by another process"},
		{serve("--gossip", taken.Addr().String()), taken.Addr().String()},
		{serve("--rpc", "no.such.host.invalid:1"), "no.such.host.invalid"},
		{[]string{"sqll"}, "sqll"},
	} {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		root := rootCommand()
		root.SetArgs(c.args)
		err := root.ExecuteContext(ctx)
		if ctx.Err() != nil {
			t.Errorf("%s: it runs until it is stopped", strings.Join(c.args, " "))
		}
		cancel()
		text := ""
		if err != nil {
			text = describe(err)
		}
		var usage *usageError
		if kind := diag.KindOf(err); !strings.Contains(text, c.want) || kind != diag.Config && !errors.As(err, &usage) {
			t.Errorf("%s: got %s %q, want CONFIG with %q", strings.Join(c.args, " "), kind, text, c.want)
		}
		if exitCode(err) != 2 {
			t.Errorf("%s: exit code %d", strings.Join(c.args, " "), exitCode(err))
		}
	}
}

// brokenCatalog makes a warehouse with a half-written catalog in folder, and returns the name of its file.
func brokenCatalog(dir, folder string) (string, error) {
	f := instance.Config{Warehouse: filepath.Join(dir, "good"), Memory: "64MiB", TimeZone: "UTC", Slots: 1}
	e, err := instance.Open(f, version, instance.Cluster{})
	if err != nil {
		return "", err
	}
	conn := e.Connect()
	defer instance.Close(conn)
	if _, _, err := enginetest.Rows(conn, "create table t (a int)"); err != nil {
		return "", err
	}
	files, err := filepath.Glob(filepath.Join(dir, "good", "*.db"))
	if err != nil || len(files) != 1 {
		files, err = filepath.Glob(filepath.Join(dir, "good", ".*"))
	}
	if err != nil || len(files) == 0 {
		return "", errors.New("where is the catalog?")
	}
	data, err := os.ReadFile(files[0])
	if err != nil {
		return "", err
	}
	name := filepath.Join(folder, filepath.Base(files[0]))
	return filepath.Base(name), os.WriteFile(name, data[:len(data)/3], 0o644)
}

// TestLongStatements are at the limits of length and depth (S5, S6).
func TestLongStatements(t *testing.T) {
	f := instance.Config{Warehouse: t.TempDir(), Memory: "256MiB", TimeZone: "UTC", Slots: 2}
	e := enginetest.Open(t, f, instance.Cluster{})
	conn := enginetest.ConnectTo(t, e)
	const tooLong, tooDeep = "bytes, more than the", "nested deeper than"
	for _, c := range []struct {
		name, sql string
		limit     string // a part of the parser's refusal, which comes before any other work
	}{
		{"a literal of 64 MB", "select '" + strings.Repeat("x", 64<<20) + "'", tooLong},
		{"400 parentheses", "select " + strings.Repeat("(", 400) + "1" + strings.Repeat(")", 400), ""},
		{"200,000 parentheses", "select " + strings.Repeat("(", 200_000) + "1" + strings.Repeat(")", 200_000), tooDeep},
		{"10,000 NOT", "select " + strings.Repeat("not ", 10_000) + "true", tooDeep},
		{"10,000 -", "select " + strings.Repeat("- ", 10_000) + "1", tooDeep},
		{"20,000 OR", "select 1 = 0" + strings.Repeat(" or 1 = 0", 20_000), ""},
		{"IN of 100,000", "select 5 in (1" + strings.Repeat(", 2", 100_000) + ")", ""},
	} {
		hangs := time.AfterFunc(3*time.Minute, func() { panic(c.name + " hangs") })
		_, _, err := enginetest.Rows(conn, c.sql)
		hangs.Stop()
		refused := diag.KindOf(err) == diag.Limit && strings.Contains(err.Error(), c.limit)
		if c.limit == "" && err != nil || c.limit != "" && !refused {
			t.Errorf("%s: got %.200v, want %q", c.name, err, c.limit)
		}
	}
}

// TestMistakenRequests sends mistakes to /v1/query. The cases run in order. want is a part of the warnings and the body.
func TestMistakenRequests(t *testing.T) {
	n, err := server.Start(server.Loopback(enginetest.Config(t.TempDir())))
	if err != nil {
		t.Fatal(err)
	}
	defer n.Close()
	for _, c := range []struct {
		query, sql string
		ok         bool
		want       string
	}{
		{"", "select 1 as a; select 2 as b", true, "a\n1\nb\n2\n"},
		{"", "select 1;\n select * from nope", false, `"line":2`},
		{"?databse=other", "select 1", true, `did you mean "database"?`},
		{"?databse=other&winnow.strict=true", "select 1", false, `did you mean \"database\"?`},
		{"?databse=other", "select 1; create table w (n int)", false, `did you mean \"database\"?`},
		{"?Database=other", "execute immediate 'create table w (n int)'", false, "unknown parameter"},
		{"?winnow.strcit=true", "create table w (n int)", false, `did you mean \"winnow.strict\"?`},
		{"?colour=red", "create table w (n int)", true, "has no effect"},
		{"?colour=red", "select 1", true, `the parameter "colour" has no effect`},
		{"", "set mapred.output.compression.codec=abc", true, "must be a codec"},
		{"", "set mapred.output.compression.codec=org.apache.hadoop.io.compress.SnappyCodec", true, ""},
		{"", "create table b (n int) tblproperties ('compression'='foo')", true, "must be a codec"},
		{"", "create table a (n int) tblproperties ('compression'='com.hadoop.compression.lzo.LzopCodec', 'write.compression'='BZIP2')", true, ""},
		{"", "!echo hello", false, "works in the shell only"},
		{"", `\! echo hello`, false, "SYNTAX"},
		{"", "source none.sql", false, "SOURCE is a shell command"},
		{"", "sett fs.s3a.secret.key=Hu5h", false, "SYNTAX"},
		{"", "set fs.s3a.secret.key=ab;Hu5h", false, "SYNTAX"},
		{"", "select count_if(instr(concat(query, error), concat('Hu', '5h')) > 0) as seen, count_if(error like '%not recorded%') as hidden from sys.queries", true, "\n0,2\n"},
	} {
		w := httptest.NewRecorder()
		httpapi.Query(n.Engine().Coord).ServeHTTP(w, httptest.NewRequest("POST", "/v1/query"+c.query, strings.NewReader(c.sql)))
		got := w.Header().Get(render.WarningHeader) + w.Body.String()
		if c.ok != (w.Code == http.StatusOK) || !strings.Contains(got, c.want) || !c.ok && !strings.HasPrefix(w.Body.String(), "{") {
			t.Errorf("%s %s: status %d, %s", c.query, c.sql, w.Code, got)
		}
	}
}
