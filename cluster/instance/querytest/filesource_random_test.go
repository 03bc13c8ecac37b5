package querytest

import (
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/connectors/stores/s3/s3test"
	"github.com/winnowdb/winnow/proto/scaletest"
)

// tree is a set of files on disk or in a bucket, with an engine to query them.
type tree struct {
	*testing.T
	root   string
	bucket *s3test.Server // nil: the files are on disk
	conn   *coord.Conn
}

func newTree(t *testing.T, remote bool) *tree {
	tr := &tree{T: t, root: t.TempDir()}
	if remote {
		tr.root, tr.bucket = "s3://b/logs", enginetest.StartBucket(t)
	}
	tr.conn = enginetest.Connect(t, t.TempDir())
	tr.run("set winnow.cache=false")
	return tr
}

func (tr *tree) put(name, text string) {
	if tr.bucket != nil {
		tr.bucket.Put("logs/"+name, []byte(text))
	} else {
		enginetest.Write(tr, tr.root, txtar.File{Name: name, Data: []byte(text)})
	}
}

// run returns the rows and the warnings of a statement in which ROOT stands for the folder of the tree.
func (tr *tree) run(sql string) (rows, warnings string) {
	tr.Helper()
	rows, summary, err := enginetest.Rows(tr.conn, strings.ReplaceAll(sql, "ROOT", tr.root))
	if err != nil {
		tr.Fatalf("%s: %v", sql, err)
	}
	return strings.TrimSpace(rows), strings.Join(summary.Stats.GetWarnings(), "\n")
}

func (tr *tree) want(sql string, rows ...string) (warnings string) {
	tr.Helper()
	got, warnings := tr.run(sql)
	if want := strings.Join(rows, "\n"); got != want {
		tr.Errorf("%s\ngot  %q\nwant %q\n%s", sql, got, want, warnings)
	}
	return warnings
}

// eachSeed runs a test on random trees. Some are in buckets with short pages and other orders than Amazon's.
func eachSeed(t *testing.T, test func(*tree, *rand.Rand)) {
	for seed := range scaletest.Count(t, 8) {
		t.Run(fmt.Sprint("seed", seed), func(t *testing.T) {
			r := rand.New(rand.NewPCG(uint64(seed), 1))
			tr := newTree(t, seed%3 == 0)
			if tr.bucket != nil {
				tr.bucket.PageSize = pick(r, 7, 64, 64, 1000)
				tr.bucket.Order = pick(r, tr.bucket.Order, tr.bucket.Order,
					func(key string) string { return strings.ReplaceAll(key, "/", "\x00") },
					func(key string) string { return fmt.Sprint(crc32.ChecksumIEEE([]byte(key)), key) })
			}
			test(tr, r)
		})
	}
}

func pick[T any](r *rand.Rand, from ...T) T { return from[r.IntN(len(from))] }

// matches is a matcher that shares no code with the product. A match of a folder includes what is below it.
func matches(pattern, names []string) bool {
	switch {
	case len(pattern) == 0:
		return true
	case len(names) == 0:
		return false
	case pattern[0] == "**":
		return matches(pattern[1:], names) || matches(pattern, names[1:])
	}
	return slices.ContainsFunc(strings.Split(strings.Trim(pattern[0], "{}"), ","), func(choice string) bool {
		ok, _ := path.Match(choice, names[0]) // the patterns have no brackets, so they are valid
		return ok && matches(pattern[1:], names[1:])
	})
}

func TestFilesAreThoseThatThePatternNames(t *testing.T) {
	kinds := [][]string{
		{"year=2023", "year=2024"}, {"month=01", "month=02", "month=11"}, {"env=prod", "env=prod-2", "env=test"},
		{"api", "api-gateway", "web", "_tmp"}, {"2023", "2024"}, {"eu-west-1", "us-east-1"}, {"2024-03-01", "2024-03-02"},
	}
	eachSeed(t, func(tr *tree, r *rand.Rand) {
		var levels [][]string
		for _, i := range r.Perm(len(kinds))[:r.IntN(4)] {
			levels = append(levels, kinds[i])
		}
		levels = append(levels, []string{"a.json", "a1.json", "b.json", "b.jsonl", "é 1.json", ".c.json"})
		ragged := r.IntN(4) == 0
		var files []string
		for range 3 + r.IntN(25) {
			var names []string
			for i, level := range levels {
				if !ragged || i == len(levels)-1 || r.IntN(5) > 0 {
					names = append(names, pick(r, level...))
				}
			}
			name := path.Join(names...)
			files = append(files, name)
			tr.put(name, fmt.Sprintf("{\"name\":%q}\n", name))
		}
		slices.Sort(files)
		files = slices.Compact(files)
		for range 3 {
			var pattern []string
			for _, level := range levels[:1+r.IntN(len(levels))] {
				one, other := pick(r, level[:2]...), pick(r, level...)
				pattern = append(pattern,
					pick(r, one, "*", "*", "**", one[:1]+"*", one[:len(one)-1]+"?", "*"+one[2:], "{"+one+","+other+"}"))
			}
			tr.checkPattern(files, pattern)
		}
	})
}

