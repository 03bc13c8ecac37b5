package offload

import (
	"io"
	"strings"
	"testing"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors/remote/remotetest"
	"github.com/winnowdb/winnow/proto/diag"
)

// athenaShows is what Athena says of the table orders.
const athenaShows = "CREATE EXTERNAL TABLE `shop.orders`(\n  `n` int, \n  `s` string, \n  `r` struct<c:string,d:decimal(10,2)>)\nPARTITIONED BY ( \n  `year` int)\n" +
	"ROW FORMAT SERDE \n  'org.apache.hadoop.hive.serde2.lazy.LazySimpleSerDe' \nWITH SERDEPROPERTIES ( \n  'field.delim'='\\t', \n  'serialization.format'='\\t') \n" +
	"STORED AS INPUTFORMAT \n  'org.apache.hadoop.mapred.TextInputFormat' \nOUTPUTFORMAT \n  'org.apache.hadoop.hive.ql.io.HiveIgnoreKeyTextOutputFormat'\n" +
	"LOCATION\n  's3://b/orders'\nTBLPROPERTIES (\n  'transient_lastDdlTime'='1700000000')"

// workgroup is a fake that is Athena.
type workgroup struct{ *remotetest.Engine }

func (workgroup) Name() string { return "athena" }

// TestAthena: its definitions are compared with winnow's, and its partitions unless it computes them.
func TestAthena(t *testing.T) {
	for _, c := range []struct{ from, to, want string }{
		{"", "", ""},
		{"s3://b/orders", "s3://b/orders/", ""},
		{"SERDE \n  'org.apache.hadoop.hive.serde2.lazy.LazySimpleSerDe' \nWITH SERDEPROPERTIES ( \n  'field.delim'='\\t', \n  'serialization.format'='\\t')", "DELIMITED \n  FIELDS TERMINATED BY '\\t'", ""},
		{"`n` int", "`n` bigint", "column n bigint is n int in winnow"},
		{"'transient_lastDdlTime'='1700000000'", "'skip.header.line.count'='1'", "skip.header.line.count is '1', and '0' in winnow"},
		{"'transient_lastDdlTime'='1700000000'", "'projection.year.type'='integer'", "projection.year.type is 'integer'"},
	} {
		lines := [][]string{}
		for line := range strings.SplitSeq(strings.Replace(athenaShows, c.from, c.to, 1), "\n") {
			lines = append(lines, []string{line})
		}
		f := &remotetest.Engine{Answers: map[string]remotetest.Answer{
			"SHOW CREATE TABLE `shop`.`orders`": {Types: []string{"string"}, Rows: lines, End: io.EOF},
			"SHOW PARTITIONS `shop`.`orders`":   {Types: []string{"string"}, Rows: [][]string{{"year=2023"}}, End: io.EOF},
		}}
		e := New(time.Now, Athena(workgroup{f}))
		table := orders(t)
		table.Location, table.Catalog, table.Database = "s3://b/orders", "hive", "hive.shop"
		_, err := e.table(t.Context(), e.list[0], &Query{Source: &parts{years: []string{"2023"}}}, table)
		if c.want == "" && err != nil || c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%q for %q: got %v, want %q", c.to, c.from, err, c.want)
		}
		table.Props = map[string]string{"projection.enabled": "true"}
		if c.from == "" {
			if _, err := e.table(t.Context(), e.list[0], &Query{Source: &parts{}}, table); diag.KindOf(err) != diag.Conflict || !strings.Contains(err.Error(), "projection.enabled") {
				t.Errorf("only winnow computes partitions: %v", err)
			}
		}
	}
	if name := Athena(&remotetest.Engine{}).Tables.Name(&catalog.Table{Catalog: "hive", Database: "hive.shop", Name: "orders"}); name != `"shop"."orders"` {
		t.Errorf("it is called %s", name)
	}
}

// TestSameGlue: Athena is not asked for a definition that comes from its own catalog.
func TestSameGlue(t *testing.T) {
	for glue, queries := range map[string]bool{"glue://eu-central-1": false, "glue://us-east-1": true, "glue://123456789012@eu-central-1": true, "": true} {
		x := Athena(workgroup{&remotetest.Engine{}}) // it fails each statement
		x.Glue = "glue://eu-central-1"
		table := orders(t)
		table.Location, table.Catalog, table.Database, table.Glue = "s3://b/orders", "hive", "hive.shop", glue
		if _, err := New(time.Now, x).table(t.Context(), x, &Query{Source: &parts{}}, table); (err != nil) != queries {
			t.Errorf("a table of %q: %v", glue, err)
		}
	}
}
