package athena

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/winnowdb/winnow/connectors/remote"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/diag"
)

// fake is an Athena with one statement.
type fake struct {
	states []string // responses to GetQueryExecution; the last one is repeated
	pages  []string // responses to GetQueryResults

	mu    sync.Mutex
	seen  []string // operations
	asked request  // by StartQueryExecution
}

func (f *fake) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	f.mu.Lock()
	defer f.mu.Unlock()
	operation := strings.TrimPrefix(r.Header.Get("X-Amz-Target"), "AmazonAthena.")
	f.seen = append(f.seen, operation)
	n := f.count(operation)
	switch operation {
	case "StartQueryExecution":
		if err := json.NewDecoder(r.Body).Decode(&f.asked); err != nil {
			w.WriteHeader(http.StatusBadRequest)
		}
		io.WriteString(w, `{"QueryExecutionId":"q1"}`)
	case "GetQueryExecution":
		io.WriteString(w, f.states[min(n, len(f.states))-1])
	case "GetQueryResults":
		io.WriteString(w, f.pages[min(n, len(f.pages))-1])
	default:
		io.WriteString(w, "{}")
	}
}

func (f *fake) count(operation string) (n int) {
	for _, s := range f.seen {
		if s == operation {
			n++
		}
	}
	return n
}

func start(t *testing.T, f *fake, address string) *Engine {
	t.Helper()
	server := httptest.NewServer(f)
	t.Cleanup(server.Close)
	for key, value := range map[string]string{
		"AWS_ENDPOINT_URL_ATHENA": server.URL, "AWS_ACCESS_KEY_ID": "key", "AWS_SECRET_ACCESS_KEY": "secret", "AWS_EC2_METADATA_DISABLED": "true",
		"AWS_CONFIG_FILE": "/dev/null", "AWS_SHARED_CREDENTIALS_FILE": "/dev/null",
	} {
		t.Setenv(key, value)
	}
	e, err := New(address, sys.Host(""))
	if err != nil {
		t.Fatal(err)
	}
	return e
}

// all returns the rows of a result as text.
func all(ctx context.Context, a remote.Answer) (string, error) {
	var rows strings.Builder
	for {
		rec, err := a.Next(ctx)
		if err == io.EOF {
			return rows.String(), nil
		}
		if err != nil {
			return rows.String(), err
		}
		for i := range int(rec.NumRows()) {
			for _, c := range rec.Columns() {
				rows.WriteString(c.ValueStr(i) + " ")
			}
			rows.WriteString("| ")
		}
		rec.Release()
	}
}

const (
	running = `{"QueryExecution":{"StatementType":"DML","Status":{"State":"RUNNING"},"Statistics":{"DataScannedInBytes":7}}}`
	done    = `{"QueryExecution":{"StatementType":"DML","Status":{"State":"SUCCEEDED"},"Statistics":{"DataScannedInBytes":1234}}}`
	meta    = `"ResultSetMetadata":{"ColumnInfo":[{"Name":"a","Type":"decimal","Precision":10,"Scale":2},{"Name":"b","Type":"varchar"},{"Name":"c","Type":"varbinary"}]}`
	names   = `{"Data":[{"VarCharValue":"a"},{"VarCharValue":"b"},{"VarCharValue":"c"}]}`
	first   = `{"NextToken":"2","ResultSet":{` + meta + `,"Rows":[` + names + `,{"Data":[{"VarCharValue":"1.50"},{"VarCharValue":""},{"VarCharValue":"68 69"}]}]}}`
	second  = `{"ResultSet":{` + meta + `,"Rows":[{"Data":[{},{},{}]}]}}`
)

func TestRows(t *testing.T) {
	f := &fake{states: []string{running, done}, pages: []string{first, second}}
	a, err := start(t, f, "athena://eu-central-1/logs?output=s3://b/results&catalog=other").Run(t.Context(), "select 1")
	if err != nil {
		t.Fatal(err)
	}
	rows, err := all(t.Context(), a)
	if want := "1.50  aGk= | (null) (null) (null) | "; rows != want || err != nil {
		t.Errorf("%q, %v; want %q", rows, err, want)
	}
	if c := a.Columns(); fmt.Sprint(c) != "[{a decimal(10,2)} {b varchar} {c varbinary}]" {
		t.Errorf("columns %v", c)
	}
	if p := a.Progress(); p.Bytes != 1234 {
		t.Errorf("progress %+v", p)
	}
	if in := f.asked; in.WorkGroup != "logs" || in.ResultConfiguration.OutputLocation != "s3://b/results" || in.QueryExecutionContext.Catalog != "other" || len(in.ClientRequestToken) < 32 {
		t.Errorf("asked %+v", in)
	}
	if err := a.Close(); err != nil || f.count("StopQueryExecution") != 0 {
		t.Errorf("%v; the statement had ended: %v", err, f.seen)
	}
}

