package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/apache/thrift/lib/go/thrift"
	"golang.org/x/tools/txtar"
	"google.golang.org/grpc/metadata"

	"github.com/winnowdb/winnow/cluster/client"
	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/cluster/server"
	"github.com/winnowdb/winnow/cmd/internal/shell"
	"github.com/winnowdb/winnow/connectors/stores/s3/s3test"
	"github.com/winnowdb/winnow/exec/output/render"
	pb "github.com/winnowdb/winnow/proto/hiveserver2pb"
	"github.com/winnowdb/winnow/proto/scaletest"
	sessionsettings "github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// probe is a block of testdata/settings/probes.txtar, which describes the format.
type probe struct {
	kind, key, value string
	script           []string
	want             map[string]string // by the name of a way; "" is for the others
	provedBy         string
}

// seen is what a client gets from a script: the first value of each row in brackets, its warnings and its error.
type seen struct{ strings.Builder }

func (s *seen) value(v any)      { fmt.Fprintf(s, "[%v]", cmp.Or(v, any("null"))) }
func (s *seen) warning(w string) { s.WriteString("\nwarning: " + w + "\n") }

// way is a way in. run executes a script in a new session. options are given as the protocol gives settings; they are nil unless byOptions.
type way struct {
	name      string
	byOptions bool
	run       func(ctx context.Context, options map[string]string, script []string, out *seen) error
}

