package enginetest_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
)

// pageRequest is a row of the table requests, with the team that owns its path.
type pageRequest struct {
	id, status, bytes  int
	path, method, team string
}

// writePageRequests writes the tables requests and owners. Their batches are large enough for their memory to be reused.
func writePageRequests(t *testing.T, dir string) []pageRequest {
	const rows, pages, teams = 40000, 2500, 900
	r := rand.New(rand.NewPCG(1, 2))
	pathOf := func(page int) string {
		return fmt.Sprintf("/%s/Page%d.html", []string{"docs", "blog", "shop/items"}[page%3], page)
	}
	teamOf := func(page int) string { return fmt.Sprintf("%dteam", page%teams) }
	var log, owners []byte
	for page := range pages {
		owners = fmt.Appendf(owners, "%s,%s\n", pathOf(page), teamOf(page))
	}
	requests := make([]pageRequest, rows)
	for id := range requests {
		page := r.IntN(pages)
		q := pageRequest{
			id: id, status: []int{200, 200, 200, 404}[r.IntN(4)], bytes: r.IntN(9000),
			path: pathOf(page), method: []string{"GET", "GET", "POST"}[r.IntN(3)], team: teamOf(page),
		}
		requests[id] = q
		log = fmt.Appendf(log, "%d,%s,%s,%d,%d\n", q.id, q.path, q.method, q.status, q.bytes)
	}
	enginetest.Write(t, dir, txtar.File{Name: "requests/a", Data: log})
	enginetest.Write(t, dir, txtar.File{Name: "owners/a", Data: owners})
	return requests
}

// sumsBy returns the sum of bytes for each key, in the form of enginetest.SortedRows.
func sumsBy(requests []pageRequest, key func(pageRequest) string) string {
	sums := map[string]int{}
	for _, q := range requests {
		sums[key(q)] += q.bytes
	}
	var rows strings.Builder
	for k, sum := range sums {
		fmt.Fprintf(&rows, "%s | %d\n", k, sum)
	}
	return enginetest.Sort(rows.String())
}

// A key that is computed for the entries of a dictionary stays with its rows when a later expression copies its column.
func TestComputedKeysStayWithTheirRows(t *testing.T) {
	dir := t.TempDir()
	requests, conn := writePageRequests(t, dir), enginetest.Connect(t, dir)
	const columns = "(id int, path string, method string, status int, bytes int)"
	const csv = " row format delimited fields terminated by ',' location "
	const uncached = " tblproperties ('winnow.cache'='false')"
	for _, sql := range []string{
		"set hive.query.results.cache.nontransactional.tables.enabled=false",
		"create external table plain " + columns + csv + "'" + dir + "/requests'" + uncached,
		"create external table cached " + columns + csv + "'" + dir + "/requests'",
		"create external table owners (page string, team string)" + csv + "'" + dir + "/owners'" + uncached,
		"create table stored stored as parquet as select * from plain",
		"select max(id), max(path), max(method), max(status), max(bytes) from cached",
		"select min(id), min(path), min(method), min(status), min(bytes) from cached", // the second read fills the cache
	} {
		enginetest.SortedRows(t, conn, sql)
	}
	dictionaries := []string{"cached", "stored"}
	joins := []string{"plain join owners on path = page", "plain left join owners on path = page"}
	for _, c := range []struct {
		outputs string
		from    []string
		key     func(pageRequest) string
	}{
		{
			"lower(path), substr(path, 1, status div 100), sum(bytes)", dictionaries,
			func(q pageRequest) string { return strings.ToLower(q.path) + " | " + q.path[:q.status/100] },
		},
		{
			"lower(path), concat(method, ' ', path), sum(bytes)", dictionaries,
			func(q pageRequest) string { return strings.ToLower(q.path) + " | " + q.method + " " + q.path },
		},
		{
			// Each row is a group, so the first phase keeps the keys while the argument is computed.
			"lower(path), id, sum(if(path <> method, bytes, null))", dictionaries,
			func(q pageRequest) string { return fmt.Sprint(strings.ToLower(q.path), " | ", q.id) },
		},
		{
			"upper(team), concat(team, ':', method), sum(bytes)", joins,
			func(q pageRequest) string { return strings.ToUpper(q.team) + " | " + q.team + ":" + q.method },
		},
		{
			"upper(team), substr(team, 1, status div 100), sum(bytes)", joins,
			func(q pageRequest) string { return strings.ToUpper(q.team) + " | " + q.team[:q.status/100] },
		},
	} {
		want := sumsBy(requests, c.key)
		for _, from := range c.from {
			sql := "select " + c.outputs + " from " + from + " group by 1, 2"
			got, summary, err := enginetest.Rows(conn, sql)
			switch {
			case err != nil:
				t.Errorf("%s: %.200v", sql, err)
			case enginetest.Sort(got) != want:
				t.Errorf("%s:\n%.200s\nwant:\n%.200s", sql, enginetest.Sort(got), want)
			case from == "cached" && summary.Stats.FilesCached == 0:
				t.Errorf("%s did not read the column cache", sql)
			}
		}
	}
}