func (tr *tree) checkPattern(files, pattern []string) {
	var named, data []string
	for _, name := range files {
		if !matches(pattern, strings.Split(name, "/")) {
			continue
		}
		named = append(named, tr.root+"/"+name)
		if !strings.Contains(name, "_tmp") && !strings.Contains(name, ".c.") {
			data = append(data, name)
		}
	}
	location := tr.root + "/" + path.Join(pattern...)
	if data == nil {
		if rows, _, err := enginetest.Rows(tr.conn, "select name from '"+location+"'"); err == nil {
			tr.Errorf("%s names no data, but gives %q", location, rows)
		}
		return
	}
	tr.want("select path from files('"+location+"') order by 1", named...)
	tr.want("select name from '"+location+"' order by 1", data...)
	tr.run("create temporary table t like file '" + location + "'")
	tr.want("select name from t order by 1", data...)
	tr.run("drop table t")
}

// TestPruningChangesNoResult compares with a model, for rows that are up to an hour from the periods of their paths.
func TestPruningChangesNoResult(t *testing.T) {
	var trees, pruned int
	eachSeed(t, func(tr *tree, r *rand.Rand) {
		times := tr.putRandomArchive(r)
		column, from := pick(r, "`$time`", "ts"), "'ROOT'"
		if r.IntN(2) == 0 {
			tr.run("create temporary table t like file 'ROOT'")
			from = "t"
		}
		shown := time.UTC
		if r.IntN(3) == 0 {
			tr.run("set time zone 'Asia/Tokyo'")
			if column != "ts" {
				shown = time.FixedZone("", 9*3600)
			}
		}
		var texts []string
		for _, at := range times {
			texts = append(texts, at.In(shown).Format(time.DateTime))
		}
		query := "select " + column + " from " + from
		first, n := r.IntN(len(texts)-8), 1+r.IntN(8)
		warnings := tr.want(fmt.Sprintf("%s where %s between timestamp '%s' and timestamp '%s' order by 1",
			query, column, texts[first], texts[first+n-1]), texts[first:first+n]...)
		tr.want(fmt.Sprintf("%s where %s >= '%s' order by 1 limit %d", query, column, texts[first], n), texts[first:first+n]...)
		slices.Reverse(texts)
		tr.want(fmt.Sprintf("%s order by 1 desc limit %d offset 2", query, n), texts[2:2+n]...)
		tr.want(fmt.Sprintf("select max(%s), min(%[1]s) from %s", column, from), texts[0]+" | "+texts[len(texts)-1])
		tr.want(fmt.Sprintf("select count(*) from (%s limit %d) few", query, n), fmt.Sprint(n))
		trees++
		if strings.Contains(warnings, notice) {
			pruned++
		}
	})
	t.Logf("%d of %d trees were pruned", pruned, trees)
	if pruned < trees*9/10 {
		t.Error("too few trees were pruned to show anything")
	}
}

// putRandomArchive returns the sorted times of the rows that it writes, which all differ.
func (tr *tree) putRandomArchive(r *rand.Rand) (times []time.Time) {
	layout := pick(r, "2006/01/02/15/x", "2006/01/02/x", "20060102/15.x", "E.2006-01-02-15.x", "2006/1/2/15/x",
		"year=2006/month=01/day=02/hour=15/x", "dt=2006-01-02/x", "2006/01/02/lb-20060102T1504Z-x", "2006-01/app-2006-01-02.x")
	streams := pick(r, []string{""}, []string{"api/", "api-gateway/"}, []string{"111122223333/eu-west-1/"})
	at := time.Date(2023, pick[time.Month](r, 2, 12), 20+r.IntN(9), 0, 0, 0, 0, time.UTC)
	for i := range 40 + r.IntN(50) {
		at = at.Add(pick[time.Duration](r, 0, 1, 1, 2, 9, 30) * time.Hour)
		name := fmt.Sprint(pick(r, streams...), at.Format(layout), i, ".json")
		if r.IntN(60) == 0 {
			name = fmt.Sprint(pick(r, "", "old/", streams[0]), "stray", i, ".json")
		}
		text := ""
		for range 2 {
			if row := at.Add(time.Duration(r.IntN(3*3600)-3600) * time.Second); !slices.Contains(times, row) {
				times = append(times, row)
				text += event(row)
			}
		}
		tr.put(name, text)
	}
	slices.SortFunc(times, time.Time.Compare)
	return times
}

func event(at time.Time) string { return fmt.Sprintf("{\"ts\":%q}\n", at.Format(time.RFC3339)) }
