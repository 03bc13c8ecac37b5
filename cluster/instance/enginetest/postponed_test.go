package enginetest_test

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
)

const longFileRows = 30000

var longText = strings.Repeat("long text ", 15)

// gzipped returns a compressed file with longFileRows lines.
func gzipped(t *testing.T, line func(i int) string) []byte {
	var file bytes.Buffer
	z := gzip.NewWriter(&file)
	for i := range longFileRows {
		fmt.Fprint(z, line(i))
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}

// The first query caches the columns of a compressed file, unless the file is local and that would double its cost.
func TestDearColumnsWaitForSecondRead(t *testing.T) {
	file := gzipped(t, func(i int) string { return fmt.Sprintf("%d\x01%d\x01%s\x01x\n", i, i%100, longText) })
	enginetest.StartBucket(t).Put("t/a.gz", file)
	const wide = "select id, message from t where status "
	for _, c := range []struct {
		name, folder, query string
		cached              []int64 // the files that each of three runs takes from the cache
	}{
		{"few rows and most of the text", "$DIR", wide + "> 98", []int64{0, 0, 1}},
		{"many rows", "$DIR", wide + "> 50", []int64{0, 1, 1}},
		{"short columns", "$DIR", "select id from t where status > 98", []int64{0, 1, 1}},
		{"a remote file", "s3://b", wide + "> 98", []int64{0, 1, 1}},
	} {
		dir := t.TempDir()
		enginetest.Write(t, dir, txtar.File{Name: "t/a.gz", Data: file})
		conn := enginetest.ConnectTo(t, enginetest.Open(t, enginetest.Config(dir), instance.Cluster{}))
		enginetest.SortedRows(t, conn, "set hive.query.results.cache.nontransactional.tables.enabled=false")
		enginetest.SortedRows(t, conn, "create external table t (id int, status int, message string, other string) "+
			"location '"+strings.Replace(c.folder, "$DIR", dir, 1)+"/t'")
		var cached []int64
		var results []string
		for range 3 {
			rows, summary, err := enginetest.Rows(conn, c.query)
			if err != nil {
				t.Fatal(err)
			}
			cached, results = append(cached, summary.Stats.FilesCached), append(results, enginetest.Sort(rows))
		}
		if isSame := len(slices.Compact(results)) == 1; !isSame || !slices.Equal(cached, c.cached) {
			t.Errorf("%s: files from the cache: %v, want %v; equal rows: %t", c.name, cached, c.cached, isSame)
		}
	}
}

// A query that leaves the columns of a dated file to the next still records its times.
func TestPostponedFileRevealsLateRows(t *testing.T) {
	dir := t.TempDir()
	for _, day := range []string{"2024-03-10", "2024-03-20"} {
		file := gzipped(t, func(i int) string {
			at := day + " 10:00:00"
			if i == longFileRows-1 {
				at = "2024-03-10 11:00:00"
			}
			return fmt.Sprintf("%s\x01%d\x01%s\x01x\n", at, i%100, longText)
		})
		enginetest.Write(t, dir, txtar.File{Name: "t/day=" + day + "/a.gz", Data: file})
	}
	conn := enginetest.Connect(t, dir)
	for _, sql := range []string{
		"create external table t (ts timestamp, status int, message string, other string) partitioned by (day string) " +
			"location '" + dir + "/t' tblproperties ('winnow.time.column'='ts', 'winnow.time.pattern'='yyyy-MM-dd')",
		"msck repair table t",
		"select ts, message from t where status > 98",
	} {
		enginetest.SortedRows(t, conn, sql)
	}
	got := enginetest.SortedRows(t, conn, "select count(*) from t where to_date(ts) = '2024-03-10'")
	if want := fmt.Sprint(longFileRows + 1); strings.TrimSpace(got) != want {
		t.Errorf("%s rows, want %s", got, want)
	}
}
