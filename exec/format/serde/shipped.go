package serde

import (
	"bytes"
	"cmp"

	"github.com/winnowdb/winnow/exec/format/envelope"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/text/logtime"
	"github.com/winnowdb/winnow/exec/values/colbuf"
)

// This file reads JSON records that hold a line of another log, as those of log shippers do. A shipper may add any key,
// and may parse some of the lines itself. So the keys of the record come first, and the line fills the other columns.

// shipped is the decoder of a JSON table with property.DetectPayload. It ignores Need.Where.
type shipped struct {
	records Decoder
	lines   *strays
	framing textfile.Framing
	walker  JSONWalker
	saved   colbuf.SavedCounts
	fills   bool // a record has lacked a needed key
}

func newShipped(s *spec, need Need) (Decoder, error) {
	filter := newRowFilter(need)
	need.Where = nil
	records, err := newJSON(s, need)
	if err != nil {
		return nil, err
	}
	framing, err := lineFraming(s.props)
	inner := *s
	inner.inPayload = true
	return &postFiltered{&shipped{records: records, lines: newStrays(&inner, need, nil), framing: framing}, filter}, err
}

// Decode implements Decoder.
func (d *shipped) Decode(rec []byte, out *colbuf.Columns) error {
	row := out.Rows()
	if err := d.records.Decode(rec, out); err != nil || !hasNull(out, row) {
		return err
	}
	line, _ := d.walker.lineIn(rec)
	line = envelope.WithoutCRI(withoutLineEnd(line))
	if f := d.lines.find(line); f != nil {
		d.lines.fill(f, line, out)
	}
	return d.lines.Err()
}

// DecodeChunk implements ChunkDecoder. A scan of the shipper's own keys is as fast as one of other JSON.
func (d *shipped) DecodeChunk(b []byte, out *colbuf.Columns) error {
	if chunks, ok := d.records.(ChunkDecoder); ok && !d.fills {
		row, counts := out.Rows(), out.Counts
		d.saved.Save(out)
		if err := chunks.DecodeChunk(b, out); err != nil || !hasNull(out, row) {
			return err
		}
		d.saved.Undo(out, row)
		out.Counts = counts
		d.fills = true
	}
	return decodeEach(d, d.framing, b, out)
}

// hasNull reports whether any value from the given row on is NULL.
func hasNull(out *colbuf.Columns, from int) bool {
	for _, c := range out.Cols {
		for row := from; row < c.N && c.HasNulls(); row++ {
			if c.IsNull(row) {
				return true
			}
		}
	}
	return false
}

// lineIn returns the first string that the object rec has under log or message, or nil.
func (w *JSONWalker) lineIn(rec []byte) (line []byte, isLog bool) {
	w.Reset(rec)
	if w.Peek() != '{' {
		return nil, false
	}
	w.Members(func(key []byte) bool {
		underLog := bytes.EqualFold(key, []byte("log"))
		if isKey := underLog || bytes.EqualFold(key, []byte("message")); !isKey || w.Peek() != '"' {
			return w.Skip()
		}
		if text, ok := w.Text(); ok {
			line, isLog = text, underLog
		}
		return false
	})
	return line, isLog
}

// HoldsLine reports whether a JSON record holds a line of another log. Programs also call their own text a message,
// so that must be an object, or have a time or a level of its own.
func (w *JSONWalker) HoldsLine(rec []byte) bool {
	line, isLog := w.lineIn(rec)
	if line = firstLineOf(line); ArePairs(line) && !isLog {
		_, timeEnd := logtime.Find(line)
		return timeEnd > 0 || hasLevel(line)
	}
	return isLog || isEvent(line)
}

// HoldLines reports whether at least half of the first JSON records in text hold lines of another log.
func HoldLines(text []byte) bool {
	const tried = 64
	var w JSONWalker
	records, holding := 0, 0
	for rec := range bytes.Lines(text) {
		if w.HoldsLine(rec) {
			holding++
		}
		records++
		if isHopeless := 2*(records-holding) > tried; records == tried || isHopeless {
			break
		}
	}
	return 2*holding >= cmp.Or(records, 1)
}

func withoutLineEnd(text []byte) []byte {
	for len(text) > 0 && (text[len(text)-1] == '\n' || text[len(text)-1] == '\r') {
		text = text[:len(text)-1]
	}
	return text
}
