package athena

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/cluster/statement/coord/coordtest"
)

const invalidRequest = "InvalidRequestException"

func TestStatements(t *testing.T) {
	a := serve(t)
	for _, c := range []struct{ sql, kind, file, rows string }{
		{"create table t (n int) partitioned by (d string)", "DDL CREATE_TABLE", "ID.txt", ""},
		{"insert into t values (1, 'a'), (2, 'b')", "DML INSERT", "ID", ""},
		{"select n, null, '' from t order by 1;", "DML SELECT", "ID.csv", "n|_col1|_col2;1|NULL|;2|NULL|"},
		{"select cast(null as int) a", "DML SELECT", "ID.csv", "a;NULL"},
		{"select n from t where false", "DML SELECT", "ID.csv", "n"},
		{"execute immediate 'select ? n' using 7", "DML SELECT", "ID.csv", "n;7"},
		{"select distinct table_catalog c, current_catalog d from information_schema.columns", "DML SELECT", "ID.csv", "c|d;awsdatacatalog|awsdatacatalog"},
		{"show partitions t", "UTILITY SHOW_PARTITIONS", "ID.txt", "d=a;d=b"},
		{"create table u as select * from t", "DDL CREATE_TABLE_AS_SELECT", "tables/ID", ""},
		{"/* tidy */ drop table u", "DDL DROP_TABLE", "ID.txt", ""},
	} {
		id := a.succeed(c.sql)
		e := a.get(id).QueryExecution
		rows, _ := a.pages(object{"QueryExecutionId": id})
		file := strings.NewReplacer(a.Output+"/", "", id, "ID").Replace(e.ResultConfiguration.OutputLocation)
		got := []string{e.Query, e.StatementType + " " + e.SubstatementType, file, strings.Join(rows, ";")}
		if want := []string{c.sql, c.kind, c.file, c.rows}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestParameters(t *testing.T) {
	a := serve(t)
	for value, want := range map[string]string{
		"1": "integer|1", "'it''s'": "varchar|it's", "date '2024-01-02'": "date|2024-01-02", "Oslo": "varchar|Oslo",
		"1) or (1": "varchar|1) or (1", "(select 1)": "varchar|(select 1)", "?": "varchar|?",
	} {
		got := a.query("select split_part(typeof(x), '(', 1) t, x from (select ? x)", object{"ExecutionParameters": []string{value}})
		if got != "t|x;"+want {
			t.Errorf("%s: got %s, want %s", value, got, want)
		}
	}
	if reason := a.end(a.begin("select ?")).QueryExecution.Status.StateChangeReason; !strings.Contains(reason, "1 parameters, but 0") {
		t.Errorf("a missing value: %s", reason)
	}
	id := a.succeed("select 1", object{"ExecutionParameters": []string{"2"}})
	if reason := a.get(id).QueryExecution.Status.StateChangeReason; !strings.Contains(reason, "has no effect") {
		t.Errorf("a value without a parameter: %s", reason)
	}
}

func TestMetadataFile(t *testing.T) {
	const (
		text = "\x22\x1d\x0a\x04hive\x22\x01s\x2a\x01s\x32\x07varchar\x38\x05\x40\x00\x48\x03\x50\x01"
		rows = "\x22\x22\x0a\x04hive\x22\x04rows\x2a\x04rows\x32\x06bigint\x38\x13\x40\x00\x48\x03\x50\x00"
	)
	a := serve(t)
	for _, c := range []struct{ sql, afterID string }{
		{"select cast('a' as varchar(5)) s", text},
		{"create table t as select 1 n", "\x12\x0cCREATE TABLE\x18\x01" + rows},
		{"insert into t values 2, 3", "\x12\x06INSERT\x18\x02" + rows},
		{"drop table t", ""}, // has no such file
	} {
		id := a.succeed(c.sql)
		got, err := os.ReadFile(a.get(id).QueryExecution.ResultConfiguration.OutputLocation + ".metadata")
		if afterID, ok := strings.CutPrefix(string(got), "\x0a\x24"+id); afterID != c.afterID || ok == (c.afterID == "") {
			t.Errorf("%s: %q, %v", c.sql, got, err)
		}
	}
}

func TestErrorTypes(t *testing.T) {
	a := serve(t)
	for value, want := range map[string]string{
		"1 / 0": "1001 DIVISION_BY_ZERO", "n % decimal '0.00'": "1001 DIVISION_BY_ZERO",
		"2147483647 + n": "1100 NUMERIC_VALUE_OUT_OF_RANGE", "(-2147483647 - n) / -1": "1100 NUMERIC_VALUE_OUT_OF_RANGE",
		"cast('x' as integer)": "1100 INVALID_CAST_ARGUMENT", "chr(-n)": "1106 INVALID_FUNCTION_ARGUMENT",
	} {
		f := a.end(a.begin("select " + value + " from (values 1) t (n)")).QueryExecution.Status.AthenaError
		if f == nil || !strings.HasPrefix(fmt.Sprint(f.ErrorType, " ", f.ErrorMessage), want) {
			t.Errorf("%s: got %+v, want %s", value, f, want)
		}
	}
}

func TestVariablesAreText(t *testing.T) {
	a := serve(t)
	for _, text := range []string{"${env:PATH}", "${system:user.dir}", "${hiveconf:winnow.dialect}", "${x}"} {
		got := a.query("select '"+text+"' a, ? b", object{"ExecutionParameters": []string{"'" + text + "'"}})
		if want := "a|b;" + text + "|" + text; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestRefusals(t *testing.T) {
	a := serve(t)
	results := func(members object) object { return object{"ResultConfiguration": members} }
	for _, c := range []struct {
		sql     string
		more    object
		message string
	}{
		{"select 1 +", nil, "line 1:11: "},
		{"select 1; select 2", nil, "expected one statement"},
		{"-- nothing", nil, "no statement"},
		{strings.Repeat(" ", maxQueryBytes+1), nil, "262144"},
		{"use default", nil, "USE is not supported"},
		{"set winnow.strict=true", nil, "keeps no session"},
		{"prepare p from select 1", nil, "ExecutionParameters"},
		{"create temporary table t (n int)", nil, "a temporary table"},
		{"select 1", object{"WorkGroup": "../x"}, "WorkGroup"},
		{"select 1", object{"EngineConfiguration": object{}}, "EngineConfiguration"},
		{"select 1", object{"QueryExecutionContext": object{"Catalog": "dynamo"}}, "federated"},
		{"select 1", results(object{"OutputLocation": "bucket/results"}), "absolute path"},
		{"select 1", results(object{"ExpectedBucketOwner": "123456789012"}), "ExpectedBucketOwner"},
		{"select 1", results(object{"EncryptionConfiguration": object{"EncryptionOption": "CSE_KMS"}}), "CSE_KMS"},
	} {
		a.try(c.sql, c.more).refuses(t, invalidRequest, c.message)
	}
	if ids := a.call("ListQueryExecutions", nil).QueryExecutionIDs; len(ids) > 0 || len(a.running) > 0 {
		t.Errorf("refused requests have left %v and %v", ids, a.running)
	}
	a.get("../"+randomID()[3:]).refuses(t, invalidRequest, "was not found")
	a.Output = ""
	a.try("select 1").refuses(t, invalidRequest, "--athena-output")
}

// TestEncodings sends each operation in both encodings.
func TestEncodings(t *testing.T) {
	a := serve(t)
	id := a.succeed("create table t (n int)")
	in := object{
		"QueryExecutionId": id, "QueryExecutionIds": []string{id}, "WorkGroup": "primary", "Name": defaultCatalog,
		"CatalogName": defaultCatalog, "DatabaseName": "default", "TableName": "t",
	}
	for i, op := range operations()[1:] { // the other tests start statements
		method, path, _ := strings.Cut(op.route, " ")
		body := object{"QueryExecutionIds": in["QueryExecutionIds"]}
		for name, value := range in {
			path = strings.ReplaceAll(path, "{"+name+"}", fmt.Sprint(value))
		}
		rest, plain := a.send(request(method, path, body)), a.call(op.name, in)
		if rest.text != plain.text {
			t.Errorf("%s: %s differs from %s", op.name, rest.text, plain.text)
		}
		if isRefused := i+1 >= len(implemented()); isRefused {
			rest.refuses(t, invalidRequest, "the operation "+op.name)
		} else if rest.status != http.StatusOK {
			t.Errorf("%s: %s", op.name, rest.text)
		}
	}
	a.call("Invented", nil).refuses(t, invalidRequest, "the operation Invented")
}

func TestOnlyLocalPrograms(t *testing.T) {
	a := serve(t)
	for name, change := range map[string]func(*http.Request){
		"another machine": func(r *http.Request) { r.RemoteAddr = "192.0.2.1:40000" },
		"a proxy":         func(r *http.Request) { r.Header.Set("X-Forwarded-For", "192.0.2.1") },
		"a web page":      func(r *http.Request) { r.Header.Set("Origin", "http://127.0.0.1:8080") },
		"DNS rebinding":   func(r *http.Request) { r.Host = "page.example:8080" },
	} {
		r := request("GET", "/workgroups", nil)
		change(r)
		if out := a.send(r); out.Type != "AccessDeniedException" {
			t.Errorf("%s: %s", name, out.text)
		}
	}
}

// TestPages fetches random texts in pages of several sizes.
func TestPages(t *testing.T) {
	a, random := serve(t), rand.New(rand.NewPCG(1, 2))
	pieces := []string{`"`, `""`, ",", "\n", "\r\n", "é", "x", " ", `\`, `","`}
	want, tuples := []string{"a|b"}, []string{}
	for i := range 200 {
		texts, literals := []string{"NULL", "NULL"}, []string{"null", "null"}
		for k := range texts {
			if random.IntN(5) == 0 {
				continue
			}
			texts[k] = ""
			for range random.IntN(5) {
				texts[k] += pieces[random.IntN(len(pieces))]
			}
			literals[k] = "'" + texts[k] + "'"
		}
		want = append(want, strings.Join(texts, "|"))
		tuples = append(tuples, fmt.Sprintf("(%d, %s)", i, strings.Join(literals, ", ")))
	}
	id := a.succeed("select a, b from (values " + strings.Join(tuples, ", ") + ") t (i, a, b) order by i")
	for size, wantPages := range map[int]int{1: 201, 67: 3, 200: 2, 1000: 1} {
		if got, pages := a.pages(object{"QueryExecutionId": id, "MaxResults": size}); !slices.Equal(got, want) || pages != wantPages {
			t.Errorf("%d pages of %d: %q", pages, size, got)
		}
	}
	for offset := -1; offset < 3000; offset += 7 { // a wrong token may give wrong rows of the caller's own file, but no panic
		out := a.call("GetQueryResults", object{"QueryExecutionId": id, "NextToken": fmt.Sprint(offset), "MaxResults": 3})
		if out.status != http.StatusOK {
			out.refuses(t, invalidRequest, "NextToken")
		}
	}
	if err := os.WriteFile(filepath.Join(a.Output, id+".csv"), []byte("\"a\"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	a.call("GetQueryResults", object{"QueryExecutionId": id}).refuses(t, invalidRequest, "removed or changed")
}

func TestLongRowsEndPagesEarly(t *testing.T) {
	a := serve(t)
	id := a.succeed("select rpad('x', 700000, 'y') v from unnest(sequence(1, 10)) t (n)")
	if rows, pages := a.pages(object{"QueryExecutionId": id}); len(rows) != 11 || len(rows[10]) != 700000 || pages != 2 {
		t.Errorf("%d rows in %d pages", len(rows), pages)
	}
}

func TestManifest(t *testing.T) {
	a, folder := serve(t), t.TempDir()
	id := a.succeed("unload (values (1, 'a'), (2, 'a'), (3, 'b')) to '"+folder+"' with (format = 'JSON', partitioned_by = array['_col1'])",
		object{"ResultConfiguration": object{"OutputLocation": folder}})
	want, _ := filepath.Glob(folder + "/*=*/*") // the pattern is valid
	got, _ := a.pages(object{"QueryExecutionId": id, "QueryResultType": "DATA_MANIFEST"})
	text, err := os.ReadFile(a.get(id).QueryExecution.Statistics.DataManifestLocation)
	if len(want) != 2 || !slices.Equal(slices.Sorted(slices.Values(got)), want) || string(text) != strings.Join(got, "\n")+"\n" {
		t.Errorf("got %q and %q (%v), want %q", got, text, err, want)
	}
	if n := a.call("GetQueryResults", object{"QueryExecutionId": id}).UpdateCount; n != 3 {
		t.Errorf("UpdateCount is %d", n)
	}
}

func TestFailuresLeaveNothing(t *testing.T) {
	a := serve(t)
	id := a.begin("select 1 / (5000 - n) from unnest(sequence(1, 5000)) t (n)")
	status := a.end(id).QueryExecution.Status
	if files, _ := os.ReadDir(a.Output); status.State != failed || status.AthenaError.ErrorCategory != userError || len(files) > 0 {
		t.Errorf("%+v has left %v", status, files)
	}
	a.call("GetQueryResults", object{"QueryExecutionId": id}).refuses(t, invalidRequest, "FAILED")

	file := a.get(a.succeed("create table t (n int)")).QueryExecution.ResultConfiguration.OutputLocation
	id = a.begin("insert into t values (1)", object{"ResultConfiguration": object{"OutputLocation": file + "/below"}})
	if reason, rows := a.end(id).QueryExecution.Status.StateChangeReason, a.query("select * from t"); !strings.Contains(reason, "output location") || rows != "n" {
		t.Errorf("%q has left %s", reason, rows)
	}
}

func TestTokenRunsOnce(t *testing.T) {
	const insert = "insert into t values (1)"
	a, token := serve(t), object{"ClientRequestToken": strings.Repeat("t", 32)}
	a.succeed("create table t (n int)")
	servers, ids := []*api{a, a.another()}, make([]string, 16)
	var requests sync.WaitGroup
	for i := range ids {
		requests.Go(func() { ids[i] = servers[i%2].try(insert, token).QueryExecutionID })
	}
	requests.Wait()
	for _, s := range servers {
		s.end(ids[0])
		s.Close()
	}
	restarted := a.another()
	ids = append(ids, restarted.succeed(insert, token))
	if rows := restarted.query("select count(*) n from t"); rows != "n;1" || len(slices.Compact(ids)) != 1 {
		t.Errorf("%s after %q", rows, ids)
	}
	restarted.try("insert into t values (2)", token).refuses(t, invalidRequest, "Idempotent")
	if listed := restarted.call("ListQueryExecutions", nil).QueryExecutionIDs; len(listed) != 3 {
		t.Errorf("listed: %q", listed)
	}
}

func TestRecordOfKilledServer(t *testing.T) {
	a := serve(t)
	sub := submission{ID: randomID(), WorkGroup: defaultWorkGroup, Kind: kind{File: manifestFile}, Submitted: time.Now()}
	c, err := a.records.create(a.User, sub)
	if err != nil {
		t.Fatal(err)
	}
	if err := a.records.trim(time.Now().Add(time.Hour)); err != nil || a.get(sub.ID).QueryExecution.Status.State != running {
		t.Errorf("while its process lives: %s, %v", a.get(sub.ID).text, err)
	}
	a.call("StopQueryExecution", object{"QueryExecutionId": sub.ID}).refuses(t, invalidRequest, "another coordinator")
	c.file.WriteString(`{"State":"SUCC`)
	c.file.Close()
	status := a.get(sub.ID).QueryExecution.Status
	if status.State != failed || status.AthenaError.Retryable || !strings.Contains(status.StateChangeReason, "may have taken effect") {
		t.Errorf("after its death: %+v", status)
	}
}

func TestListAndExpiry(t *testing.T) {
	a := serve(t)
	var want []string
	for range 5 {
		want = slices.Insert(want, 0, a.succeed("select 1", object{"WorkGroup": "etl_1"}))
		a.succeed("select 2")
	}
	list := func() (ids []string) {
		for in := (object{"WorkGroup": "etl_1", "MaxResults": 2}); in["NextToken"] != ""; {
			out := a.call("ListQueryExecutions", in)
			ids, in["NextToken"] = append(ids, out.QueryExecutionIDs...), out.NextToken
		}
		return ids
	}
	if got := list(); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	third, err := a.records.read(a.User, want[2])
	if err != nil {
		t.Fatal(err)
	}
	if err := a.records.trim(third.Submitted); err != nil || !slices.Equal(list(), want[:3]) {
		t.Errorf("after the expiry: %q, %v", list(), err)
	}
	a.get(want[3]).refuses(t, invalidRequest, "was not found")
}

// TestBusyServer has one slot, which a paused scan holds.
func TestBusyServer(t *testing.T) {
	a := serve(t, func(c *coord.Config) { c.Running, c.Queued = 1, 2 })
	a.succeed("create external table big (line string) location '" + coordtest.LargeFile(t) + "'")
	paused, resume := coordtest.PauseInFile(t, a.Coordinator, a.machine)
	token := object{"ClientRequestToken": strings.Repeat("t", 32)}
	const scan = "select max(line) > '' m from big"
	first := a.begin(scan, token)
	<-paused
	second := a.begin("select min(line) from big")
	for a.get(second).QueryExecution.Status.State == running {
		time.Sleep(time.Millisecond)
	}
	if state := a.get(second).QueryExecution.Status.State; state != queued {
		t.Errorf("the second statement is %s", state)
	}
	a.try("select 1").refuses(t, "TooManyRequestsException", "--max-queued")
	a.call("GetQueryResults", object{"QueryExecutionId": first}).refuses(t, invalidRequest, "RUNNING")
	a.call("StopQueryExecution", object{"QueryExecutionId": second})
	if state := a.get(second).QueryExecution.Status.State; state != cancelled {
		t.Errorf("the stopped statement is %s", state)
	}

	a.Coordinator.Requests.StartDrain()
	if out := a.try("select 1"); out.status != http.StatusServiceUnavailable || a.begin(scan, token) != first {
		t.Errorf("during a drain: %s", out.text)
	}
	resume()
	a.end(first)
	if rows, _ := a.pages(object{"QueryExecutionId": first}); !slices.Equal(rows, []string{"m", "true"}) || a.execution(first) != nil {
		t.Errorf("got %q, and the drain waits for %v", rows, a.execution(first))
	}
}

func TestMetadata(t *testing.T) {
	a := serve(t)
	a.succeed("create table web_1 (n int comment 'a number') partitioned by (d string) tblproperties ('api.password' = 'hunter22')")
	a.succeed("create view web_2 as select 1 n")
	a.succeed("create table other (n int)")
	const tables = "/data-catalogs/awsdatacatalog/databases/DEFAULT/tables"
	for path, want := range map[string][]string{
		tables + "?Expression=WEB*&MaxResults=1":     {`"NextToken":"web_1"`, `"Comment":"a number"`, `"PartitionKeys":[{"Name":"d","Type":"string"}]`},
		tables + "?Expression=web.*&NextToken=web_1": {`{"TableMetadataList":[{"Columns"`, `"Name":"web_2"`, `"VIRTUAL_VIEW"`},
		tables + "?Expression=(":                     {invalidRequest},
		tables + "?MaxResults=51":                    {invalidRequest},
		tables + "/web_1":                            {`"api.password":"***"`},
		tables + "/none":                             {"MetadataException", "EntityNotFoundException"},
		"/workgroups/etl":                            {`"OutputLocation":"` + a.Output + `"`},
	} {
		got := a.send(request("GET", path, nil)).text
		for _, part := range want {
			if !strings.Contains(got, part) {
				t.Errorf("%s lacks %s: %s", path, part, got)
			}
		}
	}
}
