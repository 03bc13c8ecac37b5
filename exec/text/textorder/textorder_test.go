package textorder

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/proto/warning"
)

func newReader(t *testing.T, text string) *Reader {
	order, err := Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return &Reader{Order: order}
}

func TestCompare(t *testing.T) {
	for _, c := range []struct {
		order, x, y string
		sign        int
		verdict     Verdict
	}{
		{"time", "2024-05-01T10:30:00Z", "2024-05-01 10:30:00", 0, Right},
		{"time", "2024-05-01T01:30:00+02:00", "2024-05-01 00:00:00", -1, Shifted},
		{"time", "2024-05-01 01:30:00+02:00", "2024-05-01 00:00:00Z", -1, Right},
		{"time", "2024-05-01 12:00:00+02:00", "2024-05-01 10:00:00", 0, Right},
		{"time", "2024-05-01 10:00:00+02:00", "2024-05-01 10:00:00", -1, Shifted},
		{"time", "2024-05-01 09:00:00-02:00", "2024-05-01 10:00:00", 1, Shifted},
		{"time", "2024-05-01T01:30:00+02:00", "2024-05-01", 1, Right},
		{"time", "2024-05-01T10:30:00Z", "2024-05-01 11", -1, Right},
		{"time", "2024-05-01T10:30:00Z", "9999-99-99 99:99:99", -1, Right},
		{"time", "2024-05-01T10:30:00Z", "", 1, Right},
		{"time", "2024-05-01T10:30:00Z", "01/02/2025", 1, Doubtful},
		{"time", "Wed Sep 30 13:00:00 +0000 2009", "2009-10", -1, Right},
		{"time", "never", "2009-10-01 10:00:00", 0, NoTime},
		{"time", "", "2009-10-01", -1, Right},
		{"time", "2024-05-03T16:00:00-08:00", "2024-05-03T23:59:59", -1, Right},
		{"time", "2024-05-03T16:00:00-08:00", "2024-05-03T23:59:59Z", 1, Right},
		{"time", "0102 10:00:00.000001", "1231", 1, Right},
		{"time", "0102 10:00:00.000001", "09:00:00", 0, Incomparable},
		{"time", "10:00:00", "2024-05-01", 0, Incomparable},
		{"January", "Sep  1 10:00:00", "Jan  1", 1, Right},
		{"January", "Jan  1 10:00:00", "Dec 31", -1, Doubtful},
		{"M.d.yyyy", "01.02.2024", "2024-01-03", -1, Right},
		{"text", "1714557600", "2024-05-01 10:00:00", 0, Right},
		{"text", "9.5", "10", 1, Doubtful},
		{"text", "95", "10", 1, Right},
		{"text", "900ms", "1s", 1, Doubtful},
		{"text", "timeout", "10", 1, Right},
		{"text", "01/02/2024", "01/03/2024", -1, Right},
		{"text", "01/02/2024", "02/01/2024", -1, Doubtful},
	} {
		if sign, verdict := newReader(t, c.order).Compare([]byte(c.x), []byte(c.y), true); sign != c.sign || verdict != c.verdict {
			t.Errorf("%v: got %d, %d", c, sign, verdict)
		}
	}
}

// verdictOn returns the warnings of a statement that sorts the texts in batches of the given size.
func verdictOn(t *testing.T, order string, size int, texts []string) warning.List {
	var all warning.List
	for batch := range slices.Chunk(texts, size) {
		r := newReader(t, order)
		for _, text := range batch {
			r.AppendKey(nil, []byte(text), "")
		}
		Check{Column: "x", Order: order, Selects: true}.Report(r, all.Add)
	}
	return Judged(all)
}

