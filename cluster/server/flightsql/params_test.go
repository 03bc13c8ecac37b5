package flightsql

import (
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/flight/flightsql"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"

	"github.com/winnowdb/winnow/cluster/client"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// connectAs returns a client with the given user agent, of a new server with the table t.
func connectAs(t *testing.T, agent string) *flightsql.Client {
	t.Helper()
	address, _ := serve(t)
	plain := grpc.WithTransportCredentials(insecure.NewCredentials())
	c, err := flightsql.NewClient(address, nil, nil, plain, grpc.WithUserAgent(agent))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	run(t, c, "create table t (n int, id bigint, price decimal(9,2), s string, ts timestamp)",
		`insert into t values (10, 9007199254740993, 2.5, "it's", '2024-03-10 11:30:00')`)
	return c
}

// checkOutcome compares a row with want, or looks for want in the error if it begins with "error: ".
func checkOutcome(t *testing.T, sql, got string, err error, want string) {
	t.Helper()
	right := err == nil && strings.TrimSuffix(got, "\n") == want
	if message, fails := strings.CutPrefix(want, "error: "); fails {
		right = err != nil && strings.Contains(err.Error(), message)
	}
	if !right {
		t.Errorf("%s: %q, %v, want %q", sql, got, err, want)
	}
}

func TestParameterTypes(t *testing.T) {
	java, python := connectAs(t, "grpc-java-netty"), connectAs(t, "ADBC Flight SQL Driver")
	list := datatype.Array(datatype.BigInt)
	for _, tt := range []struct {
		sql, declared string
		sent          arrow.DataType // by ADBC; nil: JDBC sends the declared type
		value, want   string
	}{
		{"select n * ? from t", "float64", nil, "0.15", "1.5"},
		{"select n + ? from t", "float64", nil, "0.25", "10.25"},
		{"select greatest(n, ?) from t", "float64", nil, "10.5", "10.5"},
		{"select id * ? from t", "float64", nil, "1", "9007199254740993"},
		{"select n * ? from t", "float64", nil, "9007199254740993", "error: parameter 1 has too many digits"},
		{"select id - ? from t", "int64", nil, `"9007199254740993"`, "0"},
		{"select ? - 2", "int64", nil, `"9007199254740995"`, "9007199254740993"},
		{"select coalesce(?, id) from t", "int64", nil, `"9007199254740995"`, "9007199254740995"},
		{"select count(*) from t having count(*) < ?", "float64", nil, "9223372036854775807", "1"},
		{"create table scaled as select n * ? as n from t", "utf8", nil, `"2"`, ""},
		{"select n from t where n >= ?", "float64", nil, "10.5", ""},
		{"select n from t where n < ?", "float64", nil, "9223372036854775807", "10"},
		{"select n from t where n = ?", "float64", nil, "null", ""},
		{"select n from t where id > ?", "int64", nil, "1", "10"},
		{"select n from t where price < ?", "float64", nil, "2.501", "10"},
		{"select n from t where ts > ? - interval '1' hour", "timestamp[ms]", nil, `"2024-03-10 12:00:00"`, "10"},
		{"select hour(date_trunc(?, ts)) from t", "utf8", nil, `"hour"`, "11"},
		{"select lag(n, ?) over (order by n) from t", "float64", nil, "0", "10"},
		{"select approx_percentile(n, ?) from t", "float64", nil, "0.99", "10"},
		{"select typeof(n * ?) from t", "null", datatype.Double, "2", "double"},
		{"select array_contains(?, n) from t", "utf8", list, "[10]", "true"},
		{"select array_contains(array(n), ?) from t", "null", datatype.BigInt, "10", "true"},
		{"select n from t where n = ?", "null", datatype.String, `"10"`, "10"},
		{"select n from t where n = ?", "null", datatype.String, `"x"`, "error: parameter 1 must be a number"},
		{"select n from t where ts > ?", "timestamp[us]", datatype.String, `"2024-03-10T11:00:00Z"`, "10"},
		{"select n from t where ts > ?", "timestamp[us]", datatype.BigInt, "1", "error: parameter 1 is bigint"},
		{"select n from t limit ?", "null", datatype.String, `"x"`, "error: parameter 1 is string"},
		{"insert into t (n) values (?)", "null", list, "[1]", "error: parameter 1 must be a number"},
	} {
		c := java
		if tt.sent != nil {
			c = python
		}
		p, err := c.Prepare(t.Context(), tt.sql)
		if err != nil {
			t.Fatalf("%s: %v", tt.sql, err)
		}
		field := p.ParameterSchema().Field(0)
		if field.Type.String() != tt.declared {
			t.Errorf("%s: declares %s, want %s", tt.sql, field.Type, tt.declared)
		}
		if hasColumns := p.DatasetSchema() != nil; hasColumns != strings.HasPrefix(tt.sql, "select") {
			t.Errorf("%s: declares the result %v", tt.sql, p.DatasetSchema())
		}
		if tt.sent != nil {
			field.Type = tt.sent
		}
		p.SetParameters(params(t, `[{"?":`+tt.value+`}]`, field))
		info, err := p.Execute(t.Context())
		got, err := fetch(t.Context(), c, info, err)
		checkOutcome(t, tt.sql, got, err, tt.want)
	}
}

func TestQuotesOfOtherVendors(t *testing.T) {
	c := connectAs(t, "ADBC")
	run(t, c, `create view v as select "n" as "a b" from "t" where "s" = 'it''s'`)
	for _, tt := range []struct{ sql, want string }{
		{`select "n", "s" from t`, "10|it's"},
		{`select "a b" from v`, "10"},
		{`select "n" + n, '', '''', 'a\\' from "default"."t" where "s" = 'it''s'`, `20||'|a\`},
		{`select n from t where "n" = 10`, "10"},
		{`select "s", max(n) from t group by "s"`, "it's|10"},
		{`select "nn" from "t"`, "error: UNKNOWN"},
		{`select "text" from t`, "text"},
		{`select "n", count(n) from t`, "n|1"},
		{`select "n" as label from t`, "n"},
		{`select n from t where s = "s"`, ""},
		{`select n as "N", 'a''b' from t where s = "it's"`, "10|ab"},
	} {
		info, err := c.Execute(t.Context(), tt.sql)
		got, err := fetch(t.Context(), c, info, err)
		checkOutcome(t, tt.sql, got, err, tt.want)
	}
	const sql = `select "n" from "t"`
	own := metadata.AppendToOutgoingContext(t.Context(), client.RawHeader, "1")
	info, err := c.Execute(own, sql)
	got, err := fetch(own, c, info, err)
	checkOutcome(t, sql, got, err, "n")

	run(t, c, `insert into "t" (s) values ("text")`, "set winnow.quoting=hive")
	info, err = c.Execute(t.Context(), sql+" limit 1")
	got, err = fetch(t.Context(), c, info, err)
	checkOutcome(t, sql, got, err, "n")
}