// TestFaults checks statements that Athena rejects, and malformed responses.
func TestFaults(t *testing.T) {
	failed := func(reason string, category int) string {
		return fmt.Sprintf(`{"QueryExecution":{"Status":{"State":"FAILED","StateChangeReason":%q,"AthenaError":{"ErrorCategory":%d}}}}`, reason, category)
	}
	for name, c := range map[string]struct {
		state, page string
		kind        diag.Kind
		text        string
	}{
		"no table":         {failed("TABLE_NOT_FOUND: line 1:15: Table 'x' does not exist", 2), "", diag.NotFound, "Table 'x'"},
		"no table of Hive": {failed("FAILED: SemanticException [Error 10001]: Table not found x", 2), "", diag.NotFound, "not found x"},
		"syntax":           {failed("SYNTAX_ERROR: line 1:1", 2), "", diag.Unsupported, "SYNTAX_ERROR"},
		"bad value":        {failed("DIVISION_BY_ZERO: Division by zero", 2), "", diag.BadValue, "Division"},
		"busy":             {failed("Query exhausted resources at this scale factor", 1), "", diag.Unavailable, "exhausted"},
		"cancelled":        {`{"QueryExecution":{"Status":{"State":"CANCELLED"}}}`, "", diag.Cancelled, "it was cancelled"},
		"another state":    {`{}`, "", diag.Protocol, `the unknown state ""`},
		"no names":         {done, strings.Replace(first, names+",", "", 1), diag.Protocol, "does not begin with the name"},
		"a short row":      {done, strings.Replace(first, `{"VarCharValue":"1.50"},`, "", 1), diag.Protocol, "has 2 values, but there are 3 columns"},
		"the same page":    {done, first, diag.Protocol, "same result page twice"},
	} {
		t.Run(name, func(t *testing.T) {
			f := &fake{states: []string{c.state}, pages: []string{c.page, strings.Replace(c.page, names+",", "", 1)}}
			a, err := start(t, f, "athena://eu-central-1").Run(t.Context(), "select 1")
			if err != nil {
				t.Fatal(err)
			}
			_, err = all(t.Context(), a)
			if diag.KindOf(err) != c.kind || !strings.Contains(fmt.Sprint(err), c.text) {
				t.Errorf("got %v, want %s with %q", err, c.kind, c.text)
			}
			if _, again := a.Next(t.Context()); again != err {
				t.Errorf("after %v comes %v", err, again)
			}
		})
	}
}

// TestClose: who has enough ends the statement, and so does the end of a context.
func TestClose(t *testing.T) {
	f := &fake{states: []string{running}}
	a, err := start(t, f, "athena://eu-central-1").Run(t.Context(), "select 1")
	if err != nil {
		t.Fatal(err)
	}
	enough := errors.New("enough")
	ctx, cancel := context.WithCancelCause(t.Context())
	time.AfterFunc(50*time.Millisecond, func() { cancel(enough) })
	if _, err := a.Next(ctx); !errors.Is(err, enough) {
		t.Errorf("got %v", err)
	}
	if err := a.Close(); err != nil || f.count("StopQueryExecution") != 1 {
		t.Errorf("%v; the server saw %v", err, f.seen)
	}
}

func TestAddress(t *testing.T) {
	t.Setenv("AWS_REGION", "eu-west-1")
	for address, ok := range map[string]bool{
		"athena://eu-central-1": true, "athena://eu-central-1/primary/": true, "athena:///logs": true, "athena://": true,
		"athena://eu-central-1/a/b": false, "athena://eu-central-1?output=/tmp": false, "athena://eu-central-1?outptu=s3://b": false, "https://eu-central-1": false,
		"athena://key:secret@eu-central-1": false,
	} {
		if _, err := New(address, sys.Host("")); (err == nil) != ok || err != nil && diag.KindOf(err) != diag.Config {
			t.Errorf("%s: %v", address, err)
		}
	}
}
