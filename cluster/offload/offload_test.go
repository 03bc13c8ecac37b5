package offload

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors/remote/remotetest"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
)

// read asks for one column of type t and returns its values.
func read(t arrow.DataType, a remotetest.Answer) (string, error) {
	f := &remotetest.Engine{Answers: map[string]remotetest.Answer{"SELECT": a}}
	zone, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		return "", err
	}
	e := New(time.Now, Trino(f))
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	n := &logical.Values{Out: []logical.Field{{ID: 7, Name: "c", T: t}}}
	_, scan := e.Prepare(ctx, &Route{Engine: e.list[0], SQL: "SELECT 1"}, n)
	rows, err := e.Read(ctx, scan.(*logical.Scan).Table.Props)
	if err != nil {
		return "", err
	}
	defer rows.Release()
	var out []string
	for rows.Next() {
		for i := range int(rows.Record().NumRows()) {
			text := "NULL"
			if c := rows.Record().Column(0); !c.IsNull(i) {
				text = string(datatype.AppendTextIn(nil, c, i, zone))
			}
			out = append(out, text)
		}
	}
	return strings.Join(out, " | "), rows.Err()
}

// TestTypes: the text of an engine's value becomes the value of winnow's type, or an error.
func TestTypes(t *testing.T) {
	for _, c := range []struct {
		want         string // winnow's type
		there, value string
		text, err    string
	}{
		{want: "bigint", there: "bigint", value: "-9223372036854775808", text: "-9223372036854775808"},
		{want: "tinyint", there: "integer", value: "300", err: "is not a valid tinyint"},
		{want: "int", there: "varchar", value: "1", err: "returns column c as varchar, but the query has int"},
		{want: "int", there: "double", value: "1.5", err: "as double"},
		{want: "int", there: "unknown", value: "NULL", text: "NULL"},
		{want: "void", there: "unknown", value: "NULL", text: "NULL"},
		{want: "void", there: "varchar", value: "x", err: "cannot be cast to void"},
		{want: "double", there: "double", value: "NaN", text: "NaN"},
		{want: "double", there: "double", value: "-Infinity", text: "-Infinity"},
		{want: "float", there: "real", value: "1.5", text: "1.5"},
		{want: "boolean", there: "boolean", value: "false", text: "false"},
		{want: "decimal(10,2)", there: "decimal(10, 2)", value: "-1.50", text: "-1.50"},
		{want: "decimal(10,2)", there: "decimal(12, 3)", value: "1.505", err: "as decimal(12, 3)"},
		{want: "decimal(3,1)", there: "decimal(38, 1)", value: "12345.6", err: "is not a valid decimal(3,1)"},
		{want: "decimal(10,2)", there: "bigint", value: "7", text: "7.00"},
		{want: "string", there: "varchar(7)", value: "Zürich", text: "Zürich"},
		{want: "string", there: "date", value: "2024-01-02", err: "as date"},
		{want: "char(3)", there: "char(3)", value: "a  ", text: "a  "},
		{want: "binary", there: "varbinary", value: "eHk=", text: "xy"},
		{want: "date", there: "date", value: "0001-01-01", text: "0001-01-01"},
		{want: "timestamp", there: "timestamp(6)", value: "2024-01-02 03:04:05.123456", text: "2024-01-02 03:04:05.123456"},
		{want: "timestamp with local time zone", there: "timestamp(3) with time zone", value: "2024-07-02 03:04:05.000 UTC", text: "2024-07-02 05:04:05.0 Europe/Berlin"},
		{want: "array<int>", there: "array(integer)", value: "[1,null]", text: "[1,null]"},
		{want: "array<int>", there: "array(varchar)", value: `["x"]`, err: "cannot be cast"},
		{want: "map<string,decimal(3,1)>", there: "map(varchar, decimal(3,1))", value: `{"a":"1.5"}`, text: `{"a":1.5}`},
		{want: "struct<a:int,b:array<string>>", there: "row(a integer, b array(varchar))", value: `[1,["x","y"]]`, text: `{"a":1,"b":["x","y"]}`},
		{want: "struct<a:int,b:timestamp>", there: "struct<a:int,b:timestamp>", value: `{"a":1,"b":"2024-01-02 03:04:05"}`, text: `{"a":1,"b":"2024-01-02 03:04:05"}`},
	} {
		typ, err := datatype.Parse(c.want)
		if err != nil {
			t.Fatal(err)
		}
		got, err := read(typ, remotetest.Answer{Types: []string{c.there}, Rows: [][]string{{c.value}}, End: io.EOF})
		if c.err == "" && (err != nil || got != c.text) || c.err != "" && !strings.Contains(fmt.Sprint(err), c.err) {
			t.Errorf("%s %q as %s: got %q, %v; want %q %s", c.there, c.value, c.want, got, err, c.text, c.err)
		}
	}
}

