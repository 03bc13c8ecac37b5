package querytest

import (
	"fmt"
	"testing"
)

// TestRuledOutFoldersAreNotListed counts requests beside 6,400 objects, whose listing takes 100 pages.
func TestRuledOutFoldersAreNotListed(t *testing.T) {
	const table = "create external table t (n int) %s stored as jsonfile location 'ROOT%s' " +
		"tblproperties ('recursive'='true', 'winnow.exclude'='%s')"
	for _, c := range []struct {
		from, create, wanted, others string
		requests                     int
	}{
		{"'ROOT/*.json'", "", "today.json", "archive/%d/a.json", 10},
		{"'ROOT/*/app.json'", "", "web/app.json", "web/2020/%d.json", 20},
		{"'ROOT/{a,b}/*.json'", "", "b/z.json", "a/old/%d.json", 30},
		{"t", fmt.Sprintf(table, "", "/*.json", ""), "today.json", "archive/%d.json", 10},
		{"t", fmt.Sprintf(table, "", "", "old"), "web/a.json", "old/%d.json", 15},
		{"t", fmt.Sprintf(table, "", "", "old/**"), "web/a.json", "old/%d.json", 15},
		{"t", fmt.Sprintf(table, "", "", "**/old/"), "web/z.json", "web/old/%d.json", 15},
		{"t", fmt.Sprintf(table, "partitioned by (p int)", "", "*/old"), "p=2/a.json", "p=1/old/%d.json", 20},
	} {
		t.Run(c.from+c.others, func(t *testing.T) {
			tr := newTree(t, true)
			tr.bucket.PageSize = 64
			tr.put(c.wanted, `{"n":1}`)
			for i := range 6400 {
				tr.put(fmt.Sprintf(c.others, i), `{"n":2}`)
			}
			if c.create != "" {
				tr.run(c.create)
			}
			tr.wantWithin(c.requests, "select n from "+c.from, "1")
		})
	}
}

func TestPatternForNearlyAllListsFoldersTogether(t *testing.T) {
	tr := newTree(t, true)
	for i := range 200 {
		tr.put(fmt.Sprint("host", i, "/a.json"), `{"n":1}`)
		tr.put(fmt.Sprint("host", i, "/old/a.json"), `{"n":2}`)
	}
	tr.wantWithin(2, "select count(*) from files('ROOT/*/*.json')", "200")
}

func TestPatternsOfOneStatementKeepTheirFiles(t *testing.T) {
	tr := newTree(t, true)
	tr.put("a.json", `{"n":1}`)
	tr.put("old/a.json", `{"n":2}`)
	tr.want("select sum(n) from (select n from 'ROOT/*.json' union all select n from 'ROOT/*/*.json' "+
		"union all select n from 'ROOT') three", "6")
}
