package web

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestResultsOfTheUserWithMostGoFirst(t *testing.T) {
	type results struct {
		user  string
		n     int
		bytes int64
	}
	for _, c := range []struct {
		inOrder []results
		want    string
	}{
		{[]results{{"ann", 1, 1}, {"bob", maxRuns - 1, 1}}, ""},
		{[]results{{"ann", 2, 1}, {"bob", maxRuns, 1}}, "bob0 bob1"},
		{[]results{{"ann", 10, 1}, {"bob", 5, maxResultBytes}}, "bob0 bob1"},
		{[]results{{"ann", maxRuns/2 + 1, 1}, {"bob", maxRuns/2 + 1, 1}}, "ann0 bob0"},
	} {
		var all []stored
		for _, r := range c.inOrder {
			for i := range r.n {
				all = append(all, stored{&run{id: fmt.Sprint(r.user, i), user: r.user}, time.Unix(int64(len(all)), 0), r.bytes})
			}
		}
		var got []string
		for _, u := range surplus(all) {
			got = append(got, u.id)
		}
		if got := strings.Join(got, " "); got != c.want {
			t.Errorf("%v: deleted %q, want %q", c.inOrder, got, c.want)
		}
	}
}
