package hive

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/connectors/remote"
	"github.com/winnowdb/winnow/proto/hiveserver2pb"
)

// typeName returns the SQL name of a type, such as decimal(10,2), or "" if there is none.
func typeName(t *hiveserver2pb.TTypeDesc) string {
	if t == nil || len(t.Types) == 0 || t.Types[0].PrimitiveEntry == nil {
		return ""
	}
	entry := t.Types[0].PrimitiveEntry
	name := strings.ToLower(strings.TrimSuffix(entry.Type.String(), "_TYPE"))
	var sizes []string
	if entry.TypeQualifiers != nil {
		for _, of := range []string{"characterMaximumLength", "precision", "scale"} {
			if v := entry.TypeQualifiers.Qualifiers[of]; v != nil && v.I32Value != nil {
				sizes = append(sizes, strconv.Itoa(int(*v.I32Value)))
			}
		}
	}
	if len(sizes) > 0 {
		name += "(" + strings.Join(sizes, ",") + ")"
	}
	return name
}

// record converts a page of Thrift rows to an Arrow record in the form that remote.Answer returns. It also returns the size of the values in bytes.
func record(columns []remote.Column, page *hiveserver2pb.TRowSet) (arrow.Record, int64, error) {
	if page == nil {
		return nil, 0, errors.New("it sent no row set")
	}
	if len(page.Columns) == 0 { // Spark's result for DDL has a column but no page
		page.Columns = make([]*hiveserver2pb.TColumn, len(columns))
		for i := range columns {
			page.Columns[i] = &hiveserver2pb.TColumn{StringVal: &hiveserver2pb.TStringColumn{}}
		}
	}
	if len(page.Columns) != len(columns) {
		return nil, 0, fmt.Errorf("it sent %d columns instead of %d", len(page.Columns), len(columns))
	}
	fields, arrays := make([]arrow.Field, len(columns)), make([]arrow.Array, 0, len(columns))
	defer func() {
		for _, a := range arrays {
			a.Release()
		}
	}()
	var size int64
	for i, c := range page.Columns {
		if c == nil {
			c = &hiveserver2pb.TColumn{}
		}
		a, n, err := column(c, columns[i].Type)
		if err != nil {
			return nil, 0, fmt.Errorf("column %q: %w", columns[i].Name, err)
		}
		arrays = append(arrays, a)
		if a.Len() != arrays[0].Len() {
			return nil, 0, fmt.Errorf("column %q has %d rows, but the first column has %d", columns[i].Name, a.Len(), arrays[0].Len())
		}
		fields[i] = arrow.Field{Name: columns[i].Name, Type: a.DataType(), Nullable: true}
		size += n
	}
	return array.NewRecord(arrow.NewSchema(fields, nil), arrays, int64(arrays[0].Len())), size, nil
}

// column converts a Thrift column of SQL type t to an Arrow array.
func column(c *hiveserver2pb.TColumn, t string) (arrow.Array, int64, error) {
	integer := func(v int64, b []byte) []byte { return strconv.AppendInt(b, v, 10) }
	switch {
	case c.BoolVal != nil:
		return texts(c.BoolVal.Values, c.BoolVal.Nulls, func(v bool, b []byte) []byte { return strconv.AppendBool(b, v) })
	case c.ByteVal != nil:
		return texts(c.ByteVal.Values, c.ByteVal.Nulls, func(v int8, b []byte) []byte { return integer(int64(v), b) })
	case c.I16Val != nil:
		return texts(c.I16Val.Values, c.I16Val.Nulls, func(v int16, b []byte) []byte { return integer(int64(v), b) })
	case c.I32Val != nil:
		return texts(c.I32Val.Values, c.I32Val.Nulls, func(v int32, b []byte) []byte { return integer(int64(v), b) })
	case c.I64Val != nil:
		return texts(c.I64Val.Values, c.I64Val.Nulls, integer)
	case c.DoubleVal != nil:
		bits := 64
		if t == "float" { // sent as the double that is nearest or has the same digits: both have the float's own digits at first
			bits = 32
		}
		return texts(c.DoubleVal.Values, c.DoubleVal.Nulls, func(v float64, b []byte) []byte {
			switch {
			case math.IsInf(v, 1):
				return append(b, "Infinity"...)
			case math.IsInf(v, -1):
				return append(b, "-Infinity"...)
			}
			return strconv.AppendFloat(b, v, 'g', -1, bits)
		})
	case c.StringVal != nil:
		return texts(c.StringVal.Values, c.StringVal.Nulls, func(v string, b []byte) []byte { return append(b, v...) })
	case c.BinaryVal != nil:
		b := array.NewBinaryBuilder(memory.DefaultAllocator, arrow.BinaryTypes.Binary)
		defer b.Release()
		var size int64
		for i, v := range c.BinaryVal.Values {
			if null(c.BinaryVal.Nulls, i) {
				b.AppendNull()
			} else {
				b.Append(v)
				size += int64(len(v))
			}
		}
		return b.NewArray(), size, nil
	}
	return nil, 0, errors.New("its values have no known type")
}

// null reports whether value i is NULL according to a bit mask, least significant bit first. The mask may end before the last value.
func null(mask []byte, i int) bool { return i/8 < len(mask) && mask[i/8]>>(i%8)&1 == 1 }

// texts converts values to an Arrow string array, and also returns their size in bytes. write appends the text of one value to a buffer.
func texts[V any](values []V, nulls []byte, write func(V, []byte) []byte) (arrow.Array, int64, error) {
	b := array.NewStringBuilder(memory.DefaultAllocator)
	defer b.Release()
	b.Reserve(len(values))
	var text []byte
	var size int64
	for i, v := range values {
		if null(nulls, i) {
			b.AppendNull()
			continue
		}
		text = write(v, text[:0])
		size += int64(len(text))
		if size > math.MaxInt32 {
			return nil, 0, errors.New("a result page is larger than 2 GB")
		}
		b.BinaryBuilder.Append(text)
	}
	return b.NewArray(), size + int64(len(values)), nil
}
