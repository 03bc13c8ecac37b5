package colbuf

import (
	"hash/maphash"
	"math/bits"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/text/textscan"
)

// NewEntries returns a column that holds only the given keys of a map. It is a struct column with one field per key.
func NewEntries(t *arrow.MapType, keys []string, mem memory.Allocator) *Column {
	fields := make([]arrow.Field, len(keys))
	for i, k := range keys {
		fields[i] = arrow.Field{Name: k, Type: t.ItemType(), Nullable: true}
	}
	c := NewColumn(arrow.StructOf(fields...), mem)
	c.Keys = keys
	for _, k := range keys {
		c.KeyPatterns = append(c.KeyPatterns, textscan.NewLiteral([]byte(k)))
	}
	return c
}

// Entry returns the child column for key in a column created by NewEntries, or nil if there is none.
func (c *Column) Entry(key []byte) *Column {
	for i, k := range c.Keys {
		if string(key) == k {
			return c.Children[i]
		}
	}
	return nil
}

// EndEntries completes the current value of a struct column, such as one of NewEntries. Fields that received no value become NULL.
func (c *Column) EndEntries() {
	for _, k := range c.wanted {
		if k.N == c.N {
			k.AppendNull()
		}
	}
	c.Added()
}

// Unwanted reports whether b begins with a map entry whose key is not in c.Keys, so that the entry can be skipped. sep is the delimiter after a key, and
// end is the delimiter after an entry.
func (c *Column) Unwanted(b []byte, sep, end byte) bool {
	for _, k := range c.Keys {
		if n := len(k); len(b) >= n && string(b[:n]) == k && (len(b) == n || b[n] == sep || b[n] == end) {
			return false
		}
	}
	return c.Keys != nil
}

// FieldsBelow selects the dot-separated paths that begin with the given struct field name, and returns them without that name. The result wanted reports
// whether any part of the field is needed. If it is true and no paths are returned, the whole field is needed.
func FieldsBelow(paths []string, name string) (below []string, wanted bool) {
	if len(paths) == 0 {
		return nil, true
	}
	name = strings.ToLower(name)
	for _, p := range paths {
		if first, rest, deeper := strings.Cut(p, "."); first == name {
			if !deeper {
				return nil, true
			}
			below = append(below, rest)
		}
	}
	return below, below != nil
}

// StepOfKey returns the key of a map or of a JSON object as a step of a path, which has no dots.
func StepOfKey(key string) string {
	return strings.ReplaceAll(strings.ReplaceAll(key, "%", "%25"), ".", "%2E")
}

// KeyOfStep is the inverse of StepOfKey.
func KeyOfStep(step string) string {
	return strings.ReplaceAll(strings.ReplaceAll(step, "%2E", "."), "%25", "%")
}

// KeepFields restricts a struct column, or the structs in a list, to the fields listed in paths. All other fields are
// marked as absent and read as NULL.
func (c *Column) KeepFields(paths []string) {
	if c.Kind == KindList {
		c.Children[0].KeepFields(paths)
	}
	t, ok := c.typ.(*arrow.StructType)
	if !ok {
		return
	}
	c.wanted = nil
	nulls := map[arrow.DataType]*nullArray{}
	for i, f := range t.Fields() {
		if sub, wanted := FieldsBelow(paths, f.Name); wanted {
			c.Children[i].KeepFields(sub)
			c.wanted = append(c.wanted, c.Children[i])
			continue
		}
		if nulls[f.Type] == nil {
			nulls[f.Type] = &nullArray{}
		}
		*c.Children[i] = Column{typ: f.Type, Kind: kindAbsent, absent: nulls[f.Type]}
	}
}

// Vectors returns the number of columns that a decoder fills for c: itself, and those in it that are not absent.
func (c *Column) Vectors() int {
	n := 1
	for _, k := range c.wanted {
		n += k.Vectors()
	}
	return n
}

// nullArray holds the NULLs that all batches share for the absent fields of one type in a struct. It is sized for the
// longest batch so far.
type nullArray struct{ data arrow.ArrayData }