// TestCut: rows before an error are not the whole result, even if the error is that of a connection that has ended.
func TestCut(t *testing.T) {
	for _, end := range []error{fmt.Errorf("connection: %w", io.EOF), io.ErrUnexpectedEOF} {
		if _, err := read(datatype.Int, remotetest.Answer{Types: []string{"integer"}, Rows: [][]string{{"1"}}, End: end}); !errors.Is(err, end) {
			t.Errorf("%v gives %v", end, err)
		}
	}
	if _, err := read(datatype.Int, remotetest.Answer{Types: []string{"integer", "integer"}, End: io.EOF}); err == nil {
		t.Error("a second column is no error")
	}
	e := New(time.Now)
	if _, err := e.Read(t.Context(), map[string]string{"question": "another"}); diag.KindOf(err) != diag.Lost {
		t.Errorf("an unknown remote query gives %v", err)
	}
}

const shown = `CREATE TABLE hive.shop.orders (
   n integer COMMENT 'it''s (a) number',
   s varchar,
   r ROW(c varchar, d decimal(10,2)),
   year integer
)
COMMENT 'WITH ('
WITH (
   external_location = 'file:/data/orders',
   format = 'TEXTFILE',
   partitioned_by = ARRAY['year'],
   textfile_field_separator = U&'\0009'
)`

// orders is the table that shown defines.
func orders(t *testing.T) *catalog.Table {
	row, err := datatype.Parse("struct<c:string,d:decimal(10,2)>")
	if err != nil {
		t.Fatal(err)
	}
	return &catalog.Table{
		Database: "shop", Name: "orders", Kind: catalog.External, Location: "/data/orders",
		Columns:   []catalog.Column{{Name: "n", Type: datatype.Int}, {Name: "s", Type: datatype.String}, {Name: "r", Type: row}},
		Partition: []catalog.Column{{Name: "year", Type: datatype.Int}},
		Format: catalog.Format{
			SerDe: "org.apache.hadoop.hive.serde2.lazy.LazySimpleSerDe", InputFormat: "org.apache.hadoop.mapred.TextInputFormat", Props: map[string]string{"field.delim": "\t"},
		},
	}
}

// parts is a catalog that has only partitions of a year.
type parts struct {
	catalog.Source
	years []string
}

func (p *parts) Partitions(_ context.Context, t *catalog.Table, _ catalog.Pruner) (arrow.Record, int, error) {
	text := func(name string) arrow.Field { return arrow.Field{Name: name, Type: datatype.String} }
	b := array.NewRecordBuilder(memory.DefaultAllocator, arrow.NewSchema([]arrow.Field{text("year"), text("location"), text("own")}, nil))
	defer b.Release()
	for _, year := range p.years {
		b.Field(0).(*array.StringBuilder).Append(year)
		b.Field(1).(*array.StringBuilder).Append(t.PartitionLocation([]catalog.Value{{Text: year}}))
		b.Field(2).(*array.StringBuilder).Append("")
	}
	return b.NewRecord(), len(p.years), nil
}

// TestCompare: a table of an engine is the same, or the first difference is reported.
func TestCompare(t *testing.T) {
	for _, c := range []struct{ from, to, want string }{
		{"", "", ""},
		{"file:/data", "file:///data", ""},
		{"/data/orders", "/data/others", "it reads file:/data/others, but winnow reads file:///data/orders"},
		{"n integer", "n bigint", "column n bigint is n integer in winnow"},
		{"   s varchar,\n", "", "column r row(c varchar, d decimal(10, 2)) is s varchar in winnow"},
		{"   year integer", "   year integer,\n   z date", "column z date is not in winnow"},
		{"TEXTFILE", "CSV", "format is 'CSV', and 'TEXTFILE' in winnow"},
		{"0009", "002c", "textfile_field_separator is ',', and '\\t' in winnow"},
		{"   format", "   skip_header_line_count = 1,\n   format", "skip_header_line_count is '1', and '0' in winnow"},
		{"   external_location = 'file:/data/orders',\n", "", ""}, // a managed table: its files show the location
		{"   external_location = 'file:/data/orders',\n", " ", "it reads file:/data/copy/a, but winnow reads file:///data/orders"},
		{"CREATE TABLE", "CREATE VIEW", "cannot parse trino's definition of shop.orders"},
	} {
		text := strings.Replace(shown, c.from, c.to, 1)
		if strings.HasPrefix(c.to, "CREATE VIEW") {
			text = "CREATE VIEW x AS SELECT 1"
		}
		file := "file:/data/orders/year=2023/a"
		if c.to == " " {
			file = "file:/data/copy/a"
		}
		f := &remotetest.Engine{Answers: map[string]remotetest.Answer{
			"SHOW CREATE TABLE ":   {Types: []string{"varchar"}, Rows: [][]string{{text}}, End: io.EOF},
			`SELECT "$path" FROM `: {Types: []string{"varchar"}, Rows: [][]string{{file}}, End: io.EOF},
			"SELECT * FROM ":       {Types: []string{"integer"}, Rows: [][]string{{"2023"}, {"2024"}}, End: io.EOF},
		}}
		e := New(time.Now, Trino(f))
		_, err := e.table(t.Context(), e.list[0], &Query{Source: &parts{years: []string{"2023", "02024"}}}, orders(t))
		if c.want == "" && err != nil || c.want != "" && !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%q for %q: got %v, want %q", c.to, c.from, err, c.want)
		}
	}
}

