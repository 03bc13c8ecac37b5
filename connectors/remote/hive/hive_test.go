package hive

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/winnowdb/winnow/proto/diag"
	pb "github.com/winnowdb/winnow/proto/hiveserver2pb"
	"github.com/winnowdb/winnow/proto/thriftsasl"
)

func TestAddress(t *testing.T) {
	for text, want := range map[string]address{
		"hive2://h": {host: "h:10000"},
		"jdbc:hive2://me@h:1/shop;ssl=true;auth=noSasl":                       {host: "h:1", user: "me", database: "shop", tls: true, plain: true},
		"hive2://[::1]/;transportMode=HTTP;httpPath=/a/b;?spark.a=1;b=2#hv=3": {host: "[::1]:10001", path: "/a/b"},
	} {
		got, err := parse(text)
		if err != nil {
			t.Errorf("%s: %v", text, err)
			continue
		}
		if strings.Contains(text, "?") && (got.settings["spark.a"] != "1" || got.settings["b"] != "2") {
			t.Errorf("%s: %v", text, got.settings)
		}
		if got.host != want.host || got.user != want.user || got.database != want.database || got.path != want.path || got.tls != want.tls || got.plain != want.plain {
			t.Errorf("%s: %+v", text, got)
		}
	}
	for text, want := range map[string]string{
		"http://h:1/x": "hive2://", "hive2://": "HOST:PORT", "hive2://a:1,b:2/x;serviceDiscoveryMode=zooKeeper": "ZooKeeper",
		"hive2://me:topsecret@h/x": "password", "hive2://h/x;password=topsecret": "password", "hive2://h/x;principal=hive/topsecret": `"principal"`,
		"hive2://h:topsecret/x": "HOST:PORT",
	} {
		if _, err := parse(text); diag.KindOf(err) != diag.Config || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "topsecret") {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestWords(t *testing.T) {
	for message, want := range map[string]string{
		"": "no reason was given",
		"Vertex failed, vertexName=Map 1: java.lang.RuntimeException: in a row\n\tat a.B.c(D:1)\nCaused by: org.a.HiveException: too large\n\tat a.B.c(D:1)":                                                       "too large",
		"org.apache.hive.service.cli.HiveSQLException: Error running query: [NO] org.apache.spark.sql.AnalysisException: [NO] No `x`. Look.; line 1 pos 14;\n'Project [*]\n+- 'U [x]\n\n\tat org.a.B.c(D.scala:4)": "[NO] No `x`. Look.; line 1 pos 14",
		"Error running query: [P] org.apache.spark.sql.catalyst.parser.ParseException: \n[P] near 'selec'.(line 1, pos 0)\n\n== SQL ==\nselec 1\n^^^":                                                              "[P] near 'selec'.(line 1, pos 0)",
		"Error while compiling statement: FAILED: SemanticException [Error 10001]: Line 1:14 Table not found 'x'":                                                                                                  "Error while compiling statement: FAILED: SemanticException [Error 10001]: Line 1:14 Table not found 'x'",
	} {
		if got := words(message); got != want {
			t.Errorf("%q:\n%q, want\n%q", message, got, want)
		}
	}
}

// fake responds to each call with the script entry of that name. An entry that is nil, or returns nil, closes the connection in mid-response.
type fake map[string]func() thrift.TStruct

func (f fake) serve(t *testing.T) *Engine {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() { // ends with the listener
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go f.converse(c)
		}
	}()
	return engine(t, "hive2://me@"+l.Addr().String()+"/shop")
}

func engine(t *testing.T, url string) *Engine {
	t.Helper()
	e, err := New(Config{Product: Hive, URL: url, Password: "topsecret", Dial: (&net.Dialer{}).DialContext})
	if err != nil {
		t.Fatal(err)
	}
	return e
}

func (f fake) converse(c net.Conn) {
	defer c.Close()
	for range 2 {
		if _, _, err := thriftsasl.Read(c); err != nil {
			return
		}
	}
	if f["login"] != nil {
		thriftsasl.Write(c, thriftsasl.Bad, "org.apache.hive.service.auth.PasswdException: no such user")
		return
	}
	thriftsasl.Write(c, thriftsasl.Complete, "")
	ctx, p := context.Background(), thrift.NewTBinaryProtocolConf(thrift.NewTFramedTransportConf(thrift.NewStreamTransportRW(c), nil), nil)
	for {
		name, _, id, err := p.ReadMessageBegin(ctx)
		if err != nil || p.Skip(ctx, thrift.STRUCT) != nil {
			return
		}
		var answer thrift.TStruct
		if f[name] != nil {
			answer = f[name]()
		}
		if answer == nil {
			c.Write([]byte{0, 0, 1, 0, 0x80, 1})
			return
		}
		p.WriteMessageBegin(ctx, name, thrift.REPLY, id)
		p.WriteFieldBegin(ctx, "success", thrift.STRUCT, 0)
		answer.Write(ctx, p)
		p.WriteFieldStop(ctx)
		p.Flush(ctx)
	}
}

// script is a server that has one column with the integers from 0 to 2, one in a page.
func script() fake {
	handle, good := &pb.THandleIdentifier{GUID: []byte("0123456789abcdef"), Secret: []byte{}}, &pb.TStatus{}
	row := int32(-1)
	return fake{
		"OpenSession": func() thrift.TStruct {
			return &pb.TOpenSessionResp{Status: good, ServerProtocolVersion: pb.TProtocolVersion_V10, SessionHandle: &pb.TSessionHandle{SessionId: handle}}
		},
		"GetInfo": tells("Apache Hive", "4.0.1"),
		"ExecuteStatement": func() thrift.TStruct {
			return &pb.TOperationResp{Status: good, OperationHandle: &pb.TOperationHandle{OperationId: handle, HasResultSet: true}}
		},
		"GetOperationStatus": func() thrift.TStruct {
			done := pb.TOperationState_FINISHED_STATE
			return &pb.TGetOperationStatusResp{Status: good, OperationState: &done}
		},
		"GetResultSetMetadata": func() thrift.TStruct {
			entry := &pb.TTypeEntry{PrimitiveEntry: &pb.TPrimitiveTypeEntry{Type: pb.TTypeId_INT_TYPE}}
			return &pb.TGetResultSetMetadataResp{Status: good, Schema: &pb.TTableSchema{Columns: []*pb.TColumnDesc{{ColumnName: "a", TypeDesc: &pb.TTypeDesc{Types: []*pb.TTypeEntry{entry}}}}}}
		},
		"FetchResults": func() thrift.TStruct {
			row++
			if row == 3 {
				return page(0, []int32{})
			}
			return page(int64(row), []int32{row})
		},
		"CloseSession": func() thrift.TStruct { return &pb.TStatusResp{Status: good} },
	}
}

// tells responds to GetInfo with the given strings, one after the other.
func tells(texts ...string) func() thrift.TStruct {
	return func() thrift.TStruct {
		text := texts[0]
		texts = texts[1:]
		return &pb.TGetInfoResp{Status: &pb.TStatus{}, InfoValue: &pb.TGetInfoValue{StringValue: &text}}
	}
}

func page(from int64, values ...[]int32) *pb.TFetchResultsResp {
	rows := &pb.TRowSet{StartRowOffset: from, Rows: []*pb.TRow{}}
	for _, v := range values {
		rows.Columns = append(rows.Columns, &pb.TColumn{I32Val: &pb.TI32Column{Values: v, Nulls: []byte{}}})
	}
	return &pb.TFetchResultsResp{Status: &pb.TStatus{}, Results: rows}
}

// all returns how many rows came, and the error in place of more.
func all(t *testing.T, e *Engine) (rows int64, err error) {
	t.Helper()
	a, err := e.Run(t.Context(), "select 1")
	if err != nil {
		return 0, err
	}
	defer a.Close()
	for {
		rec, err := a.Next(t.Context())
		if err != nil {
			if _, again := a.Next(t.Context()); again != err {
				t.Errorf("after %v Next returns %v", err, again)
			}
			return rows, err
		}
		rows += rec.NumRows()
		rec.Release()
	}
}

// TestBrokenServer: where a server dies or sends what it should not, there is an error, which says so, and never an end of the rows.
func TestBrokenServer(t *testing.T) {
	if n, err := all(t, script().serve(t)); n != 3 || !errors.Is(err, io.EOF) {
		t.Fatalf("%d rows, %v", n, err)
	}
	said, state := "java.lang.IllegalStateException: out of coffee\n\tat x.y", "22000"
	failed := func() thrift.TStruct {
		return &pb.TFetchResultsResp{Status: &pb.TStatus{StatusCode: pb.TStatusCode_ERROR_STATUS, ErrorMessage: &said, SqlState: &state}}
	}
	old := func() thrift.TStruct {
		why := "hive configuration hive.local.time.zone does not exists."
		return &pb.TOpenSessionResp{Status: &pb.TStatus{StatusCode: pb.TStatusCode_ERROR_STATUS, ErrorMessage: &why}}
	}
	good, n := script()["FetchResults"], 0
	dying := func() thrift.TStruct {
		if n++; n == 3 {
			return nil
		}
		return good()
	}
	for name, c := range map[string]struct {
		call   string
		answer func() thrift.TStruct
		rows   int64
		kind   diag.Kind
		want   string
	}{
		"login refused":    {"login", failed, 0, diag.Auth, "no such user"},
		"dies at first":    {"OpenSession", nil, 0, diag.Unavailable, "closed the connection"},
		"another product":  {"GetInfo", tells("Spark SQL"), 0, diag.Config, "is Spark SQL"},
		"an old setting":   {"OpenSession", old, 0, diag.Config, "is Spark or an old Hive"},
		"an old version":   {"GetInfo", tells("Apache Hive", "3.1.3"), 0, diag.Unsupported, "is Hive 3.1.3"},
		"dies in rows":     {"FetchResults", nil, 0, diag.Unavailable, "closed the connection"},
		"dies after rows":  {"FetchResults", dying, 2, diag.Unavailable, "after 2 rows"},
		"fails":            {"FetchResults", failed, 0, diag.BadValue, "could not run the query: out of coffee"},
		"too many columns": {"FetchResults", func() thrift.TStruct { return page(0, []int32{1}, []int32{1}) }, 0, diag.Protocol, "2 columns instead of 1"},
		"rows left out":    {"FetchResults", func() thrift.TStruct { return page(7, []int32{1}) }, 0, diag.Protocol, "row 8 after row 0"},
		"no page":          {"FetchResults", func() thrift.TStruct { return &pb.TFetchResultsResp{Status: &pb.TStatus{}} }, 0, diag.Protocol, "no row set"},
		"no handle":        {"ExecuteStatement", func() thrift.TStruct { return &pb.TOperationResp{Status: &pb.TStatus{}} }, 0, diag.Protocol, "no handle for the statement"},
	} {
		f := script()
		f[c.call] = c.answer
		n, err := all(t, f.serve(t))
		if n != c.rows || diag.KindOf(err) != c.kind || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "topsecret") || strings.Contains(err.Error(), "java") {
			t.Errorf("%s: %d rows, %v", name, n, err)
		}
	}
}

