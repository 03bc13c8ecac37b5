package enginetest_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
)

// The last phase of a grouping passes on groups with one partial state without copying their keys.
func TestMostGroupsHaveOneRow(t *testing.T) {
	const files, rows, common = 2, 60000, 1000
	dir := t.TempDir()
	for f := range files {
		var b bytes.Buffer
		fmt.Fprintf(&b, "\\N\x010\x01\\N\n")
		for i := range rows {
			key := f*(rows-common) + i // the last keys of the first file are the first of the second
			fmt.Fprintf(&b, "a key that is long %d\x01%d\x01value %d %d\n", key, f*rows+i+1, key, f)
		}
		enginetest.Write(t, dir, txtar.File{Name: fmt.Sprint("t/", f), Data: b.Bytes()})
	}
	conn := enginetest.Connect(t, dir)
	enginetest.SortedRows(t, conn, "create external table t (k string, n int, v string) location '"+dir+"/t'")
	const groups = "(select k, count(*) c, max_by(v, n) last from t group by k) g"
	const keys = files*rows - common
	for sql, want := range map[string]int{
		"select count(*) from " + groups + " where c = 1":                               keys - common,
		"select count(*) from " + groups + " where substr(k, 20) = split(last, ' ')[1]": keys,
		"select count(*) from " + groups + " where last like '% 1'":                     rows,
		"select sum(d) from (select n % 2, count(distinct k) d from t group by 1) g":    keys,
	} {
		if got := enginetest.SortedRows(t, conn, sql); strings.TrimSpace(got) != fmt.Sprint(want) {
			t.Errorf("%s: %s, want %d", sql, got, want)
		}
	}
}
