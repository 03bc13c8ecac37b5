package tabletest_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/cluster/statement/coord"
)

// The files of a changing folder: the sample has the first, and not the second.
const sampledFile, unsampledFile, changingFiles = 0, 1, 10

// changing is a folder in which one file differs, with the table t over it.
type changing struct {
	*testing.T
	conn *coord.Conn
	path string // in quotes
}

func newChanging(t *testing.T, ending, usual, odd string, at int) changing {
	dir := t.TempDir()
	write := func(withOdd bool) {
		for i := range changingFiles {
			text := usual
			if i == at && withOdd {
				text = odd
			}
			enginetest.Write(t, dir, txtar.File{Name: fmt.Sprintf("logs/part-%d.%s", i, ending), Data: []byte(text)})
		}
	}
	write(at != unsampledFile) // a stored table samples all of so few files
	c := changing{t, enginetest.Connect(t, dir), "'" + dir + "/logs'"}
	c.expect("create table t like file "+c.path, "")
	write(true)
	return c
}

func (c changing) expect(sql, want string) {
	c.Helper()
	if got, _, err := enginetest.Rows(c.conn, sql); err != nil || strings.TrimSpace(got) != want {
		c.Errorf("%s: got %q, %v; want %q", sql, got, err, want)
	}
}

// expectBoth runs a query with the path and with the table in the place of $T.
func (c changing) expectBoth(sql, want string) {
	c.Helper()
	c.expect(strings.ReplaceAll(sql, "$T", c.path), want)
	c.expect(strings.ReplaceAll(sql, "$T", "t"), want)
}

// expectWarning runs a query that must give a warning with the text.
func (c changing) expectWarning(sql, text string) {
	c.Helper()
	_, sum, err := enginetest.Rows(c.conn, sql)
	if got := fmt.Sprint(sum.Stats.GetWarnings()); err != nil || !strings.Contains(got, text) {
		c.Errorf("%s: got %s, %v; want %q", sql, got, err, text)
	}
}

// mend runs what doctor prints, after which it must find nothing.
func (c changing) mend() {
	c.Helper()
	for round := range 2 {
		found, err := c.conn.Browser().Doctor(c.Context(), "t")
		if err != nil || (len(found) > 0) != (round == 0) {
			c.Fatalf("round %d: doctor finds %v, %v", round, found, err)
		}
		for _, f := range found {
			c.expect(f.Mend, "")
		}
	}
}

const objects = `{"id":1,"err":{"type":"A","code":9,"fatal":true,"v":"1.1","at":{"bucketName":"b"}},"items":[{"n":9}]}
{"id":2,"err":{"type":"B","code":80,"fatal":false,"v":"1.10"},"items":[{"n":10},{"n":700}]}
`

func TestPathsWhateverWasSampled(t *testing.T) {
	others := map[string]string{
		"string": `"timeout","items":"none"`, "number": `7,"items":7`, "null": `null,"items":null`,
		"empty": `{},"items":[]`, "struct": `{"other":1},"items":[]`, "array": `[1],"items":[1]`,
	}
	for kind, values := range others {
		for _, at := range []int{sampledFile, unsampledFile} {
			t.Run(fmt.Sprint(kind, at), func(t *testing.T) {
				c := newChanging(t, "json", `{"id":0,"err":`+values+"}\n", objects, at)
				c.expectBoth("select max(err.code), max(err.type), count(distinct err.v) from $T", "80 | B | 2")
				c.expectBoth("select err.at.bucketname from $T where err.fatal and err.code < 10", "b")
				c.expectBoth("select max(err['code']), max(items[0].n) from $T", "80 | 10")
				c.expectBoth("select max(get_json_object(err, '$.at.bucketName')), min(err.code) from $T", "b | 9")
				c.expectBoth("select max(v) from $T lateral view json_tuple(err, 'type') j as v", "B")
				c.expectBoth("select max(x.n) from $T lateral view explode(items) e as x where size(items) = 2", "700")
				c.expectBoth("with q as (select err e from $T) select e.code from q order by 1 desc nulls last limit 1", "80")
				c.expect("set winnow.dialect=athena", "")
				c.expectBoth("select max(json_extract_scalar(err.at, '$.bucketName')) from $T", "b")
				c.expectBoth("select max(x.n) from $T cross join unnest(items) u(x)", "700")
				c.expectBoth("select id from $T where any_match(items, x -> x.n = 700)", "2")
			})
		}
	}
}

