package sample

import (
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/winnowdb/winnow/connectors"
)

func TestThinned(t *testing.T) {
	for _, n := range []int{0, 1, 2 * maxListed, 9*maxListed + 2} {
		var kept thinned
		for i := range n {
			o := connectors.Object{Path: fmt.Sprintf("%06d", i)}
			if i == n/3|1 {
				o.ModTime = time.Unix(1, 0)
			}
			kept.add(o)
		}
		var got []int
		for _, o := range kept.all() {
			i, _ := strconv.Atoi(o.Path)
			got = append(got, i)
		}
		if n <= 2*maxListed {
			if len(got) != n {
				t.Errorf("%d of %d files are kept", len(got), n)
			}
		} else if len(got) > 2*maxListed || !slices.IsSorted(got) || got[0] != 0 || got[len(got)-1] != n-1 || !slices.Contains(got, n/3|1) {
			t.Errorf("of %d files %d are kept, from %d to %d; they must be few, in order, and have the newest", n, len(got), got[0], got[len(got)-1])
		}
	}
}
