package serde

import (
	"bytes"
	"cmp"
	"maps"
	"slices"

	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/format/envelope"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// EnvelopeName is the name of the format for events in an envelope. The first columns of such a table are fields of the
// envelope. If the table names a format for the payload, the remaining columns are decoded from it.
const EnvelopeName = "envelope"

// envelopeOf returns the envelope of a table with the properties p, or nil.
func (f *Format) envelopeOf(p props) *envelope.Format {
	if f.Name != EnvelopeName {
		return nil
	}
	return envelope.Find(property.Envelope.Get(p))
}

func envelopeFraming(s *spec) (textfile.Framing, error) {
	framing, err := lineFraming(s.props)
	if e := envelope.Find(property.Envelope.Get(s.props)); err == nil && e.Rewrites() {
		if framing != (textfile.AnyLine{}) {
			return nil, diag.Errorf(diag.Config, "the envelope %s decides where records begin and end", e.Name).
				WithHint("remove the property '%s' or the line delimiter", property.RecordStart.Key)
		}
		return textfile.Newline{}, nil // a CR in the output of a program is data
	}
	return framing, err
}

// layers is the definition of a table with an envelope, divided into two.
type layers struct {
	envelope     *envelope.Format
	outer, inner *spec
	payload      *Format // decodes inner; nil: the payload is only a string
}

func layersOf(s *spec) (l layers, err error) {
	if l.envelope = envelope.Find(property.Envelope.Get(s.props)); l.envelope == nil {
		return l, diag.Errorf(diag.Config, "format %s requires the property %q", EnvelopeName, property.Envelope.Key)
	}
	n := len(s.Columns)
	if name := s.payloadFormat(l.envelope); name != "" {
		at := s.payloadColumn(l.envelope)
		n = s.outerColumns(l.envelope)
		switch {
		case l.envelope.Payload == "":
			return l, diag.Errorf(diag.Config, "the envelope %s has no payload to decode", l.envelope.Name)
		case at < 0 || !datatype.Equal(s.types[at], datatype.String):
			return l, diag.Errorf(diag.Config, "property %q requires the string column %s before the payload's columns",
				property.Payload.Key, l.envelope.Payload)
		}
		if l.payload, err = Lookup(name); err != nil {
			return l, err
		}
	}
	l.outer, l.inner = s.slice(0, n), s.slice(n, len(s.Columns))
	l.outer.strays, l.inner.inPayload = nil, s.strays != nil
	if l.envelope.Rewrites() {
		l.outer.props[property.LineDelimiter.Key] = "\n"
	}
	if l.payload != nil && !l.payload.JSON { // these formats know no mappings
		for i, c := range l.inner.Columns {
			l.inner.Columns[i].Name = writtenKey(s.props, c.Name)
		}
	}
	return l, nil
}

// payloadFormat returns the name of the usual format of payloads, or "" if they are not decoded.
func (s *spec) payloadFormat(e *envelope.Format) string {
	name := property.Payload.Get(s.props)
	if at := s.payloadColumn(e); s.props.detects(property.DetectFormat) && at >= 0 && datatype.IsText(s.types[at]) {
		return cmp.Or(name, "json")
	}
	return name
}

// payloadColumn returns the index of the column with the text of the payload, or -1.
func (s *spec) payloadColumn(e *envelope.Format) int {
	return slices.IndexFunc(s.Columns, func(c Column) bool { return writtenKey(s.props, c.Name) == e.Payload })
}

// outerColumns returns the number of columns that are fields of the envelope. They end with the payload's own column,
// or with the fields that follow it in the files. A key that appears again is a key of the payload.
func (s *spec) outerColumns(e *envelope.Format) int {
	var keys []string
	for i, c := range s.Columns {
		key := writtenKey(s.props, c.Name)
		follows := e.Prefix == "" && slices.Contains(e.Fields, key) && !slices.Contains(keys, key)
		if slices.Contains(keys, e.Payload) && !follows {
			return i
		}
		keys = append(keys, key)
	}
	return len(keys)
}

// slice returns the definition of some adjacent columns. Notations keep their indexes, like colbuf.Column.Number.
func (s *spec) slice(from, to int) *spec {
	part := *s
	part.Columns, part.types, part.props = slices.Clone(s.Columns[from:to]), s.types[from:to], maps.Clone(s.props)
	part.origins = nil
	for i := from; i < to; i++ {
		part.origins = append(part.origins, s.origin(i))
	}
	if restColumn(s) >= 0 && restColumn(&part) < 0 {
		delete(part.props, property.JSONRest.Key)
	}
	return &part
}

func checkEnvelope(s *spec) error {
	l, err := layersOf(s)
	if err != nil {
		return err
	}
	if l.payload != nil {
		if err := l.payload.check(l.inner); err != nil {
			return err
		}
	}
	if l.envelope.Prefix == "" {
		return checkJSON(l.outer)
	}
	if _, err := l.groups(); err != nil {
		return err
	}
	return checkPrimitive(l.outer, "the envelope "+l.envelope.Name)
}

// groups returns the group of the envelope's pattern for each of its columns.
func (l layers) groups() (groups [][]int, err error) {
	fields := append(slices.Clip(l.envelope.Fields), l.envelope.Payload)
	for _, c := range l.outer.Columns {
		i := slices.Index(fields, writtenKey(l.outer.props, c.Name))
		if i < 0 {
			return nil, diag.Errorf(diag.Config, "the envelope %s has no field %q", l.envelope.Name, c.Name).
				WithHint("it has %q; further columns need the property '%s'", fields, property.Payload.Key)
		}
		groups = append(groups, []int{i + 1})
	}
	return groups, nil
}

// outerDecoder returns a decoder for fields of the envelope.
func (l layers) outerDecoder(need Need) (Decoder, error) {
	if l.envelope.Prefix == "" {
		need.Named = need.Named || l.envelope == envelope.OTLP // it also has counts of dropped attributes
		return newJSON(l.outer, need)
	}
	re, err := compileRegex(&spec{props: props{property.Regex.Key: l.envelope.Pattern()}}, "")
	if err != nil {
		return nil, err
	}
	row, err := newTextRow(l.outer, need)
	if err != nil {
		return nil, err
	}
	if row.columns, err = l.groups(); err != nil {
		return nil, err
	}
	d, err := newGroupDecoder(l.outer, row, re, true)
	if l.envelope == envelope.CRI {
		return criChunk{d}, err
	}
	return d, err
}

// inPayload reports whether a column is decoded from the payload of an envelope.
func (r *reader) inPayload(column int) bool {
	return r.Envelope != nil && r.spec.payloadFormat(r.Envelope) != "" && column >= r.spec.outerColumns(r.Envelope)
}

// layer decodes some of the needed columns.
type layer struct {
	Decoder
	need   Need
	places []int          // of need.Columns among all needed columns
	view   colbuf.Columns // these columns
}

// take makes the layer decode all.Columns[place], which is its own column number column.
func (l *layer) take(all Need, place, column int) {
	l.places = append(l.places, place)
	l.need.Columns = append(l.need.Columns, column)
	l.need.Fields = append(l.need.Fields, all.wantedFields(place))
	l.need.Entries = append(l.need.Entries, place < len(all.Entries) && all.Entries[place])
}

// show makes the view continue the rows of out.
func (l *layer) show(out *colbuf.Columns) {
	l.view = colbuf.Columns{Cols: l.view.Cols[:0]}
	for _, place := range l.places {
		l.view.Cols = append(l.view.Cols, out.Cols[place])
	}
	l.view.AddRows(out.Rows())
}

// enveloped decodes the envelopes of records, and then the payloads of those that meet the conditions.
type enveloped struct {
	outer, inner layer
	framing      textfile.Framing
	skipped      []int          // the columns of inner.view that are NULL
	objects      bool           // only a JSON object fits as a payload
	strays       *strays        // for the other payloads
	allStrays    bool           // objects are strays too, since no sample has shown their keys
	place        int            // of the payload in outer.view
	scratch      *colbuf.Column // holds the payloads if the scan does not need them; else nil
	chunks       *jsonChunk     // the inner decoder, if it can take the payloads as lines
	lines        []byte         // the payloads that it has not decoded yet
}

func newEnveloped(s *spec, need Need) (Decoder, error) {
	l, err := layersOf(s)
	if err != nil {
		return nil, err
	}
	n, d := len(l.outer.Columns), &enveloped{}
	if slices.ContainsFunc(need.Where, func(p colbuf.Predicate) bool { return p.Column >= n }) {
		return newFilteredEnveloped(s, need)
	}
	need.Named = need.Named || len(need.Columns) < len(s.Columns)
	d.outer.need, d.inner.need = Need{Named: need.Named, Where: need.Where}, Need{Named: need.Named}
	for place, column := range need.Columns {
		if column < n {
			d.outer.take(need, place, column)
		} else {
			d.inner.take(need, place, column-n)
		}
	}
	if len(d.inner.places) == 0 {
		return l.outerDecoder(need)
	}
	payload := s.payloadColumn(l.envelope)
	if d.place = slices.Index(d.outer.need.Columns, payload); d.place < 0 {
		d.place, d.scratch = len(d.outer.places), colbuf.NewColumn(datatype.String, memory.DefaultAllocator)
		d.outer.need.Columns = append(d.outer.need.Columns, payload)
	} else {
		d.outer.need.Fields[d.place] = nil // the inner decoder needs all members
	}
	if d.framing, err = envelopeFraming(s); err != nil {
		return nil, err
	}
	if d.outer.Decoder, err = l.outerDecoder(d.outer.need); err != nil {
		return nil, err
	}
	d.objects, d.skipped = l.payload.JSON, l.inner.skippedIn(d.inner.need)
	if isDeclared := property.Payload.Get(s.props) != ""; !isDeclared {
		d.inner.need.Named, d.allStrays = true, s.strays.found != nil
	}
	d.strays = newStrays(l.inner, d.inner.need, nil)
	d.inner.Decoder, err = l.payload.decoder(l.inner, d.inner.need)
	if j, ok := d.inner.Decoder.(*jsonChunk); ok && j.cutter.end == '\n' {
		d.chunks = j
	}
	return d, err
}

// newFilteredEnveloped is for conditions on the payload, which a table pushes only if its other files have no envelope.
func newFilteredEnveloped(s *spec, need Need) (Decoder, error) {
	filter := newRowFilter(need)
	need.Where = nil
	all, err := newEnveloped(s, need)
	if err != nil {
		return nil, err
	}
	return &postFiltered{all.(*enveloped), filter}, nil
}

// Decode implements Decoder.
func (d *enveloped) Decode(rec []byte, out *colbuf.Columns) error {
	if err := d.outer.Decode(rec, d.begin(out)); err != nil {
		return err
	}
	return d.payloads(out)
}

// DecodeChunk implements ChunkDecoder.
func (d *enveloped) DecodeChunk(b []byte, out *colbuf.Columns) error {
	if chunks, ok := d.outer.Decoder.(ChunkDecoder); ok {
		if err := chunks.DecodeChunk(b, d.begin(out)); err != nil {
			return err
		}
		return d.payloads(out)
	}
	return decodeEach(d, d.framing, b, out)
}

// begin returns the columns for the outer decoder.
func (d *enveloped) begin(out *colbuf.Columns) *colbuf.Columns {
	d.outer.show(out)
	view := &d.outer.view
	view.RejectNulls, view.Counts = out.RejectNulls, out.Counts
	if c := d.scratch; c != nil {
		for c.Truncate(min(c.N, out.Rows())); c.N < out.Rows(); { // decoders expect columns of equal length
			c.AppendBytes(nil)
		}
		view.Cols = append(view.Cols, c)
	}
	return view
}

// payloads completes the rows that the outer decoder has added. A payload of another format is no bad row, because its
// own column has it.
func (d *enveloped) payloads(out *colbuf.Columns) error {
	d.inner.show(out)
	outer, inner := &d.outer.view, &d.inner.view
	inner.Counts.Unread = "-" // so that no example is copied
	texts := outer.Cols[d.place]
	for row := out.Rows(); row < outer.Rows(); row++ {
		if err := d.payload(texts.Data[texts.Offsets[row]:texts.Offsets[row+1]]); err != nil {
			return err
		}
	}
	if err := d.decodeLines(); err != nil {
		return err
	}
	for _, place := range d.skipped {
		c := inner.Cols[place]
		c.Truncate(out.Rows())
		for c.N < outer.Rows() {
			c.AppendNull()
		}
	}
	if d.scratch != nil {
		d.scratch.Truncate(out.Rows())
	}
	outer.Counts.InValues += outer.Counts.BadUTF8 - out.Counts.BadUTF8 // the scratch column has no log of them
	out.Counts = outer.Counts
	out.Counts.UnknownKeys += inner.Counts.UnknownKeys
	out.Counts.BadUTF8 += inner.Counts.BadUTF8
	out.Counts.InValues += inner.Counts.InValues
	out.AddRows(outer.Rows() - out.Rows())
	return d.strays.Err()
}

// payload adds a row to the inner view, or a line to d.lines.
func (d *enveloped) payload(text []byte) error {
	text = withoutLineEnd(text)
	if d.allStrays || (d.objects && !MayBeObject(text)) {
		if f := d.strays.find(text); f != nil {
			err := d.decodeLines()
			d.strays.addAs(f, text, &d.inner.view, false)
			return err
		}
		text = nil
	}
	if d.chunks != nil && len(text) < pieceBytes && isOneLine(text) {
		d.lines = append(append(d.lines, text...), '\n')
		if len(d.lines) <= pieceBytes {
			return nil
		}
		return d.decodeLines()
	}
	if err := d.decodeLines(); err != nil {
		return err
	}
	if len(text) == 0 {
		d.inner.view.AddNullRow()
		return nil
	}
	return d.inner.Decode(text, &d.inner.view)
}

func isOneLine(text []byte) bool {
	return bytes.IndexByte(text, '\n') < 0 && bytes.IndexByte(text, '\r') < 0
}

func (d *enveloped) decodeLines() error {
	lines := d.lines
	if len(lines) == 0 {
		return nil
	}
	d.lines = lines[:0]
	return d.chunks.DecodeChunk(lines, &d.inner.view)
}

// MayBeObject reports whether a payload begins and ends like a JSON object.
func MayBeObject(text []byte) bool {
	text = bytes.TrimSpace(text)
	return len(text) >= 2 && text[0] == '{' && text[len(text)-1] == '}'
}
