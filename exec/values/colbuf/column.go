package colbuf

import (
	"strings"
	"unicode/utf8"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/bitutil"
	"github.com/apache/arrow/go/v15/arrow/decimal128"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/text/textscan"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// Kind identifies the type of a column by a small number, so that hot loops can switch on it cheaply.
type Kind uint8

// The kinds. Those without a comment have the names of their Hive types.
const (
	KindNull Kind = iota
	KindBool
	KindInt8
	KindInt16
	KindInt32
	KindInt64
	KindFloat32
	KindFloat64
	KindDecimal
	KindTimestamp
	KindZoned // timestamp with local time zone
	KindDate
	KindYearMonth // interval_year_month
	KindDayTime   // interval_day_time
	KindString
	KindVarchar
	KindChar
	KindBinary
	KindList
	KindMap
	KindStruct
	kindAbsent // not wanted: all values are NULL, whatever the type
)

// Column accumulates the values of one column in Arrow's memory layout while rows are decoded. A column of a nested type has child columns.
// Performance-critical loops append directly to the slices and then call Added or AddedMany; other code uses the Append methods.
type Column struct {
	typ  arrow.DataType
	Mem  memory.Allocator // allocates the slices that become Arrow buffers
	Kind Kind
	N    int // number of values
	// Number is the position of the column in its table, starting at 1. It is 0 for nested child columns.
	Number int
	valid  []byte // bitmap; nil while no value is NULL
	nulls  int
	valueCounts
	unread []string // sample strings that did not parse, for messages
	log    *oddLog  // nil: odd values are only counted

	bits        []byte // boolean
	i8          []int8
	i16         []int16
	Int32s      []int32 // also date
	Int64s      []int64
	Float32s    []float32
	Float64s    []float64
	Decimals    []decimal128.Num
	Offsets     []int32 // n+1 values for text, binary, list and map
	Data        []byte
	Children    []*Column          // of a list: item; of a map: key, value; of a struct: its fields
	wanted      []*Column          // Children without the absent fields, of which an inferred struct can have hundreds
	Keys        []string           // of a map: the keys whose entries are read; nil: all
	KeyPatterns []textscan.Literal // of a column of map entries: keys, as search patterns
	absent      *nullArray         // the values of an absent column
	width       int                // characters of varchar and char
	Precision   int                // of decimal
	Scale       int
	IsUnion     bool // a uniontype: the first child is the tag

	logMemory oddLog   // what log points to, so that no file allocates one for each field
	keptItems []uint32 // of a list or map: memory for Compact
	keySlots  []int32  // of the keys of a map: memory for lastOfKeys

	dictionary *dictionary // if it is not nil, the strings are its entries with these codes
	codes      []int32
}

// NewColumn returns an empty column of type t. mem allocates the memory of its batches.
func NewColumn(t arrow.DataType, mem memory.Allocator) *Column {
	c := &Column{typ: t, Mem: mem}
	switch t := t.(type) {
	case *datatype.Varchar:
		c.Kind, c.width = KindVarchar, t.N
	case *datatype.Char:
		c.Kind, c.width = KindChar, t.N
	case *datatype.TimestampType:
		c.Kind = KindTimestamp
	case *datatype.TimestampLTZType:
		c.Kind = KindZoned
	case *datatype.DayTimeType:
		c.Kind = KindDayTime
	case *arrow.Decimal128Type:
		c.Kind, c.Precision, c.Scale = KindDecimal, int(t.Precision), int(t.Scale)
	case *arrow.MapType:
		c.Kind, c.Children = KindMap, []*Column{NewColumn(t.KeyType(), mem), NewColumn(t.ItemType(), mem)}
	case *arrow.ListType:
		c.Kind, c.Children = KindList, []*Column{NewColumn(t.Elem(), mem)}
	case *arrow.StructType:
		c.Kind = KindStruct
		_, c.IsUnion = datatype.UnionMembers(t)
		for _, f := range t.Fields() {
			c.Children = append(c.Children, NewColumn(f.Type, mem))
		}
	default:
		c.Kind = plainKind(t.ID())
	}
	c.wanted = c.Children
	c.start()
	return c
}

func plainKind(id arrow.Type) Kind {
	switch id {
	case arrow.BOOL:
		return KindBool
	case arrow.INT8:
		return KindInt8
	case arrow.INT16:
		return KindInt16
	case arrow.INT32:
		return KindInt32
	case arrow.INT64:
		return KindInt64
	case arrow.FLOAT32:
		return KindFloat32
	case arrow.FLOAT64:
		return KindFloat64
	case arrow.STRING:
		return KindString
	case arrow.BINARY:
		return KindBinary
	case arrow.DATE32:
		return KindDate
	case arrow.INTERVAL_MONTHS:
		return KindYearMonth
	}
	return KindNull
}

// start initializes c.Offsets with the single zero entry of an empty column, if the column's type has offsets.
func (c *Column) start() {
	switch c.Kind {
	case KindString, KindVarchar, KindChar, KindBinary, KindList, KindMap:
		c.Offsets = append(fresh[int32](c.Mem, spare(len(c.Offsets))), 0)
	}
}

func (c *Column) bytes() int {
	n := len(c.Data) + 8*c.N
	if c.dictionary != nil { // the strings may be copied later, but few have the greatest length
		n += c.N * c.dictionary.longest / 16
	}
	if c.Kind == KindList { // no limit on rows bounds the NULLs of absent fields here
		item := c.Children[0]
		n += 8 * item.N * (len(item.Children) - len(item.wanted))
	}
	for _, k := range c.wanted {
		n += k.bytes()
	}
	return n
}

// Added records that the caller has appended one non-NULL value directly to the column's slices.
func (c *Column) Added() {
	if c.valid != nil {
		c.growValid(c.N + 1)
		bitutil.SetBit(c.valid, c.N)
	}
	c.N++
}

// AddedMany records that the caller has appended n non-NULL values directly to the column's slices.
func (c *Column) AddedMany(n int) {
	if c.valid != nil {
		c.growValid(c.N + n)
		bitutil.SetBitsTo(c.valid, int64(c.N), int64(n), true)
	}
	c.N += n
}

// addedNull records a NULL after the caller has appended its placeholder value.
func (c *Column) addedNull() {
	if c.valid == nil {
		c.valid = make([]byte, 0, (max(c.N*2, 1024)+7)/8)
		c.growValid(c.N + 1)
		bitutil.SetBitsTo(c.valid, 0, int64(c.N), true)
	}
	c.growValid(c.N + 1)
	bitutil.ClearBit(c.valid, c.N)
	c.nulls++
	c.N++
}

func (c *Column) growValid(n int) {
	for len(c.valid)*8 < n {
		c.valid = append(c.valid, 0)
	}
}

// AppendNull appends NULL.
func (c *Column) AppendNull() {
	switch c.Kind {
	case kindAbsent:
		c.N++
		return
	case KindBool:
		c.setBool(false)
	case KindInt8:
		c.i8 = append(c.i8, 0)
	case KindInt16:
		c.i16 = append(c.i16, 0)
	case KindInt32, KindDate, KindYearMonth:
		c.Int32s = append(c.Int32s, 0)
	case KindInt64:
		c.Int64s = append(c.Int64s, 0)
	case KindFloat32:
		c.Float32s = append(c.Float32s, 0)
	case KindFloat64:
		c.Float64s = append(c.Float64s, 0)
	case KindDecimal, KindTimestamp, KindZoned, KindDayTime:
		c.Decimals = append(c.Decimals, decimal128.Num{})
	case KindString, KindVarchar, KindChar, KindBinary:
		c.Offsets = append(c.Offsets, int32(len(c.Data)))
	case KindList, KindMap:
		c.Offsets = append(c.Offsets, int32(c.Children[0].N))
	case KindStruct:
		for _, k := range c.wanted {
			k.AppendNull()
		}
	}
	c.addedNull()
}

// AppendBad appends NULL in place of a value that does not fit the column's type, and counts it as a bad value.
func (c *Column) AppendBad() {
	c.AppendNull()
	c.noteBad(nil)
}

// AppendBadText appends NULL in place of a string that cannot be parsed, and counts it as a bad value.
func (c *Column) AppendBadText(b []byte) {
	c.AppendNull()
	c.noteBad(b)
}

// setBool writes the bit of the next value.
func (c *Column) setBool(v bool) {
	if c.N>>3 >= len(c.bits) {
		c.bits = append(c.bits, 0)
	}
	bitutil.SetBitTo(c.bits, c.N, v)
}

// AppendBool appends v to a boolean column.
func (c *Column) AppendBool(v bool) {
	c.setBool(v)
	c.Added()
}

// AppendBytes appends a string or binary value unchanged.
func (c *Column) AppendBytes(b []byte) {
	if cap(c.Data)-len(c.Data) < len(b) {
		c.Data = Grow(c, c.Data, len(b))
	}
	c.Data = append(c.Data, b...)
	c.EndBytes()
}

// EndBytes completes a value whose bytes the caller has appended to c.Data.
func (c *Column) EndBytes() {
	c.Offsets = append(c.Offsets, int32(len(c.Data)))
	c.Added()
}

// EndNested completes a list or map whose elements the caller has appended to c.Children.
func (c *Column) EndNested() {
	c.Offsets = append(c.Offsets, int32(c.Children[0].N))
	c.Added()
}

// AppendInt32 appends v to an int or date column. A date is given as days since 1970.
func (c *Column) AppendInt32(v int32) {
	c.Int32s = append(c.Int32s, v)
	c.Added()
}

// AppendDecimal appends v to a column of decimals or timestamps; see datatype.TimestampOf.
func (c *Column) AppendDecimal(v decimal128.Num) {
	c.Decimals = append(c.Decimals, v)
	c.Added()
}

// AppendUnparsed appends NULL in place of a string that cannot be parsed. It counts the string as a bad value unless it is empty or "-", which logs use
// for a missing value.
func (c *Column) AppendUnparsed(b []byte) {
	c.AppendNull()
	if len(b) > 0 && string(b) != "-" {
		c.noteBad(b)
	}
}

// appendWidth appends a string to a varchar or char column, truncated to the column's length in characters. Trailing spaces are removed from a char
// value.
func (c *Column) appendWidth(b []byte) {
	if len(b) > c.width {
		kept := firstRunes(b, c.width)
		if strings.TrimRight(String(b[len(kept):]), " ") != "" {
			c.NoteTruncated()
		}
		b = kept
	}
	if c.Kind == KindChar {
		for len(b) > 0 && b[len(b)-1] == ' ' {
			b = b[:len(b)-1]
		}
	}
	c.AppendBytes(b)
}

func firstRunes(b []byte, n int) []byte {
	i := 0
	for ; n > 0 && i < len(b); n-- {
		_, size := utf8.DecodeRune(b[i:])
		i += size
	}
	return b[:i]
}

// AppendText appends b to a string, varchar or char column, truncated to the column's maximum length if it has one.
func (c *Column) AppendText(b []byte) {
	if c.Kind == KindString {
		c.AppendBytes(b)
		return
	}
	c.appendWidth(b)
}

// AppendInt appends v to an integer column. It returns false and appends nothing if v is out of range.
func (c *Column) AppendInt(v int64) bool {
	switch c.Kind {
	case KindInt64:
		c.Int64s = append(c.Int64s, v)
	case KindInt32:
		if int64(int32(v)) != v {
			return false
		}
		c.Int32s = append(c.Int32s, int32(v))
	case KindInt16:
		if int64(int16(v)) != v {
			return false
		}
		c.i16 = append(c.i16, int16(v))
	case KindInt8:
		if int64(int8(v)) != v {
			return false
		}
		c.i8 = append(c.i8, int8(v))
	}
	c.Added()
	return true
}

// Truncate shortens the column to its first n values, and removes the nested elements of the dropped values.
func (c *Column) Truncate(n int) {
	if n >= c.N {
		return
	}
	if c.valid != nil && c.N-n > 1 {
		c.nulls -= c.N - n - bitutil.CountSetBits(c.valid, n, c.N-n)
	} else if c.IsNull(n) { // a decoder takes back each rejected row singly
		c.nulls--
	}
	c.N = n
	switch c.Kind {
	case KindInt8:
		c.i8 = c.i8[:n]
	case KindInt16:
		c.i16 = c.i16[:n]
	case KindInt32, KindDate, KindYearMonth:
		c.Int32s = c.Int32s[:n]
	case KindInt64:
		c.Int64s = c.Int64s[:n]
	case KindFloat32:
		c.Float32s = c.Float32s[:n]
	case KindFloat64:
		c.Float64s = c.Float64s[:n]
	case KindDecimal, KindTimestamp, KindZoned, KindDayTime:
		c.Decimals = c.Decimals[:n]
	case KindString, KindVarchar, KindChar, KindBinary:
		c.Offsets = c.Offsets[:n+1]
		c.Data = c.Data[:c.Offsets[n]]
	case KindList, KindMap:
		c.Offsets = c.Offsets[:n+1]
		for _, k := range c.Children {
			k.Truncate(int(c.Offsets[n]))
		}
	case KindStruct:
		for _, k := range c.Children {
			k.Truncate(n)
		}
	}
}

// String returns b as a string without a copy. The string is valid as long as b does not change.
func String(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }
