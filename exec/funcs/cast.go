package funcs

import (
	"math"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/simd"
	"github.com/winnowdb/winnow/proto/diag"
)

// CastKernel returns the kernel of CAST, for the user's casts and for implicit conversions. A value that cannot be converted becomes NULL. The error has
// code Type if Hive has no such cast.
func CastKernel(from, to arrow.DataType) (Kernel, error) {
	k := castKernel(from, to)
	if k != nil {
		return k, nil
	}
	err := diag.Errorf(diag.Type, "%s cannot be cast to %s", datatype.Name(from), datatype.Name(to))
	switch {
	case (isTimestamp(from) || isDate(from)) && datatype.IsNumeric(to):
		err.Hint = "unix_timestamp(x) returns the seconds since 1970"
	case datatype.IsTimeOfDay(from):
		err.Hint = "a time can be cast to varchar; date_diff('second', time '00:00', x) returns its seconds since midnight"
	case datatype.IsTimeOfDay(to):
		err.Hint = "only strings and timestamps can be cast to time; to convert a number of seconds, write time '00:00' + interval (n) second"
	case datatype.IsNested(from) && datatype.IsText(to):
		err.Hint = "json_format(x) returns it as a JSON string"
	case datatype.IsNested(from):
		err.Hint = "cast one of its parts instead: an element x[0], a value x['key'] or a field x.name"
	}
	return nil, err
}

// castKernel is CastKernel, but returns nil for a cast that does not exist.
func castKernel(from, to arrow.DataType) Kernel {
	switch {
	case datatype.Equal(from, to):
		return sameKernel
	case isVoid(from):
		return nullKernel(to)
	case datatype.IsSketch(from), datatype.IsSketch(to):
		return castSketch(from, to)
	case datatype.IsTimeOfDay(from), datatype.IsTimeOfDay(to):
		return castTime(from, to)
	case hasDigits(to):
		return castToDigits(from, to)
	case hasDigits(from) && datatype.Equal(datatype.WithoutDigits(from), to):
		return relabelKernel(to)
	case isTZ(from), isTZ(to):
		return castZoned(from, to)
	case isAddress(from), isAddress(to):
		return castAddress(from, to)
	case datatype.IsNested(from) || datatype.IsNested(to):
		return castNested(from, to)
	case datatype.IsText(to):
		return castToText(from, to)
	case datatype.IsDecimal(to):
		return castToDecimal(from, to)
	case datatype.IsInteger(to), datatype.IsFloating(to):
		return castToNumber(from, to)
	case to.ID() == arrow.BOOL:
		return castToBool(from)
	case to.ID() == arrow.BINARY && datatype.IsText(from):
		return relabelKernel(to)
	}
	return castToTime(from, to)
}

// castInside moves the casts of the first n arguments into the kernel of b. It is for functions whose result depends on the original argument types. A
// worker binds the function again, and would otherwise see only the converted types.
func castInside(b Bound, args []Arg, n int) (Bound, error) {
	casts := make([]Kernel, n)
	for i := range casts {
		var err error
		if casts[i], err = CastKernel(args[i].Type, b.Casts[i]); err != nil {
			return Bound{}, err
		}
	}
	k := b.Kernel
	b.Casts = append(make([]arrow.DataType, n), b.Casts[n:]...)
	b.Kernel = func(c *Ctx, args []Vec, rows int) (arrow.Array, error) {
		args = slices.Clone(args)
		for i, cast := range casts {
			a, err := cast(c, []Vec{{Array: args[i].Array}}, args[i].Len())
			if err != nil {
				return nil, err
			}
			defer a.Release()
			args[i].Array = a
		}
		return k(c, args, rows)
	}
	return b, nil
}

// relabelKernel returns a kernel that reinterprets its argument as type t without changing the stored values.
func relabelKernel(t arrow.DataType) Kernel {
	return func(_ *Ctx, args []Vec, _ int) (arrow.Array, error) { return datatype.Relabel(args[0].Array, t), nil }
}