// finishAbsent returns the values of an absent column, which are all NULL, and empties the column.
func (c *Column) finishAbsent() *array.Data {
	nulls := c.absent
	if nulls.data == nil || nulls.data.Len() < c.N {
		nulls.data = array.MakeArrayOfNull(memory.DefaultAllocator, c.typ, spare(c.N)).Data()
	}
	d := array.NewSliceData(nulls.data, 0, int64(c.N)).(*array.Data)
	d.SetNullN(c.N)
	c.N = 0
	return d
}

// ManyKeys is the minimum number of map keys for which a hash table is used to find duplicates.
const ManyKeys = 16

// KeepLast removes duplicate keys from the current map. As in JSON, the last occurrence of a key wins. first is the index of the map's first entry.
func KeepLast(c *Column, first int) {
	keys, values := c.Children[0], c.Children[1]
	n := keys.N - first
	if n < 2 {
		return
	}
	keep, dropped := lastOfKeys(keys, first)
	if !dropped {
		return
	}
	// This is rare, so the remaining entries are simply copied out and back.
	k, v := NewColumn(keys.typ, keys.Mem), NewColumn(values.typ, values.Mem)
	for i := first; i < keys.N; i++ {
		if keep[i-first] {
			k.appendFrom(keys, i)
			v.appendFrom(values, i)
		}
	}
	keys.Truncate(first)
	values.Truncate(first)
	for i := range k.N {
		keys.appendFrom(k, i)
		values.appendFrom(v, i)
	}
}

// lastOfKeys finds duplicates among the keys from index first onward. keep is true for the last occurrence of each key, and dropped reports whether
// there was any duplicate.
func lastOfKeys(keys *Column, first int) (keep []bool, dropped bool) {
	n := keys.N - first
	drop := func(i int) {
		if keep == nil {
			keep = slices.Repeat([]bool{true}, n)
		}
		keep[i-first] = false
	}
	if n < ManyKeys {
		for i := first; i < keys.N; i++ {
			for j := i + 1; j < keys.N; j++ {
				if keys.Equal(i, j) {
					drop(i)
				}
			}
		}
		return keep, keep != nil
	}
	size := 2 << bits.Len(uint(n))
	keys.keySlots = append(keys.keySlots[:0], make([]int32, size)...)
	slots, key := keys.keySlots, make([]byte, 0, 128) // a slot has 1 + the index of a key
	for i := first; i < keys.N; i++ {
		key = keys.AppendKey(key[:0], i)
		at := int(maphash.Bytes(keySeed, key)) & (size - 1)
		for slots[at] != 0 && !keys.Equal(int(slots[at]-1), i) {
			at = (at + 1) & (size - 1)
		}
		if slots[at] != 0 {
			drop(int(slots[at] - 1))
		}
		slots[at] = int32(i + 1)
	}
	return keep, keep != nil
}

var keySeed = maphash.MakeSeed()

// appendFrom adds value i of src, a column of the same type.
func (c *Column) appendFrom(src *Column, i int) {
	if src.IsNull(i) {
		c.AppendNull()
		return
	}
	switch c.Kind {
	case KindBool:
		c.AppendBool(src.bits[i>>3]>>(i&7)&1 == 1)
	case KindInt8:
		c.AppendInt(int64(src.i8[i]))
	case KindInt16:
		c.AppendInt(int64(src.i16[i]))
	case KindInt32:
		c.AppendInt(int64(src.Int32s[i]))
	case KindDate, KindYearMonth:
		c.AppendInt32(src.Int32s[i])
	case KindInt64:
		c.AppendInt(src.Int64s[i])
	case KindFloat32:
		c.Float32s = append(c.Float32s, src.Float32s[i])
		c.Added()
	case KindFloat64:
		c.Float64s = append(c.Float64s, src.Float64s[i])
		c.Added()
	case KindDecimal, KindTimestamp, KindZoned, KindDayTime:
		c.AppendDecimal(src.Decimals[i])
	case KindString, KindVarchar, KindChar, KindBinary:
		c.AppendBytes(src.Data[src.Offsets[i]:src.Offsets[i+1]])
	case KindList, KindMap:
		for j := src.Offsets[i]; j < src.Offsets[i+1]; j++ {
			for k, kid := range c.Children {
				kid.appendFrom(src.Children[k], int(j))
			}
		}
		c.EndNested()
	case KindStruct:
		for k, kid := range c.Children {
			kid.appendFrom(src.Children[k], i)
		}
		c.Added()
	}
}
