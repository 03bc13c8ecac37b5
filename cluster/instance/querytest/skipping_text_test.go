package querytest

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/exec/text/words"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/scaletest"
)

// These tests cover the word filter of a file's text, and what survives a change of its table.

func gzipped(text string) string {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	fmt.Fprint(w, text)
	w.Close()
	return b.String()
}

// hour writes a file of the table requests. Its line k has the ID id<n>x<k>, and its addresses share all their numbers
// with those of the other hours.
func (r *rig) hour(n, lines int) {
	var b strings.Builder
	for k := range lines {
		fmt.Fprintf(&b, `{"ts":"2024-03-01 %02d:30:00","id":"id%[1]dx%d","ip":"10.%[1]d.%[2]d.1","msg":"a\nfault%[1]d b"}`+"\n",
			n, k)
	}
	r.write(fmt.Sprintf("requests/dt=2024-03-01/hour=%02d/a.json.gz", n), gzipped(b.String()))
}

const requestsTable = `create external table requests (ts timestamp, id string, ip string, msg string)
	partitioned by (dt string, hour string) row format serde 'openx' location '$DIR/requests'`

// requests creates a table with 8 files.
func (r *rig) requests(lines int) {
	for n := range 8 {
		r.hour(n, lines)
	}
	r.run(r.cached, requestsTable)
}

// grep returns the condition of winnow grep -F.
func grep(wholeWords bool, texts ...string) string {
	for i, text := range texts {
		texts[i] = regexp.QuoteMeta(text)
	}
	re := strings.Join(texts, "|")
	if wholeWords {
		re = words.Before + "(?:" + re + ")" + words.After
	}
	return "regexp_like(`$raw`, " + ast.Quote("(?dm)"+re) + ")"
}

func TestSecondSearchBuildsWordFilters(t *testing.T) {
	r := newRig(t)
	r.requests(20)
	for i, want := range []int64{0, 0, 7} {
		if got := r.skipped(fmt.Sprintf("select id from requests where search(`$raw`, 'id%dx3')", i)); got != want {
			t.Errorf("search %d has skipped %d files, want %d", i+1, got, want)
		}
	}
}

func TestOneWordFilterServesAllReaders(t *testing.T) {
	for where, want := range map[string]int64{
		grep(true, "10.3.5.1"):          7,
		grep(true, "id1x1", "10.3.5.1"): 6,
		grep(false, `"10.3.5.1"`):       7,
		grep(false, "0.3.5.1"):          0,
		grep(false, "d3x"):              0,
		"search(`$raw`, '10.3.5.1')":    0, // its words may be anywhere
		"ip = '10.3.5.1'":               7,
		"id in ('id2x2', 'id4x4')":      6,
		"msg like 'a_fault3 b'":         0,
		"id = 'id2x2' or hour = '07'":   6,
		"id rlike '^αι$'":               8,
		"id rlike '(?iu)^αι$'":          0, // it matches the word α before a mark
		"id <> 'id2x2'":                 0,
	} {
		r := newRig(t)
		r.requests(20)
		r.run(r.cached, "analyze table requests compute statistics for columns `$raw`")
		r.run(r.cached, "alter table requests add columns (region string)")
		for _, from := range []string{"requests", "'$DIR/requests'"} {
			if got := r.skipped("select id from " + from + " where " + where); got != want {
				t.Errorf("%s where %s: skipped %d files, want %d", from, where, got, want)
			}
		}
	}
}

