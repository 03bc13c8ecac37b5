package parquet

import (
	"encoding/binary"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/decimal128"
	"github.com/apache/arrow/go/v15/parquet"
	"github.com/apache/arrow/go/v15/parquet/schema"

	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/vec"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// entries holds the position and levels of each Parquet entry of a column. There is one entry for each value, and one for each empty or NULL list and
// each NULL struct.
type entries struct {
	at  []int32 // the place of the value in its array; none: -1
	def []int16
	rep []int16
}

func everyRow(n int) entries {
	e := entries{at: make([]int32, n), def: make([]int16, n), rep: make([]int16, n)}
	for i := range e.at {
		e.at[i] = int32(i)
	}
	return e
}

// write writes the values of the Arrow array a that e refers to, descending recursively into nested types.
func (c *outColumn) write(a arrow.Array, e entries) error {
	e, err := c.nulls(a, e)
	if err != nil {
		return err
	}
	switch a := a.(type) {
	case *array.Map:
		items := c.items(a, e)
		if err := c.kids[0].write(a.Keys(), items); err != nil {
			return err
		}
		return c.kids[1].write(a.Items(), items)
	case *array.List:
		return c.kids[0].write(a.ListValues(), c.items(a, e))
	case *array.Struct:
		for i, k := range c.kids {
			if err := k.write(a.Field(i), e); err != nil {
				return err
			}
		}
		return nil
	}
	if err := c.writeValues(a, e); err != nil {
		return err
	}
	return c.out.endBatch(e)
}

// nulls returns e updated for the NULLs in the Arrow array a. Entries that refer to a NULL are marked as having no value, and the definition level of
// the other entries is raised.
func (c *outColumn) nulls(a arrow.Array, e entries) (entries, error) {
	c.buf.at, c.buf.def = vec.Sized(c.buf.at, len(e.at)), vec.Sized(c.buf.def, len(e.at))
	out := entries{at: c.buf.at, def: c.buf.def, rep: e.rep}
	none := a.NullN() > 0 || a.DataType().ID() == arrow.NULL
	for i, at := range e.at {
		out.at[i], out.def[i] = at, e.def[i]
		switch {
		case at < 0:
		case none && a.IsNull(int(at)):
			if c.required {
				return e, diag.Errorf(diag.BadValue, "cannot write column %s: a map has a NULL key, which Parquet does not support", c.name)
			}
			out.at[i] = -1
		default:
			out.def[i] = c.def
		}
	}
	return out, nil
}

// items expands e, whose entries refer to the lists in a, to entries that refer to the items of those lists.
func (c *outColumn) items(a array.ListLike, e entries) entries {
	var out entries
	for i, at := range e.at {
		from, to := int64(0), int64(0)
		if at >= 0 {
			from, to = a.ValueOffsets(int(at))
		}
		if from == to {
			out.at, out.def, out.rep = append(out.at, -1), append(out.def, e.def[i]), append(out.rep, e.rep[i])
			continue
		}
		for item := from; item < to; item++ {
			rep := c.rep + 1
			if item == from {
				rep = e.rep[i]
			}
			out.at, out.def, out.rep = append(out.at, int32(item)), append(out.def, c.def+1), append(out.rep, rep)
		}
	}
	return out
}

// buffers holds entries and values before they are passed to the encoder.
type buffers struct {
	at  []int32
	def []int16
	i32 []int32
	i64 []int64
	f32 []float32
	f64 []float64
	i96 []parquet.Int96
	raw []byte
}

// pickAll applies f to each value that the entries refer to and returns the results, using buf as storage.
func pickAll[S, T any](buf *[]T, values []S, e entries, f func(S) T) []T {
	out := (*buf)[:0]
	for _, at := range e.at {
		if at >= 0 {
			out = append(out, f(values[at]))
		}
	}
	*buf = out
	return out
}

func same[T any](v T) T { return v }

// writeValues adds the values of a leaf to its encoder.
func (c *outColumn) writeValues(a arrow.Array, e entries) error {
	b, stored := &c.buf, c.schema.(*schema.PrimitiveNode)
	switch stored.PhysicalType() {
	case parquet.Types.Boolean:
		b.raw = b.raw[:0]
		for _, at := range e.at {
			if at < 0 {
				continue
			}
			if b.raw = append(b.raw, 0); a.(*array.Boolean).Value(int(at)) {
				b.raw[len(b.raw)-1] = 1
			}
		}
		addNumbers(c.out, b.raw)
	case parquet.Types.Int32:
		addNumbers(c.out, c.int32s(a, e))
	case parquet.Types.Int64:
		v, err := c.int64s(a, e)
		if err != nil {
			return err
		}
		addNumbers(c.out, v)
	case parquet.Types.Int96:
		c.out.addFixed(bytesOf(pickAll(&b.i96, a.(*array.Decimal128).Values(), e, toInt96)), parquet.Int96SizeBytes)
	case parquet.Types.Float:
		addNumbers(c.out, pickAll(&b.f32, a.(*array.Float32).Float32Values(), e, same))
	case parquet.Types.Double:
		addNumbers(c.out, pickAll(&b.f64, a.(*array.Float64).Float64Values(), e, same))
	case parquet.Types.ByteArray:
		if a.Len() == a.NullN() {
			break
		}
		var data []byte
		if buf := a.Data().Buffers()[2]; buf != nil {
			data = buf.Bytes()
		}
		c.out.addTexts(arrow.GetOffsets[int32](a.Data(), 1), data, e.at)
	default:
		c.addBigEndians(a.(*array.Decimal128).Values(), e, stored.TypeLength())
	}
	return nil
}

func (c *outColumn) int32s(a arrow.Array, e entries) []int32 {
	buf := &c.buf.i32
	switch a := a.(type) {
	case *array.Int8:
		return pickAll(buf, a.Int8Values(), e, func(v int8) int32 { return int32(v) })
	case *array.Int16:
		return pickAll(buf, a.Int16Values(), e, func(v int16) int32 { return int32(v) })
	case *array.Date32:
		return pickAll(buf, a.Date32Values(), e, func(v arrow.Date32) int32 { return int32(v) })
	case *array.Decimal128:
		return pickAll(buf, a.Values(), e, func(v decimal128.Num) int32 { return int32(v.LowBits()) })
	}
	return pickAll(buf, a.(*array.Int32).Int32Values(), e, same)
}

func (c *outColumn) int64s(a arrow.Array, e entries) ([]int64, error) {
	d, ok := a.(*array.Decimal128)
	if !ok {
		return pickAll(&c.buf.i64, a.(*array.Int64).Int64Values(), e, same), nil
	}
	if datatype.IsDecimal(c.typ) {
		return pickAll(&c.buf.i64, d.Values(), e, func(v decimal128.Num) int64 { return int64(v.LowBits()) }), nil
	}
	unit := int32(nanosPerMicro)
	if c.times == "nanos" {
		unit = 1
	}
	var odd *decimal128.Num
	out := pickAll(&c.buf.i64, d.Values(), e, func(v decimal128.Num) int64 {
		sec, nano := datatype.SplitTimestamp(v)
		n := sec*(1_000_000_000/int64(unit)) + int64(nano/unit)
		if nano%unit != 0 || unit == 1 && (v.HighBits() != 0 || n < 0) && (v.HighBits() != -1 || n >= 0) {
			odd = new(v)
		}
		return n
	})
	if odd == nil {
		return out, nil
	}
	text := datatype.AppendTextIn(nil, d, valueAt(d, *odd), time.UTC)
	if unit == 1 {
		return nil, diag.Errorf(diag.BadValue, "cannot write column %s: %s is too far from 1970 to be stored as nanoseconds", c.name, text).
			WithHint("set the table property '%s'='int96' to write such values", property.ParquetTimestamp.Key)
	}
	return nil, diag.Errorf(diag.BadValue, "cannot write column %s: %s would lose precision, because timestamps are written as microseconds", c.name, text).
		WithHint("set the table property '%s'='nanos' to keep all digits, or 'int96' if Hive 3 or Spark must read the files", property.ParquetTimestamp.Key)
}

// valueAt returns the index of the first occurrence of v in the Arrow array a, or 0 if there is none.
func valueAt(a *array.Decimal128, v decimal128.Num) int {
	for i, w := range a.Values() {
		if v == w {
			return i
		}
	}
	return 0
}

// toInt96 converts a timestamp to Parquet's INT96 form: the nanoseconds within the day, followed by the Julian day number.
func toInt96(v decimal128.Num) (out parquet.Int96) {
	const unixEpoch, daySeconds = 2440588, 86400
	sec, nano := datatype.SplitTimestamp(v)
	day := sec / daySeconds
	if sec%daySeconds < 0 {
		day--
	}
	binary.LittleEndian.PutUint64(out[:], uint64((sec-day*daySeconds)*1_000_000_000+int64(nano)))
	binary.LittleEndian.PutUint32(out[8:], uint32(day+unixEpoch))
	return out
}

// addBigEndians adds decimals to the encoder as big-endian numbers. size is the number of bytes per number.
func (c *outColumn) addBigEndians(values []decimal128.Num, e entries, size int) {
	all := c.buf.raw[:0]
	for _, at := range e.at {
		if at < 0 {
			continue
		}
		var raw [16]byte
		binary.BigEndian.PutUint64(raw[:], uint64(values[at].HighBits()))
		binary.BigEndian.PutUint64(raw[8:], values[at].LowBits())
		all = append(all, raw[16-size:]...)
		c.out.bounds.add(all[len(all)-size:], compareSigned)
	}
	c.buf.raw = all
	c.out.addFixed(all, size)
}