func TestVerdicts(t *testing.T) {
	for _, c := range [][3]string{
		{"text", "1|20|300|-1|-|n/a", ""},
		{"text", "1e-05|0.5", "try_cast(x as double)"},
		{"text", "900ms|1m3s", "by value"},
		{"any", "99|1200|-", "by value"},
		{"text", "900 KiB|1.5 MiB", "regexp_replace"},
		{"text", "1/2/24 9:00 AM|1/2/24 1:00 PM", "'d/M/yy h:mm a'"},
		{"time", "Dec 31 10:00:00|Jan  1 10:00:00", ""},
		{"January", "Dec 31 10:00:00|Jan  1 10:00:00", "$time"},
		{"time", "Dec 31 10:00:00|2025-01-01T10:00:00Z", "$time"},
		{"time", "0000-00-00 00:00:00|never|2000|2000-05|2025-01-01T10:00:00Z", ""},
	} {
		got := strings.Join(verdictOn(t, c[0], 1, strings.Split(c[1], "|")).Texts(), "\n")
		if (got == "") != (c[2] == "") || !strings.Contains(got, c[2]) {
			t.Errorf("%q: got %q", c, got)
		}
	}
}

// TestWarnsExactlyIfOrdersDiffer holds however the numbers are spread over batches.
func TestWarnsExactlyIfOrdersDiffer(t *testing.T) {
	for seed := range uint64(2000) {
		r := rand.New(rand.NewPCG(seed, 0))
		texts := make([]string, 1+r.IntN(8))
		for i := range texts {
			texts[i] = fmt.Sprintf("%.*f", r.IntN(3), (r.Float64()-0.1)*[]float64{1, 12, 150}[r.IntN(3)])
		}
		var values []float64
		for _, text := range slices.Sorted(slices.Values(texts)) {
			v, _ := strconv.ParseFloat(text, 64)
			values = append(values, v)
		}
		if got := verdictOn(t, "text", 1+r.IntN(4), texts); got.AffectsResult() == slices.IsSorted(values) {
			t.Fatalf("%q: got %v", texts, got)
		}
	}
}

// TestCandidatesShowAWrongChoice holds however the numbers are spread over tasks.
func TestCandidatesShowAWrongChoice(t *testing.T) {
	byValue := func(a, b string) int {
		x, _ := strconv.ParseFloat(a, 64)
		y, _ := strconv.ParseFloat(b, 64)
		return cmp.Compare(x, y)
	}
	for seed := range uint64(2000) {
		r := rand.New(rand.NewPCG(seed, 0))
		texts, tasks := make([]string, 1+r.IntN(6)), make([]Candidates, 1+r.IntN(3))
		for i := range texts {
			texts[i] = fmt.Sprintf("%.*f", r.IntN(3), (r.Float64()-0.1)*[]float64{1, 12, 150}[r.IntN(3)])
			tasks[r.IntN(len(tasks))].Add([]byte(texts[i]))
		}
		var merged Candidates
		for _, task := range tasks {
			for text := range task.All {
				merged.Add(text)
			}
		}
		slices.Sort(texts)
		for end, isRight := range map[int]bool{
			-1: byValue(texts[0], slices.MinFunc(texts, byValue)) == 0,
			0:  slices.IsSortedFunc(texts, byValue),
			1:  byValue(texts[len(texts)-1], slices.MaxFunc(texts, byValue)) == 0,
		} {
			if x, y := merged.Misordered(end); (x == nil) != isRight {
				t.Fatalf("%q, end %d: got %q and %q", texts, end, x, y)
			}
		}
	}
}

func TestNoAllocationPerRow(t *testing.T) {
	r, key, bound := newReader(t, "time"), make([]byte, 0, 64), []byte("2024-05-01 10")
	for _, text := range [][]byte{[]byte("2024-05-01T10:30:00Z"), []byte("May  1 10:00:00"), []byte("12 KiB")} {
		var c Candidates
		row := func() {
			c.Reset()
			c.Add(text)
			c.Misordered(0)
			r.AppendKey(key, text, "~")
			r.Compare(text, bound, true)
		}
		if n := testing.AllocsPerRun(10, row); n > 0 {
			t.Errorf("%s: %v allocations", text, n)
		}
	}
}
