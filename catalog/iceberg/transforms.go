package iceberg

import (
	"encoding/binary"
	"math"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/twmb/murmur3"

	"github.com/winnowdb/winnow/exec/values/datatype"
)

type partitionJSON struct {
	Source    int32   `json:"source-id"`
	Sources   []int32 `json:"source-ids"` // of version 3, instead
	Transform string  `json:"transform"`
}

// spec is a partition spec, with an entry for each value of a partition tuple.
type spec []transform

// transform derives a partition value from a field.
type transform struct {
	// source is nil if the value says nothing about the rows: the transform is void, or it or its field is unknown.
	source *field
	name   string
	width  int64 // of truncate, or the number of buckets
	result kind
}

const (
	identity = "identity"
	bucket   = "bucket"
	truncate = "truncate"
	void     = "void"
)

func (m *Metadata) specOf(fields []partitionJSON) spec {
	out := make(spec, len(fields))
	for i, f := range fields {
		if len(f.Sources) == 1 {
			f.Source = f.Sources[0]
		}
		switch source := m.field(f.Source); {
		case strings.EqualFold(f.Transform, void):
			out[i].name = void
		case len(f.Sources) <= 1 && source != nil && source.kind != nested:
			out[i] = transformOf(f.Transform, source)
		}
	}
	return out
}

func (s spec) isPartitioned() bool {
	return slices.ContainsFunc(s, func(t transform) bool { return t.name != void })
}

func transformOf(written string, source *field) transform {
	name, argument, _ := strings.Cut(strings.TrimSuffix(strings.ToLower(written), "]"), "[")
	width, err := strconv.ParseInt(argument, 10, 32)
	hasWidth := err == nil && width > 0
	t := transform{source: source, name: name, width: width, result: integer}
	valid := false
	switch k := source.kind; name {
	case identity:
		valid, t.result = true, k
	case truncate:
		valid, t.result = hasWidth && (k == integer || k == decimal || k == text || k == blob), k
	case bucket:
		valid = hasWidth
	case "year", "month", "day", "hour":
		valid = k.isTimestamp() || k == date && name != "hour"
	}
	if !valid {
		return transform{}
	}
	return t
}

// sourceOf returns what follows for the source field from the extent of its partition values.
func (t transform) sourceOf(e extent) extent {
	out := extent{nulls: e.nulls}
	switch {
	case t.name == identity:
		return e
	case t.name == bucket || e.least == nil || e.largest == nil:
	case t.name == truncate:
		if out.largest = t.lastTruncatedTo(e.largest); out.largest != nil {
			out.least = e.least
		}
	default:
		first, last := e.least.(int64), e.largest.(int64)
		if first <= 0 { // early writers rounded times before 1970 up
			first--
		}
		out.least = t.startOf(first)
		if next, ok := t.startOf(last + 1).(int64); ok {
			out.largest = next - 1
		}
	}
	return out
}

// lastTruncatedTo returns an upper bound of the values that truncate to v. It returns nil if there is none, or if v can
// be the result of an overflow at the least integers.
func (t transform) lastTruncatedTo(v value) value {
	switch v := v.(type) {
	case int64:
		if v%t.width == 0 && v <= math.MaxInt64-t.width {
			return v + t.width - 1
		}
	case *big.Int:
		return new(big.Int).Add(v, big.NewInt(t.width-1))
	case string:
		if int64(len(v)) < t.width {
			return v
		}
		last, size := utf8.DecodeLastRuneInString(v)
		if last != utf8.RuneError && utf8.ValidRune(last+1) {
			return v[:len(v)-size] + string(last+1)
		}
	}
	return nil
}

// startOf returns the start of the nth year, month, day or hour since 1970, or nil if that is out of range.
func (t transform) startOf(n int64) value {
	if n != int64(int32(n)) {
		return nil
	}
	const day = 24 * 3600
	epoch := time.Unix(0, 0).UTC()
	seconds := n * 3600
	switch t.name {
	case "year":
		seconds = epoch.AddDate(int(n), 0, 0).Unix()
	case "month":
		seconds = epoch.AddDate(0, int(n), 0).Unix()
	case "day":
		seconds = n * day
	}
	perSecond := int64(1e6)
	if t.source.kind == nanoTimestamp {
		perSecond = 1e9
	}
	switch {
	case max(seconds, -seconds) > math.MaxInt64/perSecond:
		return nil
	case t.source.kind == date:
		return seconds / day
	}
	return seconds * perSecond
}

// mayHave reports whether one of the values of the source field falls into the buckets of e.
func (t transform) mayHave(e extent, values arrow.Array) bool {
	if t.name != bucket || e.least == nil || e.largest == nil {
		return true
	}
	for i := range values.Len() {
		b := t.source.kind.hashed(values, i)
		n := int64(murmur3.Sum32(b)&math.MaxInt32) % t.width
		if b == nil || e.least.(int64) <= n && n <= e.largest.(int64) {
			return true
		}
	}
	return false
}

// hashed returns the bytes whose hash chooses the bucket of a value, or nil if they are not known.
func (k kind) hashed(values arrow.Array, i int) []byte {
	long := func(n int64) []byte { return binary.LittleEndian.AppendUint64(nil, uint64(n)) }
	switch a := values.(type) {
	case *array.Int32:
		return long(int64(a.Value(i)))
	case *array.Int64:
		return long(a.Value(i))
	case *array.Date32:
		return long(int64(a.Value(i)))
	case *array.Binary:
		return a.Value(i)
	case *array.Decimal128:
		if k == decimal {
			return twosComplement(a.Value(i).BigInt())
		}
		seconds, nanos := datatype.SplitTimestamp(a.Value(i))
		return long(seconds*1_000_000 + int64(nanos)/1000)
	case *array.String:
		if k == uuid {
			return uuidBytes(a.Value(i))
		}
		if k == text {
			return []byte(a.Value(i))
		}
	}
	return nil
}

// twosComplement returns n in as few bytes as possible, the most significant first.
func twosComplement(n *big.Int) []byte {
	if n.Sign() >= 0 {
		return n.FillBytes(make([]byte, n.BitLen()/8+1))
	}
	b := twosComplement(new(big.Int).Not(n))
	for i := range b {
		b[i] = ^b[i]
	}
	return b
}
