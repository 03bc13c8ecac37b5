package querytest

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/planner/ast"
)

// These tests cover the records that a scan skips without decoding them.

// spellings are pieces of stored values, many of which some format decodes to other bytes.
var spellings = []string{
	"kite", "KITE", "\u212aite", `\u212aite`, `k\u0069te`, `k\\u0069te`, `ki\te`, `k\ite`, `k\\ite`, `ki"te"`, `ki"te`,
	`ki""te`, "a/b", `a\/b`, `a\\/b`, "é", `\u00e9`, "\xe9", "я", `\u044f`, "Я", `\ud800`, `o\'k`, `\"`, `\n`, "\t", " ",
	"  ", "\r", ",", "1e3", "-0", "TRUE", "10.1.2.3", "[,]", `{"Kite": 1.50, "Я": [1, 2]}`, "{'a':'\tea'}",
	"a-text-that-is-longer-than-any-literal",
}

func withoutDiskCache(cfg *coord.Config) { cfg.Cache = nil }

func TestSkippingRecordsKeepsRows(t *testing.T) {
	const regex = `(n int, s string) row format serde 'regex' with serdeproperties ('input.regex'='(\\d+) (.*)'`
	inJSON := []string{`{"n":%d,"s":"%s"}`, `{"n":%d,"s":%s}`}
	atPath := []string{`{"n":%d,"s":{"k":"%s"}}`, `{"n":%d,"s":{"k":%s}}`, `{"n":%d,"s":"{\"k\":\"%s\"}"}`,
		`{"n":%d,"s":"{\"k\":%s}"}`}
	for i, c := range []struct {
		table, value string // without a table, the query is by path
		records      []string
	}{
		{"(n int, s string) row format serde 'json'", "s", inJSON},
		{"(n int, s string) row format serde 'openx'", "s", inJSON},
		{"(n int, s string) row format serde 'json'", "get_json_object(s, '$.k')", atPath},
		{"(n int, s string) row format serde 'openx'", "json_extract_scalar(s, '$.k')", atPath},
		{"(n int, s struct<k:string>) row format serde 'json'", "s.k", atPath},
		{"(n int, s map<string,string>) row format serde 'openx'", "s['k']", atPath},
		{"(n int, s string) row format serde 'csv'", "s", []string{`%d,"%s"`, `%d,%s`}},
		{"(n int, s string) row format serde 'logfmt'", "s", []string{`n=%d s="%s"`, `n=%d s=%s`}},
		{"(n int, unnamed string) row format serde 'logfmt'", "unnamed", []string{`a n=%d %s`}},
		{`(n int, s string) row format delimited fields terminated by ',' escaped by '\\'`, "s", []string{`%d,%s`}},
		{"(n int, s map<string,string>)", "s['k']", []string{"%d\x01k\x03%s"}},
		{regex + `, 'serialization.encoding'='latin1')`, "s", []string{"%d %s"}},
		{regex + `, 'record.start'='\\d+ ')`, "s", []string{"%d %s", "%d a\n %s\n b"}},
		{regex + ")", "`$raw`", []string{"%d %s"}},
		{"", "s", inJSON},
		{"", "column2", []string{`%d,%s`, `%d,"%s"`}},
		{"", "message", []string{"Mar  1 10:00:00 web1 sshd[%d]: %s"}},
		{"", "s", []string{`{"log":"{\"n\":%d,\"s\":\"%s\"}\n","stream":"stdout","time":"2024-03-01T00:00:00Z"}`}},
	} {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			t.Parallel()
			r, rnd := newRig(t, withoutDiskCache), rand.New(rand.NewPCG(uint64(i), 1))
			pick := func(list []string) string { return list[rnd.IntN(len(list))] }
			filler := strings.Repeat(fmt.Sprintf(c.records[0]+"\n", 0, strings.Repeat("z", 500)), 140)
			var records []string
			for n := range 120 {
				value := spellings[n%len(spellings)] + pick([]string{"", pick(spellings)})
				records = append(records, fmt.Sprintf(pick(c.records)+"\n", n+1, value))
			}
			from, queries := "'$DIR/t'", 5
			if c.table != "" {
				r.write("t/a.log", filler+strings.Join(records, ""))
				r.run(r.cached, "create external table t "+c.table+" location '$DIR/t'")
				from, queries = "t", 30
			}
			for range queries {
				// Few records, since a damaged candidate makes the scan decode all of them.
				r.write("t/a.log", filler+pick(records)+pick(records))
				value := fmt.Sprintf(pick([]string{"%s", "%s", "%s", "lower(%s)", "upper(%s)"}), c.value)
				text, _ := r.run(r.plain, fmt.Sprintf("select max(%s) from %s where length(%[1]s) < 400", value, from))
				sql := fmt.Sprintf("select %s from %s where %s", c.value, from, conditionFor(rnd, value, text))
				got, sum := r.run(r.cached, sql)
				want, all := r.run(r.plain, sql)
				if got != want || sum.Stats.RowsRead != all.Stats.RowsRead {
					t.Errorf("%s\ngot %.200q of %d rows, want %.200q of %d",
						sql, got, sum.Stats.RowsRead, want, all.Stats.RowsRead)
				}
			}
		})
	}
}

