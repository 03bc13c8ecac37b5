package tabletest_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/proto/warning"
)

// among returns a file of 3 MB or so with one odd line where no sample sees it.
func among(head, usual, odd string) string {
	n := 1 << 20 / len(usual)
	return head + strings.Repeat(usual, n) + odd + strings.Repeat(usual, 2*n)
}

var oddFiles = map[string]string{
	"amounts.csv":  "id,amt\n1,\"$1,200.50\"\n2,TBD\n3,$9.00\n4,$30.00\n",
	"ms.csv":       "id,ms\n1,120\n2,980\n3,timeout\n4,99\n",
	"ms.json":      `{"ms":99,"r":{"ms":99}}` + "\n" + `{"ms":980,"r":{"ms":980}}` + "\n" + `{"ms":"timeout","r":{"ms":"x"}}`,
	"ms.log":       "level=info ms=99\nlevel=info ms=980\nlevel=warn ms=timeout\nlevel=info ms=7\n",
	"late.csv":     among("id,ms\n1,980\n", "1234,99\n", "3,timeout\n"),
	"days.csv":     "id,sent\n1,17.05.2024\n2,open\n3,28.01.2024\n4,03.06.2024\n",
	"zips.csv":     "id,zip\n1,01234\n2,20095\n3,9000\n",
	"wide.csv":     among("k,v\nx,5\n", "other,2\n", "y,2.5\n"),
	"flat.json":    among("", `{"a":1}`+"\n", `{"a":1}{"a":1} {"a":1}`+"\n"),
	"lists.json":   among("", `{"a":[{},{ } ]}`+"\n", `{"a":[]}, {"a":[]}`+"\n"),
	"pretty.json":  among(strings.Repeat("{}\n", 100), `{"a":1}`+"\n", "{\n\"a\":1\n}\n"),
	"totals/a.csv": "id,n\n1,3\n2,4\nTotal,7\n",
	"totals/b.csv": "id,n\r\n1,3\r\n2,4\r\n\r\nTotal,7",
	"totals/c.csv": "id,n\n1,3\n2,4\n",
	"long.csv":     among("item,n\n", "total,1\n", "") + "Total,393216\n",
	"metrics.csv":  "item,n\nused,3\nfree,4\ntotal,9\n",
	"clean.csv":    "name,city,paid\nAnn,Oslo,yes\nBernd,Rome,no\n",
	"titled.csv":   "Stock in May\n\nitem,n\ntea,3\n,\nmilk,4\n",
	"kinds/a.csv":  "item,n\ntea,3\nmilk,4\n",
	"kinds/b.json": `{"a":1}`,
	"paths/a":      "C:\\temp,1\n\"a\\\"b\",2\n",
	"paths2/a":     "C:\\temp;1\nb;2\n",
	"lacking/a":    among("s,t\n", "a,Rome\n", ""),
	"lacking/b":    "bob,Paris\nc,Oslo\n",
	"bare/a":       "tea,1\nmilk,2\n\n",
	"framed/a":     "what,p99\ntea,1\nmilk,2\nend\n\n",
}