// TestWordFiltersKeepRows lets one table build the filters and another use them, on files that they read differently.
func TestWordFiltersKeepRows(t *testing.T) {
	const json, line = "(n int, s string) row format serde ", "(s string) row format serde "
	const inferred = "'winnow.exact'='true', 'winnow.detect'='encoding,format'"
	tables := []struct{ definition, properties string }{
		{json + "'json'", ""}, {json + "'openx'", ""}, {json + "'json'", inferred}, {json + "'csv'", ""},
		{json + "'logfmt'", ""}, {"(n int, s string) row format delimited fields terminated by ','", ""},
		{"(n string, s string) row format delimited fields terminated by 'i'", ""}, {line + "'lines'", ""},
		{line + "'lines'", "'skip.header.line.count'='1'"}, {line + "'lines'", "'serialization.encoding'='latin1'"},
		{line + "'lines'", "'textinputformat.record.delimiter'='t'"}, {line + "'regex'", "'input.regex'='.*k(.*)'"},
	}
	const docker = `","stream":"stdout","time":"2024-03-01T00:00:00Z"}`
	files := []string{
		`{"n":1,"s":"%s%s"}`, `{"n":1,"s":"%s %s"}`, `{"n":1,"s":%s%.0s}`, `{"n":1,"s":["%s",%s]}`, "1,%s%s", "n=1 s=%s%s",
		`{"n":1,"s":"a"}` + "\n" + `n=2 s="%s%s"`, "{\n\"s\":\n\"%s.%s\"\n}", `{"log":"{\"s\":\"%s%s\"}"}`,
		`{"log":"{\"s\":\"%s` + docker + "\n" + `{"log":"%s\"}\n` + docker,
		"2024-03-01T00:00:00Z stdout P n=1 s=%s\n2024-03-01T00:00:00Z stdout F %s",
	}
	var skipped int64
	for seed := range scaletest.Count(t, 12) {
		r, rnd := newRig(t), rand.New(rand.NewPCG(uint64(seed), 2))
		pick := func(list []string) string { return list[rnd.IntN(len(list))] }
		for i := range 16 {
			r.write(fmt.Sprintf("t/%c", 'a'+i), fmt.Sprintf(pick(files)+"\n", pick(spellings), pick(spellings)))
		}
		for i, at := range []int{rnd.IntN(len(tables)), seed % len(tables)} {
			r.run(r.cached, fmt.Sprintf("create external table t%d %s location '$DIR/t' tblproperties (%s)",
				i, tables[at].definition, cmp.Or(tables[at].properties, "'a'='b'")))
			r.run(r.cached, fmt.Sprintf("analyze table t%d compute statistics for columns `$raw`", i))
		}
		for _, value := range []string{"s", "`$raw`"} {
			all, _ := r.run(r.plain, "select "+value+" from t1 where length("+value+") > 0")
			for text := range strings.Lines(strings.ToValidUTF8(all, "\ufffd")) {
				text = strings.TrimSuffix(text, "\n")
				runes := []rune(text)
				part := string(runes[rnd.IntN(len(runes)/2+1) : len(runes)-rnd.IntN(len(runes)/3+1)])
				where := pick([]string{
					conditionFor(rnd, value, text), value + " like " + ast.Quote(text), grep(rnd.IntN(2) == 0, part),
				})
				skipped += r.skipped("select s, `$path` from t1 where " + where)
			}
		}
	}
	if skipped == 0 {
		t.Error("no file was skipped")
	}
}

func TestLookupCachesOnlyItsFilter(t *testing.T) {
	r := newRig(t)
	r.requests(1100)
	const sql = "select ip, msg from requests where id = 'id5x5'"
	r.skipped(sql) // which skips records, since the files are local
	r.skipped(sql)
	if got := r.skipped("select ip, msg from requests where id = 'id2x7'"); got != 7 {
		t.Errorf("another lookup has skipped %d files, want 7", got)
	}
	if _, sum := r.run(r.cached, "select max(msg) from requests"); sum.Stats.FilesCached > 1 {
		t.Errorf("lookups have cached the columns of %d files", sum.Stats.FilesCached)
	}
}

func TestCachesSurviveUnrelatedChanges(t *testing.T) {
	const commas = "row format delimited fields terminated by ','"
	for _, c := range []struct {
		format, record, change string
		kept                   bool
	}{
		{"stored as jsonfile", `{"n":%d,"s":"a","x":"b"}`, "add columns (x string)", true},
		{"stored as jsonfile", `[%d,"a","b"]`, "add columns (x string)", true},
		{"stored as jsonfile", `{"n":%d,"s":"a"}`, "set tblproperties ('owner'='ops')", true},
		{"stored as jsonfile", `{"n":%d,"s":"a","x":"b"}`, "set serdeproperties ('mapping.s'='x')", false},
		{commas, "%d,a", "add columns (x string)", true},
		{commas, "%d,a\n%[1]d,a,b", "add columns (x string)", false},
		{commas, "%d,a", "change n n bigint", false},
	} {
		r := newRig(t)
		for n := range 2 {
			r.write(fmt.Sprintf("t/%d.gz", n), gzipped(fmt.Sprintf(c.record+"\n", n)))
		}
		r.run(r.cached, "create external table t (n int, s string) "+c.format+" location '$DIR/t'")
		const sql = "select s from t where n > 0"
		r.skipped(sql)
		r.run(r.cached, "alter table t "+c.change)
		got, sum := r.run(r.cached, sql)
		want, _ := r.run(r.plain, sql)
		if st := sum.Stats; got != want || (st.FilesSkipped == 1) != c.kept || (st.FilesCached == 1) != c.kept {
			t.Errorf("%s after %s: got %q with %v, want %q", c.record, c.change, got, st, want)
		}
	}
}
