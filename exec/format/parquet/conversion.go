package parquet

import (
	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/parquet/schema"

	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// readAs returns a reader for the values of the leaf column c, and the conversion of those values to type t. The conversion is nil if none is needed.
// The reader is nil if the values cannot be read as t.
func readAs(c *schema.Column, t arrow.DataType, cal calendar) (values, *columnar.Conversion) {
	if v := newValues(c, t, cal); v != nil {
		return v, nil
	}
	from := naturalLeaf(c)
	switch {
	case isWideDecimal(c) && !datatype.IsFloating(t): // it is read as a double, which lacks digits
		return nil, nil
	case from.ID() == arrow.STRING && width(c) > 0: // a UUID or a time of day
		return nil, nil
	case columnar.IsTimestamp(from):
		from = datatype.Timestamp
	case from.ID() == arrow.BINARY && width(c) == 0: // old writers do not mark text
		from = datatype.String
	}
	k := columnar.NewConversion(from, t)
	if k == nil {
		return nil, nil
	}
	return newValues(c, k.From, cal), k
}

// finishAs returns the n values that v has collected as an Arrow array of type t. k is the conversion to apply, or nil if none is needed.
func finishAs(opts *columnar.Options, v values, k *columnar.Conversion, t arrow.DataType, valid []byte, n int) (arrow.Array, error) {
	if k != nil {
		t = k.From
	}
	d := v.finish(t, valid, n)
	defer d.Release()
	stored := array.MakeFromData(d)
	if k == nil {
		return stored, nil
	}
	defer stored.Release()
	return k.Apply(opts.Mem, stored, opts.Cast)
}
