package funcs

import (
	"crypto/sha256"
	"crypto/sha512"
	"encoding/binary"
	"math"
	"math/bits"
	"strconv"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/decimal128"
	murmur "github.com/twmb/murmur3"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
)

// byteTexts lists the Trino functions that convert strings to bytes and numbers to digits.
var byteTexts = []Scalar{
	strict("to_utf8", "to_utf8(s): the UTF-8 bytes of s; hex(to_utf8('ab')) is '6162'", datatype.Binary, relabelKernel(datatype.Binary), anyText),
	strict("from_utf8", "from_utf8(b[, c]): decodes UTF-8 bytes to a string. Each invalid sequence becomes �, or the "+
		"character or code point c, which may be ''; from_utf8(unhex('61FF'), '?') is 'a?'",
		datatype.String, fromUTF8, onlyBytes, aCharacter.optional()),
	strict("murmur3", "murmur3(b): the 128-bit Murmur3 hash of a string or binary, as binary; "+
		"hex(murmur3('a')) is '897859F6655555855A890E51483AB5E6'",
		datatype.Binary, mapText(datatype.Binary, appendMurmur128), onlyBytes),
	strict("sha256", "sha256(b): the SHA-256 hash of a string or binary, as binary; hex(sha256('a')) is 'CA978112CA1BBDCAFAC231B39A23DC4DA786EFF8147C4E72B9807785AFEE48BB'", datatype.Binary,
		mapText(datatype.Binary, func(dst, v []byte) []byte { sum := sha256.Sum256(v); return append(dst, sum[:]...) }), onlyBytes),
	strict("sha512", "sha512(b): the SHA-512 hash of a string or binary, as binary", datatype.Binary,
		mapText(datatype.Binary, func(dst, v []byte) []byte { sum := sha512.Sum512(v); return append(dst, sum[:]...) }), onlyBytes),
	strict("from_base", "from_base(s, base): parses s as an integer in the given base (2 to 36); from_base('ff', 16) is 255", datatype.BigInt, fromBase, onlyText, whole),
	strict("to_base", "to_base(n, base): n as a string in the given base (2 to 36); to_base(255, 2) is '11111111'", datatype.String, toBase, whole, whole),
	strict("codepoint", "codepoint(s): the Unicode code point of the single character in s; codepoint('a') is 97", datatype.Int, func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		s := stringsOf(args[0])
		return intRows(c, args, n, func(i int) int32 {
			for _, r := range s.at(i) {
				return r
			}
			return 0
		})
	}, onlyText),
}

// floatTests lists the functions that test for or return infinities and NaN.
var floatTests = []Scalar{
	strict("is_nan", "is_nan(x): whether x is NaN (not a number); is_nan(nan()) is true", datatype.Bool, floatTest(math.IsNaN), numeric),
	strict("is_infinite", "is_infinite(x): whether x is positive or negative infinity; is_infinite(infinity()) is true", datatype.Bool, floatTest(func(v float64) bool { return math.IsInf(v, 0) }), numeric),
	strict("is_finite", "is_finite(x): whether x is neither an infinity nor NaN; is_finite(1) is true", datatype.Bool, floatTest(func(v float64) bool { return !math.IsInf(v, 0) && !math.IsNaN(v) }), numeric),
	{Name: "nan", Doc: "nan(): the double value NaN (not a number); is_nan(nan()) is true", Bind: bindNow("nan", datatype.Double, constant(datatype.Double, func(*Ctx) float64 { return math.NaN() }))},
	{Name: "infinity", Doc: "infinity(): the double value positive infinity; infinity() > 1 is true", Bind: bindNow("infinity", datatype.Double, constant(datatype.Double, func(*Ctx) float64 { return math.Inf(1) }))},
	strict("bit_count", "bit_count(n, bits): the number of 1 bits in n, treated as a two's complement integer of the given width; bit_count(9, 64) is 2", datatype.BigInt, bitCount, whole, whole.optional()),
	strict("to_milliseconds", "to_milliseconds(interval): the length of the interval in milliseconds; to_milliseconds(interval '1' minute) is 60000", datatype.BigInt,
		mapFixed(datatype.BigInt, func(v decimal128.Num) int64 {
			sec, nano := datatype.SplitTimestamp(v)
			return sec*1000 + int64(nano)/1e6
		}), aDuration).
		with(Traits{Implies: implies(Linear{[3]float64{1000}, 1})}),
}

var aDuration = param{what: "an interval of days to seconds", cast: func(t arrow.DataType) arrow.DataType {
	if isDayTime(t) {
		return t
	}
	return nil
}}

func floatTest(f func(float64) bool) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		x := fixedOf[float64](args[0])
		return boolRows(c, args, n, func(i int) bool { return f(x.at(i)) })
	}
}

func bitCount(c *Ctx, args []Vec, n int) (arrow.Array, error) {
	x := fixedOf[int64](args[0])
	width := func(int) int64 { return 64 }
	if len(args) > 1 {
		width = fixedReader[int64](args[1])
	}
	o := newFixed[int64](c, datatype.BigInt, n, args...)
	for i := range o.vals {
		if o.null(i) {
			continue
		}
		w := width(i)
		if w < 2 || w > 64 || x.at(i)<<(64-w)>>(64-w) != x.at(i) {
			o.discard()
			return nil, diag.Errorf(diag.BadValue, "bit_count: %d does not fit in %d bits", x.at(i), w)
		}
		o.vals[i] = int64(bits.OnesCount64(uint64(x.at(i)) << (64 - w)))
	}
	return o.finish(), nil
}

func appendMurmur128(dst, v []byte) []byte {
	low, high := murmur.Sum128(v)
	return binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(dst, low), high)
}

func fromBase(c *Ctx, args []Vec, n int) (arrow.Array, error) {
	s, base := stringsOf(args[0]), fixedOf[int64](args[1])
	o := newFixed[int64](c, datatype.BigInt, n, args...)
	for i := range o.vals {
		if o.null(i) {
			continue
		}
		v, err := int64(0), checkBase(base.at(i))
		if err == nil {
			if v, err = strconv.ParseInt(s.at(i), int(base.at(i)), 64); err != nil {
				err = diag.Errorf(diag.BadValue, "%q is not a number in base %d", s.at(i), base.at(i))
			}
		}
		if err != nil {
			o.discard()
			return nil, err
		}
		o.vals[i] = v
	}
	return o.finish(), nil
}

func toBase(c *Ctx, args []Vec, n int) (arrow.Array, error) {
	v, base := fixedOf[int64](args[0]), fixedOf[int64](args[1])
	return tryTextRows(c, datatype.String, args, n, func(dst []byte, i int) ([]byte, bool, error) {
		if err := checkBase(base.at(i)); err != nil {
			return nil, false, err
		}
		return strconv.AppendInt(dst, v.at(i), int(base.at(i))), true, nil
	})
}

func checkBase(base int64) error {
	if base < 2 || base > 36 {
		return diag.Errorf(diag.BadValue, "the base must be between 2 and 36, not %d", base)
	}
	return nil
}
