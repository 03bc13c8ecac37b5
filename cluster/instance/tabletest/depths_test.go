package tabletest_test

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/cluster/inference/sample"
	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/proto/scaletest"
	"github.com/winnowdb/winnow/proto/warning"
)

// timeLayouts are notations of times. Those with an offset come first.
var timeLayouts = []string{
	time.RFC3339, time.RFC3339Nano, "2006-01-02T15:04:05.000-0700", "2006-01-02 15:04:05-07:00", time.RubyDate,
	time.RFC1123Z, "02/Jan/2006:15:04:05 -0700",
	time.DateTime, "2006-01-02 15:04:05,000", "2006/01/02 15:04:05", "02/01/2006 15:04:05", "1/2/2006 3:04:05 PM",
	"02.01.2006 15:04:05", "Jan 2, 2006 15:04:05", "20060102T150405Z", time.ANSIC,
}

const layoutsWithOffset = 7

// TestRandomFilesByPathAtAnyDepth: a time has the same order and ranges wherever it stands in a record, by path and as
// an opened folder.
func TestRandomFilesByPathAtAnyDepth(t *testing.T) {
	e := enginetest.Open(t, enginetest.Config(t.TempDir()), instance.Cluster{HeldBytes: 1})
	for seed := range scaletest.Count(t, uint64(5)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			r, dir, conn := rand.New(rand.NewPCG(seed, 4)), filepath.Join(t.TempDir(), "logs"), enginetest.ConnectTo(t, e)
			times := writeTimes(t, r, dir)
			opened, _, err := sample.Tables(t.Context(), visibility.Unguarded(e.Set), []string{dir}, warning.Discard)
			if err != nil {
				t.Fatal(err)
			}
			enginetest.SortedRows(t, conn, opened[0].Statement())
			enginetest.SortedRows(t, conn, "set winnow.strict = true")
			for _, from := range []string{"'" + dir + "'", opened[0].Name} {
				for _, field := range []string{"seen", "a.seen", "a.b.c.d.seen", "list[0].seen", "payload.e.seen"} {
					query, want := askAbout(r, times)
					query = strings.NewReplacer("FIELD", field, "TABLE", from).Replace(query)
					if got, _, err := enginetest.Rows(conn, query); err != nil || got != want {
						t.Errorf("%s: got %q, %v; want %q", query, got, err, want)
					}
				}
			}
		})
	}
}

// writeTimes writes an archive in which record n has times[n] at each depth. The times ascend, but the records do not.
func writeTimes(t *testing.T, r *rand.Rand, dir string) (times []time.Time) {
	layout, step := r.IntN(len(timeLayouts)), []int{3, 5_000, 5_000_000}[r.IntN(3)]
	at := time.Date(2023, 12, 31, 23, 59, r.IntN(60), 0, time.UTC)
	files := make([][]string, 1+r.IntN(20))
	for n := range 2 + r.IntN(100) {
		shown, file := at, r.IntN(len(files))
		if layout < layoutsWithOffset {
			shown = at.In(time.FixedZone("", 1800*(r.IntN(9)-4)))
		}
		if n == 0 {
			file = 0 // the sample has a date that shows whether the day is first
		}
		const record = `{"n":%d,"seen":%[2]q,"a":{"seen":%[2]q,"b":{"c":{"d":{"seen":%[2]q}}}},"list":[{"seen":%[2]q}],` +
			`"payload":{"e":{"seen":%[2]q},"%c":1}}`
		line := fmt.Sprintf(record, n, shown.Format(timeLayouts[layout]), 'f'+r.IntN(20))
		files[file] = slices.Insert(files[file], r.IntN(len(files[file])+1), line+"\n")
		times, at = append(times, at), at.Add(time.Duration(1+r.IntN(step))*time.Second)
	}
	for i, lines := range files {
		enginetest.Write(t, dir, txtar.File{Name: fmt.Sprintf("part-%02d.json", i), Data: []byte(strings.Join(lines, ""))})
	}
	return times
}

// askAbout returns a query on the order of the times within a range, and its rows.
func askAbout(r *rand.Rand, times []time.Time) (query, rows string) {
	first := r.IntN(len(times))
	last := first + r.IntN(len(times)-first)
	literal := []string{"'2006-01-02 15:04:05'", "timestamp '2006-01-02 15:04:05'", "'2006-01-02T15:04:05Z'"}[r.IntN(3)]
	from := " from TABLE where FIELD between " + times[first].Format(literal) + " and " + times[last].Format(literal)
	if r.IntN(2) == 0 {
		return "select min_by(n, FIELD) * 1000 + max_by(n, FIELD)" + from, fmt.Sprintln(first*1000 + last)
	}
	for n := first; n <= last; n++ {
		rows += fmt.Sprintln(n)
	}
	return "select n" + from + " order by FIELD", rows
}
