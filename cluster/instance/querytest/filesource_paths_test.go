package querytest

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/winnowdb/winnow/connectors/stores/s3/s3test"
)

// countListings counts the requests that list a part of the tree. A listing of all of it runs ahead of its reader by
// a varying amount, so it is not counted, but refused after that many further pages.
func (tr *tree) countListings(pages int64) *atomic.Int64 {
	var ofParts, ofAll atomic.Int64
	tr.bucket.Before(func(w http.ResponseWriter, r *http.Request) bool {
		switch q := r.URL.Query(); {
		case !q.Has("prefix"):
		case q.Get("prefix") != "logs/" || q.Has("delimiter") || q.Has("start-after"):
			ofParts.Add(1)
		case q.Has("continuation-token") && ofAll.Add(1) > pages:
			s3test.Fail(w, http.StatusForbidden, "AccessDenied")
			return true
		}
		return false
	})
	return &ofParts
}

func TestPathPrefixNarrowsListing(t *testing.T) {
	const table = "create external table t (ts timestamp) %s stored as jsonfile location 'ROOT' tblproperties (%s)"
	const keyed, days = "dt=2006-01-02/15.json", "partitioned by (dt string)"
	for name, c := range map[string]struct{ layout, day, partitions, props string }{
		"folders":    {"a_b/" + plain, "a_b/2024/03/", "", "'recursive'='true'"},
		"flat":       {"a_b.02.15.json", "a\\_b.", "", "'recursive'='false'"},
		"discovered": {keyed, "dt=2024-03-", days, "'recursive'='false'"},
		"registered": {keyed, "dt=2024-03-", days, "'winnow.partitions'='list'"},
		"projected": {keyed, "dt=2024-03-", days, "'projection.enabled'='true', 'projection.dt.type'='date', " +
			"'projection.dt.format'='yyyy-MM-dd', 'projection.dt.range'='2024-01-01,2024-12-01'"},
	} {
		t.Run(name, func(t *testing.T) {
			tr := newTree(t, true)
			tr.bucket.PageSize = 10 // the whole tree takes 72 pages
			tr.putHours(c.layout, 30*24, 0)
			tr.run(fmt.Sprintf(table, c.partitions, c.props))
			if name == "registered" {
				tr.run("msck repair table t")
			}
			texts := strings.NewReplacer("HIVE", "ROOT/"+c.day, "TEXT", "ROOT/"+strings.ReplaceAll(c.day, `\`, ""),
				"ESCAPED", "ROOT/"+strings.ReplaceAll(c.day, `\`, "!"))
			check := func(condition string, rows int) {
				t.Helper()
				listings := tr.countListings(0)
				warnings := tr.want("select count(ts) from t where "+texts.Replace(condition), fmt.Sprint(rows))
				if n := listings.Load(); n > 25 || warnings != "" {
					t.Errorf("%s took %d listings, with the warnings %q", condition, n, warnings)
				}
			}
			check("`$path` like 'HIVE17%'", 24)
			check("`$path` like 'ROOT/%' and `$path` like 'HIVE17_0%.json'", 10)
			check("`$path` like any ('HIVE03%', 'HIVE27%')", 48)
			check("startswith(`$path`, 'TEXT03') or `$path` like 'HIVE27%' and hour(ts) = 1", 25)
			check("`$path` like 's3://b/elsewhere/%'", 0)
			tr.run("set winnow.dialect=athena")
			check(`"$path" like 'ESCAPED17%' escape '!'`, 24)
			check(`starts_with("$path", 'TEXT17')`, 24)
			check(`"$path" like 'ROOT/a\_b%'`, 0)
		})
	}
}

func TestPathPrefixNarrowsQueryByPath(t *testing.T) {
	tr := newTree(t, true)
	tr.bucket.PageSize = 100
	tr.putHours(flat, 8000, 0)
	listings := tr.countListings(65) // enough for the survey
	tr.want("select count(*) from 'ROOT' where `$path` like 'ROOT/E_2024-11-17-10%'", "1")
	if n := listings.Load(); n > 40 {
		t.Errorf("the query took %d listings", n)
	}
}

// The reference hides $path from the planner in a function.
func TestPathPrefixesChangeNoResult(t *testing.T) {
	eachSeed(t, func(tr *tree, r *rand.Rand) {
		var names []string
		for range 40 {
			name := "k=" + pick(r, "1", "10", "é") + pick(r, "/", "/", "/a/", "/a_b/", "/a/b/") +
				pick(r, "a", "a_b", "aéb", "a%b", "a!b") + pick(r, ".json", ".2024-03-01.json", ".2024-04-01.json")
			names = append(names, name)
			tr.put(name, event(start.Add(time.Duration(len(names))*time.Second))) // equal files would be twins
		}
		if tr.bucket == nil {
			tr.root = pick(r, "", "file:", "file://") + tr.root
		} else {
			tr.root = pick(r, "s3", "s3a") + "://b/logs"
		}
		for _, table := range []string{"found", "registered"} {
			tr.run("create external table " + table + " (ts timestamp) partitioned by (k string) " +
				"stored as jsonfile location 'ROOT/' tblproperties ('recursive'='true')")
		}
		tr.run("alter table registered add partition (k='1') partition (k='2') location 'ROOT/k=10/a*'")
		tr.run("create external table flat (ts timestamp) stored as jsonfile location 'ROOT/k=1'")
		for range 15 {
			from := pick(r, "found", "registered", "flat", "'ROOT'", "'ROOT/k=1*/a*'", "'ROOT/"+names[0]+"'")
			listed, _ := tr.run("select `$path` from " + from + " order by 1")
			part := func() string {
				test := func() string { return randomPathTest(r, pick(r, strings.Split(listed, "\n")...)) }
				where := test() + pick(r, "", " or "+test(), " and "+test(), " or not "+test())
				return "select `$path` p from " + from + " where " + where
			}
			sql := "select p from (" + part() + pick(r, "", " limit 99", " union all "+part()) + ") u order by p"
			want, _ := tr.run(strings.ReplaceAll(sql, "PATH", "reverse(reverse(`$path`))"))
			tr.want(strings.ReplaceAll(sql, "PATH", "`$path`"), want)
		}
	})
}

// randomPathTest returns a condition on PATH that path satisfies.
func randomPathTest(r *rand.Rand, path string) string {
	letters := []rune(path)
	letters = letters[:max(0, len(letters)-r.IntN(25))]
	pattern := func(escapes ...string) (text string) {
		for _, c := range letters {
			if r.IntN(8) == 0 {
				text += "_"
			} else {
				text += strings.NewReplacer(escapes...).Replace(string(c))
			}
		}
		return "PATH like '" + text + "%'"
	}
	return pick(r, "PATH = '"+path+"'", "starts_with(PATH, '"+string(letters)+"')", pattern(),
		pattern("_", `\_`, "%", `\%`), pattern("_", "!_", "%", "!%", "!", "!!")+" escape '!'")
}