// TestEverySetting goes through all declared settings and table properties, and the session statements, by every way in. Each has the effect that
// its probe shows, or the client is told that it has none; and a wrong value is refused, or ignored with a warning.
func TestEverySetting(t *testing.T) {
	archive, err := txtar.ParseFile(filepath.Join("..", "..", "testdata", "settings", "probes.txtar"))
	if err != nil {
		t.Fatal(err)
	}
	dir, probes := t.TempDir(), parseProbes(string(archive.Comment))
	for _, f := range archive.Files {
		if name, quoted := strings.CutSuffix(f.Name, ".quoted"); quoted {
			text, err := strconv.Unquote(strings.TrimSpace(string(f.Data)))
			if err != nil {
				t.Fatal(err)
			}
			f = txtar.File{Name: name, Data: []byte(text)}
		}
		enginetest.Write(t, dir, f)
	}
	enginetest.Write(t, dir, txtar.File{Name: "damaged/a.gz", Data: []byte("\x1f\x8b\x08\x00 is no more than the start of gzip")})
	for kind, list := range map[string]sessionsettings.List{"setting": sessionsettings.All, "property": property.Tables} {
		for _, d := range list {
			if !slices.ContainsFunc(probes, func(p probe) bool { return p.kind == kind && d.Names(p.key) }) {
				t.Errorf("the %s %s has no probe", kind, d.Key)
			}
		}
	}
	probeBucket(t)
	ways, tables := startWays(t, dir), new(atomic.Int64)
	// try runs a script with a setting, or with a property in the place of $P; with neither if key is "".
	try := func(t *testing.T, w way, kind, key, value string, script ...string) string {
		given, options := "'comment'='none'", map[string]string(nil)
		switch {
		case key == "":
		case kind == "property":
			given = fmt.Sprintf("'%s'='%s'", key, value)
		case w.byOptions:
			options = map[string]string{key: value}
		default:
			script = append([]string{"set " + key + "=" + value}, script...)
		}
		text := strings.ReplaceAll(strings.Join(script, "\n"), "$P", given)
		text = strings.NewReplacer("$DIR", dir, "$T", fmt.Sprint("t", tables.Add(1))).Replace(text)
		var out seen
		if err := w.run(t.Context(), options, strings.Split(text, "\n"), &out); err != nil {
			return out.String() + "error: " + err.Error()
		}
		return out.String()
	}
	for _, p := range probes {
		if p.kind == "setup" {
			if got := try(t, ways[0], "", "", "", p.script...); strings.Contains(got, "error: ") {
				t.Fatal(got)
			}
		}
		if folder, test, _ := strings.Cut(p.provedBy, " "); folder != "" && !hasTest(t, filepath.Join("..", "..", folder), test) {
			t.Errorf("%s: there is no test %s", p.key, p.provedBy)
		}
	}
	for i, w := range ways {
		t.Run(w.name, func(t *testing.T) {
			if i > 0 { // each further way sends the probes through another client
				scaletest.Sample(t)
			}
			t.Parallel()
			expect := func(what, got, want string) {
				t.Helper()
				if !strings.Contains(got, want) || strings.Contains(got, "error: ") && !strings.Contains(want, "error: ") && !failsWith(got, want) {
					t.Errorf("%s: got %q, want %q", what, got, want)
				}
			}
			refused := func(what, got, key, value string) {
				t.Helper()
				got = strings.Replace(strings.ToLower(got), "warning: an option is not applied: ", "error: ", 1)
				if !failsWith(got, strings.ToLower(key)) && !failsWith(got, strings.ToLower(value)) {
					t.Errorf("%s=%s is not refused%s: %q", key, value, what, got)
				}
			}
			for n, p := range probes {
				want := cmp.Or(p.want[w.name], p.want[""])
				if p.kind == "setup" || w.byOptions && p.kind != "setting" {
					continue
				}
				d := sessionsettings.Find(p.key)
				if p.kind == "property" {
					d = property.Tables.Find(p.key)
				}
				if p.kind == "session" {
					expect(p.key, try(t, w, "", "", "", p.script...), want)
					continue
				}
				value := p.value
				if d != nil && value == "" {
					if value = d.Example; d.Wrong == "maybe" || d.Wrong == "whichever" {
						value = strings.ToUpper(value)
					}
				}
				// The ways by options take turns at the probes of declared settings, to save time. Each gets all wrong values.
				if !w.byOptions || d == nil || n%optionWays == i%optionWays {
					got := try(t, w, p.kind, p.key, value, p.script...)
					expect(p.key+"="+value, got, want)
					if d != nil && strings.Contains(got, "has no effect") && strings.Contains(got, p.key) {
						t.Errorf("%s is declared, and said to have no effect: %q", p.key, got)
					}
				}
				if i == 0 && p.provedBy == "" && strings.Contains(try(t, w, "", "", "", p.script...), want) {
					t.Errorf("the probe of %s gives %q without it too", p.key, want)
				}
				if d == nil || d.Wrong == "" {
					continue
				}
				if p.kind == "setting" {
					refused("", try(t, w, p.kind, p.key, d.Wrong, "select 'a'"), p.key, d.Wrong)
					continue
				}
				refused(" by CREATE TABLE", try(t, w, p.kind, p.key, d.Wrong, p.script[0]), p.key, d.Wrong)
				if i == 0 {
					create := strings.ReplaceAll(p.script[0], "$P", fmt.Sprintf("'%s'='%s'", p.key, value))
					refused(" by ALTER TABLE", try(t, w, p.kind, p.key, d.Wrong, create, "alter table $T set tblproperties ($P)"), p.key, d.Wrong)
				}
			}
			for _, d := range property.Schedules {
				if d.Wrong != "" && !w.byOptions {
					refused("", try(t, w, "property", d.Key, d.Wrong, "create scheduled query $T every hour properties ($P) as drop table x"), d.Key, d.Wrong)
				}
			}
		})
	}
}

// failsWith reports whether what a client has seen ends with an error that has text in it.
func failsWith(got, text string) bool {
	_, message, failed := strings.Cut(got, "error: ")
	return failed && strings.Contains(message, text)
}

func parseProbes(text string) (probes []probe) {
	for block := range strings.SplitSeq(strings.TrimSpace(text), "\n\n") {
		if strings.HasPrefix(block, "#") {
			continue
		}
		lines := strings.Split(block, "\n")
		p := probe{want: map[string]string{}}
		p.kind, p.key, _ = strings.Cut(lines[0], " ")
		p.key, p.value, _ = strings.Cut(p.key, "=")
		for _, line := range lines[1:] {
			if name, want, ok := strings.Cut(line, "=> "); ok {
				p.want[strings.TrimSpace(name)] = want
			} else if test, ok := strings.CutPrefix(line, "proved by "); ok {
				p.provedBy = test
			} else {
				p.script = append(p.script, line)
			}
		}
		probes = append(probes, p)
	}
	return probes
}

