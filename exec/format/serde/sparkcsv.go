package serde

import (
	"bytes"

	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// csvSpark reports whether the table has 'typed'='spark' and is therefore read like Spark's CSV data source. Unlike in opencsv, a quote is special only
// at the start of a field, an escape character is special only within quotes, an empty field is NULL, and a blank line is not a row.
func csvSpark(p props) bool { return property.Typed.Get(p) == "spark" }

// isBlankInSpark reports whether Spark skips the record.
func isBlankInSpark(rec []byte) bool {
	return len(rec) == 0 || (rec[0] <= ' ' && len(bytes.TrimLeft(rec, " \t")) == 0)
}

// sparkFields splits rec into fields by Spark's rules, appends their values to out, and returns the number of fields.
func (d *csv) sparkFields(rec []byte, out *colbuf.Columns) (col int) {
	for {
		value, end := d.sparkField(rec)
		d.add(value, col, out)
		if col++; end == len(rec) {
			return col
		}
		rec = rec[end+1:]
	}
}

// sparkField returns the value of the field at the start of b, and where the field ends.
func (d *csv) sparkField(b []byte) (value []byte, end int) {
	if len(b) == 0 || b[0] != d.quote {
		end = d.nextSeparator(b, 0)
		return b[:end], end
	}
	d.field = d.field[:0]
	for i := 1; i < len(b); i++ {
		switch c := b[i]; {
		case c == d.escape && i+1 < len(b) && (b[i+1] == d.quote || b[i+1] == c):
			i++
		case c == d.quote:
			end = d.nextSeparator(b, i)
			if len(bytes.Trim(b[i+1:end], " \t")) > 0 { // text follows, so the quotes are data
				return b[:end], end
			}
			return d.field, end
		}
		d.field = append(d.field, b[i])
	}
	return d.field, len(b)
}

// nextSeparator returns the index of the first separator at or after from, or len(b).
func (d *csv) nextSeparator(b []byte, from int) int {
	return from + indexOrLen(b[from:], d.sep)
}