func TestStringAmongObjects(t *testing.T) {
	for _, at := range []int{sampledFile, unsampledFile} {
		c := newChanging(t, "json", objects, `{"id":3,"err":"timeout","items":[]}`+"\n", at)
		c.expect("create view v as select id, err from t", "")
		c.expect("set winnow.strict=true", "")
		c.expectBoth("select count(err.type), sum(err.code) from $T", "18 | 801")
		c.expectBoth("select id from $T where err = 'timeout'", "3")
		c.expectBoth("select max(coalesce(err.type, err)) from $T", "timeout")
		c.expect("select count(get_json_object(err, '$.type')) from v", "18")
	}
}

func TestStructsAsText(t *testing.T) {
	const trail = `{"Records":[{"eventName":"Get","requestParameters":{"%s":"b"}}]}` + "\n"
	c := newChanging(t, "json", fmt.Sprintf(trail, "key"), fmt.Sprintf(trail, "bucketName"), unsampledFile)
	c.expectBoth("select count(json_extract_scalar(requestparameters, '$.bucketName')) from $T", "1")

	const record = `{"o":{"timestamp":1714557600,"p":1,"P":2}}` + "\n"
	c = newChanging(t, "json", record, record, sampledFile)
	c.expectBoth("select distinct `$time`, o.p, o.p_2, o['P'] from $T", "2024-05-01 10:00:00 | 1 | 2 | 2")
}

func TestFractionInJSONText(t *testing.T) {
	c := newChanging(t, "json", `{"e":"x"}`+"\n"+`{"e":{"ms":1}}`+"\n", `{"e":{"ms":0.5}}`+"\n", unsampledFile)
	c.expect("select sum(e.ms) from "+c.path, "9.5")
	c.expect("set winnow.dialect=athena", "")
	c.expectBoth("select min(e.ms / 2.0) from $T", "0.25")

	c = newChanging(t, "json", `{"e":{"ms":1}}`+"\n", `{"e":{"ms":1.5}}`+"\n", unsampledFile)
	c.expect("select e from t where get_json_object(e, '$.ms') = '1.5'", `{"ms":null}`)
	c.mend()
	c.expect("select sum(e.ms) from t", "10.5")
}

func TestColumnEmptyInSample(t *testing.T) {
	for ending, texts := range map[string][2]string{
		"csv":  {"id,refund\n1,\n2,\n", "id,refund\n1,9\n2,700\n"},
		"json": {`{"id":1,"refund":null}` + "\n", `{"id":1,"refund":9}` + "\n" + `{"id":2,"refund":700}` + "\n"},
		"log":  {"id=1 shop=a refund=\nid=2 shop=b refund=\n", "id=1 shop=a refund=9\nid=2 shop=b refund=700\n"},
	} {
		c := newChanging(t, ending, texts[0], texts[1], unsampledFile)
		c.expect("select count(refund), sum(refund) from "+c.path, "2 | 709")
		c.expect("select refund from "+c.path+" where refund > '80'", "700")
		c.expectBoth("select max(refund) from $T", "700")
		c.mend()
		c.expect("select count(refund), sum(refund) from t", "2 | 709")
	}
}

