package querytest

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/proto/settings"
)

const (
	sampledHours = 240
	threeHours   = "ts >= '2024-03-03 02:00:00' and ts < '2024-03-03 05:00:00'" // from hour 50 on
)

// rareKeys has further members for the second record of some hours, which are not in the sample.
var rareKeys = map[int]string{
	10: `"far":1`, 51: `"rare":7,"tags":["a"]`, 52: `"p":{"deep":2}`, 90: `"empty":{"k":1}`, 91: `"n":1.5`, 238: `"last":3`,
}

func hourName(hour int) string { return start.Add(time.Duration(hour) * time.Hour).Format(plain) }

func hourText(hour int, more string) string {
	ts := start.Add(time.Duration(hour) * time.Hour).Format(time.DateTime)
	for _, usual := range []string{`"n":1`, `"empty":null`, `"p":{"log":"{\"user\":\"ann\"}"}`} {
		if key, _, _ := strings.Cut(usual, ":"); !strings.Contains(more, key) {
			more = strings.TrimPrefix(more+","+usual, ",")
		}
	}
	return fmt.Sprintf(`{"ts":%[1]q,"s":"first","n":1,"empty":null}`+"\n"+`{"ts":%[1]q,"s":"h%d",%s}`+"\n", ts, hour, more)
}

// newHours returns a bucket with a file for each hour, and a session that has a cache but reuses no results.
func newHours(t *testing.T) *tree {
	tr := newTree(t, true)
	for hour := range sampledHours {
		tr.put(hourName(hour), hourText(hour, rareKeys[hour]))
	}
	tr.run("set winnow.cache=true")
	tr.run("set " + settings.ResultCache.Key + "=false")
	return tr
}

// answer returns the columns, the sorted rows and the requests of a statement.
func (tr *tree) answer(sql string) (text string, downloads, listings int) {
	tr.Helper()
	all, gets := tr.bucket.Requests(""), tr.bucket.Requests("GET /b/logs/")
	res, err := tr.conn.Query(tr.Context(), strings.ReplaceAll(sql, "ROOT", tr.root))
	if err != nil {
		tr.Fatalf("%s: %v", sql, err)
	}
	defer res.Close()
	rows, err := enginetest.ReadRows(res)
	if err != nil {
		tr.Fatalf("%s: %v", sql, err)
	}
	downloads = tr.bucket.Requests("GET /b/logs/") - gets
	return fmt.Sprintln(res.Schema) + enginetest.Sort(rows), downloads, tr.bucket.Requests("") - all - downloads
}

func TestQueryByPathSettles(t *testing.T) {
	const once = sampledHours + 10 // each file, and the sample
	for _, c := range []struct {
		sql, has        string
		first, repeated int // downloads
	}{
		{"select * from 'ROOT' where s = 'none'", "last: type=int64", once, 0},
		{"select * from 'ROOT' where s = 'h91'", "1.5", once, 0},
		{"select * from 'ROOT' where s like '%none%' limit 5", "far: type=int64", once, 1},
		{"select empty, n from 'ROOT' where s = 'none'", "n: type=int64", once, 0},
		{"select empty, n from 'ROOT' where s like '%none%'", "empty: type=utf8", once, 0},
		{"select max(far), max(last) from 'ROOT'", "1 | 3", once, 0},
		{"select count(p.log.user) from 'ROOT'", "239", once, 0},
		{"select max(rare) from 'ROOT' where " + threeHours, "7", 25, 10},
		{"select s from 'ROOT' where rare = 7 and " + threeHours, "h51", 25, 10},
		{"select max(p.deep) from 'ROOT' where " + threeHours, "2", 25, 10},
		{"select count(p.log.nobody) from 'ROOT' where " + threeHours, "0", 25, 10},
		{"select tag from 'ROOT' lateral view explode(tags) e as tag where " + threeHours, "\na", 25, 10},
		{"select max(rare) from 'ROOT' where `$path` like '%/03/03/03/%'", "7", 10, 0},
		{"select count(far) from 'ROOT' where " + threeHours, "0", once, 10},
	} {
		t.Run(c.sql, func(t *testing.T) {
			tr := newHours(t)
			cold, downloads, listings := tr.answer(c.sql)
			if !strings.Contains(cold, c.has) || downloads > c.first || listings > 30 {
				t.Errorf("%d downloads and %d listings, want at most %d and 30, and %q in %s", downloads, listings, c.first, c.has, cold)
			}
			tr.answer(c.sql) // some columns are cached only when they are read again
			if warm, downloads, _ := tr.answer(c.sql); warm != cold || downloads > c.repeated {
				t.Errorf("repeated: %d downloads, want at most %d\ngot  %s\nwant %s", downloads, c.repeated, warm, cold)
			}
		})
	}
}

