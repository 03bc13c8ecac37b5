package sorting

import (
	"encoding/binary"
	"math"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// wordsAtOnce is the number of words that callers of loadWords keep on their stacks.
const wordsAtOnce = 256

const signBit = 1 << 63

// loadWords converts the values of a from a row on to words, such that a value with a smaller word sorts earlier. If
// exact is true, equal words other than the smallest and the largest possible also mean equal values.
func loadWords(words []uint64, a arrow.Array, from int, o vec.Order) (exact bool) {
	flip := uint64(0)
	if o.Desc {
		flip = math.MaxUint64
	}
	exact = true
	switch a := a.(type) {
	case *array.Int8:
		intWords(words, a.Int8Values()[from:], flip)
	case *array.Int16:
		intWords(words, a.Int16Values()[from:], flip)
	case *array.Int32:
		intWords(words, a.Int32Values()[from:], flip)
	case *array.Date32:
		intWords(words, a.Date32Values()[from:], flip)
	case *array.Int64:
		intWords(words, a.Int64Values()[from:], flip)
	case *array.Float32:
		floatWords(words, a.Float32Values()[from:], flip)
	case *array.Float64:
		floatWords(words, a.Float64Values()[from:], flip)
	case *array.Decimal128:
		if datatype.CarriesZone(a.DataType()) {
			clear(words)
			return false
		}
		decimalWords(words, a.Values()[from:], flip)
	case *array.String:
		textWords(words, a, from, flip)
		exact = false
	default:
		clear(words)
		return false
	}
	if a.NullN() > 0 {
		nullWords(words, a, from, o)
	}
	return exact
}

func intWords[T ~int8 | ~int16 | ~int32 | ~int64](words []uint64, values []T, flip uint64) {
	for i, v := range values[:len(words)] {
		words[i] = uint64(int64(v)) ^ signBit ^ flip
	}
}

func floatWords[T float32 | float64](words []uint64, values []T, flip uint64) {
	for i, v := range values[:len(words)] {
		bits := vec.FloatKey64(float64(v))
		words[i] = bits ^ (uint64(int64(bits)>>63) | signBit) ^ flip
	}
}

func decimalWords(words []uint64, values []decimal128.Num, flip uint64) {
	for i, v := range values[:len(words)] {
		words[i] = v.LowBits() ^ signBit ^ flip
		if isWide := v.HighBits() != int64(v.LowBits())>>63; isWide {
			words[i] = ^uint64(v.HighBits()>>63) ^ flip
		}
	}
}

func textWords(words []uint64, a *array.String, from int, flip uint64) {
	for i := range words {
		var head [8]byte
		if v := a.Value(from + i); len(v) >= len(head) {
			copy(head[:], v[:len(head)]) // a constant length needs no call
		} else {
			copy(head[:], v)
		}
		words[i] = binary.BigEndian.Uint64(head[:]) ^ flip
	}
}

func nullWords(words []uint64, a arrow.Array, from int, o vec.Order) {
	null := uint64(math.MaxUint64)
	if o.NullsFirst {
		null = 0
	}
	valid, first := a.NullBitmapBytes(), a.Data().Offset()+from
	for i := range words {
		if bit := first + i; valid[bit>>3]>>(bit&7)&1 == 0 {
			words[i] = null
		}
	}
}
