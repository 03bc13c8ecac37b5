package csvform

import (
	"slices"
	"strings"
	"testing"
)

func TestRepeatedNamesGetFreeNumbers(t *testing.T) {
	if got := strings.Join(Names(strings.Fields("a a_3 A a a_2")), " "); got != "a a_3 a_2 a_4 a_2_2" {
		t.Errorf("got %s", got)
	}
}

// A file with an unknown record delimiter is one row with very many empty and repeated fields.
func TestNamingTakesLinearWork(t *testing.T) {
	header := slices.Repeat([]string{"", "a repeated value"}, 1000)
	for name, naming := range map[string]func([]string) []string{"Names": Names, "distinctNames": distinctNames} {
		if n := testing.AllocsPerRun(1, func() { naming(header) }); int(n) > 20*len(header) {
			t.Errorf("%s allocates %v times for %d fields", name, n, len(header))
		}
	}
}