// castToNumber casts to an integer or floating type.
func castToNumber(from, to arrow.DataType) Kernel {
	switch to.ID() {
	case arrow.INT8:
		return castToInt[int8](from, to, 8)
	case arrow.INT16:
		return castToInt[int16](from, to, 16)
	case arrow.INT32:
		return castToInt[int32](from, to, 32)
	case arrow.INT64:
		return castToInt[int64](from, to, 64)
	case arrow.FLOAT32:
		return castToFloat[float32](from, to)
	}
	return castToFloat[float64](from, to)
}

type integer interface{ int8 | int16 | int32 | int64 }

type floating interface{ float32 | float64 }

// castToInt casts to an integer type. Integers wrap around, and floating-point values saturate, as in Java. Decimals and strings out of range become
// NULL.
func castToInt[R integer](from, to arrow.DataType, bits int) Kernel {
	switch from.ID() {
	case arrow.INT8:
		return mapAll(to, convertIntegers[int8, R])
	case arrow.INT16:
		return mapAll(to, convertIntegers[int16, R])
	case arrow.INT32:
		return mapAll(to, convertIntegers[int32, R])
	case arrow.INT64:
		return mapAll(to, convertIntegers[int64, R])
	case arrow.FLOAT32:
		return mapFixed(to, func(v float32) R { return R(saturate(float64(v), bits)) })
	case arrow.FLOAT64:
		return mapFixed(to, func(v float64) R { return R(saturate(v, bits)) })
	case arrow.BOOL:
		return boolToFixed(to, R(1))
	case arrow.STRING:
		return textToFixed(to, func(b []byte) (R, bool) {
			v, ok := datatype.ParseInt(b, false)
			return R(v), ok && datatype.FitsInt(v, bits)
		})
	}
	switch t := from.(type) {
	case *arrow.Decimal128Type:
		scale := int(t.Scale)
		return tryFixed(to, func(v decimal128.Num) (R, bool) {
			n, ok := wholeOf(v, scale)
			return R(n), ok && datatype.FitsInt(n, bits)
		})
	case *datatype.TimestampType:
		return unlessStrict(from, to, timestampToInt[R](to))
	}
	return nil
}

func convertIntegers[A, R integer](out []R, in []A) { simd.Convert(out, in, 0) }

// smallToFloats is convertAll, with vector instructions for doubles.
func smallToFloats[A int8 | int16 | int32, R floating](out []R, in []A) {
	doubles, ok := any(out).([]float64)
	if !ok {
		convertAll(out, in)
		return
	}
	ints, ok := any(in).([]int32)
	if !ok {
		ints = arrow.GetData[int32](arrow.GetBytes(doubles))[len(in):]
		simd.Convert(ints, in, 0)
	}
	simd.Divide(doubles, ints, 1)
}

func convertAll[A, R realNumber](out []R, in []A) {
	out = out[:len(in)]
	for ; len(in) >= 8 && len(out) >= 8; in, out = in[8:], out[8:] { // the loop itself costs more than a conversion
		out[0], out[1], out[2], out[3] = R(in[0]), R(in[1]), R(in[2]), R(in[3])
		out[4], out[5], out[6], out[7] = R(in[4]), R(in[5]), R(in[6]), R(in[7])
	}
	for i, v := range in {
		out[i] = R(v)
	}
}

// saturate converts v to an integer as Java does. It clamps to the range of int or bigint and maps NaN to 0. Smaller types are converted via int.
func saturate(v float64, bits int) int64 {
	if bits < 64 {
		switch {
		case v >= math.MaxInt32:
			return math.MaxInt32
		case v <= math.MinInt32:
			return math.MinInt32
		}
	}
	switch {
	case v >= math.MaxInt64:
		return math.MaxInt64
	case v <= math.MinInt64:
		return math.MinInt64
	case v != v:
		return 0
	}
	return int64(v)
}

// wholeOf returns v×10^-scale truncated toward zero, or false if it does not fit.
func wholeOf(v decimal128.Num, scale int) (int64, bool) {
	if scale > 0 {
		v, _ = datatype.QuoRem(v, datatype.Pow10(scale))
	}
	n := int64(v.LowBits())
	return n, decimal128.FromI64(n) == v
}