// What one query has found or cached gives another neither more nor fewer corrections than it makes by itself.
func TestCorrectionsDoNotDependOnCache(t *testing.T) {
	for _, c := range []struct{ earlier, sql string }{
		{"select * from 'ROOT' where s = 'none'", "select * from 'ROOT' where ts between '2024-03-02 00:00:00' and '2024-03-02 02:00:00'"},
		{"select * from 'ROOT' where s = 'none'", "select * from 'ROOT' where `$path` like '%/03/01/10/%'"},
		{"select n from 'ROOT' where s = 'h91'", "select n from 'ROOT' where s = 'h92'"},
		{"select n, empty from 'ROOT' where s like '%none%'", "select n, empty from 'ROOT' where s like '%h91%'"},
		{"select n, empty from 'ROOT' where s like '%none%'", "select n, empty from 'ROOT' where s like '%h90%'"},
		{"select n from 'ROOT' where s = 'none' and n = 0", "select n from 'ROOT' where n > 1"},
		{"select max(rare) from 'ROOT'", "select max(rare), max(far), sum(n) from 'ROOT'"},
		{"select s, n from 'ROOT' where s = 'first'", "select s, n from 'ROOT' where s = 'h91' and n < 2"},
		{"select s, n from 'ROOT' where s = 'first'", "select s, n from 'ROOT' where s = 'h91' and n is not null"},
		{"select s, n from 'ROOT' where s = 'first'", "select count(*) from 'ROOT' where n <> 1"},
		{"select s, n from 'ROOT' where s = 'first'", "select s, n from 'ROOT' order by n desc limit 1"},
		{"select s, empty from 'ROOT' where s = 'first'", "select s from 'ROOT' where empty is not null"},
		{"select count(*) from 'ROOT' where s = 'h7'", "select n from 'ROOT' where s = 'h2' union all select n from 'ROOT' where s = 'h3'"},
	} {
		t.Run(c.sql, func(t *testing.T) {
			tr := newHours(t)
			tr.answer(c.earlier)
			tr.answer(c.earlier)
			got, _, _ := tr.answer(c.sql)
			tr.run("set winnow.cache=false")
			if want, _, _ := tr.answer(c.sql); got != want {
				t.Errorf("got  %s\nwant %s", got, want)
			}
		})
	}
}

func TestOtherFilterRepeatsNewKeys(t *testing.T) {
	tr := newHours(t)
	want, _, _ := tr.answer("select * from 'ROOT' where s = 'none'")
	if got, downloads, _ := tr.answer("select * from 'ROOT' where s = 'neither'"); got != want || downloads > 0 {
		t.Errorf("%d downloads\ngot  %s\nwant %s", downloads, got, want)
	}
	tr.put(hourName(10), hourText(10, ""))
	if got, _, _ := tr.answer("select * from 'ROOT' where s = 'none'"); strings.Contains(got, "far") {
		t.Errorf("the key of a replaced file is still a column: %s", got)
	}
}

func TestFileChangesBetweenAttempts(t *testing.T) {
	tr := newHours(t)
	var once sync.Once
	tr.bucket.Before(func(_ http.ResponseWriter, r *http.Request) bool {
		if strings.HasSuffix(r.URL.Path, hourName(200)) {
			once.Do(func() { tr.put(hourName(200), hourText(200, `"n":1000`)) })
		}
		return false
	})
	tr.want("select count(*), max(n), max(far) from 'ROOT'", "480 | 1000.0 | 1")
}
