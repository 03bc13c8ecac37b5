package serde

import (
	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"github.com/winnowdb/winnow/exec/text/textscan"
	"github.com/winnowdb/winnow/exec/text/textvalue"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// column decodes the fields of b that d.from and d.to delimit and appends their values to c.
func (d *columnDecoder) column(c *colbuf.Column, b []byte) {
	k := c.Kind
	if !d.mayUseLoop(c, b) {
		k = colbuf.KindNull
	}
	switch k {
	case colbuf.KindInt32:
		readInts(d, c, &c.Int32s, b)
	case colbuf.KindInt64:
		readInts(d, c, &c.Int64s, b)
	case colbuf.KindFloat64:
		d.doubles(c, b)
	case colbuf.KindDecimal:
		d.decimals(c, b)
	case colbuf.KindDate:
		d.dates(c, b)
	case colbuf.KindString:
		d.strings(c, b)
	default:
		for r, from := range d.from {
			if from == missing {
				c.AppendNull()
			} else {
				d.source.appendField(c, b[from:d.to[r]])
			}
		}
	}
}

// mayUseLoop reports whether the fast loop for the kind of c accepts none of the current fields that the properties of
// the table give another meaning.
func (d *columnDecoder) mayUseLoop(c *colbuf.Column, b []byte) bool {
	p := d.parser
	switch k := c.Kind; {
	case k == colbuf.KindString:
		return !d.escapes
	case d.hasNull && p.NullNumber:
		return false
	case k == colbuf.KindDate:
		return !p.HasFormats(c) && !NullMarkerIsDate(p.Null)
	case k == colbuf.KindInt32, k == colbuf.KindInt64:
		return !p.IsExact(c) || !d.hasLeadingZeros(b)
	case k == colbuf.KindDecimal && p.IsExact(c):
		return false
	}
	return p.Point != ',' // there 1.234 is more than a thousand
}

// NullMarkerIsDate reports whether the fast loop for dates would take a table's marker of NULL for a date.
func NullMarkerIsDate(marker string) bool {
	_, isDate := textscan.Date([]byte(marker))
	return isDate
}

// hasLeadingZeros reports whether one of the current fields may be a number like 01.5 or -007.
func (d *columnDecoder) hasLeadingZeros(b []byte) bool {
	to := d.to[:len(d.from)]
	for r, from := range d.from {
		if uint(from) >= uint(len(b)) || b[from] > '0' {
			continue
		}
		if b[from] == '-' {
			from++
		}
		if from+1 < to[r] && b[from] == '0' && b[from+1] != '.' {
			return true
		}
	}
	return false
}

// readInts parses the current fields as integers and appends them to *values, which is the value slice of column c.
func readInts[T int32 | int64](d *columnDecoder, c *colbuf.Column, values *[]T, b []byte) {
	*values = colbuf.Grow(c, *values, len(d.from))
	for r, start := 0, c.N; r < len(d.from); r++ {
		*values = textscan.Ints(*values, b, d.from[r:], d.to[r:])
		// Values are counted many at a time, so that a column without NULLs needs no bitmap.
		c.AddedMany(len(*values) - c.N)
		if r = c.N - start; r == len(d.from) {
			return
		}
		r = d.slow(c, b, r)
	}
}

func (d *columnDecoder) doubles(c *colbuf.Column, b []byte) {
	c.Float64s = colbuf.Grow(c, c.Float64s, len(d.from))
	start, parse := c.N, datatype.ParseDouble
	if d.parser.IsExact(c) {
		parse = textvalue.ExactDouble
	}
	short := !d.parser.IsExact(c) || !d.hasLeadingZeros(b)
	for r := 0; r < len(d.from); r++ {
		if short && d.to[r]-d.from[r] <= textscan.ShortDouble {
			r += textscan.Doubles(c.Float64s[start+r:start+len(d.from)], b, d.from[r:], d.to[r:])
			c.Float64s = c.Float64s[:start+r]
		}
		if r == len(d.from) {
			break
		}
		if from := d.from[r]; from < d.to[r] && !d.isNull(b[from:d.to[r]]) {
			if v, ok := parse(b[from:d.to[r]]); ok && finite(v) {
				c.Float64s = append(c.Float64s, v)
				continue
			}
		}
		c.AddedMany(len(c.Float64s) - c.N)
		r = d.slow(c, b, r)
	}
	c.AddedMany(start + len(d.from) - c.N)
}

func (d *columnDecoder) decimals(c *colbuf.Column, b []byte) {
	c.Decimals = colbuf.Grow(c, c.Decimals, len(d.from))
	limit := decimalLimit(c.Precision)
	for r, start := 0, c.N; r < len(d.from); r++ {
		c.Decimals = textscan.Decimals(c.Decimals, b, d.from[r:], d.to[r:], c.Scale, limit)
		c.AddedMany(len(c.Decimals) - c.N)
		if r = c.N - start; r == len(d.from) {
			return
		}
		if from := d.from[r]; from != missing {
			if v, ok := textscan.Decimal(b[from:d.to[r]], c.Scale); ok && v < limit && -v < limit {
				c.Decimals = append(c.Decimals, decimal128.FromI64(v))
				c.AddedMany(1)
				continue
			}
		}
		r = d.slow(c, b, r)
	}
}

// decimalLimit returns the smallest unscaled value that is too large for a decimal with prec digits. The result is capped at 10^18.
func decimalLimit(prec int) int64 {
	limit := int64(1)
	for range min(prec, 18) {
		limit *= 10
	}
	return limit
}

func (d *columnDecoder) dates(c *colbuf.Column, b []byte) {
	c.Int32s = colbuf.Grow(c, c.Int32s, len(d.from))
	start := c.N
	for r := 0; r < len(d.from); r++ {
		if from := d.from[r]; from != missing {
			if v, ok := textscan.Date(b[from:d.to[r]]); ok {
				c.Int32s = append(c.Int32s, v)
				continue
			}
		}
		c.AddedMany(len(c.Int32s) - c.N)
		r = d.slow(c, b, r)
	}
	c.AddedMany(start + len(d.from) - c.N)
}

func (d *columnDecoder) strings(c *colbuf.Column, b []byte) {
	c.Offsets = colbuf.Grow(c, c.Offsets, len(d.from))
	size, null := 0, noNull
	if d.hasNull {
		null = d.parser.Null
	}
	for r, from := range d.from {
		if from != missing {
			size += int(d.to[r] - from)
		}
	}
	c.Data = colbuf.Grow(c, c.Data, size+textscan.TextSlack)
	for r, start := 0, c.N; r < len(d.from); r++ {
		c.Data, c.Offsets = textscan.Texts(c.Data, c.Offsets, b, d.from[r:], d.to[r:], size, null)
		c.AddedMany(len(c.Offsets) - 1 - c.N)
		if r = c.N - start; r == len(d.from) {
			return
		}
		r = d.slow(c, b, r)
	}
}

// slow leaves field r, at which a fast loop has stopped, to the source. It does the same with any empty fields or
// padded integers after it, since restarting the loop for each costs time. It returns the last index that it has done.
func (d *columnDecoder) slow(c *colbuf.Column, b []byte, r int) int {
	isInteger := c.Kind == colbuf.KindInt32 || c.Kind == colbuf.KindInt64
	for ; ; r++ {
		if d.from[r] == missing {
			c.AppendNull()
		} else {
			d.source.appendField(c, b[d.from[r]:d.to[r]])
		}
		if r+1 == len(d.from) {
			return r
		}
		next := d.from[r+1]
		if mayFitLoop := next < d.to[r+1] && (!isInteger || b[next] != ' '); mayFitLoop {
			return r
		}
	}
}

func grow[T any](s []T, n int) []T {
	if cap(s)-len(s) >= n {
		return s
	}
	return append(make([]T, 0, max(2*cap(s), len(s)+n)), s...)
}
