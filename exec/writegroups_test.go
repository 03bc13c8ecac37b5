package exec

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/exec/slots"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/settings"
)

// Each partition must get its rows in order and in few files, however they arrive and whatever the memory.
func TestWriteGroupsRows(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for name, partitionOf := range map[string]func(i int) int{
		"random": func(int) int { return r.IntN(70) },
		"skewed": func(int) int { return max(0, r.IntN(100)-90) },
		"sorted": func(i int) int { return i / 900 },
		"cyclic": func(i int) int { return i / 700 % 4 },
	} {
		var rows []string
		want := map[string]string{}
		for i := range 8000 {
			p := partitionOf(i)
			rows = append(rows, fmt.Sprintf("%d|%d", i, p))
			want[fmt.Sprint("p=", p)] += fmt.Sprintln(i)
		}
		for _, c := range []struct {
			memory    int64
			buckets   string
			mostFiles int
		}{{0, "", 1}, {16 << 10, "", 2}, {16 << 10, "1", 1}, {200 << 10, "", 2}} {
			w := newScanWorld(t)
			w.env.Budget, w.env.Slot = budget.New(c.memory), slots.NewPool(2).Exempt("", "")
			n := writeOf("", map[string]string{"bucket_count": c.buckets}, "", w.dir, []string{"a"}, []string{"p"})
			batches := slices.Collect(slices.Chunk(rows, 100+r.IntN(900)))
			if _, err := w.rows(n, given([]string{"a", "p"}, batches...)); err != nil {
				t.Fatal(err)
			}
			got, count := map[string]string{}, map[string]int{}
			for _, f := range files(t, w.dir) {
				folder := f[:strings.IndexAny(f, `/\`)]
				got[folder] += f[strings.LastIndex(f, "=")+1:]
				count[folder]++
			}
			most := slices.Max(slices.Collect(maps.Values(count)))
			if same := maps.Equal(got, want); !same || most > c.mostFiles || w.env.Budget.Used() != 0 {
				t.Errorf("%s %v: same rows: %v, %d files, %d bytes reserved", name, c, same, most, w.env.Budget.Used())
			}
		}
	}
}

func TestWriteTargetSize(t *testing.T) {
	const target = 50000
	r := rand.New(rand.NewPCG(1, 2))
	rows := make([]string, 20000)
	for i := range rows {
		rows[i] = fmt.Sprint(r.Int64())
	}
	for _, format := range []string{"json", "parquet"} {
		w := newScanWorld(t)
		w.task.Session.Settings = map[string]string{settings.FileBytes.Key: fmt.Sprint(target)}
		n := writeOf(format, map[string]string{"compression": "none"}, "", w.dir, []string{"a"}, nil)
		written, err := w.rows(n, given([]string{"a"}, rows))
		if err != nil {
			t.Fatal(err)
		}
		total := 0
		for i, line := range written {
			var count, size int
			_, err := fmt.Sscanf(line[strings.Index(line, "|"):], "|%d|%d", &count, &size)
			if err != nil || size > target*1.2 || size < target*0.8 && i < len(written)-1 {
				t.Errorf("%s: file %d has %d bytes, %v", format, i, size, err)
			}
			total += count
		}
		if total != len(rows) {
			t.Errorf("%s: %d rows", format, total)
		}
	}
}
