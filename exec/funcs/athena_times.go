package funcs

import (
	"bytes"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"github.com/winnowdb/winnow/exec/datatype"
)

// athenaTimes are the functions for times that differ from Hive's functions of the same name.
var athenaTimes = []Scalar{
	{Name: "date_format", Bind: bindPercentFormat},
	{Name: "date_parse", Bind: failingBind(`"%[1]s" does not match the format "%[2]s"`, func(args []Arg) (Bound, error) {
		b, err := hiveScalar("date_parse").Bind(args)
		if err == nil {
			b.Kernel = then(b.Kernel, mapFixed(datatype.Timestamp, func(v decimal128.Num) decimal128.Num {
				sec, nano := datatype.SplitTimestamp(v)
				return datatype.TimestampOf(sec, nano/1e6*1e6)
			}))
		}
		return b, err
	})},
	{Name: "from_iso8601_date", Bind: failingBind(`"%[1]s" is not an ISO 8601 date`, strictBind(datatype.Date, textToFixed(datatype.Date, func(b []byte) (int32, bool) {
		d, ok := isoDay(b)
		return d, ok && !bytes.ContainsAny(b, "T ")
	}), onlyText))},
	{Name: "date", Bind: func(args []Arg) (Bound, error) {
		if err := wantArgs("date", args, 1, 1); err != nil {
			return Bound{}, err
		}
		k := athenaCast(args[0].Type, datatype.Date)
		if k == nil {
			return Bound{}, badArg("date", 0, "a date, timestamp or string", args[0].Type)
		}
		return Bound{Type: datatype.Date, Kernel: k}, nil
	}},
}

// bindPercentFormat binds date_format(t, '%Y-%m-%d').
func bindPercentFormat(args []Arg) (Bound, error) {
	const name = "date_format"
	casts, err := takes(name, args, []param{aTimestamp, onlyText})
	if err != nil {
		return Bound{}, err
	}
	var fixed compiled
	s, constant := constText(args, 1)
	if constant {
		if fixed = percentPattern(name, s); fixed.err != nil {
			return Bound{}, fixed.err
		}
	}
	return Bound{Casts: casts, Type: datatype.String, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		ts, patterns, last, f := fixedOf[decimal128.Num](args[0]), bytesOf(args[1]), s, fixed
		return tryTextRows(c, datatype.String, args, n, func(dst []byte, i int) ([]byte, bool, error) {
			if p := patterns.at(i); f.f == nil || string(p) != last {
				last = string(p)
				if f = percentPattern(name, last); f.err != nil {
					return nil, false, f.err
				}
			}
			sec, nano := datatype.SplitTimestamp(ts.at(i))
			return f.f.AppendLocal(dst, sec, nano, c.Session.Zone), true, nil
		})
	}}, nil
}
