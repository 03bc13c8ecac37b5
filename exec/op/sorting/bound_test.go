package sorting

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// TestRowsBefore compares words with sort keys, on the values that words cannot tell apart.
func TestRowsBefore(t *testing.T) {
	const extremes = `"-9223372036854775808", "-9223372036854775807", "0", "9223372036854775807"`
	const floats = `"NaN", "-Inf", "Inf", "-0", 0, -1.5, 1.5`
	for name, values := range map[string]string{
		"tinyint": "-128, 0, 127", "smallint": "-1, 1", "int": "-1, 1", "date": `"1969-01-01", "2020-01-01"`,
		"bigint": extremes, "float": floats, "double": floats, "boolean": "true, false",
		"decimal(38,0)": extremes + `, "9223372036854775808", "1e30", "2e30", "-1e30", "-2e30"`,
		"string":        `"", "\u0000", "a", "a\u0000", "abcdefgh", "abcdefghi", "abcdefghj", "é"`,
	} {
		typ, err := datatype.Parse(name)
		if err != nil {
			t.Fatal(err)
		}
		all, _, err := array.FromJSON(memory.DefaultAllocator, typ, strings.NewReader("[null"+strings.Repeat(",null,"+values, 90)+"]"))
		if err != nil {
			t.Fatal(err)
		}
		a := array.NewSlice(all, 1, int64(all.Len()))
		for variant := range 8 * a.Len() / 90 {
			o, ties, at := vec.Order{Desc: variant&1 > 0, NullsFirst: variant&2 > 0}, variant&4 > 0, variant/8
			key := func(i int) []byte { return vec.AppendSortKey(nil, a, i, o.Desc, o.NullsFirst) }
			var want []int32
			for i := range a.Len() {
				if c := bytes.Compare(key(i), key(at)); c < 0 || c == 0 && ties {
					want = append(want, int32(i))
				}
			}
			if got := rowsBefore(a, o, a, at, ties); !slices.Equal(got, want) {
				t.Errorf("%s %s, %+v, ties %v: %d rows, want %d", name, a.ValueStr(at), o, ties, len(got), len(want))
			}
		}
	}
}