func castToFloat[R floating](from, to arrow.DataType) Kernel {
	switch from.ID() {
	case arrow.INT8:
		return mapAll(to, smallToFloats[int8, R])
	case arrow.INT16:
		return mapAll(to, smallToFloats[int16, R])
	case arrow.INT32:
		return mapAll(to, smallToFloats[int32, R])
	case arrow.INT64:
		return mapAll(to, convertAll[int64, R])
	case arrow.FLOAT32:
		return mapAll(to, convertAll[float32, R])
	case arrow.FLOAT64:
		return mapAll(to, convertAll[float64, R])
	case arrow.BOOL:
		return boolToFixed(to, R(1))
	case arrow.STRING:
		if to.ID() == arrow.FLOAT32 {
			return textToFixed(to, datatype.ParseFloat)
		}
		return textToDouble
	}
	switch t := from.(type) {
	case *arrow.Decimal128Type:
		scale := int(t.Scale)
		return mapAll(to, func(out []R, in []decimal128.Num) { decimalsToFloats(out, in, scale) })
	case *datatype.TimestampType:
		return unlessStrict(from, to, mapFixed(to, func(v decimal128.Num) R { return R(decimalToDouble(v, 9)) }))
	}
	return nil
}

// decimalToDouble returns the double nearest to v×10^-scale.
func decimalToDouble(v decimal128.Num, scale int) float64 {
	if n := int64(v.LowBits()); decimal128.FromI64(n) == v && n < 1<<53 && n > -1<<53 && scale <= 22 {
		return float64(n) / math.Pow10(scale) // both are exact
	}
	var buf [48]byte
	f, _ := datatype.ParseDouble(datatype.AppendDecimal(buf[:0], v, scale))
	return f
}

// decimalsToFloats converts each value as decimalToDouble does. It avoids the call for values whose unscaled integer a double can represent exactly.
func decimalsToFloats[R floating](out []R, in []decimal128.Num, scale int) {
	out, unit := out[:len(in)], math.Pow10(scale)
	for i, v := range in {
		if fits64(v) && v.LowBits()+1<<53 < 1<<54 && scale <= 22 {
			out[i] = R(float64(int64(v.LowBits())) / unit)
		} else {
			out[i] = R(decimalToDouble(v, scale))
		}
	}
}

// intToDecimal casts integers to a decimal type. It checks the values only if some may not fit.
func intToDecimal[A integer](from, to arrow.DataType) Kernel {
	p, s := precision(to)
	if digits, _ := precision(asDecimal(Arg{Type: from})); p-s < digits {
		return tryFixed(to, func(v A) (decimal128.Num, bool) {
			return datatype.RescaleDecimal(decimal128.FromI64(int64(v)), 0, p, s)
		})
	}
	return mapAll(to, func(out []decimal128.Num, in []A) {
		for i, v := range in {
			out[i] = decimal128.New(int64(v)>>63, uint64(v))
		}
		if s > 0 {
			multiplyBy(out, out, datatype.Pow10(s))
		}
	})
}

