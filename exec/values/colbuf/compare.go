package colbuf

import (
	"bytes"
	"math"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"github.com/winnowdb/winnow/exec/text/textscan"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// Test is a Predicate compiled for fast evaluation over many values. Values of all types except strings are mapped to int64 keys for comparison.
type Test struct {
	Op PredicateOp
	// The test is lo ≤ key ≤ lo+width; not negates it.
	lo      int64
	width   uint64
	not     bool
	orNull  bool
	keys    []int64          // of In, ascending
	Texts   [][]byte         // of comparisons of text
	codes   []uint64         // Texts, if keepCodes can test them
	marks   *textMarks       // Texts of Equal and In, if there are no codes
	Pattern textscan.Literal // of Contains
	among   *KeySet          // of InKeySet
	asked   int              // of InKeySet: number of values checked
	found   int              // of InKeySet: number of values found in the set
	Idle    bool             // of InKeySet: it rejects too few values and is no longer checked
}

// These constants determine when a decoder stops checking a KeySet that is not selective enough. The decision is made after askedFirst values have been
// checked. The set must have rejected at least the fraction 1/spared of them.
const (
	askedFirst = 4096
	spared     = 4
)

// Note records that n values were checked against a KeySet, and how many of them passed (kept). It sets t.Idle if the set rejects too few values.
func (t *Test) Note(n, kept int) {
	if t.Op != InKeySet || t.asked >= askedFirst {
		return
	}
	t.asked, t.found = t.asked+n, t.found+kept
	t.Idle = t.asked >= askedFirst && t.asked-t.found < t.asked/spared
}

// NewTest compiles p into a Test. It returns false if decoders cannot compare values of the predicate's type.
func NewTest(p Predicate) (Test, bool) {
	t := Test{Op: p.Op, among: p.Keys, orNull: p.OrNull}
	if p.Op >= InKeySet {
		return t, true
	}
	if s, ok := p.Values.(*array.String); ok {
		for i := range s.Len() {
			t.Texts = append(t.Texts, []byte(s.Value(i)))
		}
		slices.SortFunc(t.Texts, bytes.Compare)
		t.codes = codesOf(t.Op, t.Texts)
		if t.codes == nil && (t.Op == Equal || t.Op == In) {
			t.marks = marksOf(t.Texts)
		}
		if t.Op == Contains {
			t.Pattern = textscan.NewLiteral(t.Texts[0])
		}
		return t, datatype.Equal(s.DataType(), datatype.String)
	}
	for i := range p.Values.Len() {
		k, ok := literalKey(p.Values, i)
		if !ok {
			return t, false
		}
		t.keys = append(t.keys, k)
	}
	if p.Op == In {
		slices.Sort(t.keys)
		return t, true
	}
	return t, p.Op <= GreaterEqual && t.bounds(t.keys[0])
}

// bounds sets the range of keys that the test accepts, given the key v of the comparison's constant. v must not be math.MinInt64 or math.MaxInt64.
func (t *Test) bounds(v int64) bool {
	lo, hi := v, v
	switch t.Op {
	case NotEqual:
		t.not = true
	case Less:
		lo, hi = math.MinInt64, v-1
	case LessEqual:
		lo = math.MinInt64
	case Greater:
		lo, hi = v+1, math.MaxInt64
	case GreaterEqual:
		hi = math.MaxInt64
	}
	t.lo, t.width = lo, uint64(hi)-uint64(lo)
	return true
}

// literalKey returns the int64 comparison key of a[i]. ok is false if the type has no such keys. It is also false if the key is math.MinInt64 or
// math.MaxInt64, because keyOfNum maps all out-of-range values to those two.
func literalKey(a arrow.Array, i int) (k int64, ok bool) {
	switch a := a.(type) {
	case *array.Int8:
		k = int64(a.Value(i))
	case *array.Int16:
		k = int64(a.Value(i))
	case *array.Int32:
		k = int64(a.Value(i))
	case *array.Date32:
		k = int64(a.Value(i))
	case *array.Int64:
		k = a.Value(i)
	case *array.Float32:
		k = datatype.FloatKey(float64(a.Value(i)))
	case *array.Float64:
		k = datatype.FloatKey(a.Value(i))
	case *array.Decimal128:
		k = keyOfNum(a.Value(i))
	default:
		return 0, false
	}
	return k, k > math.MinInt64 && k < math.MaxInt64
}

// keyOfNum returns v, or the nearest int64 if v is out of range.
func keyOfNum(v decimal128.Num) int64 {
	low := int64(v.LowBits())
	switch {
	case v.HighBits() == low>>63:
		return low
	case v.HighBits() < 0:
		return math.MinInt64
	}
	return math.MaxInt64
}

// keep filters sel in place and returns the indexes whose values in c pass the test. The indexes are relative to start.
func (t *Test) keep(c *Column, start int, sel []uint32) []uint32 {
	if t.Op == IsNull || t.Op == IsNotNull {
		return c.keepNull(t.Op == IsNull, start, sel)
	}
	if c.Kind == KindNull {
		return sel[:0]
	}
	if t.orNull && c.nulls > 0 {
		return slices.DeleteFunc(sel, func(i uint32) bool {
			return !c.IsNull(start+int(i)) && !t.key(c.keyAt(start+int(i)))
		})
	}
	// NULLs have placeholders that can be tested, and fewer rows are left afterwards.
	return c.keepNull(false, start, t.keepValues(c, start, sel))
}

// keepValues is keep without regard to NULLs.
func (t *Test) keepValues(c *Column, start int, sel []uint32) []uint32 {
	switch c.Kind {
	case KindInt8:
		return keepInts(t, c.i8[start:], sel)
	case KindInt16:
		return keepInts(t, c.i16[start:], sel)
	case KindInt32, KindDate, KindYearMonth:
		return keepInts(t, c.Int32s[start:], sel)
	case KindInt64:
		return keepInts(t, c.Int64s[start:], sel)
	case KindString:
		return t.keepTexts(c.Data, c.Offsets[start:], sel)
	case KindDecimal, KindTimestamp, KindZoned, KindDayTime:
		if t.Op != In {
			return t.keepDecimals(c.Decimals[start:], sel)
		}
	case KindFloat64:
		if t.Op != In {
			return t.keepDoubles(c.Float64s[start:], sel)
		}
	}
	out := sel[:0]
	for _, i := range sel {
		if t.key(c.keyAt(start + int(i))) {
			out = append(out, i)
		}
	}
	return out
}

// keepDecimals is keepInts for a comparison of decimals or times.
func (t *Test) keepDecimals(v []decimal128.Num, sel []uint32) []uint32 {
	n, lo, width, not := 0, uint64(t.lo), t.width, t.not
	for _, i := range sel {
		sel[n] = i
		in := 0
		if uint64(keyOfNum(v[i]))-lo <= width != not {
			in = 1
		}
		n += in
	}
	return sel[:n]
}

// keepDoubles is keepInts for a comparison of doubles.
func (t *Test) keepDoubles(v []float64, sel []uint32) []uint32 {
	n, lo, width, not := 0, uint64(t.lo), t.width, t.not
	for _, i := range sel {
		sel[n] = i
		in := 0
		if uint64(datatype.FloatKey(v[i]))-lo <= width != not {
			in = 1
		}
		n += in
	}
	return sel[:n]
}

// sparseRows is the threshold for a bulk substring search. If at least one in this many strings is selected, the search scans all strings in one pass
// instead of only the selected ones.
const sparseRows = 8

// keepTexts filters sel in place and returns the indexes of the strings that pass the test. The indexes refer to offsets.
func (t *Test) keepTexts(data []byte, offsets []int32, sel []uint32) []uint32 {
	if n := len(sel); t.Op == Contains && n > 1 && int(sel[n-1]-sel[0]) < sparseRows*n {
		return t.keepContaining(data[:offsets[sel[n-1]+1]], offsets, sel)
	}
	if isEquality := t.Op == Equal || t.Op == NotEqual; isEquality && len(t.Texts[0]) == 0 {
		return keepEmpty(t.Op == Equal, offsets, sel)
	}
	out := sel[:0]
	if t.codes != nil {
		out, sel = t.keepCodes(data, offsets, sel)
	} else if t.marks != nil {
		sel = t.marks.keep(data, offsets, sel)
	}
	for _, i := range sel {
		if t.MatchText(data[offsets[i]:offsets[i+1]]) {
			out = append(out, i)
		}
	}
	return out
}

// keepEmpty returns the indexes of the empty strings, or of the others. It does not touch their bytes.
func keepEmpty(empty bool, offsets []int32, sel []uint32) []uint32 {
	n := 0
	for _, i := range sel {
		sel[n] = i
		in := 0
		if offsets[i] == offsets[i+1] == empty {
			in = 1
		}
		n += in
	}
	return sel[:n]
}

// keepContaining is keepTexts for Contains. It searches all strings in one pass, since most of them do not match.
func (t *Test) keepContaining(data []byte, offsets []int32, sel []uint32) []uint32 {
	n, size := 0, len(t.Texts[0])
	for at := 0; at < len(sel); {
		hit := t.Pattern.Index(data, int(offsets[sel[at]]))
		if hit < 0 {
			break
		}
		// The last string ends where data ends, so this loop terminates. A match that begins before the string spans several strings or is in an
		// unselected string.
		for int(offsets[sel[at]+1]) < hit+size {
			at++
		}
		if i := sel[at]; int(offsets[i]) <= hit {
			sel[n] = i
			n++
			at++
		}
	}
	return sel[:n]
}

// keyAt returns the int64 comparison key of value i. The column must not be an integer or string column.
func (c *Column) keyAt(i int) int64 {
	switch c.Kind {
	case KindFloat32:
		return datatype.FloatKey(float64(c.Float32s[i]))
	case KindFloat64:
		return datatype.FloatKey(c.Float64s[i])
	}
	return keyOfNum(c.Decimals[i])
}

// keepNull filters sel in place. It returns the indexes of the NULL values if null is true, and the indexes of the non-NULL values otherwise.
func (c *Column) keepNull(null bool, start int, sel []uint32) []uint32 {
	if c.Kind == KindNull {
		if null {
			return sel
		}
		return sel[:0]
	}
	return keepNull(c.valid, null, start, sel)
}

func keepNull(valid []byte, null bool, start int, sel []uint32) []uint32 {
	if valid == nil || avoidsNulls(valid, start, sel) {
		if null {
			return sel[:0]
		}
		return sel
	}
	n, flip := 0, byte(0)
	if null {
		flip = 1
	}
	for _, i := range sel {
		sel[n] = i
		n += int(bit(valid, start+int(i)) ^ flip)
	}
	return sel[:n]
}

// keepInts returns the entries of sel whose values meet the test. It writes every index and advances only on a match, because a branch would be
// mispredicted too often.
func keepInts[T int8 | int16 | int32 | int64](t *Test, v []T, sel []uint32) []uint32 {
	n := 0
	if t.Op == InKeySet {
		return keepAmong(t.among, v, sel)
	}
	if t.Op == In && len(t.keys) <= mostCodes {
		for _, i := range sel {
			sel[n] = i
			in, x := 0, int64(v[i])
			for _, key := range t.keys {
				if key == x {
					in = 1
				}
			}
			n += in
		}
		return sel[:n]
	}
	if t.Op == In {
		for _, i := range sel {
			if _, ok := slices.BinarySearch(t.keys, int64(v[i])); ok {
				sel[n] = i
				n++
			}
		}
		return sel[:n]
	}
	for _, i := range sel {
		sel[n] = i
		in := 0
		if uint64(v[i])-uint64(t.lo) <= t.width != t.not {
			in = 1
		}
		n += in
	}
	return sel[:n]
}

// key reports whether a value with key k meets the test.
func (t *Test) key(k int64) bool {
	if t.Op == In {
		_, ok := slices.BinarySearch(t.keys, k)
		return ok
	}
	return uint64(k)-uint64(t.lo) <= t.width != t.not
}

// MatchText reports whether b meets the test.
func (t *Test) MatchText(b []byte) bool {
	switch v := t.Texts; t.Op {
	case Equal:
		return string(b) == string(v[0])
	case NotEqual:
		return string(b) != string(v[0])
	case Less:
		return bytes.Compare(b, v[0]) < 0
	case LessEqual:
		return bytes.Compare(b, v[0]) <= 0
	case Greater:
		return bytes.Compare(b, v[0]) > 0
	case GreaterEqual:
		return bytes.Compare(b, v[0]) >= 0
	case HasPrefix:
		return bytes.HasPrefix(b, v[0])
	case HasSuffix:
		return bytes.HasSuffix(b, v[0])
	case Contains:
		return bytes.Contains(b, v[0])
	case In:
		_, ok := slices.BinarySearchFunc(v, b, bytes.Compare)
		return ok
	case InKeySet:
		return t.among.text(b)
	}
	return false
}
