package offload

import (
	"io"
	"strings"
	"testing"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors/remote/remotetest"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
)

func TestTableFormatIsOffloaded(t *testing.T) {
	answer := func(rows ...[]string) remotetest.Answer {
		return remotetest.Answer{Types: make([]string, len(rows[0])), Rows: rows, End: io.EOF}
	}
	e := New(time.Now, Trino(&remotetest.Engine{Answers: map[string]remotetest.Answer{
		"DESCRIBE": answer([]string{"id", "integer"}, []string{"r", `row("a" varchar)`}, []string{"s", "array<string>"},
			[]string{"ts", "timestamp(3) with time zone"}, []string{"# Partitioning", ""}, []string{"Part 0", "id"}),
		"SHOW CREATE": answer([]string{"CREATE TABLE delta.d.t (id integer NOT NULL) WITH (location = 's3a://b/t/')"}),
		"SELECT":      answer([]string{"s3a://b/t/a.parquet"}),
	}}))
	table, err := e.Described(t.Context(), Auto, false, &catalog.Table{
		Catalog: "hive", Database: "hive.d", Name: "t", Location: "s3://b/t", Foreign: true,
		Props: map[string]string{"table_type": "delta"},
	})
	if err != nil {
		t.Fatal(err)
	}
	columns := ""
	for _, c := range table.Columns {
		columns += c.Name + " " + datatype.Name(c.Type) + ";"
	}
	if columns != "id int;r struct<a:string>;s array<string>;ts timestamp;" {
		t.Errorf("columns: %s", columns)
	}
	if u, err := e.table(t.Context(), e.list[0], &Query{}, table); err != nil || !strings.Contains(u.from, `CAST("ts"`) {
		t.Errorf("at the same location: %s, %v", u.from, err)
	}
	table.Location = "s3://b/other"
	if _, err := e.table(t.Context(), e.list[0], &Query{}, table); diag.KindOf(err) != diag.Conflict {
		t.Errorf("at another location: %v", err)
	}
}
