package funcs

import (
	"bytes"
	"math"
	"strconv"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
)

// athenaCasts lists CAST and TRY_CAST. Their second argument names the target type.
var athenaCasts = []Scalar{
	{Name: "cast", Bind: func(args []Arg) (Bound, error) { return bindAthenaCast(args, false) },
		Traits: Traits{NeverFails: castsAllValues, Nulls: NullIfFirst, Cost: TextCost, Order: castOrder,
			Implies: linearCast}},
	{Name: "typeof", Bind: bindAthenaTypeof},
	{Name: "try_cast", Bind: func(args []Arg) (Bound, error) { return bindAthenaCast(args, true) },
		Traits: Traits{NeverFails: always, Order: castOrder, Implies: linearCast}},
}

func bindAthenaCast(args []Arg, try bool) (Bound, error) {
	if err := wantArgs("cast", args, 2, 2); err != nil {
		return Bound{}, err
	}
	name, _ := constText(args, 1)
	to, err := datatype.Parse(name)
	if err != nil {
		return Bound{}, err
	}
	k := athenaCast(args[0].Type, to)
	if k == nil {
		if k, err = CastKernel(args[0].Type, to); err != nil {
			return Bound{}, err
		}
	}
	if try {
		k = Guarded(to, k)
	}
	return Bound{Type: to, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) { return k(c, args[:1], n) }}, nil
}

func isJSON(t arrow.DataType) bool { return datatype.Equal(t, datatype.JSON) }

// athenaCast returns the kernel of a cast, or nil if there is no such cast. The kernel returns an error for a value that the type cannot represent.
func athenaCast(from, to arrow.DataType) Kernel {
	switch {
	case datatype.Equal(from, to):
		return sameKernel
	case isVoid(from):
		return nullKernel(to)
	case datatype.IsSketch(to) && datatype.Equal(from, datatype.Binary):
		return checkedSketch(to)
	case datatype.IsSketch(from), datatype.IsSketch(to):
		return castSketch(from, to)
	case isJSON(to):
		return castToJSON
	case isJSON(from), datatype.IsText(from) && datatype.IsNested(to):
		return FromJSON(to)
	case datatype.IsNested(from) && datatype.IsNested(to):
		k := castParts(from, to, athenaCast)
		if k != nil && to.ID() == arrow.MAP {
			return keepingEntries("the cast", k)
		}
		return k
	}
	k := athenaCastOrNull(from, to)
	if k == nil {
		return nil
	}
	reason := func([]any) diag.Reason { return diag.InvalidCast }
	if datatype.IsInteger(from) && datatype.IsInteger(to) {
		reason = overflowReason
	}
	return orFailWith(k, `"%[1]s" cannot be cast to `+athenaName(to), reason)
}

// athenaCastOrNull is athenaCast for primitive types, but its result is NULL for a value that does not fit.
func athenaCastOrNull(from, to arrow.DataType) Kernel {
	k := paddedCharTo(from, to)
	switch {
	case k != nil:
	case datatype.IsText(from):
		k = textTo(to)
	case datatype.IsText(to):
		k = valueToText(from, to)
	case datatype.IsInteger(to):
		k = roundedTo(from, to)
	case datatype.IsDecimal(to) && from.ID() == arrow.FLOAT32:
		k = shortestDecimal[float32](to, 32)
	case datatype.IsDecimal(to) && from.ID() == arrow.FLOAT64:
		k = shortestDecimal[float64](to, 64)
	}
	if k == nil {
		return castKernel(from, to)
	}
	return k
}

func athenaName(t arrow.DataType) string { return datatype.TrinoName(t) }

// bindAthenaTypeof binds typeof(x).
func bindAthenaTypeof(args []Arg) (Bound, error) {
	if err := wantArgs("typeof", args, 1, 1); err != nil {
		return Bound{}, err
	}
	return Bound{Type: datatype.String, Kernel: textKernel(athenaName(args[0].Type))}, nil
}

// toJSON returns a kernel that formats a value as a JSON string of type result.
func toJSON(result arrow.DataType) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		in := args[0]
		style := datatype.JSONStyle{Zone: c.Session.Zone, Trimmed: datatype.IsNested(in.DataType())}
		return textRows(c, result, args, n, func(dst []byte, i int) ([]byte, bool) { return style.Append(dst, in.Array, in.At(i)), true })
	}
}

// textTo returns a kernel that parses strings as Java does. The kernel rejects a fraction instead of dropping it. textTo returns nil
// if the target type is parsed as in Hive.
func textTo(to arrow.DataType) Kernel {
	switch {
	case datatype.IsInteger(to):
		bits := to.(arrow.FixedWidthDataType).BitWidth()
		whole := textToFixed(datatype.BigInt, func(b []byte) (int64, bool) {
			v, err := strconv.ParseInt(string(datatype.TrimBlanks(b)), 10, bits)
			return v, err == nil
		})
		if to.ID() == arrow.INT64 {
			return whole
		}
		return then(whole, castKernel(datatype.BigInt, to))
	case to.ID() == arrow.BOOL:
		return textToBool(parseTruth)
	case isDate(to):
		return textToFixed(to, athenaDate)
	case isTimestamp(to):
		return textToLocalTime(to)
	}
	return nil
}