// probeBucket starts s3://b. Its folder paid wants the requester to pay, and its folder cold has an archived object. It refuses encrypted
// objects with an error that says how they were to be encrypted.
func probeBucket(t *testing.T) {
	const encryption = "X-Amz-Server-Side-Encryption"
	bucket := enginetest.StartBucket(t)
	bucket.Put("paid/a", []byte("a\n"))
	bucket.Before(func(w http.ResponseWriter, r *http.Request) bool {
		switch prefix := r.URL.Query().Get("prefix"); {
		case strings.Contains(r.URL.Path+prefix, "paid") && r.Header.Get("X-Amz-Request-Payer") == "":
			s3test.Fail(w, http.StatusForbidden, "AccessDenied")
		case r.Method == http.MethodPut && r.Header.Get(encryption) != "":
			key, described := r.Header.Get(encryption+"-Aws-Kms-Key-Id"), r.Header.Get(encryption+"-Context") != ""
			s3test.Fail(w, http.StatusForbidden, fmt.Sprintf("Encrypted-%s-%s-%t", r.Header.Get(encryption), key, described))
		case strings.HasPrefix(prefix, "cold"):
			io.WriteString(w, `<ListBucketResult><Name>b</Name><IsTruncated>false</IsTruncated><Contents><Key>cold/a</Key><Size>2</Size><ETag>"e"</ETag>`+
				`<LastModified>2020-01-01T00:00:00Z</LastModified><StorageClass>GLACIER</StorageClass></Contents></ListBucketResult>`)
		case strings.HasSuffix(r.URL.Path, "cold/a"):
			s3test.Fail(w, http.StatusForbidden, "InvalidObjectState")
		default:
			return false
		}
		return true
	})
}

// optionWays is how many of the ways of startWays are byOptions. They are the last ones.
const optionWays = 5

// startWays starts a node with all its servers, and returns the ways into it. The first is the shell.
func startWays(t *testing.T, dir string) []way { return waysInto(startAllServers(t, dir)) }

func startAllServers(t *testing.T, dir string) *server.Node {
	cfg := server.Loopback(enginetest.Config(dir))
	cfg.Listen.Hive, cfg.Engine.Cache.DefaultDir, cfg.Engine.Memory = "127.0.0.1:0", filepath.Join(dir, "cache"), "1GiB"
	cfg.Athena = server.Athena{API: true, Output: t.TempDir()}
	n := startNode(t, cfg)
	t.Cleanup(func() {
		http.DefaultClient.CloseIdleConnections()
		n.Drain()
	})
	return n
}

