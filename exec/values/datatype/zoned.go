package datatype

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/decimal128"
)

// TimestampTZType is Trino's timestamp with time zone: a point in time, and the zone in which it is displayed. Use the variable TimestampTZ.
type TimestampTZType struct {
	arrow.BinaryType
	secondDigits
}

// TimestampTZ is the type timestamp with time zone, which exists only in the Athena dialect.
var TimestampTZ arrow.DataType = &TimestampTZType{}

// withZone is the name suffix of the types whose values each carry a time zone.
const withZone = " with time zone"

func (t *TimestampTZType) Name() string        { return t.String() }
func (t *TimestampTZType) String() string      { return t.name("timestamp", withZone) }
func (t *TimestampTZType) Fingerprint() string { return t.String() }

// Zoned is a value of TimestampTZ.
type Zoned struct {
	Second int64  // since 1970-01-01 00:00:00 UTC
	Nano   int32  // 0 ≤ Nano < 1e9
	Offset int32  // seconds that the zone's clock is ahead of UTC then
	Zone   []byte // as ZoneTitle names it
}

// InstantBytes is the number of bytes at the start of a stored TimestampTZ value that hold its instant.
const InstantBytes = 12

// zonedHead is the number of bytes that precede the time zone name in a stored TimestampTZ value.
const zonedHead = 16

// AppendZoned appends the stored form of the point in time ts in the given zone. The byte order of stored values matches their chronological order.
func AppendZoned(dst []byte, ts decimal128.Num, zone *time.Location) []byte {
	sec, nano := SplitTimestamp(ts)
	_, offset := time.Unix(sec, 0).In(zone).Zone()
	dst = binary.BigEndian.AppendUint64(dst, uint64(sec)^1<<63)
	dst = binary.BigEndian.AppendUint32(dst, uint32(nano))
	dst = binary.BigEndian.AppendUint32(dst, uint32(int32(offset)))
	return append(dst, ZoneTitle(zone)...)
}

// ZonedWriter is AppendZoned for many values of one zone. It looks up the offset only when that may have changed.
type ZonedWriter struct {
	zone     *time.Location
	from, to int64 // the seconds for which offset holds
	offset   int32
}

// NewZonedWriter returns the writer for a zone.
func NewZonedWriter(zone *time.Location) *ZonedWriter { return &ZonedWriter{zone: zone} }

// Size returns the bytes of each value.
func (w *ZonedWriter) Size() int { return zonedHead + len(ZoneTitle(w.zone)) }

// Prepare writes the name of the zone for all values that dst has room for.
func (w *ZonedWriter) Prepare(dst []byte) {
	for n := copy(dst, AppendZoned(nil, decimal128.Num{}, w.zone)); n < len(dst); n *= 2 {
		copy(dst[n:], dst[:n])
	}
}

// Put completes the prepared value at the start of dst.
func (w *ZonedWriter) Put(dst []byte, sec int64, nano int32) {
	if sec < w.from || sec >= w.to {
		w.lookUp(sec)
	}
	head := (*[zonedHead]byte)(dst)
	binary.BigEndian.PutUint64(head[:], uint64(sec)^1<<63)
	binary.BigEndian.PutUint32(head[8:], uint32(nano))
	binary.BigEndian.PutUint32(head[12:], uint32(w.offset))
}

func (w *ZonedWriter) lookUp(sec int64) {
	t := time.Unix(sec, 0).In(w.zone)
	_, offset := t.Zone()
	_, end := t.ZoneBounds() // the start can be too early in the year in which a zone gets its last rule
	w.from, w.to, w.offset = sec, end.Unix(), int32(offset)
	if end.IsZero() {
		w.to = math.MaxInt64
	}
}

// SplitZoned parses the result of AppendZoned. The Zone field of the result points into b.
func SplitZoned(b []byte) Zoned {
	if len(b) < zonedHead {
		return Zoned{}
	}
	return Zoned{
		Second: int64(binary.BigEndian.Uint64(b) ^ 1<<63),
		Nano:   int32(binary.BigEndian.Uint32(b[8:])),
		Offset: int32(binary.BigEndian.Uint32(b[12:])),
		Zone:   b[zonedHead:],
	}
}

// Instant returns the point in time, as TimestampLTZ stores it.
func (z Zoned) Instant() decimal128.Num { return TimestampOf(z.Second, z.Nano) }

// Local returns the local time of the zone, in the representation of Timestamp.
func (z Zoned) Local() decimal128.Num { return TimestampOf(z.Second+int64(z.Offset), z.Nano) }

// LocalSecond returns the two parts of SplitZoned(b).Local().
func LocalSecond(b []byte) (sec int64, nano int32) {
	if len(b) < zonedHead {
		return 0, 0
	}
	offset := int32(binary.BigEndian.Uint32(b[12:]))
	return int64(binary.BigEndian.Uint64(b)^1<<63) + int64(offset), int32(binary.BigEndian.Uint32(b[8:]))
}

// ZoneTitle returns the name of zone as Trino writes it: a region, UTC or an offset such as +02:00.
func ZoneTitle(zone *time.Location) string {
	name := zone.String()
	if offset, ok := strings.CutPrefix(name, "GMT"); ok && offset != "" {
		return offset
	}
	return name
}

// appendZonedText appends a stored value as Trino shows it: 2020-01-05 01:02:03.500 Asia/Tokyo.
func appendZonedText(dst, b []byte, t arrow.DataType) []byte {
	z := SplitZoned(b)
	dst = AppendTimestampAs(dst, z.Local(), t)
	return append(append(dst, ' '), z.Zone...)
}

// AppendISO appends a stored timestamp in ISO 8601 format, such as 2020-01-05T01:02:03.500. It writes the same number of fractional digits as
// AppendTimestampAs.
func AppendISO(dst []byte, ts decimal128.Num, t arrow.DataType) []byte {
	start := len(dst)
	dst = AppendTimestampAs(dst, ts, t)
	if at := bytes.IndexByte(dst[start:], ' '); at >= 0 {
		dst[start+at] = 'T'
	}
	return dst
}

// CarriesZone reports whether each value of t has a time zone of its own. Such values are equal if their instants are.
func CarriesZone(t arrow.DataType) bool {
	switch t.(type) {
	case *TimestampTZType, *TimeTZType:
		return true
	}
	return false
}

// HasOwnZones reports whether t is or contains a type that carries a zone, so that equal values can be told apart.
func HasOwnZones(t arrow.DataType) bool {
	if nested, ok := t.(arrow.NestedType); ok {
		return slices.ContainsFunc(nested.Fields(), func(f arrow.Field) bool { return HasOwnZones(f.Type) })
	}
	return CarriesZone(t)
}

// WithZonedAs returns t with each timestamp with time zone in it replaced by the type to.
func WithZonedAs(t, to arrow.DataType) arrow.DataType {
	if !HasOwnZones(t) {
		return t
	}
	return MapLeaves(t, func(leaf arrow.DataType) arrow.DataType {
		if IsTimestampTZ(leaf) {
			return to
		}
		return leaf
	})
}
