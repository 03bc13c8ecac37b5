package funcs

import (
	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/values/datatype"
)

// athenaWidths lists Hive's functions that tell int from bigint. In Athena's dialect they must not, because lengths and
// ranks are bigint there.
var athenaWidths = []Scalar{
	{Name: "array_contains", Bind: func(args []Arg) (Bound, error) {
		b, err := bindArrayContains("array_contains", args)
		b.Plain = true
		return b, err
	}, Traits: Traits{Implies: firstHasSecond}},
	{Name: "field", Bind: func(args []Arg) (Bound, error) {
		b, err := hiveScalar("field").Bind(args)
		b.Casts, b.Plain = make([]arrow.DataType, len(args)), true
		for i, a := range args {
			if datatype.IsInteger(a.Type) {
				b.Casts[i] = datatype.BigInt
			}
		}
		return b, err
	}},
}
