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

// The first query caches the columns of a compressed file, unless the file is local and that would double its cost.
func TestDearColumnsWaitForSecondRead(t *testing.T) {
	var file bytes.Buffer
	z := gzip.NewWriter(&file)
	for i := range 30000 {
		fmt.Fprintf(z, "%d\x01%d\x01%s\x01x\n", i, i%100, strings.Repeat("long text ", 15))
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	enginetest.StartBucket(t).Put("t/a.gz", file.Bytes())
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
		enginetest.Write(t, dir, txtar.File{Name: "t/a.gz", Data: file.Bytes()})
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
