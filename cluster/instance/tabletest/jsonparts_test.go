package tabletest_test

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
)

func randomObject(r *rand.Rand, depth int) string {
	var members []string
	keys := []string{"a", "b", "Key", "x.y"}
	for _, i := range r.Perm(len(keys))[r.IntN(3):] {
		key := keys[i]
		value := []string{"1", "2.50", `"x\/\"y"`, "null", `"{\"a\":7}"`, "[]"}[r.IntN(6)]
		switch n := r.IntN(100); {
		case n < 3:
			key = []string{"a", "A", "key", `\u0061`}[r.IntN(4)]
		case n < 4:
			value = []string{"01", "NaN", "1e", "}"}[r.IntN(4)]
		case n < 50 && depth > 0:
			value = randomObject(r, depth-1)
		case n < 60 && depth > 0:
			value = "[" + randomObject(r, depth-1) + "]"
		}
		members = append(members, `"`+key+`"`+[]string{":", " : "}[r.IntN(2)]+value)
	}
	return "{" + strings.Join(members, ",") + "}"
}

// TestPartsOfJSON: a scan that reads only the used parts of values gives the same results as one that reads all.
func TestPartsOfJSON(t *testing.T) {
	r, dir := rand.New(rand.NewPCG(1, 2)), t.TempDir()
	var text []byte
	for id := range 1000 {
		text = fmt.Appendf(text, `{"id":%d,"s":%s,"m":%s,"t":{"s":%s,"m":%s},"l":[%s,null]}`+"\n", id,
			randomObject(r, 2), randomObject(r, 0), randomObject(r, 1), randomObject(r, 0), randomObject(r, 1))
	}
	enginetest.Write(t, dir, txtar.File{Name: "t/a.json", Data: text})
	conn := enginetest.Connect(t, dir)
	tables := []string{"json", "openx"}
	for _, serde := range tables {
		enginetest.SortedRows(t, conn, fmt.Sprintf(`create external table t_%s (id int, s string, m map<string,string>,
			t struct<s:string,m:map<string,string>>, l array<struct<a:string,b:struct<a:string,b:string>,key:string>>)
			row format serde '%[1]s' location '%s/t'`, serde, dir))
	}
	enginetest.SortedRows(t, conn, "create table t_parquet stored as parquet as select * from t_json")
	for _, c := range []struct{ dialect, query string }{
		{"hive", "get_json_object(s, '$.a.b'), get_json_object(s, '$.Key[0].a'), get_json_object(s, '$.key') from %s"},
		{"hive", "get_json_object(t.s, '$.a'), get_json_object(t.s, '$.a.b'), t.m['x.y'], t.m['x'] from %s"},
		{"hive", "y from %s lateral view json_tuple(s, 'b') u as x lateral view json_tuple(x, 'a') v as y"},
		{"hive", "l.key, l[0].b.a, m['Key'], m['key'], t.m['Key'] from %s"},
		{"hive", "e.b.b from %s lateral view outer posexplode(l) u as n, e where e.a <> '1'"},
		{"hive", "x[0].a from (select id, l as x from %s order by id desc limit 500) u"},
		{"athena", `json_extract_scalar(s, '$.a.a'), json_extract(s, '$["x.y"].b'), element_at(m, 'a') from %s`},
		{"athena", "json_query(s, 'lax $.a.b'), json_value(t.s, 'strict $.b'), m['x.y'] from %s"},
		{"athena", "y.a, json_extract(z, '$.a') from %s cross join unnest(l) u(x, y, z)"},
	} {
		enginetest.SortedRows(t, conn, "set winnow.dialect="+c.dialect)
		for _, table := range append(tables, "parquet") {
			query := "select id, " + fmt.Sprintf(c.query, "t_"+table)
			enginetest.SortedRows(t, conn, "set winnow.rules.off=prunefields,mapentries")
			want := enginetest.SortedRows(t, conn, query)
			enginetest.SortedRows(t, conn, "reset winnow.rules.off")
			if got := enginetest.SortedRows(t, conn, query); len(got) == 0 || !reflect.DeepEqual(got, want) {
				t.Errorf("%s: the rows differ", query)
			}
		}
	}
}
