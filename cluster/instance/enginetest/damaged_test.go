package enginetest_test

import (
	"bytes"
	"compress/gzip"
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/proto/diag"
)

// final are queries of the damaged table g and the intact table t that can return no row before all of g has been read.
const final = `select count(*) from g
select count(*), sum(n) from g where n < 0
select n % 3, count(*) from g group by n % 3 grouping sets ((n % 3), ())
select n from g order by n desc limit 3
select distinct s from g
select sum(n) over () from g limit 1
select n, row_number() over (order by n) from g
select n from (select n, row_number() over (partition by n % 3 order by n) r from g) x where r = 1
select (select count(*) from g)
select (select max(n) from g) + n from t
select n from t where n not in (select n + 90000 from g)
select n from t where n in (select n from g)
select n from t where not exists (select 1 from g where g.n = t.n + 90000)
select n from t except select n + 90000 from g
select n from t intersect select n from g
select n from t union select n from g
select count(*) from t union all select count(*) from g
select t.n, g.s from t left join g on t.n = g.n + 90000
select t.n from t full join g on t.n = g.n where g.n is null
select count(*) from t where n not in (select n from g)
select max(n) from g having max(n) is null
explain analyze select count(*) from g`

// TestDamagedFileGivesNoRow: a query that needs all rows of a damaged file returns only the error, whatever the number of
// tasks and the memory.
func TestDamagedFileGivesNoRow(t *testing.T) {
	dir := t.TempDir()
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	for i := range 20_000 {
		fmt.Fprintf(z, "%d,row %d\n", i, i*7919%1000003)
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	whole := "1,a\n2,b\n"
	enginetest.Write(t, dir, txtar.File{Name: "g/a", Data: []byte(whole)})
	enginetest.Write(t, dir, txtar.File{Name: "g/cut.gz", Data: packed.Bytes()[:packed.Len()*3/4]})
	enginetest.Write(t, dir, txtar.File{Name: "g/z", Data: []byte(whole)})
	enginetest.Write(t, dir, txtar.File{Name: "t/a", Data: []byte("1\n2\n3\n4\n")})
	for _, f := range []instance.Config{{Slots: 1}, {Slots: 3, Memory: "100KiB"}} {
		f.Warehouse, f.TimeZone = filepath.Join(dir, "warehouse"), "UTC"
		e := enginetest.Open(t, f, instance.Cluster{})
		conn := e.Connect()
		enginetest.SortedRows(t, conn, "create external table if not exists g (n int, s string) row format delimited fields terminated by ',' location '"+dir+"/g'")
		enginetest.SortedRows(t, conn, "create external table if not exists t (n int) location '"+dir+"/t'")
		for sql := range strings.Lines(final) {
			res, err := conn.Query(context.Background(), sql)
			if err == nil {
				_, err = res.Next(context.Background())
				res.Close()
			}
			if diag.KindOf(err) != diag.BadFile || !strings.Contains(err.Error(), "cut.gz") {
				t.Errorf("%d tasks: %s gave %v first", f.Slots, strings.TrimSpace(sql), err)
			}
		}
	}
}