// TestValueAfterRows: unlike other misfits, the first value of a column cannot fail a query that has sent rows.
func TestValueAfterRows(t *testing.T) {
	const files, odd = 100, 95 // each gives a row of 1 MiB
	dir := t.TempDir()
	for i := range files {
		text := "n,v,s\n2,,a\n"
		if i == odd {
			text = "n,v,s\n2,7,a\n"
		}
		enginetest.Write(t, dir, txtar.File{Name: fmt.Sprintf("t/%03d.csv", i), Data: []byte(text)})
	}
	conn := enginetest.Connect(t, dir)
	enginetest.SortedRows(t, conn, "set winnow.split.bytes=11")
	rows, _, err := enginetest.Rows(conn, "select v, repeat(s, 1048576) from '"+dir+"/t'")
	if n := strings.Count(rows, "|"); err != nil || n != files || !strings.Contains(rows, "7") {
		t.Errorf("%d rows, error %v", n, err)
	}
}

func TestWordOutsideSample(t *testing.T) {
	c := newChanging(t, "csv", "id,ms\n1,5\n2,7\n", "id,ms\n3,timeout\n4,8\n", unsampledFile)
	c.expectBoth("select count(*) from $T where ms <> 'timeout' and id > 1", "10")
	c.expectBoth("select count(*) from $T where ms not in ('nowhere', '5')", "11")
	c.expectBoth("select count(*), sum(id) from $T where id <> 'nowhere'", "20 | 34")
	c.expectBoth("select count(*) from $T where ms is distinct from 'timeout'", "19")
	c.expectBoth("select id from $T where ms = 'timeout'", "3")
}

func TestFootersOutsideSample(t *testing.T) {
	dir := t.TempDir()
	conn := enginetest.Connect(t, dir)
	parquet := func(name, columns string) string {
		at := filepath.Join(dir, name)
		enginetest.SortedRows(t, conn, "copy (select "+columns+") to '"+at+"'")
		b, err := os.ReadFile(at)
		if err != nil {
			t.Fatal(err)
		}
		return string(b)
	}
	usual := parquet("a.parquet", "1 id, 1 n, named_struct('a', 'x', 'l', array(named_struct('p', 1))) req")
	odd := parquet("b.parquet", "2 id, 5000000000 n, named_struct('l', array(named_struct('q', 2)), 'b', 4) req, 'z' late")
	const req = `{"a":null,"l":[{"p":null,"q":2}],"b":4}`
	c := newChanging(t, "parquet", usual, odd, unsampledFile)
	c.expect("select * from "+c.path+" where id = 2", "2 | 5000000000 | "+req+" | z")
	c.expect("select req from "+c.path+" where id = 2", req)
	c.expect("select sum(req.b) from "+c.path, "4")
	c.expect("select id from "+c.path+" where n > 4000000000", "2")
	c.expect("select max(late) from "+c.path, "z")
	c.expect("select max(n) from "+c.path, "5000000000")
	c.mend()
	c.expect("select req, late from t where id = 2", req+" | z")

	usual, odd = parquet("c.parquet", "named_struct('a', 1) s"), parquet("d.parquet", "named_struct('a', 1.5d) s")
	c = newChanging(t, "parquet", usual, odd, unsampledFile)
	c.mend()
	c.expect("select sum(s.a) from t", "10.5")
}

func TestTextUseLeavesOtherUses(t *testing.T) {
	const record = `{"id":1,"o":{"aB":9,"p":1,"P":"x","in":{"kK":true}},"tags":[10,9],"items":[{"N":2}]}` + "\n"
	const asText = " where get_json_object(o, '$.aB') = '9' and json_array_length(tags) > json_array_length(items)" +
		" and id <> 'none'"
	c := newChanging(t, "json", record, record, sampledFile)
	c.expect("set winnow.strict=true", "")
	for _, uses := range []string{
		"*", "o.*", "typeof(id), typeof(o), typeof(o.ab), typeof(tags[0]), typeof(items[0].n)", "o.p_2, items.n",
		"sort_array(tags)", "json_format(o), o.`in`", "transform(items, x -> x.n + 1)",
	} {
		want := enginetest.SortedRows(t, c.conn, "select distinct "+uses+" from t")
		c.expectBoth("select distinct "+uses+" from $T"+asText, strings.TrimSpace(want))
		c.expectBoth("select distinct "+uses+" from (select * from $T) q"+asText, strings.TrimSpace(want))
	}
	c.expectBoth("select tags, json_array_length(tags), typeof(tags) from $T group by tags", "[10,9] | 2 | array<bigint>")
	c.expectBoth("select distinct x, get_json_object(x, '$.N') from $T lateral view explode(items) e as x", `{"n":2} | 2`)
	c.expectBoth("select distinct v from (select coalesce(items, 'none') v from $T) q", `[{"N":2}]`)
	c.expect("create table stored as select * from t"+asText, "")
	c.expect("select distinct typeof(tags) from stored", "array<bigint>")
	c.expect("set winnow.dialect=athena", "")
	c.expectBoth("select distinct reverse(tags), tags || tags, json_array_length(tags) from $T", "[9,10] | [10,9,10,9] | 2")
}

