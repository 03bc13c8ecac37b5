package csvform

import (
	"math"
	"testing"
)

func TestDecimalMarkAndDoubt(t *testing.T) {
	for _, c := range []struct {
		text  string
		point byte
		doubt string
	}{
		{"1;2.5\n2;3.25", 0, ""},
		{"1.234;a\n 1.234 ;b\n17;c", 0, "1.234"},
		{"1.234\n2.5", 0, ""},
		{"2.670;0.5\n917;1.5", 0, "2.670"},
		{"48.137;1,5\n11.575;2,5", ',', "48.137"},
		{"48.137;1,5\n11;2,5", ',', ""},
		{"1,5\nn/a\nTBD\n2,5", ',', ""},
		{"1,5\nTBD\nTBD\n2,5", 0, ""},
		{"1,234.5;1\n7\n8;2", '.', ""},
	} {
		f := Form{Dialect: Dialect{Sep: ';'}}
		rows := f.Rows(Text{Bytes: []byte(c.text), Whole: true}, math.MaxInt)
		f.Point = DecimalMark(rows, f.Sep)
		if doubt := f.Doubtful(rows); f.Point != c.point || doubt != c.doubt {
			t.Errorf("%q: got %q and %q, want %q and %q", c.text, f.Point, doubt, c.point, c.doubt)
		}
	}
}
