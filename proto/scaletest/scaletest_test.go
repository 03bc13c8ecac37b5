package scaletest

import (
	"flag"
	"fmt"
	"testing"
)

func TestCount(t *testing.T) {
	pattern := flag.Lookup("test.run").Value
	defer pattern.Set(pattern.String())
	for _, c := range []struct {
		run, scale string
		want       int
	}{{"", "", 2}, {"Count", "", 5}, {"", "1", 5}, {"", "40", 200}, {"Count", "40", 200}} {
		if err := pattern.Set(c.run); err != nil {
			t.Fatal(err)
		}
		t.Setenv("WINNOW_TEST_SCALE", c.scale)
		if got := Count(t, 5); got != c.want {
			t.Errorf("%+v: got %d", c, got)
		}
		if got := AtLeast(t, 5); got != max(5, c.want) {
			t.Errorf("%+v: AtLeast gives %d", c, got)
		}
	}
}

func TestSample(t *testing.T) {
	pattern := flag.Lookup("test.run").Value
	defer pattern.Set(pattern.String())
	for run, want := range map[string][2]int{"": {10, 30}, "Sample": {100, 100}} {
		if err := pattern.Set(run); err != nil {
			t.Fatal(err)
		}
		ran := 0
		for i := range 100 {
			t.Run(fmt.Sprint(run, i), func(t *testing.T) {
				Sample(t)
				ran++
			})
		}
		if ran < want[0] || ran > want[1] {
			t.Errorf("with -run %q, %d of 100 cases ran", run, ran)
		}
	}
}
