package tabletest_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
)

const events = `{"p":{"commits":[{"author":{"name":"a"},"n":1}]}}
{"p":{"commits":[{"author":{"name":"b"},"n":2}]}}
{"p":{"action":"start"}}
{"p":{"member":{"id":1,"rank":"low"}}}
{"p":{"size":2}}
`

const releaseEvents = `{"p":{"release":{"id":5,"rank":9,"author":{"Login":"ann"},"files":[{"bytes":7,"ratio":NaN}]}}}
{"p":{"release":{"rank":10}}}
`

// withFile returns a folder with one file of JSON, and the table t over it.
func withFile(t *testing.T, text string) changing {
	dir := t.TempDir()
	c := changing{t, enginetest.Connect(t, dir), "'" + dir + "/logs'"}
	c.add("a.json", text)
	c.expect("create table t like file "+c.path, "")
	return c
}

func (c changing) add(name, text string) {
	enginetest.Write(c.T, strings.Trim(c.path, "'"), txtar.File{Name: name, Data: []byte(text)})
}

func TestKeysOfPayloadAreIndependent(t *testing.T) {
	later := withFile(t, events)
	later.add("b.json", releaseEvents)
	unsampled := newChanging(t, "json", events, releaseEvents, unsampledFile)
	for _, c := range []changing{withFile(t, events+releaseEvents), later, unsampled} {
		c.expect("set winnow.strict=true", "")
		c.expectBoth("select max(p.release.author.login), count(p.release.author) from $T", "ann | 1")
		c.expectBoth("select max(p['release'].author['Login']), max(p['release'].files[0].bytes) from $T", "ann | 7")
		c.expectBoth("select max(r.rank) from (select p.release r from $T) q", "10")
		c.expectBoth("select f.bytes from $T lateral view explode(p.release.files) e as f", "7")
		c.expectBoth("select max(p.commits.n) from $T", "[2]")
		c.expect("select max(p.release.files.bytes) from "+c.path, "[7]")
		c.expect("select typeof(max(p.size)), typeof(max(p.release.id)) from "+c.path,
			"string | bigint")
		c.expect("select max(v.id), typeof(max(v.id)) from "+c.path+" lateral view explode(p) e as k, v", "5 | bigint")
	}
}

func TestScanReadsOnlyTheChain(t *testing.T) {
	c := withFile(t, events+releaseEvents)
	for query, want := range map[string]string{
		"p.action from $T":                                   "[p{action}]",
		"p.member.id, p['size'] from $T":                     "[p{member.id size}]",
		"p['member']['id'] from $T":                          "[p{member member.id}]",
		"p['member']['id'], p['member'] from $T":             "[p['member']]",
		"p.commits[0].n from $T":                             "json at(p, '.commits', '#0', '.n')",
		"p.commits.n from $T":                                "[p{commits.[].n}]",
		"x.n from $T lateral view explode(p.commits) e as x": "[p{commits.[].n}]",
		"m.id from (select p.member m from $T limit 9) q":    "[p{member.id}]",
		"p.member.id from (select * from $T) q":              "[p{member.id}]",
	} {
		for _, table := range []string{"t", c.path} {
			sql := "explain select " + strings.Replace(query, "$T", table, 1)
			if plan := enginetest.SortedRows(t, c.conn, sql); !strings.Contains(plan, want) {
				t.Errorf("%s lacks %s:\n%s", sql, want, plan)
			}
		}
	}
}

func TestShapesOfKeysAreBounded(t *testing.T) {
	for keys, limit := range map[int]int{900: 34 << 10, 3000: 2 << 10} {
		var text strings.Builder
		for i := range keys / 2 {
			const item = `{"author":{"name":"a","address":"b","department":"c"}}`
			fmt.Fprintf(&text, `{"p":{"l%d":[%s],"o%[1]d":%s}}`+"\n", i, item)
		}
		c := withFile(t, text.String())
		c.expectBoth("select max(p.o7.author.name), max(p.l7[0].author.name) from $T", "a | a")
		if size := len(enginetest.SortedRows(t, c.conn, "show create table t")); size > limit {
			t.Errorf("%d keys: the definition has %d bytes", keys, size)
		}
	}
}

// TestChainsAsTheirSteps: a chain that is read as one path gives what its steps give on the whole text.
func TestChainsAsTheirSteps(t *testing.T) {
	r, c := rand.New(rand.NewPCG(3, 4)), withFile(t, "{}")
	var text strings.Builder
	for id := range 300 {
		fmt.Fprintf(&text, `{"id":%d,"s":%s,"m":%[2]s,"o":{"m":%[2]s}}`+"\n", id, randomObject(r, 3))
	}
	c.add("b.json", text.String())
	properties := []string{"'case.insensitive'='true'", "'case.insensitive'='false'", "'dots.in.keys'='true'"}
	for table, property := range properties {
		c.expect(fmt.Sprintf(`create external table t%d (id int, s string, m map<string,string>,
			o struct<m:map<string,string>>) row format serde 'json' with serdeproperties (%s) location %s
			tblproperties ('winnow.exact'='true')`, table, property, c.path), "")
		for _, chains := range []string{
			"s.a.a, s.key.b, s['Key']['a'], s.`x.y`.a",
			"s.a[0].key, element_at(s.b, 1).a, element_at(s.b, -1).b, s.a[-1].a",
			"s.a[0].a, get_json_object(s, '$.a.b')",
			"m['a'].b, m['A'], m['x.y'][0]['x.y'], o.m['Key'].a.a, o.m['x.y'].b, o.m['b'], o.m['b'].a",
			"m.a.b, m['Key'].a, o.m.b.a",
		} {
			query := fmt.Sprintf("select id, %s from t%d", chains, table)
			c.expect("set winnow.rules.off=prunefields,mapentries,nested", "")
			want := enginetest.SortedRows(t, c.conn, query)
			c.expect("reset winnow.rules.off", "")
			if enginetest.SortedRows(t, c.conn, query) != want {
				t.Errorf("%s: the rows differ", query)
			}
		}
	}
}