// TestDataIsTheSameForEveryQuery: neither the query nor the sample nor a cache decides what the rows are, and whatever
// is left out has a warning.
func TestDataIsTheSameForEveryQuery(t *testing.T) {
	dir := t.TempDir()
	for name, text := range oddFiles {
		enginetest.Write(t, dir, txtar.File{Name: "d/" + name, Data: []byte(text)})
	}
	flags := enginetest.Config(dir)
	flags.Cache = instance.CacheConfig{Dir: dir + "/cache", Bytes: "64MiB"}
	conn := enginetest.ConnectTo(t, enginetest.Open(t, flags, instance.Cluster{}))
	placed := strings.NewReplacer("@", dir+"/d/").Replace
	const csv = " (s string, n int) row format serde 'csv' location "
	const framed = " tblproperties ('skip.header.line.count'='1', 'skip.footer.line.count'='1', 'skip.blank.lines'='true')"
	for _, table := range []string{
		"ms like file '@ms.csv'",
		"stored (amt decimal(6,2)) location '@stored'",
		"paths" + csv + "'@paths'",
		"detected" + csv + "'@paths*' tblproperties ('winnow.detect'='delimiter')",
		"lacking (s string, t string) row format serde 'csv' location '@lacking'" +
			" tblproperties ('skip.header.line.count'='1')",
		"bare" + csv + "'@bare'" + framed,
		"framed" + csv + "'@framed'" + framed,
		"objects (ms string) row format serde 'json' location '@ms.json' tblproperties ('skip.header.line.count'='1')",
	} {
		enginetest.SortedRows(t, conn, placed("create external table "+table))
	}
	enginetest.SortedRows(t, conn, "set winnow.split.bytes=1000000")
	enginetest.SortedRows(t, conn, placed("insert into stored select amt from '@amounts.csv'"))
	const words = "BAD_VALUES UNSURE"
	for _, c := range []struct{ sql, rows, codes string }{
		{"select sum(amt), max(amt), min(amt) from '@amounts.csv'", "1239.5 1200.5 9.0", words},
		{"select sum(amt) from '@amounts.csv' where amt <> 'TBD'", "1239.5", "UNSURE"},
		{"select amt, try_cast(amt as decimal(6,2)) from '@amounts.csv' order by 1 desc", "$1,200.50 1200.50 $30.00 30.00 $9.00 9.00 TBD NULL", "UNSURE"},
		{"select id from '@amounts.csv' where amt = (select max(amt) from '@amounts.csv')", "1", words},
		{"select max(ms) from '@ms.csv'", "980", words},
		{"select max(ms) from '@late.csv'", "980.0", words},
		{"select max(ms) from '@ms.log'", "980", words},
		{"select max(ms), max(r.ms) from '@ms.json'", "980 980", words},
		{"select max(ms) from read_csv('@ms.csv', types => 'ms string')", "timeout", ""},
		{"with w as (select distinct ms as m from ms) select max(m) from w", "980", "BAD_VALUES"},
		{"select ms, count(*) from ms group by ms order by ms limit 2", "99 1 120 1", ""},
		{"select rank() over (order by ms), max(ms) over () from ms order by id limit 1", "2 980", "BAD_VALUES"},
		{"select max(sent), max(month(sent)), max(date_format(sent, 'y')) from '@days.csv' where sent <> 'open'", "2024-06-03 6 2024", "UNSURE"},
		{"select sum(amt) from stored", "1239.50", ""},
		{"select max(zip) from '@zips.csv'", "9000", ""},
		{"select v from '@wide.csv' where k = 'x'", "5", ""},
		{"select count(*) from '@flat.json'", "393219", ""},
		{"select count(*) from '@lists.json'", "196610", ""},
		{"select count(*) from '@pretty.json'", "393317", ""},
		{"select sum(n), sum(id), count(*) from '@totals'", "21 9 6", "SKIPPED_TOTAL"},
		{"select sum(n) from '@long.csv'", "393216", "SKIPPED_TOTAL"},
		{"select count(*) from '@long.csv'", "393216", "SKIPPED_TOTAL"},
		{"select sum(n) from '@metrics.csv'", "16", "TOTAL_ROW"},
		{"select count(*) from '@clean.csv'", "2", ""},
		{"select count(*) from '@titled.csv'", "2", "EMPTY_ROWS SKIPPED_LINES"},
		{"select count(*) from '@kinds'", "2", "OTHER_KINDS"},
		{"select s from paths where n = '1'", "C:temp", "LOST_ESCAPES"},
		{"select s from paths where n = '2'", `a"b`, ""},
		{"select s from detected where n = '1'", "C:temp C:temp", "LOST_ESCAPES"},
		{"select count(*) from bare", "0", "ROW_AS_FOOTER ROW_AS_HEADER"},
		{"select max(s) from lacking", "c", "ROW_AS_HEADER"},
		{"select min(s) from lacking", "a", "ROW_AS_HEADER"},
		{"select count(s) from lacking where s > 'b'", "1", "ROW_AS_HEADER"},
		{"select count(s) from lacking where s = 'bob'", "0", "ROW_AS_HEADER"},
		{"select count(*) from framed", "2", ""},
		{"select count(*) from objects", "2", "ROW_AS_HEADER"},
		{"select from_unixtime(unix_timestamp('05.01.75', 'dd.MM.yy'), 'y')", "2075", "TWO_DIGIT_YEAR"},
		{"select year(date_parse('05.01.75', '%d.%m.%y')), year(to_date('2075', 'yyyy'))", "1975 2075", ""},
	} {
		for run := range 3 {
			sql := placed(c.sql)
			if !strings.Contains(sql, "limit") { // each run misses the cache of results
				sql += fmt.Sprint(" limit ", 100+run)
			}
			rows, summary, err := enginetest.Rows(conn, sql)
			var codes []string
			for _, w := range summary.Stats.WarningList() {
				if w.Code != warning.Inferred {
					codes = append(codes, string(w.Code))
				}
			}
			slices.Sort(codes)
			rows = strings.Join(strings.Fields(strings.ReplaceAll(rows, "|", " ")), " ")
			if err != nil || rows != c.rows || strings.Join(slices.Compact(codes), " ") != c.codes {
				t.Errorf("%s, run %d: %q %v %v, want %q %s", c.sql, run, rows, codes, err, c.rows, c.codes)
				break
			}
		}
	}
}
