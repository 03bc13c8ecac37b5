package main

import (
	"bytes"
	"compress/gzip"
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow/flight/flightsql"
	"golang.org/x/tools/txtar"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"

	"github.com/winnowdb/winnow/cluster/client"
	"github.com/winnowdb/winnow/cluster/engine"
	"github.com/winnowdb/winnow/cluster/engine/sqldriver"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/cluster/server"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/cmd/internal/shell"
	"github.com/winnowdb/winnow/connectors/stores/local"
	"github.com/winnowdb/winnow/exec/output/render"
	"github.com/winnowdb/winnow/proto/scaletest"
	sessionsettings "github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/warning"
)

// ofSomeClients are the codes that cannot occur in every channel. Other tests cause them.
var ofSomeClients = []warning.Code{
	warning.Unclassified,  // needs a node of 0.1.0
	warning.ClosedFiles,   // needs an account other than root, and fails a report
	warning.LostNanos,     // only Arrow results
	warning.NotListed,     // needs a metastore
	warning.NotSearched,   // only grep and tail
	warning.ShadowedTable, // needs a temporary table, which no report has
}

// notInAthena are the codes whose causes give no warning in Athena's dialect. There, a value that does not fit is an
// error, subfolders are read, a backslash is no escape, and its clients have no variables.
var notInAthena = []warning.Code{
	warning.Overflow, warning.LossyCast, warning.SubfoldersSkipped, warning.WrittenRows, warning.UndefinedVariable,
}

// TestEveryWarning causes each warning that affects a result, as testdata/warnings describes, and looks for it wherever
// a user could read that result.
func TestEveryWarning(t *testing.T) {
	probeBucket(t)
	post := startPost(t)
	for _, kind := range warning.Kinds() {
		if kind.Class == warning.Advice || slices.Contains(ofSomeClients, kind.Code) {
			continue
		}
		t.Run(string(kind.Code), func(t *testing.T) {
			scaletest.Sample(t)
			t.Parallel()
			c := newCause(t, kind.Code)
			c.checkCaches()
			c.checkClients()
			c.checkStrictWrites()
			c.checkReports(post)
		})
	}
}

// cause is a node on which a statement gives a warning.
type cause struct {
	*testing.T
	code warning.Code
	dir  string
	sql  string
	text string // the start of the warning
	node *server.Node
	conn *coord.Conn
}

func newCause(t *testing.T, code warning.Code) *cause {
	archive, err := txtar.ParseFile(filepath.Join("..", "..", "testdata", "warnings", string(code)+".txtar"))
	if err != nil {
		t.Fatal(err)
	}
	c := &cause{T: t, code: code, dir: filepath.ToSlash(t.TempDir())}
	c.node = startAllServers(t, c.dir)
	c.node.Engine().Set.Stores[""].(*local.Store).Tick = 0
	c.conn = enginetest.ConnectTo(t, c.node.Engine())
	for _, f := range archive.Files {
		text := strings.TrimSuffix(strings.TrimSpace(strings.ReplaceAll(string(f.Data), "$DIR", c.dir)), ";")
		switch f.Name {
		case "setup.sql":
			for sql := range strings.SplitSeq(text, ";\n") {
				c.run(sql)
			}
		case "reader": // a long query begins
			_, release, err := c.node.Engine().Catalog.Hold(t.Context())
			c.must(err)
			t.Cleanup(release)
		case "statement.sql":
			c.sql = text
		default:
			c.write(f)
		}
	}
	return c
}

// write writes a file of the case. A word after its name says how.
func (c *cause) write(f txtar.File) {
	name, how, _ := strings.Cut(f.Name, " ")
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	_, err := z.Write(f.Data)
	c.must(errors.Join(err, z.Close()))
	switch how {
	case "removed":
		c.must(os.RemoveAll(filepath.Join(c.dir, name)))
		return
	case "truncated":
		f.Data = packed.Bytes()[:packed.Len()-10]
	case "extended":
		f.Data = append(packed.Bytes(), "more text"...)
	case "zeroed":
		f.Data = slices.Concat(bytes.Repeat(f.Data, 9000), make([]byte, 2048), f.Data)
	case "quoted":
		text, err := strconv.Unquote(strings.TrimSpace(string(f.Data)))
		c.must(err)
		f.Data = []byte(text)
	}
	enginetest.Write(c, c.dir, txtar.File{Name: name, Data: f.Data})
}