// conditionFor returns a random condition that is likely to hold if value is text.
func conditionFor(rnd *rand.Rand, value, text string) string {
	runes := []rune(text)
	part := string(runes[rnd.IntN(len(runes)/2+1) : len(runes)-rnd.IntN(len(runes)/3+1)])
	forms := []struct{ sql, text string }{
		{"%s = %s", string(runes)}, {"%s in ('other', %s)", string(runes)}, {"%s like %s", "%" + part + "%"},
		{"%s like %s", part + "%"}, {"%s ilike %s", "%" + part + "%"}, {"%s rlike %s", `(?iu)other|\Q` + part + `\E`},
		{"instr(%s, %s) > 0", part}, {"search(%s, %s)", string(runes)}, {"contains(%s, %s) or %[1]s = 'other'", part},
		{"%[2]s in ('other', %[1]s)", string(runes)}, {"coalesce(%s, 'kite') = %s", string(runes)},
		{"%s rlike %s", `(?iu)\b` + regexp.QuoteMeta(part) + `\b`},
	}
	f := forms[rnd.IntN(len(forms))]
	return fmt.Sprintf(f.sql, value, ast.Quote(f.text))
}

func TestFaultsAmongSkippedRecords(t *testing.T) {
	usual := strings.Repeat(`{"s":"info","m":{"k":"a"}}`+"\n", 3000)
	const rare, cut = `{"s":"fatal","m":{"k":"rare"}}` + "\n", "cut\n"
	for _, c := range []struct {
		name, text, where string
		corrupt           int64
	}{
		{"skipped", usual + cut + rare, "s = 'fatal'", 0},
		{"skipped by a JSON path", usual + cut + rare, "get_json_object(m, '$.k') = 'rare'", 0},
		{"skipped by an anchored pattern", usual + cut + rare, "s rlike '^fatal'", 0},
		{"skipped by the rarer text", usual + cut + rare, "s like '%info%' and s like '%xy%'", 0},
		{"small file", rare + cut, "s = 'fatal'", 1},
		{"fault in the head", cut + usual + usual + cut + rare, "s = 'fatal'", 2},
		{"fault in a candidate", usual + cut + rare + `{"s":"fatal` + "\n", "s = 'fatal'", 2},
		{"common text", usual + cut, "s = 'info'", 1},
	} {
		r := newRig(t)
		r.write("t/a.json", c.text)
		r.run(r.cached, "create external table t (s string, m string) stored as jsonfile location '$DIR/t'")
		sql := "select count(*) from t where " + c.where
		got, sum := r.run(r.cached, sql)
		if want, _ := r.run(r.plain, sql); got != want || sum.Stats.BadRows != c.corrupt {
			t.Errorf("%s: %s rows and %d corrupt, want %s and %d", c.name, got, sum.Stats.BadRows, want, c.corrupt)
		}
		r.run(r.cached, "set winnow.strict=true")
		res, err := r.cached.Query(t.Context(), sql)
		if err == nil {
			_, err = res.Next(t.Context())
			res.Close()
		}
		if !strings.Contains(fmt.Sprint(err), "does not match") {
			t.Errorf("%s: a strict scan gives the error %v", c.name, err)
		}
	}
}

func TestLaterQueriesCacheWhatTheFirstSkipped(t *testing.T) {
	r := newRig(t)
	for _, last := range []string{"fatal", "debug"} {
		var b bytes.Buffer
		w := gzip.NewWriter(&b)
		fmt.Fprintln(w, strings.Repeat("info\n", 50000)+last)
		w.Close()
		r.write("t/"+last+".gz", b.String())
	}
	r.run(r.cached, "create external table t (s string) location '$DIR/t'")
	for i, want := range []struct{ skipped, cached int64 }{{0, 0}, {0, 0}, {1, 0}, {1, 1}} {
		got, sum := r.run(r.cached, "select s from t where s = 'fatal'")
		if got != "fatal" || sum.Stats.FilesSkipped != want.skipped || sum.Stats.FilesCached != want.cached {
			t.Errorf("query %d: got %q with %v", i+1, got, sum.Stats)
		}
	}
}

func TestWarningsDespiteUndecodedRecords(t *testing.T) {
	const pattern = "(a string) row format serde 'regex' with serdeproperties ('input.regex'='([0-9]+),.*')"
	const grown = "(a int, b string, c int, d int, e int) row format delimited fields terminated by ','"
	rest := strings.Repeat("1,rare\n"+strings.Repeat("2,usual\n", 50), 500)
	for _, c := range []struct{ table, start, sql, want string }{
		{pattern, "1,a\n2,rare\n3,b\nbad rare\n", "select a from t where `$raw` like '%rare%'", "line 4,"},
		{"(a string) row format serde 'logfmt'", strings.Repeat("a=usual\n", 90000) + "rare\n",
			"select a from t where a = 'rare'", "at least"},
		{grown, "", "select * from t order by a limit 3", "[]"},
	} {
		r := newRig(t)
		r.write("t/a", c.start+rest)
		r.run(r.cached, "create external table t "+c.table+" location '$DIR/t'")
		if _, sum := r.run(r.cached, c.sql); !strings.Contains(fmt.Sprint(sum.Stats.Warnings), c.want) {
			t.Errorf("%s: the warnings are %q, want %s", c.sql, sum.Stats.Warnings, c.want)
		}
	}
}
