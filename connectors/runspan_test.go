package connectors

import (
	"slices"
	"testing"
	"time"
)

func hours(after, until int64) Run {
	return Run{ID: SpanID("hourly", time.Unix(3600*after, 0), time.Unix(3600*until, 0))}
}

func TestSpansMerge(t *testing.T) {
	ids := []string{"by-hand"}
	for _, parity := range []int64{0, 1} {
		for n := parity - 10; n < 100; n += 2 {
			ids = hours(n, n+1).AddTo(ids)
		}
	}
	if want := []string{"by-hand", hours(-10, 100).ID}; !slices.Equal(ids, want) {
		t.Fatalf("got %q, want %q", ids, want)
	}
	ids = hours(5, 6).RemoveFrom(ids)
	for _, c := range []struct {
		run            Run
		known, refused bool
	}{
		{run: Run{ID: "by-hand"}, known: true},
		{run: hours(-10, 5), known: true},
		{run: hours(6, 7), known: true},
		{run: hours(5, 6)},
		{run: hours(100, 101)},
		{run: hours(6, 7).Step(2)},
		{run: hours(6, 7).Annotating()},
		{run: Run{ID: SpanID("other", time.Unix(0, 0), time.Unix(1, 0))}},
		{run: hours(99, 101), refused: true},
	} {
		if known, err := c.run.Among(ids); known != c.known || (err != nil) != c.refused {
			t.Errorf("%+v: got %v, %v", c, known, err)
		}
	}
}