func (c *cause) must(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

func (c *cause) run(sql string) string {
	c.Helper()
	return enginetest.SortedRows(c, c.conn, sql)
}

func (c *cause) isQuery() bool { return strings.HasPrefix(c.sql, "select") }

// want checks that what a channel has shown contains all the texts.
func (c *cause) want(channel, shown string, texts ...string) {
	c.Helper()
	for _, text := range texts {
		if !strings.Contains(shown, text) && !strings.Contains(shown, render.HeaderText(text)) { // headers have only ASCII
			c.Errorf("%s: %q is not in %q", channel, text, shown)
		}
	}
}

// checkCaches repeats the statement, so that each cache gets its turn, and reads sys.queries.
func (c *cause) checkCaches() {
	runs := []string{"false", "false", "false", "true", "true"}
	for i, results := range runs {
		c.run("set " + sessionsettings.ResultCache.Key + "=" + results)
		_, sum, err := enginetest.Rows(c.conn, c.sql)
		found := sum.Stats.WarningList().WithCode(c.code)
		if err != nil || len(found) == 0 {
			c.Fatalf("run %d: %v, %v", i+1, err, sum.Stats.WarningList())
		}
		c.text = found[0].Text[:strings.IndexAny(found[0].Text+`"`, `"\…<>&`)] // channels escape those
		if c.code == warning.BadValues && sum.Cached != (i == len(runs)-1) {
			c.Errorf("run %d: cached is %v", i+1, sum.Cached)
		}
	}
	recorded := c.run(fmt.Sprintf("select count(*) >= %d from sys.queries where incomplete and warning_codes like '%%%s%%'",
		len(runs), c.code))
	c.want("sys.queries", recorded, "true")
}

func (c *cause) checkClients() {
	ways := append(waysInto(c.node),
		way{"flight trailers", true, c.byTrailers}, way{"web UI", false, c.byWebUI}, way{"stdio", false, c.byStdio},
		way{"Go", false, c.byGo}, way{"database/sql", false, c.byDriver})
	for _, w := range ways {
		if isText := c.code == warning.UndefinedVariable && strings.HasPrefix(w.name, "trino"); isText {
			continue
		}
		var out seen
		if err := w.run(c.Context(), nil, []string{c.sql}, &out); err != nil {
			c.Errorf("%s: %v", w.name, err)
		}
		c.want(w.name, out.String(), c.text)
		options, script := map[string]string(nil), []string{"set winnow.strict=true", c.sql}
		if w.byOptions {
			options, script = map[string]string{"winnow.strict": "true"}, script[1:]
		}
		c.want(w.name+" in strict mode", fmt.Sprint(w.run(c.Context(), options, script, &seen{})), "BAD_")
	}
	if !slices.Contains(notInAthena, c.code) { // the API has no settings, and so no strict mode
		got := athenaClient{address: c.node.Addresses().HTTP}.query(c.Context(), c.sql)
		c.must(got.err)
		c.want("Athena's API", fmt.Sprint(got.warnings.WithCode(c.code)), c.text)
	}
}

// checkStrictWrites checks that a strict statement stores nothing of a result that has the warning.
func (c *cause) checkStrictWrites() {
	if !c.isQuery() {
		return
	}
	c.run("create table kept (r string)")
	c.run("create external table book (r string) stored by 'xlsx' location '" + c.dir + "/strict.xlsx'")
	c.run("set winnow.strict=true")
	defer c.run("set winnow.strict=false")
	for _, sql := range []string{
		"insert into kept " + c.asOneColumn(), "insert into book " + c.asOneColumn(),
		"copy (" + c.asOneColumn() + ") to '" + c.dir + "/strict.csv'",
	} {
		_, _, err := enginetest.Rows(c.conn, sql)
		if _, refused := warning.Refused(err); !refused {
			c.Errorf("%s: %v", sql, err)
		}
	}
	files, err := filepath.Glob(c.dir + "/strict.*")
	if rows := c.run("select * from kept"); len(files) > 0 || rows != "" || err != nil {
		c.Errorf("stored in strict mode: %q, %q, %v", files, rows, err)
	}
}

// asOneColumn returns a query with one row, which depends on all values of the statement.
func (c *cause) asOneColumn() string {
	return "select concat('n', count(distinct hash(*))) as r from (" + c.sql + ") x"
}

func (c *cause) byTrailers(ctx context.Context, options map[string]string, script []string, out *seen) error {
	cl, err := flightsql.NewClient(c.node.Addresses().Flight, nil, nil,
		grpc.WithTransportCredentials(insecure.NewCredentials()))
	c.must(err)
	defer cl.Close()
	ctx = metadata.NewOutgoingContext(ctx, metadata.New(options))
	var trailers metadata.MD
	info, err := cl.Execute(ctx, script[0], grpc.Trailer(&trailers))
	if err != nil {
		return err
	}
	stream, err := cl.Client.DoGet(ctx, info.Endpoint[0].Ticket)
	for err == nil {
		_, err = stream.Recv()
	}
	if !errors.Is(err, io.EOF) {
		return err
	}
	trailers = metadata.Join(trailers, stream.Trailer())
	c.want("trailers", fmt.Sprint(trailers.Get(render.WarningCodeHeader)), string(c.code)+";class=")
	out.warning(fmt.Sprint(trailers.Get(render.WarningHeader)))
	return nil
}

func (c *cause) byWebUI(ctx context.Context, _ map[string]string, script []string, out *seen) error {
	var status struct {
		ID, State string
		Error     any
		Warnings  warning.List
	}
	ask := func(method, path string, body []byte) (*http.Response, []byte) {
		resp, answer, err := exchange(ctx, method, "http://"+c.node.Addresses().HTTP+path, string(body),
			http.Header{"Content-Type": {"application/json"}})
		c.must(err)
		return resp, answer.Bytes()
	}
	for _, sql := range script {
		request, err := json.Marshal(map[string]string{"session": "page", "sql": sql})
		_, answer := ask("POST", "/ui/run", request)
		c.must(errors.Join(err, json.Unmarshal(answer, &status)))
		for status.State == "running" {
			_, answer = ask("GET", "/ui/result/"+status.ID+"?wait=1000", nil)
			c.must(json.Unmarshal(answer, &status))
		}
		if status.Error != nil {
			return fmt.Errorf("%v", status.Error)
		}
	}
	if c.isQuery() {
		resp, _ := ask("GET", "/ui/result/"+status.ID+"/save/r.csv", nil)
		c.want("download", resp.Header.Get("Content-Disposition"), "r-incomplete.csv")
	}
	out.warning(fmt.Sprint(status.Warnings.WithCode(c.code)))
	return nil
}

func (c *cause) byStdio(ctx context.Context, _ map[string]string, script []string, out *seen) error {
	cl := client.Embedded{Conn: enginetest.ConnectTo(c, c.node.Engine())}
	for _, sql := range script {
		request, err := json.Marshal(map[string]string{"sql": sql})
		var line bytes.Buffer
		c.must(err)
		sh, err := shell.New(shell.Options{Client: cl, Out: io.Discard, Err: io.Discard})
		c.must(err)
		c.must(sh.StdioJSON(ctx, bytes.NewReader(request), &line))
		var answer struct {
			Error   any
			Details warning.List `json:"warning_details"`
		}
		c.must(json.Unmarshal(line.Bytes(), &answer))
		if answer.Error != nil {
			return errors.New(line.String())
		}
		out.warning(fmt.Sprint(answer.Details.WithCode(c.code)))
	}
	return nil
}

func (c *cause) byGo(ctx context.Context, _ map[string]string, script []string, out *seen) error {
	db := engine.OpenServer(engine.Server{Address: c.node.Addresses().Flight})
	defer db.Close()
	conn, err := db.Conn(ctx)
	c.must(err)
	for _, sql := range script {
		sum, err := conn.Exec(ctx, sql)
		if err != nil {
			return err
		}
		for _, w := range sum.Details {
			if sum.Incomplete && w.Code == string(c.code) {
				out.warning(w.Message)
			}
		}
	}
	return nil
}

func (c *cause) byDriver(ctx context.Context, _ map[string]string, script []string, out *seen) error {
	db, err := sql.Open("winnow", "grpc://"+c.node.Addresses().Flight)
	c.must(err)
	defer db.Close()
	conn, err := db.Conn(ctx)
	c.must(err)
	defer conn.Close()
	for _, text := range script {
		if _, err := conn.ExecContext(sqldriver.WithWarnings(ctx, out.warning), text); err != nil {
			return err
		}
	}
	return nil
}

// warningsList returns the table of codes for the manual.
func warningsList(*testing.T) string {
	var b strings.Builder
	class := ""
	for _, k := range warning.Kinds() {
		if name := fmt.Sprint(k.Class); name != class {
			class = name
			fmt.Fprintf(&b, "\n### %s\n\n", class)
		}
		fmt.Fprintf(&b, "- `%s`: %s\n", k.Code, k.Meaning)
	}
	b.WriteString("\n")
	return b.String()
}