// startNode starts a node that ends with the test.
func startNode(t *testing.T, cfg server.Config) *server.Node {
	n, err := server.Start(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(n.Close)
	return n
}

func waysInto(n *server.Node) []way {
	embedded := func(ctx context.Context, _ map[string]string, script []string, out *seen) error {
		conn := n.Engine().Coord.Connect("ann")
		return errors.Join(byShell(ctx, client.Embedded{Conn: conn}, script, out), instance.Close(conn))
	}
	flight := func(ctx context.Context, options map[string]string, script []string, out *seen) error {
		ctx = metadata.NewOutgoingContext(ctx, metadata.New(options))
		cl, err := client.Dial(ctx, client.Server{Address: n.Addresses().Flight})
		if err != nil {
			return err
		}
		defer cl.Close()
		return byShell(ctx, cl, script, out)
	}
	return []way{
		{"shell", false, embedded},
		{"flight", false, flight},
		{"trino", false, byTrino(n.Addresses().HTTP)},
		{"http", false, byHTTP(n.Addresses().HTTP)},
		{"hive", false, byHive(n.Addresses().Hive, false)},
		{"flight headers", true, flight},
		{"trino headers", true, byTrino(n.Addresses().HTTP)},
		{"http parameters", true, byHTTP(n.Addresses().HTTP)},
		{"hive configuration", true, byHive(n.Addresses().Hive, false)},
		{"hive overlay", true, byHive(n.Addresses().Hive, true)},
	}
}

func byShell(ctx context.Context, cl client.Client, script []string, out *seen) error {
	var rows, said bytes.Buffer
	sh, err := shell.New(shell.Options{Client: cl, Out: &rows, Err: &said, Format: "jsonl", Progress: "never", Color: "never"})
	if err != nil {
		return err
	}
	err = sh.Run(ctx, strings.Join(script, ";\n"))
	err = errors.Join(err, firstValues(&rows, out))
	for line := range strings.Lines(said.String()) {
		if text, ok := strings.CutPrefix(line, "warning: "); ok {
			out.warning(text)
		}
	}
	return err
}

// firstValues reads JSON lines.
func firstValues(lines *bytes.Buffer, out *seen) error {
	for line := range bytes.Lines(lines.Bytes()) {
		var token json.Token
		d := json.NewDecoder(bytes.NewReader(line))
		d.UseNumber()
		for range 3 { // the brace, the key, the value
			var err error
			if token, err = d.Token(); err != nil {
				return fmt.Errorf("%s: %w", line, err)
			}
		}
		out.value(token)
	}
	return nil
}

// exchange sends a request, and returns the response with its body read.
func exchange(ctx context.Context, method, address, body string, header http.Header) (*http.Response, *bytes.Buffer, error) {
	req, err := http.NewRequestWithContext(ctx, method, address, strings.NewReader(body))
	if err != nil {
		return nil, nil, err
	}
	req.Header = header
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, nil, err
	}
	defer resp.Body.Close()
	var b bytes.Buffer
	if _, err = b.ReadFrom(resp.Body); err == nil && resp.StatusCode != http.StatusOK {
		err = errors.New(strings.ReplaceAll(b.String(), `\"`, `"`))
	}
	return resp, &b, err
}

func byHTTP(address string) func(context.Context, map[string]string, []string, *seen) error {
	return func(ctx context.Context, options map[string]string, script []string, out *seen) error {
		query := url.Values{}
		for key, value := range options {
			query.Set(key, value)
		}
		resp, body, err := exchange(ctx, "POST", "http://"+address+"/v1/query?"+query.Encode(), strings.Join(script, ";\n"), http.Header{"Accept": {"application/json"}})
		if err != nil {
			return err
		}
		err = firstValues(body, out)
		for _, text := range append(resp.Header.Values(render.WarningHeader), resp.Trailer.Values(render.WarningHeader)...) {
			out.warning(text)
		}
		return err
	}
}

// byTrino is a client that keeps the state of its session as Trino's do. It asks for Hive's dialect, in which the probes are written.
func byTrino(address string) func(context.Context, map[string]string, []string, *seen) error {
	return func(ctx context.Context, options map[string]string, script []string, out *seen) error {
		lists := map[string]map[string]string{"Session": {sessionsettings.Dialect.Key: "hive"}, "Prepared-Statement": {}}
		for key, value := range options {
			lists["Session"][key] = url.QueryEscape(value)
		}
		single := map[string]string{"User": "ann", "Transaction-Id": "NONE"}
		for _, sql := range script {
			header := http.Header{}
			for name, value := range single {
				header.Set("X-Trino-"+name, value)
			}
			for name, list := range lists {
				for key, value := range list {
					header.Add("X-Trino-"+name, key+"="+value)
				}
			}
			for method, next := "POST", "http://"+address+"/v1/statement"; next != ""; method, sql = "GET", "" {
				resp, body, err := exchange(ctx, method, next, sql, header)
				if err != nil {
					return err
				}
				var page struct {
					NextURI, UpdateType string
					Data                [][]any
					Warnings            []struct{ Message string }
					Error               *struct{ Message string }
				}
				if err := json.Unmarshal(body.Bytes(), &page); err != nil {
					return err
				}
				if page.Error != nil {
					return errors.New(page.Error.Message)
				}
				for _, row := range page.Data {
					if page.UpdateType == "" {
						out.value(row[0])
					}
				}
				for _, w := range page.Warnings {
					out.warning(w.Message)
				}
				for name, list := range map[string]string{"Clear-Session": "Session", "Deallocated-Prepare": "Prepared-Statement"} {
					for _, key := range resp.Header.Values("X-Trino-" + name) {
						delete(lists[list], key)
					}
				}
				for name, list := range map[string]string{"Set-Session": "Session", "Added-Prepare": "Prepared-Statement"} {
					for _, pair := range resp.Header.Values("X-Trino-" + name) {
						key, value, _ := strings.Cut(pair, "=")
						lists[list][key] = value
					}
				}
				for name, kept := range map[string]string{"Set-Schema": "Schema", "Started-Transaction-Id": "Transaction-Id"} {
					single[kept] = cmp.Or(resp.Header.Get("X-Trino-"+name), single[kept])
				}
				if resp.Header.Get("X-Trino-Clear-Transaction-Id") != "" {
					single["Transaction-Id"] = "NONE"
				}
				next = page.NextURI
			}
		}
		return nil
	}
}

