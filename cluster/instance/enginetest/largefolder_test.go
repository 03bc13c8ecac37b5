package enginetest_test

import (
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
)

// TestLimitNeedsNoWholeListing reads the first rows of folders in S3 whose listing never gets past 2,000 files.
func TestLimitNeedsNoWholeListing(t *testing.T) {
	bucket := enginetest.StartBucket(t)
	for i := range 2100 {
		bucket.Put(fmt.Sprintf("t/p=1/%04d", i), []byte("7\n"))
	}
	bucket.Put("t/p=2/0", []byte("7\n"))
	conn := enginetest.Connect(t, t.TempDir())
	for _, sql := range []string{
		"create external table flat (x int) location 's3://b/t/p=1'",
		"create external table parts (x int) partitioned by (p int) location 's3://b/t'",
		"alter table parts add partition (p=1) partition (p=2)",
	} {
		enginetest.SortedRows(t, conn, sql)
	}
	bucket.Before(func(_ http.ResponseWriter, r *http.Request) bool {
		listed, _, _ := strings.Cut(r.URL.Query().Get("continuation-token"), ":")
		if from, _ := strconv.Atoi(listed); from < 2000 {
			return false
		}
		<-r.Context().Done()
		return true
	})
	for _, table := range []string{"flat", "parts"} {
		if got := enginetest.SortedRows(t, conn, "select x from "+table+" limit 3"); !slices.Equal(strings.Fields(got), []string{"7", "7", "7"}) {
			t.Errorf("%s: %q", table, got)
		}
	}
}
