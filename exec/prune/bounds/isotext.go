package bounds

import (
	"bytes"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/text/javatime"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// The bounds of ISO times need not have the fractions of the values, nor spell their offsets alike. This file respells
// them for the functions to which that matters.

// respelled applies f to the strings of a. f returns nil for NULL.
func (t *tester) respelled(a arrow.Array, f func(text []byte, zone int) []byte) arrow.Array {
	b := array.NewStringBuilder(t.c.Mem)
	defer b.Release()
	for i := range a.Len() {
		var text []byte
		if texts, ok := a.(*array.String); ok && a.IsValid(i) {
			text = f([]byte(texts.Value(i)), i)
		}
		if text == nil {
			b.AppendNull()
		} else {
			b.BinaryBuilder.Append(text)
		}
	}
	return t.keep(b.NewArray())
}

// inPattern is like moved for ISO times, and writes them with a pattern.
func (t *tester) inPattern(a arrow.Array, pattern *javatime.Format, sign int64, c clocks) arrow.Array {
	return t.respelled(a, func(text []byte, zone int) []byte {
		local, _, isLocal := datatype.ParseZoned(text)
		instant, _, _, isInstant := datatype.ParseInstant(text)
		if !isLocal || !isInstant {
			return nil
		}
		offset, _ := datatype.SplitTimestamp(local.Sub(instant))
		sec, nano := datatype.SplitTimestamp(instant)
		if sign > 0 && nano > 0 { // a pattern may read more digits than it writes
			sec++
		}
		return pattern.Append(nil, sec+sign*c.play(sec, zone), 0, time.FixedZone("", int(offset)))
	})
}

// withZ replaces the offset of an ISO time with Z, and keeps its wall-clock time.
func withZ(text []byte, _ int) []byte {
	if _, offset, ok := datatype.ParseZoned(text); ok && len(offset) > 0 {
		return append(bytes.TrimSuffix(text, offset), 'Z')
	}
	return text
}