// byHive is a client of HiveServer2 without SASL. It gives options with each statement, or else when it opens the session.
func byHive(address string, overlay bool) func(context.Context, map[string]string, []string, *seen) error {
	return func(ctx context.Context, options map[string]string, script []string, out *seen) error {
		conn, err := net.Dial("tcp", address)
		if err != nil {
			return err
		}
		defer conn.Close()
		p := thrift.NewTBinaryProtocolConf(thrift.NewStreamTransportRW(conn), nil)
		call := func(name string, request thrift.TStruct, answer interface {
			thrift.TStruct
			GetStatus() *pb.TStatus
		}) error {
			err := errors.Join(p.WriteMessageBegin(ctx, name, thrift.CALL, 1), p.WriteFieldBegin(ctx, "req", thrift.STRUCT, 1), request.Write(ctx, p),
				p.WriteFieldStop(ctx), p.Flush(ctx))
			_, _, _, began := p.ReadMessageBegin(ctx)
			_, _, _, field := p.ReadFieldBegin(ctx)
			err = errors.Join(err, began, field, answer.Read(ctx, p))
			if _, _, _, stop := p.ReadFieldBegin(ctx); err != nil || stop != nil {
				return errors.Join(err, stop)
			}
			if text := answer.GetStatus().GetErrorMessage(); text != "" {
				return errors.New(text)
			}
			return nil
		}
		open := &pb.TOpenSessionReq{ClientProtocol: pb.TProtocolVersion_V10, Configuration: map[string]string{}}
		if !overlay {
			for key, value := range options {
				open.Configuration["set:hiveconf:"+key] = value
			}
			options = nil
		}
		var session pb.TOpenSessionResp
		if err := call("OpenSession", open, &session); err != nil {
			return err
		}
		for _, sql := range script {
			var o pb.TOperationResp
			if err := call("ExecuteStatement", &pb.TExecuteStatementReq{SessionHandle: session.SessionHandle, Statement: sql, ConfOverlay: options}, &o); err != nil {
				return err
			}
			for _, log := range []int16{0, 1} {
				var fetched pb.TFetchResultsResp
				if log == 0 && !o.OperationHandle.HasResultSet {
					continue
				}
				if err := call("FetchResults", &pb.TFetchResultsReq{OperationHandle: o.OperationHandle, MaxRows: 1000, FetchType: &log}, &fetched); err != nil {
					return err
				}
				texts := fetched.Results.Columns[0].StringVal
				if texts == nil {
					out.value("no string")
					continue
				}
				for i, text := range texts.Values {
					switch {
					case log == 1:
						out.warning(strings.TrimPrefix(text, "WARN  : "))
					case i/8 < len(texts.Nulls) && texts.Nulls[i/8]>>(i%8)&1 == 1:
						out.value(nil)
					default:
						out.value(text)
					}
				}
			}
		}
		return nil
	}
}