// TestOtherServers: what is at an address may be no HiveServer2 at all.
func TestOtherServers(t *testing.T) {
	web := httptest.NewServer(http.NotFoundHandler())
	defer web.Close()
	mail, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer mail.Close()
	go func() { // ends with the listener
		for {
			c, err := mail.Accept()
			if err != nil {
				return
			}
			io.WriteString(c, "220 mail.example.org ready\r\n")
			io.Copy(io.Discard, c)
			c.Close()
		}
	}()
	gone, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	gone.Close()
	for url, kind := range map[string]diag.Kind{
		"hive2://" + mail.Addr().String():                                           diag.Protocol,
		"hive2://" + mail.Addr().String() + "/;auth=noSasl":                         diag.Protocol,
		"hive2://" + mail.Addr().String() + "/;ssl=true":                            diag.Unavailable,
		"hive2://" + web.Listener.Addr().String() + "/;transportMode=http":          diag.Protocol,
		"hive2://" + web.Listener.Addr().String() + "/;transportMode=http;ssl=true": diag.Unavailable,
		"hive2://" + gone.Addr().String():                                           diag.Unavailable,
	} {
		if _, err := all(t, engine(t, url)); diag.KindOf(err) != kind {
			t.Errorf("%s: %v, want %s", url, err, kind)
		} else {
			t.Log(err)
		}
	}
}
