package hdfs

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"testing"
)

type namedEntry struct {
	os.FileInfo
	name string
	dir  bool
}

func (e namedEntry) Name() string { return e.name }
func (e namedEntry) IsDir() bool  { return e.dir }

// TestPagesInPathOrder lists a folder in the order of a name node, whose connection is lost once.
func TestPagesInPathOrder(t *testing.T) {
	var entries []os.FileInfo
	var want []string
	for i := range 700 {
		for j, end := range []string{"", "-x", ".gz", "0", "é", "é.gz", "éa"} {
			e := namedEntry{name: fmt.Sprintf("%s%04d%s", []string{"a", "b", "ü"}[i%3], i, end), dir: j%4 == 0}
			entries, want = append(entries, e), append(want, sortName(e))
		}
	}
	slices.Sort(want)
	slices.SortFunc(entries, func(a, b os.FileInfo) int {
		return slices.CompareFunc([]byte(a.Name()), []byte(b.Name()), func(x, y byte) int { return int(int8(x)) - int(int8(y)) })
	})
	for lostAt := range 5 {
		at, calls, atFirst := 0, 0, 0
		var got []string
		for e, err := range inPathOrder(func(n int) (page, error) {
			if calls++; calls == lostAt {
				at = 0
			}
			from := at
			at = min(at+n, len(entries))
			return page{entries: entries[from:at], first: from == 0, last: at-from < n}, nil
		}) {
			if err != nil {
				t.Fatal(err)
			}
			got, atFirst = append(got, sortName(e)), cmp.Or(atFirst, at)
		}
		if !slices.Equal(got, want) {
			t.Errorf("connection lost at call %d: %d entries of %d, sorted: %v", lostAt, len(got), len(want), slices.IsSorted(got))
		}
		if atFirst == len(entries) {
			t.Errorf("connection lost at call %d: the first entry came only after the last page", lostAt)
		}
	}
}