// textToLocalTime returns a kernel that parses timestamps. A zone is dropped, but must exist.
func textToLocalTime(to arrow.DataType) Kernel {
	digits := digitsOr(to)
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		var zones zoneCache
		return textToFixed(to, func(b []byte) (decimal128.Num, bool) {
			b = bytes.TrimSpace(b)
			v, zone, ok := datatype.ParseAnyZone(b)
			afterDate := bytes.TrimLeft(b, "0123456789-")
			spaced := len(afterDate) == 0 || afterDate[0] == ' '
			known := len(zone) == 0 || zones.get(zone) != nil
			return datatype.RoundDigits(v, digits), ok && spaced && known
		})(c, args, n)
	}
}

// parseTruth reads a boolean as Trino does.
func parseTruth(b []byte) (v, ok bool) {
	switch string(bytes.ToLower(b)) {
	case "true", "t", "1":
		return true, true
	case "false", "f", "0":
		return false, true
	}
	return false, false
}

// then returns a kernel that chains two kernels: the result of the first is passed to k.
func then(first, k Kernel) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		out, err := first(c, args, n)
		if err != nil {
			return nil, err
		}
		defer out.Release()
		return k(c, []Vec{{Array: out}}, n)
	}
}

// roundedTo returns a kernel that rounds numbers to an integer type, half away from zero. The result is NULL if it does not fit.
func roundedTo(from, to arrow.DataType) Kernel {
	var number Kernel
	bits := to.(arrow.FixedWidthDataType).BitWidth()
	limit := math.Ldexp(1, bits-1)
	fits := func(v float64) (int64, bool) {
		v = math.Round(v)
		return int64(v), v >= -limit && v < limit
	}
	switch {
	case datatype.IsInteger(from):
		number = then(castKernel(from, datatype.BigInt), tryFixed(datatype.BigInt, func(v int64) (int64, bool) { return v, datatype.FitsInt(v, bits) }))
	case from.ID() == arrow.FLOAT64:
		number = tryFixed(datatype.BigInt, fits)
	case from.ID() == arrow.FLOAT32:
		number = tryFixed(datatype.BigInt, func(v float32) (int64, bool) { return fits(float64(v)) })
	case datatype.IsDecimal(from):
		_, scale := precision(from)
		number = tryFixed(datatype.BigInt, func(v decimal128.Num) (int64, bool) {
			v, ok := datatype.RescaleDecimal(v, scale, datatype.MaxPrecision, 0)
			n := int64(v.LowBits())
			return n, ok && decimal128.FromI64(n) == v && datatype.FitsInt(n, bits)
		})
	default:
		return nil
	}
	if to.ID() == arrow.INT64 {
		return number
	}
	return then(number, castKernel(datatype.BigInt, to))
}

// shortestDecimal returns a kernel that casts by the fewest digits that identify a value. Hive may use more.
func shortestDecimal[T floating](to arrow.DataType, bits int) Kernel {
	p, s := precision(to)
	return tryFixed(to, func(v T) (decimal128.Num, bool) {
		var buf [32]byte
		return datatype.ParseDecimal(strconv.AppendFloat(buf[:0], float64(v), 'E', -1, bits), p, s)
	})
}

// valueToText returns a kernel that formats a value as Trino does. A result too long for varchar(n) is NULL.
func valueToText(from, to arrow.DataType) Kernel {
	most := math.MaxInt
	if v, ok := to.(*datatype.Varchar); ok {
		most = v.N
	}
	if _, padded := to.(*datatype.Char); padded || from.ID() == arrow.BINARY {
		return nil
	}
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		return textRows(c, to, args, n, func(dst []byte, i int) ([]byte, bool) {
			start := len(dst)
			dst = appendAthenaText(dst, c, args[0].Array, args[0].At(i))
			return dst, utf8.RuneCount(dst[start:]) <= most
		})
	}
}

func appendAthenaText(dst []byte, c *Ctx, a arrow.Array, i int) []byte {
	switch v := a.(type) {
	case *array.Boolean:
		return strconv.AppendBool(dst, v.Value(i))
	case *array.Float64:
		return appendExponent(dst, v.Value(i))
	case *array.Float32:
		return appendExponent(dst, sevenDigits(v.Value(i)))
	}
	if v, ok := a.(*array.Decimal128); ok && isTimestamp(a.DataType()) {
		return datatype.AppendTimestampAs(dst, v.Value(i), a.DataType())
	}
	dst = datatype.AppendCastText(dst, a, i, c.Session.Zone)
	if isDayTime(a.DataType()) { // Trino's have milliseconds
		dst = bytes.TrimSuffix(dst, []byte("000000"))
	}
	return dst
}

// sevenDigits rounds v to the digits that Trino shows of a real.
func sevenDigits(v float32) float64 {
	var buf [16]byte
	rounded, _ := strconv.ParseFloat(string(strconv.AppendFloat(buf[:0], float64(v), 'e', 6, 64)), 64) // always valid
	return rounded
}

// appendExponent writes a floating value with one digit before the point and an exponent: 2.0E1.
func appendExponent(dst []byte, v float64) []byte {
	switch {
	case math.IsNaN(v):
		return append(dst, "NaN"...)
	case math.IsInf(v, 0):
		if v < 0 {
			dst = append(dst, '-')
		}
		return append(dst, "Infinity"...)
	}
	digits, exp, _ := bytes.Cut(strconv.AppendFloat(nil, v, 'e', -1, 64), []byte("e"))
	dst = append(dst, digits...)
	if v != 0 && !bytes.Contains(digits, []byte(".")) {
		dst = append(dst, ".0"...)
	}
	n, _ := strconv.Atoi(string(exp)) // as AppendFloat wrote it
	return strconv.AppendInt(append(dst, 'E'), int64(n), 10)
}
