package funcs

import (
	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/text/textscan"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// textToDouble casts strings to doubles. It parses runs of short numbers at once.
func textToDouble(c *Ctx, args []Vec, n int) (arrow.Array, error) {
	o, in := newFixed[float64](c, datatype.Double, n, args[0]), bytesOf(args[0])
	offsets := arrow.GetData[uint32](arrow.GetBytes(in.offsets))
	for i := 0; i < n; i++ {
		v, ok := 0.0, false
		if !o.null(i) {
			v, ok = datatype.ParseDouble(in.at(i))
		}
		o.vals[i] = v
		if !ok {
			o.setNull(i)
		} else if !args[0].Const && len(in.at(i)) <= textscan.ShortDouble {
			i += textscan.Doubles(o.vals[i+1:], in.data, offsets[i+1:n], offsets[i+2:n+1])
		}
	}
	return o.finish(), nil
}
