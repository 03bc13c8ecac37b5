package querytest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
)

// randomDocument returns a JSON value with the keys a, b and c. Values of one key are mostly of one kind.
func randomDocument(r *rand.Rand, key string, depth int) string {
	var parts []string
	switch odd := r.IntN(12); {
	case depth == 0 || odd == 0:
		return pick(r, `"x"`, `"y\n\u00e9"`, "1.50", "7", "null", "true")
	case odd == 1:
		return strconv.Quote(randomDocument(r, key, 1))
	case (key == "a") != (odd == 2):
		for range r.IntN(4) {
			parts = append(parts, randomDocument(r, "", depth-1))
		}
		return "[" + strings.Join(parts, ",") + "]"
	}
	for _, i := range r.Perm(5)[:2+r.IntN(4)] {
		name := []string{"a", "b", "c", pick(r, "d", "d", "e", "0", "B", "c"), fmt.Sprint("k", r.IntN(999))}[i]
		parts = append(parts, `"`+name+`":`+randomDocument(r, name, depth-1))
	}
	return "{" + strings.Join(parts, ",") + "}"
}

// Leaving out parts of JSON documents, and joining the functions that read them, changes no value, error or warning.
func TestJSONPathsChangeNoResult(t *testing.T) {
	r, rig := rand.New(rand.NewPCG(1, 2)), newEstimateRig(t, instance.Cluster{})
	rig.put("docs/a.json", 250, func(i int) string {
		a, b := randomDocument(r, "a", 3), randomDocument(r, "b", 3)
		return fmt.Sprintf(`{"n":%d,"p":{"k%[1]d":1,"a":%s,"b":%s}}`+"\n", i, a, b)
	})
	rig.run("create external table docs (n int, p string) stored as jsonfile location 's3://b/docs'")
	rig.run("create external table lines (p string) location 's3://b/docs'")
	check := func(sql string) {
		outcome := func(off string) string {
			rig.run("set winnow.rules.off=" + off)
			rows, summary, err := enginetest.Rows(rig.conn, sql)
			if err != nil {
				return err.Error()
			}
			lines := strings.Split(rows, "\n")
			for _, w := range summary.Stats.WarningList() {
				lines = append(lines, string(w.Code))
			}
			slices.Sort(lines)
			return strings.Join(slices.Compact(lines), "\n")
		}
		if got, want := outcome("zip"), outcome("prunefields,nested"); got != want { // zip does not apply
			t.Errorf("%s\ngot %.300s\nwant %.300s", sql, got, want)
		}
	}
	path := func(steps ...string) string {
		text := "$"
		for range 1 + r.IntN(3) {
			text += pick(r, steps...)
		}
		return text
	}
	for range 25 {
		check(fmt.Sprintf("select n, get_json_object(%s, '%s') from docs", pick(r, "p", "get_json_object(p, '$.b')", "p -> 'a'"),
			path(".a[0]", ".a[*]", ".a", ".b", "[1]", ".c")))
	}
	for _, use := range []string{"e.b", "e.b.c", "e.b, e.c", "e, e.b", "e.a[0]", "e['b']"} {
		check("select n, " + use + " from 's3://b/docs' lateral view explode(p.a) x as e")
		check("select n, i, " + use + " from 's3://b/docs' lateral view outer posexplode(p.b.a) x as i, e where n % 3 > 0")
	}
	rig.run("set winnow.rules.off=zip")
	const joined = "json at(p, '.a', '*p.a', '.b')"
	if plan, _ := rig.run("explain select e.b from 's3://b/docs' lateral view explode(p.a) x as e"); !strings.Contains(plan, joined) {
		t.Errorf("the plan lacks %s:\n%s", joined, plan)
	}
	check("select n, f.c from 's3://b/docs' lateral view explode(p.a) x as e lateral view explode(e.a) y as f")
	check("select e from 's3://b/docs' lateral view explode(p.a) x as e where e.b = 'x' union all select 'z'")
	rig.run("set winnow.dialect=athena")
	for range 60 {
		from, start := pick(r, "docs", "'s3://b/docs'", "lines"), "$"
		if from == "lines" {
			start = "$.p"
		}
		at := func() string { return start + path(".a[0]", ".a", ".b", ".c", ".0")[1:] }
		doc, inner := pick(r, "p", "json_parse(p)"), path(".a[0]", ".b", ".c")
		check(pick(r,
			fmt.Sprintf("select json_extract(%s, '%s'), json_size(%[1]s, '%[3]s') from %s", doc, at(), at(), from),
			fmt.Sprintf("select json_array_length(json_extract(%s, '%s')) from %s", doc, at(), from),
			fmt.Sprintf("select json_extract(j, '%s'), j -> 'b' ->> 'c' from (select json_parse(p) as j from %s) t", at(), from),
			fmt.Sprintf("select json_extract(c, '%s') from %s cross join unnest(%s(json_extract(%s, '%s.a') as array(json))) as u(c)",
				inner, from, pick(r, "cast", "try_cast", "try_cast"), doc, start)))
	}
}
