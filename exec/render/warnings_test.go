package render

import (
	"fmt"
	"slices"
	"testing"

	"github.com/winnowdb/winnow/proto/winnowpb"
)

func TestNotices(t *testing.T) {
	stats := &winnowpb.Stats{Warnings: []string{"a.log is gzip-compressed, whatever its name"}}
	for i := range 4 {
		path := fmt.Sprintf("/logs/day=%d/a.log", i)
		stats.Warnings = append(stats.Warnings, fmt.Sprintf("%d of 9 records of %s are not JSON, such as %q", i, path, fmt.Sprint("{", i)))
		stats.Bad = append(stats.Bad, &winnowpb.BadValues{Table: "t", Column: "n", File: path, Count: 2})
	}
	stats.Bad = append(stats.Bad, &winnowpb.BadValues{Table: "t", Column: "m", File: "/logs/b.log", Count: 1})
	var got []string
	for _, n := range notices(stats) {
		got = append(got, n.String())
	}
	want := []string{
		`0 of 9 records of /logs/day=0/a.log are not JSON, such as "{0" (and in 3 more files)`,
		"8 bad values in n: /logs/day=0/a.log (and in 3 more files)",
		"1 bad values in m: /logs/b.log",
		"a.log is gzip-compressed, whatever its name",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}