func TestRestoredTypeIsCorrected(t *testing.T) {
	c := newChanging(t, "json", `{"o":{"a":1}}`+"\n", `{"o":{"a":2,"B":3}}`+"\n", unsampledFile)
	const where = " where get_json_object(o, '$.a') = '2'"
	c.expect("select o from "+c.path+where, `{"a":2,"b":3}`)
	c.expectWarning("select o from t"+where, "keys that its type lacks")
	c.expect("select distinct o, o.b from t"+where, `{"a":2} | 3`)
	c.expectWarning("select o.kind from t", `no field "kind"`)
}

func TestScalarAmongArrays(t *testing.T) {
	for _, at := range []int{sampledFile, unsampledFile} {
		c := newChanging(t, "json", `{"id":1,"s":["x","y"],"n":[10,9]}`+"\n", `{"id":2,"s":"x","n":"none"}`+"\n", at)
		c.expect("select sort_array(n) from "+c.path+" order by id limit 1", "[9,10]")
		for _, use := range []string{"explode(s)", "array_contains(s, 'x')", "size(s)"} {
			c.expectWarning("select "+use+" from "+c.path, "values of s")
			c.expectWarning("select "+use+" from t", "values")
		}
		c.expect("set winnow.dialect=athena", "")
		c.expectBoth("select concat_ws(',', s), s || array['z'], reverse(s), s[1] from $T order by id limit 1",
			`x,y | ["x","y","z"] | ["y","x"] | x`)
	}
}

func TestEmptyColumnUsedAsText(t *testing.T) {
	c := newChanging(t, "csv", "id,zip,day,n\n1,,,\n", "id,zip,day,n\n2,12345,31.12.2024,7\n", unsampledFile)
	c.expectBoth("select day, n from $T where substr(day, 7, 4) = '2024'", "31.12.2024 | 7")
	c.expectBoth("select id from $T where day = '31.12.2024'", "2")
	c.expectBoth("select count(*) from $T where zip = ''", "9")
	c.expectBoth("select count(*) from $T where length(zip) = 0", "9")
	c.expect("select max(year(day)), typeof(max(abs(n))), max(length(zip)) from "+c.path, "2024 | bigint | 5")
	c.expect("select id from "+c.path+" where day = '2024-12-31'", "2")

	c = newChanging(t, "json", `{"id":1,"v":null}`+"\n", `{"id":2,"v":"2024-05-01T10:00:00Z"}`+"\n", unsampledFile)
	c.expectBoth("select v from $T where v like '2024-05-01T%'", "2024-05-01T10:00:00Z")
}

func TestLaterValuesInStoredTable(t *testing.T) {
	dir := t.TempDir()
	c := changing{T: t, conn: enginetest.Connect(t, dir)}
	enginetest.Write(t, dir, txtar.File{Name: "t/a.json", Data: []byte(`{"n":null,"o":{"a":1}}` + "\n")})
	c.expect("create table t like file '"+dir+"/t'", "")
	enginetest.Write(t, dir, txtar.File{Name: "t/b.json", Data: []byte(`{"n":9,"o":{"a":1.5}}` + "\n" + `{"n":100}` + "\n")})
	c.expect("select max(n) from t", "100")
	c.mend()
	c.expect("select sum(n), sum(o.a) from t", "109 | 2.5")
}

