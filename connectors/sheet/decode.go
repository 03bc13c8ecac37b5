package sheet

import (
	"encoding/base64"
	"math"
	"math/big"
	"strconv"
	"strings"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/decimal128"
)

// Append appends the value of c to the Arrow builder b, whose type must be one that Type returns. If the value cannot be converted to that type, Append
// appends NULL, as for a bad field in a text file, and returns false. A blank string is accepted for every type.
func Append(b array.Builder, c Cell) bool {
	if c.Kind != Empty && appendValue(b, c) {
		return true
	}
	b.AppendNull()
	return c.Blank()
}

// Blank reports whether the cell is empty or contains only spaces.
func (c Cell) Blank() bool {
	return c.Kind == Empty || c.Kind == Text && strings.TrimSpace(c.Text) == ""
}

func appendValue(b array.Builder, c Cell) bool {
	switch b := b.(type) {
	case *array.StringBuilder:
		b.Append(c.String())
		return true
	case *array.BooleanBuilder:
		v, ok := c.bool()
		return ok && appendTo(b.Append, v)
	case *array.Int8Builder:
		v, ok := c.int(8)
		return ok && appendTo(b.Append, int8(v))
	case *array.Int16Builder:
		v, ok := c.int(16)
		return ok && appendTo(b.Append, int16(v))
	case *array.Int32Builder:
		v, ok := c.int(32)
		return ok && appendTo(b.Append, int32(v))
	case *array.Int64Builder:
		v, ok := c.int(64)
		return ok && appendTo(b.Append, v)
	case *array.Float32Builder:
		v, ok := c.float()
		return ok && appendTo(b.Append, float32(v))
	case *array.Float64Builder:
		v, ok := c.float()
		return ok && appendTo(b.Append, v)
	case *array.Decimal128Builder:
		v, ok := c.decimal(b.Type().(*arrow.Decimal128Type))
		return ok && appendTo(b.Append, v)
	case *array.Date32Builder:
		v, ok := c.micros()
		return ok && appendTo(b.Append, arrow.Date32(floorDiv(v, microsPerDay)))
	case *array.TimestampBuilder:
		v, ok := c.micros()
		return ok && appendTo(b.Append, arrow.Timestamp(v))
	case *array.BinaryBuilder:
		text := c.String()
		v, err := base64.StdEncoding.DecodeString(text)
		if err != nil {
			v = []byte(text) // typed in by hand
		}
		b.Append(v)
		return true
	}
	return false
}

func appendTo[T any](add func(T), v T) bool {
	add(v)
	return true
}

func floorDiv(a, b int64) int64 {
	q := a / b
	if a%b < 0 {
		q--
	}
	return q
}

// String returns the text of a cell as Hive would print its value.
func (c Cell) String() string {
	switch c.Kind {
	case Text:
		return c.Text
	case Bool:
		return strconv.FormatBool(c.Number != 0)
	case Date:
		return time.UnixMicro(serialMicros(c.Number)).UTC().Format(time.DateOnly)
	case DateTime:
		return formatMicros(serialMicros(c.Number))
	case Number:
		if math.Abs(c.Number) < 1e15 {
			return strconv.FormatFloat(c.Number, 'f', -1, 64)
		}
		return strconv.FormatFloat(c.Number, 'g', -1, 64)
	}
	return ""
}

func (c Cell) bool() (v, ok bool) {
	if c.Kind != Text {
		return c.Number != 0, true
	}
	switch strings.ToLower(strings.TrimSpace(c.Text)) {
	case "true":
		return true, true
	case "false":
		return false, true
	}
	return false, false
}

// int converts the cell to an integer of the given bit size. It accepts only whole numbers: 1.5 is not a valid value for an integer column.
func (c Cell) int(bits int) (int64, bool) {
	if c.Kind == Text {
		v, err := strconv.ParseInt(strings.TrimSpace(c.Text), 10, bits)
		return v, err == nil
	}
	limit := math.Ldexp(1, bits-1)
	if c.Number != math.Trunc(c.Number) || c.Number < -limit || c.Number >= limit {
		return 0, false
	}
	return int64(c.Number), true
}

func (c Cell) float() (float64, bool) {
	if c.Kind == Text {
		v, err := strconv.ParseFloat(strings.TrimSpace(c.Text), 64)
		return v, err == nil
	}
	return c.Number, true
}

func (c Cell) decimal(t *arrow.Decimal128Type) (decimal128.Num, bool) {
	text := strings.TrimSpace(c.Text)
	if c.Kind != Text || text == "" {
		if c.Kind == Text || math.Abs(c.Number) >= 1e39 {
			return decimal128.Num{}, false
		}
		text = strconv.FormatFloat(c.Number, 'f', -1, 64)
	}
	// Exponents are rejected, because a short string could then denote a huge number.
	if len(text) > 400 || strings.Trim(text, "+-.0123456789") != "" {
		return decimal128.Num{}, false
	}
	v, ok := new(big.Rat).SetString(text)
	if !ok {
		return decimal128.Num{}, false
	}
	v.Mul(v, new(big.Rat).SetInt(new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(t.Scale)), nil)))
	n := halfUp(v)
	if len(new(big.Int).Abs(n).String()) > int(t.Precision) && n.Sign() != 0 {
		return decimal128.Num{}, false
	}
	return decimal128.FromBigInt(n), true
}

// halfUp rounds v to the nearest integer. Halves are rounded away from zero, as in Hive.
func halfUp(v *big.Rat) *big.Int {
	num := new(big.Int).Abs(v.Num())
	num.Add(num.Lsh(num, 1), v.Denom())
	num.Quo(num, new(big.Int).Lsh(v.Denom(), 1))
	if v.Sign() < 0 {
		num.Neg(num)
	}
	return num
}

// micros returns the cell's time in microseconds since 1970. The cell may hold a spreadsheet serial date (days since 1899-12-30), or a string such as
// 2011-12-06 or 2011-12-06 01:02:03.5.
func (c Cell) micros() (int64, bool) {
	switch c.Kind {
	case Number, Date, DateTime:
		if c.Number < 0 || c.Number >= lastSerial+1 {
			return 0, false
		}
		return serialMicros(c.Number), true
	case Text:
		text := strings.TrimSpace(c.Text)
		for _, layout := range []string{time.DateOnly, time.DateTime, "2006-01-02T15:04:05", time.RFC3339} {
			if t, err := time.Parse(layout, text); err == nil {
				return t.UnixMicro(), true
			}
		}
	}
	return 0, false
}

// serialMicros converts a spreadsheet serial date (days since 1899-12-30) to microseconds since 1970.
func serialMicros(serial float64) int64 {
	days := math.Floor(serial)
	// Days and fraction are converted separately, because their sum would lose digits of the fraction.
	return (int64(days)-epochDays)*microsPerDay + int64(math.Round((serial-days)*microsPerDay))
}
