package csvform

import (
	"strings"
	"testing"
)

func TestMatchOfSuccessiveHeaders(t *testing.T) {
	var d Detector
	for _, c := range []struct {
		columns, header, names string
		known                  int
	}{
		{"a b", "B C", "b C", 1},
		{"a b", "B C", "b C", 1},
		{"a b c", "B C", "b c", 2},
		{"a b c", "D A", "D a", 1},
	} {
		d.Columns = strings.Fields(c.columns)
		names, known := d.Match(strings.Fields(c.header))
		if strings.Join(names, " ") != c.names || known != c.known {
			t.Errorf("%+v: got %q, %d", c, names, known)
		}
		clear(names) // they belong to the caller
	}
}
