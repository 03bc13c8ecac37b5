package enginetest_test

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
)

// The time filters that people and dashboards write find their rows in a few of 90 daily folders.
func TestWrittenTimeFiltersPrune(t *testing.T) {
	a := &archive{}
	for day := range 90 {
		at, text := time.Date(2024, 3, 1+day, 0, 10, 0, 123456000, time.UTC), ""
		path := "s3://b/t/" + at.Format("dt=2006-01-02/a")
		for range 12 {
			text += at.Format("2006-01-02 15:04:05\x012006-01-02 15:04:05\x012006-01-02T15:04:05Z\x012006-01-02T15:04:05.000000Z")
			text += fmt.Sprintf("\x01%d\x01%d\n", at.Unix(), at.UnixMilli())
			at = at.Add(2 * time.Hour)
		}
		a.files = append(a.files, archived{path, text})
	}
	conn := uncached(t, a.serve(t, instance.Cluster{}), "root")
	for _, column := range strings.Fields("ts plain iso micro secs millis") {
		enginetest.SortedRows(t, conn, fmt.Sprintf(`create external table by_%[1]s
			(ts timestamp, plain string, iso string, micro string, secs bigint, millis bigint)
			partitioned by (dt string) location 's3://b/t' tblproperties ('winnow.time.column'='%[1]s')`, column))
	}
	enginetest.SortedRows(t, conn, "set time zone 'UTC'")
	cases, err := os.ReadFile("../../../testdata/time-filters.tsv")
	if err != nil {
		t.Fatal(err)
	}
	const day = "between timestamp '2024-03-20 00:00:00' and timestamp '2024-03-20 23:59:59'"
	for line := range strings.Lines(strings.ReplaceAll(string(cases), "$DAY", day)) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		f := strings.Split(strings.TrimSpace(line), "\t")
		enginetest.SortedRows(t, conn, "set winnow.dialect="+f[0])
		a.opened.Store(0)
		rows := strings.TrimSpace(enginetest.SortedRows(t, conn, "select count(*) from by_"+f[1]+" where "+f[4]))
		if files := strconv.FormatInt(a.opened.Load(), 10); rows != f[2] || files != f[3] {
			t.Errorf("%s: %s: %s rows from %s files, want %s from %s", f[0], f[4], rows, files, f[2], f[3])
		}
	}
}
