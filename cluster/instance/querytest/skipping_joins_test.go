package querytest

import (
	"fmt"
	"strings"
	"testing"
)

// indicators creates the table wanted, with two IDs of the table requests, a NULL, and so many IDs that it lacks.
// The partitioned table feed has the same rows.
func (r *rig) indicators(absent int) {
	var b strings.Builder
	b.WriteString("id2x2\nid5x5\n\\N\n")
	for i := range absent {
		fmt.Fprintf(&b, "a%031x\n", i)
	}
	r.write("feed/day=1/a.txt", b.String())
	r.run(r.cached, "create external table wanted (k string) location '$DIR/feed/day=1'")
	r.run(r.cached, "create external table feed (k string) partitioned by (day int) location '$DIR/feed'")
}

func TestIndexLooksUpKeysOfJoins(t *testing.T) {
	r := newRig(t, withoutDiskCache, withIndex(t.TempDir()))
	r.requests(20)
	r.indicators(2100) // beyond both limits for tables without an index
	r.run(r.cached, analyzeRequests)
	for from, want := range map[string]int64{
		"requests join wanted on id = k":                                       6,
		"requests join wanted on lower(id) = lower(k)":                         6,
		"requests join wanted on id = k or msg = k":                            6,
		"requests join feed on id = k and day = 1":                             6,
		"wanted left join requests on id = k":                                  6,
		"requests where id in (select k from wanted where rand() < 2)":         6,
		"requests where exists (select 1 from wanted where k = id)":            6,
		"requests where id = (select max(k) from wanted)":                      7,
		"requests where id in (select id from requests where ip = '10.3.5.1')": 7 + 7,
		"requests left join wanted on id = k":                                  0,
		"requests full join wanted on id = k":                                  0,
		"requests join wanted on id <=> k":                                     0, // any file may have a NULL
		"requests where id not in (select k from wanted where k is not null)":  0,
		"requests where not exists (select 1 from wanted where k = id)":        0,
	} {
		if got := r.skipped("select count(*), min(ip), max(ip) from " + from); got != want {
			t.Errorf("%s: skipped %d files, want %d", from, got, want)
		}
	}
}

func TestCachedJoinFollowsItsKeys(t *testing.T) {
	r := newRig(t, withIndex(t.TempDir()))
	r.cached = r.coord.Connect("ann") // with the result cache
	r.requests(20)
	r.indicators(600)
	r.run(r.cached, analyzeRequests)
	for n := range 4 {
		r.skipped("select hour, count(*) from requests join wanted on id = k group by hour")
		r.write(fmt.Sprintf("feed/day=1/%d.txt", n), fmt.Sprintf("id%dx1\n", n))
	}
}
