package enginetest_test

import (
	"fmt"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
)

// The kernels for whole batches of times agree with those for single rows, also across changes of the clock.
func TestTimesOfBatches(t *testing.T) {
	conn := enginetest.Connect(t, t.TempDir())
	enginetest.SortedRows(t, conn, "set winnow.dialect=athena")
	for _, zone := range []string{"UTC", "America/New_York", "Australia/Lord_Howe"} {
		enginetest.SortedRows(t, conn, fmt.Sprintf("set time zone '%s'", zone))
		for _, seconds := range []string{"1604210000 + i * 5e-1", "1.7e9 - i * 86399.0005", "i * 7919 % 1000 * 2.4999e8", "(i - 500) * 1000003.7"} {
			sql := fmt.Sprintf(`select count(*) from (
				select from_unixtime(s) fast, cast(from_unixtime(s) as timestamp) t, from_unixtime(s, '%s') slow
				from (select if(i > 1, cast(%s as double)) s from unnest(sequence(1, 1000)) u(i)))
				where to_iso8601(fast) = to_iso8601(slow) and cast(t as varchar) = substr(cast(slow as varchar), 1, 23)
				and format('%%02d:%%02d:%%02d', hour(t), minute(t), second(t)) = substr(cast(slow as varchar), 12, 8)`, zone, seconds)
			if got := enginetest.SortedRows(t, conn, sql); got != "999\n" {
				t.Errorf("%s in %s: %s of 999 times agree", seconds, zone, got)
			}
		}
	}
}

// A decoder compares a small integer with a constant of a wider type, which may not fit in that of the column.
func TestSmallIntegersAgainstWiderConstants(t *testing.T) {
	dir := t.TempDir()
	enginetest.Write(t, dir, txtar.File{Name: "data/a", Data: []byte("-128\n-1\n0\n44\n127\n\\N\n")})
	conn := enginetest.Connect(t, dir)
	enginetest.SortedRows(t, conn, "create external table t (n tinyint) location '"+dir+"/data'")
	for condition, want := range map[string]int{
		"n <> 0": 4, "n = 300": 0, "n < 128": 5, "n > 127": 0, "-128 >= n": 1, "n in (300, -1)": 1, "n in (44, 0, null)": 2,
	} {
		if got := enginetest.SortedRows(t, conn, "select count(*) from t where "+condition); got != fmt.Sprintln(want) {
			t.Errorf("%s: %s rows, want %d", condition, got, want)
		}
	}
}
