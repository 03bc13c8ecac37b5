package wordset

import (
	"slices"
	"testing"
)

func TestSet(t *testing.T) {
	set := New(" select field.delim\n\tby ")
	for word, want := range map[string]bool{
		"select": true, "field.delim": true, "by": true, "": false, "field": false, "BY": false,
	} {
		if got := set.Has(word); got != want {
			t.Errorf("Has(%q) = %t, want %t", word, got, want)
		}
	}
	if got, want := slices.Collect(set.All()), []string{"select", "field.delim", "by"}; !slices.Equal(got, want) {
		t.Errorf("All() = %q, want %q", got, want)
	}
	if n := testing.AllocsPerRun(10, func() { set.Has("by") }); n > 0 {
		t.Errorf("Has allocates %v times", n)
	}
}