func castToDecimal(from, to arrow.DataType) Kernel {
	p, s := precision(to)
	fromFloat := func(text []byte) (decimal128.Num, bool) { return datatype.ParseDecimal(text, p, s) }
	switch from.ID() {
	case arrow.INT8:
		return intToDecimal[int8](from, to)
	case arrow.INT16:
		return intToDecimal[int16](from, to)
	case arrow.INT32:
		return intToDecimal[int32](from, to)
	case arrow.INT64:
		return intToDecimal[int64](from, to)
	case arrow.FLOAT32: // by its text, as Hive does: 0.1 is 0.1
		return tryFixed(to, func(v float32) (decimal128.Num, bool) {
			var buf [32]byte
			return fromFloat(datatype.AppendFloat(buf[:0], v))
		})
	case arrow.FLOAT64:
		return tryFixed(to, func(v float64) (decimal128.Num, bool) {
			var buf [32]byte
			return fromFloat(datatype.AppendDouble(buf[:0], v))
		})
	case arrow.BOOL:
		one, ok := datatype.RescaleDecimal(decimal128.FromI64(1), 0, p, s)
		if !ok {
			return nil
		}
		return boolToFixed(to, one)
	case arrow.STRING:
		return textToFixed(to, fromFloat)
	}
	switch t := from.(type) {
	case *arrow.Decimal128Type:
		scale := int(t.Scale)
		if s == scale && p >= int(t.Precision) {
			return relabelKernel(to)
		}
		if s > scale && p-s >= int(t.Precision)-scale {
			return mapAll(to, func(out, in []decimal128.Num) { multiplyBy(out, in, datatype.Pow10(s-scale)) })
		}
		return tryFixed(to, func(v decimal128.Num) (decimal128.Num, bool) { return datatype.RescaleDecimal(v, scale, p, s) })
	case *datatype.TimestampType:
		// Unlike the casts to other numbers, this one is allowed in strict sessions too (checked against Hive 4.0.1).
		return tryFixed(to, func(v decimal128.Num) (decimal128.Num, bool) { return datatype.RescaleDecimal(v, 9, p, s) })
	}
	return nil
}

// boolToFixed returns a kernel that maps false to 0 and true to the given value, which represents 1 in type t.
func boolToFixed[R arrow.FixedWidthType](t arrow.DataType, one R) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		o := newFixed[R](c, t, n, args[0])
		in := args[0].Array.(*array.Boolean)
		var zero R
		for i := range o.vals {
			o.vals[i] = zero
			if in.Value(args[0].At(i)) {
				o.vals[i] = one
			}
		}
		return o.finish(), nil
	}
}

func castToBool(from arrow.DataType) Kernel {
	switch from.ID() {
	case arrow.INT8:
		return notZero[int8]()
	case arrow.INT16:
		return notZero[int16]()
	case arrow.INT32:
		return notZero[int32]()
	case arrow.INT64:
		return notZero[int64]()
	case arrow.FLOAT32:
		return notZero[float32]()
	case arrow.FLOAT64:
		return notZero[float64]()
	case arrow.STRING:
		return textToBool(func(b []byte) (v, ok bool) { return datatype.ParseBoolCast(b), true })
	}
	switch from.(type) {
	case *arrow.Decimal128Type, *datatype.TimestampType:
		return notZero[decimal128.Num]()
	}
	return nil
}

func notZero[A arrow.FixedWidthType]() Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		o := newBools(c, n, args[0])
		in := fixedOf[A](args[0])
		var zero A
		for i := range n {
			if in.at(i) != zero {
				o.set(i)
			}
		}
		return o.finish(), nil
	}
}

// castToText casts to string, varchar(n) or char(n), truncating to n code points.
func castToText(from, to arrow.DataType) Kernel {
	limit, isChar := math.MaxInt, false
	switch t := to.(type) {
	case *datatype.Varchar:
		limit = t.N
	case *datatype.Char:
		limit, isChar = t.N, true
	}
	if datatype.IsText(from) || datatype.Equal(from, datatype.Binary) {
		if limit == math.MaxInt {
			return relabelKernel(to)
		}
		return mapText(to, func(dst, v []byte) []byte { return append(dst, fit(v, limit, isChar)...) })
	}
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		o := newText(c, to, n, args[0])
		for i := range n {
			if !o.null(i) {
				start := len(o.data)
				o.data = datatype.AppendCastText(o.data, args[0].Array, args[0].At(i), c.Session.Zone)
				if limit != math.MaxInt {
					o.data = o.data[:start+len(fit(o.data[start:], limit, isChar))]
				}
			}
			o.end()
		}
		return o.finish()
	}
}

// fit truncates v to limit code points and, for char, removes trailing spaces.
func fit(v []byte, limit int, isChar bool) []byte {
	if len(v) > limit {
		runes := 0
		for i, b := range v {
			if b&0xC0 == 0x80 {
				continue
			}
			if runes == limit {
				v = v[:i]
				break
			}
			runes++
		}
	}
	for isChar && len(v) > 0 && v[len(v)-1] == ' ' {
		v = v[:len(v)-1]
	}
	return v
}