// TestCompareOnce: what is the same is not asked again for a while, unless the table changes.
func TestCompareOnce(t *testing.T) {
	now := time.Unix(0, 0)
	f := &remotetest.Engine{Answers: map[string]remotetest.Answer{
		"SHOW CREATE TABLE": {Types: []string{"varchar"}, Rows: [][]string{{shown}}, End: io.EOF},
		"SELECT * FROM ":    {Types: []string{"integer"}, Rows: [][]string{{"2024"}}, End: io.EOF},
	}}
	e := New(func() time.Time { return now }, Trino(f))
	source, table := &parts{years: []string{"2024"}}, orders(t)
	for _, step := range []struct {
		do      func()
		queries int
		want    string
	}{
		{func() {}, 2, ""},
		{func() {}, 2, ""},
		{func() { now = now.Add(sameFor) }, 4, ""},
		{func() { source.years = append(source.years, "2025") }, 6, "does not know partition year=2025"},
		{func() {}, 8, "does not know partition year=2025"}, // it may have been added since
		{func() { source.years = []string{} }, 10, "has partition year=2024"},
		{func() { f.Answers = nil }, 11, "trino has no table shop.orders"},
	} {
		step.do()
		_, err := e.table(t.Context(), e.list[0], &Query{Source: source}, table)
		if len(f.Statements) != step.queries || step.want == "" && err != nil || !strings.Contains(fmt.Sprint(err), step.want) {
			t.Errorf("asked %d times and got %v; want %d and %q", len(f.Statements), err, step.queries, step.want)
		}
	}
}

// TestRoute: where a query runs, and why.
func TestRoute(t *testing.T) {
	one := &logical.Values{}
	f := &remotetest.Engine{}
	with, without := New(time.Now, Trino(f)), (*Engines)(nil)
	for _, c := range []struct {
		e    *Engines
		to   string
		own  string
		n    int64
		want string
	}{
		{with, Local, "", 0, "winnow: winnow.engine is local"},
		{with, "trino", "", 0, "trino: winnow.engine is trino"},
		{with, "trino", "sys.nodes", 0, "winnow: sys.nodes exists only in winnow"},
		{with, "spark", "", 0, "CONFIG: the engine spark is not configured"},
		{without, "trino", "", 0, "CONFIG: the engine trino is not configured"},
		{without, Auto, "", 99, "winnow: no other engine is configured"},
		{with, Auto, "", 10, "winnow: it reads 10 bytes, not more than the 10"},
		{with, Auto, "", 11, "trino: it reads 11 bytes, more than the 10"},
		{with, Auto, "the file 'x'", 11, "but the file 'x' cannot be queried in trino"},
	} {
		r, err := c.e.Route(t.Context(), c.to, &Query{Plan: one, Session: &funcs.Session{Zone: time.UTC}, Own: c.own, MaxLocalBytes: 10, Bytes: func() (int64, error) { return c.n, nil }})
		got := fmt.Sprint(err)
		if err == nil {
			got = "winnow: " + r.Why
			if r.Engine != nil {
				got = r.Engine.Name() + ": " + r.Why
			}
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s: got %s, want %s", c.to, got, c.want)
		}
	}
	if len(f.Statements) > 0 {
		t.Errorf("%v was asked", f.Statements)
	}
}

// TestWayOut: only an error of a query that is too large names another engine.
func TestWayOut(t *testing.T) {
	e := New(time.Now, Trino(&remotetest.Engine{}))
	if err := e.WithOffloadHint(op.SpillError(io.ErrShortWrite)); !strings.Contains(fmt.Sprint(err), "--memory") || !strings.Contains(fmt.Sprint(err), "set winnow.engine=trino") || diag.KindOf(err) != diag.Limit {
		t.Errorf("got %v", err)
	}
	for _, err := range []error{nil, io.EOF, diag.Errorf(diag.Limit, "the quota"), diag.Errorf(diag.Denied, "no")} {
		if got := e.WithOffloadHint(err); got != err {
			t.Errorf("%v became %v", err, got)
		}
	}
	if err := (*Engines)(nil).WithOffloadHint(op.SpillError(io.EOF)); !strings.Contains(fmt.Sprint(err), "winnow help engines") {
		t.Errorf("without an engine: %v", err)
	}
}