func TestDoctorAddsFields(t *testing.T) {
	const docker = `{"log":%q,"stream":"stdout","time":"2024-05-01T10:00:00Z"}` + "\n"
	const usual, odd = `{"id":1,"o":{"a":1}}` + "\n", `{"id":2,"o":{"a":1,"user-id":5},"paid_on":"31.12.2024"}` + "\n"
	for _, f := range []struct{ ending, usual, odd, want string }{
		{"json", usual, odd, `{"a":1,"user-id":5}`},
		{"log", fmt.Sprintf(docker, usual), fmt.Sprintf(docker, odd), `{"a":1,"user-id":5}`},
		{"csv", "id,o\n1,a\n", "id,Paid On,o\n2,31.12.2024,b\n", "b"},
		{"log", "id=1 o=a p=b\n", "id=2 o=b p=b paid_on=2024-12-31\n", "b"},
	} {
		c := newChanging(t, f.ending, f.usual, f.usual, unsampledFile)
		enginetest.Write(t, strings.Trim(c.path, "'"), txtar.File{Name: "part-10." + f.ending, Data: []byte(f.odd)})
		c.mend()
		c.expect("select o, paid_on from t where id = 2", f.want+" | 2024-12-31")
	}
}

func TestUsualShape(t *testing.T) {
	const usual = `{"items":[{"sku":"x","n":9}],"tags":["a","b"],"err":{"type":"A","code":404}}` + "\n"
	for _, at := range []int{sampledFile, unsampledFile} {
		c := newChanging(t, "json", usual+usual, `{"items":{"sku":"z"},"tags":"a","err":"timeout"}`+"\n", at)
		c.expectBoth("select count(items.sku), count_if(array_contains(items.sku, 'x')) from $T", "18 | 18")
		c.expectBoth("select max(items.n) from $T", "[9]")
		c.expectWarning("select items.sku from "+c.path, "values of items")
		c.expectBoth("select count(*) from $T where tags = array('a', 'b')", "18")
		c.expectBoth("select count(*) from $T where tags in (array('a', 'b'), array('c')) or tags = 'a'", "19")
		c.expectBoth("select count(get_json_object(to_json(err), '$.type')) from $T", "18")
		c.expect("set winnow.dialect=athena", "")
		c.expectBoth("select max(cast(tags as array(varchar))[2]), max(err.code / 100) from $T", "b | 4")
		c.expectBoth("select count(json_extract_scalar(cast(err as json), '$.type')) from $T", "18")
		c.expect("select min(json_format(cast(err as json))) from "+c.path, `"timeout"`)
	}
}

func TestDoctorLosesNoValue(t *testing.T) {
	for _, f := range []struct{ ending, first, later, want string }{
		{"csv", "id,v\n1,\n2,\n", "id,v\n3,\"1,052.50\"\n4,9.00\n", "1052.5"},
		{"json", `{"id":1,"v":1}`, `{"id":3,"v":9007199254740993}` + "\n" + `{"v":1.5}`, "9007199254740993"},
		{"json", `{"id":1,"v":[1]}`, `{"id":3,"v":[9007199254740993]}` + "\n" + `{"v":[1.5]}`, "[9007199254740993]"},
	} {
		dir := t.TempDir()
		c := changing{T: t, conn: enginetest.Connect(t, dir)}
		enginetest.Write(t, dir, txtar.File{Name: "t/a." + f.ending, Data: []byte(f.first)})
		c.expect("create table t like file '"+dir+"/t'", "")
		enginetest.Write(t, dir, txtar.File{Name: "t/b." + f.ending, Data: []byte(f.later)})
		found, err := c.conn.Browser().Doctor(t.Context(), "t")
		if err != nil {
			t.Fatal(err)
		}
		for _, finding := range found {
			if strings.HasPrefix(finding.Mend, "alter") {
				c.expect(finding.Mend, "")
			}
		}
		c.expect("select v from t where id = 3", f.want)
	}
}
