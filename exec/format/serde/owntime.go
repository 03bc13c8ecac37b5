package serde

import (
	"slices"
	"strings"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/text/logtime"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// HasOwnTimes reports whether a table is inferred, and any of its records may have a time under a key of its own.
func HasOwnTimes(format string, properties map[string]string) bool {
	f, err := Lookup(format)
	mayHaveKeys := err == nil && (f.JSON || f.Name == "logfmt" || property.DetectsFormat(properties))
	return mayHaveKeys && property.Exact.Get(properties)
}

// AddOwnTime gives t a string column after those of its Spec. In rows whose time columns are all NULL, it has the time
// that the record would have in a table of its own. Otherwise it is empty, so that it costs almost nothing, and unlike
// the text of records it can be cached. Its Need.Fields are those of OwnTimeFields.
func (t *Table) AddOwnTime() {
	t.hasOwnTime = true
	t.Types = append(slices.Clip(t.Types), datatype.String)
}

// DateBy names the file that gives own times their year, if they lack one.
func (t *Table) DateBy(path string, modified time.Time) {
	if t.hasOwnTime {
		t.dated = logtime.FileOf([]byte(path), modified.Unix())
	}
}

// OwnTimeFields combines the dotted names of the time columns with those of keys that must not stand in for them.
func OwnTimeFields(sources, refused []string) []string {
	return slices.Concat(sources, []string{""}, refused)
}

// ownTimeDecoder fills that column.
type ownTimeDecoder struct {
	others   layer
	place    int
	sources  [][]int // the place of a column, followed by those of its nested fields
	finder   *timeFinder
	reader   *reader
	file     *logtime.File
	dated    []byte                      // buffer
	formatOf func(line []byte) *Inferred // nil until a line may be a stray
	saved    colbuf.SavedCounts

	waryBytes int // how much is still to be decoded in small pieces
}

func (t *Table) newOwnTimeDecoder(need Need, place int) (_ Decoder, err error) {
	names := need.wantedFields(place)
	end := slices.Index(names, "")
	if end < 0 {
		return nil, diag.Errorf(diag.Internal, "plan: the own time of records has the fields %q", names)
	}
	d := &ownTimeDecoder{place: place, reader: t.reader, file: &t.dated, finder: newTimeFinder(names[end+1:])}
	d.others.need = need
	d.others.need.Columns, d.others.need.Fields, d.others.need.Entries = nil, nil, nil
	for i, column := range need.Columns {
		if i != place {
			d.others.take(need, i, column)
			d.findSources(names[:end], t.own.spec.Columns[column].Name, t.Types[column], []int{i})
		}
	}
	d.others.Decoder, err = t.NewDecoder(d.others.need)
	return d, err
}

func (d *ownTimeDecoder) findSources(wanted []string, name string, t arrow.DataType, places []int) {
	if slices.Contains(wanted, strings.ToLower(name)) {
		d.sources = append(d.sources, places)
	} else if s, ok := t.(*arrow.StructType); ok {
		for i, f := range s.Fields() {
			d.findSources(wanted, name+"."+f.Name, f.Type, append(slices.Clip(places), i))
		}
	}
}

// Decode implements Decoder.
func (d *ownTimeDecoder) Decode(rec []byte, out *colbuf.Columns) error {
	err := d.others.Decode(rec, d.begin(out))
	if d.lacksTime(out) {
		out.Cols[d.place].AppendBytes(d.timeOf(rec))
	}
	d.end(out)
	return err
}

// timeOf returns the text of the time of a record, or nil. A line in no known format may only mention a time.
func (d *ownTimeDecoder) timeOf(rec []byte) []byte {
	r := d.reader
	if r.spec.strays == nil || MayBeObject(rec) || beginsWithKey(rec) {
		return d.finder.find(rec)
	}
	if d.formatOf == nil {
		d.formatOf = inference.OfLines()
	}
	isOtherText := r.inferred != nil && !r.Format.JSON
	switch {
	case isOtherText || d.formatOf(rec) != nil:
		from, to := logtime.Find(firstLineOf(rec))
		return d.withYear(rec[from:to])
	case r.Format.Name == "logfmt":
		return d.finder.find(rec)
	}
	return nil
}

func (d *ownTimeDecoder) withYear(text []byte) []byte {
	stamp, ok := logtime.Parse(text)
	if !ok || !stamp.NoYear {
		return text
	}
	sec, _ := d.file.Date(stamp.Sec)
	d.dated = time.Unix(sec, int64(stamp.Nano)).UTC().AppendFormat(d.dated[:0], "2006-01-02 15:04:05.999999999")
	return d.dated
}

// DecodeChunk implements ChunkDecoder. Only single records can be matched with their rows, so a piece in which a time
// is missing is decoded again. More such records are likely to follow, so the next pieces are small.
func (d *ownTimeDecoder) DecodeChunk(b []byte, out *colbuf.Columns) error {
	const smallPiece, wariness = 1 << 10, 1 << 20
	framing := d.reader.Framing
	chunks, ok := d.others.Decoder.(ChunkDecoder)
	if !ok {
		return decodeEach(d, framing, b, out)
	}
	for len(b) > 0 {
		n, isSmall := len(b), d.waryBytes > 0
		if isSmall && n > smallPiece {
			if n = framing.Last(b[:smallPiece]); n == 0 {
				_, n = framing.Next(b, true)
			}
		}
		d.saved.Save(out)
		err := chunks.DecodeChunk(b[:n], d.begin(out))
		if err != nil || !d.lacksTime(out) {
			d.end(out)
			d.waryBytes -= n
		} else {
			d.saved.Undo(out, out.Rows())
			if d.waryBytes = wariness; !isSmall {
				continue
			}
			err = decodeEach(d, framing, b[:n], out)
		}
		if err != nil {
			return err
		}
		b = b[n:]
	}
	return nil
}

func (d *ownTimeDecoder) begin(out *colbuf.Columns) *colbuf.Columns {
	d.others.show(out)
	view := &d.others.view
	view.RejectNulls, view.Counts = out.RejectNulls, out.Counts
	return view
}

// end adds the rows that were decoded since begin to out.
func (d *ownTimeDecoder) end(out *colbuf.Columns) {
	view := &d.others.view
	c := out.Cols[d.place]
	empty := view.Rows() - c.N
	offsets := colbuf.Grow(c, c.Offsets, empty)
	for range empty {
		offsets = append(offsets, int32(len(c.Data)))
	}
	c.Offsets = offsets
	c.AddedMany(empty)
	out.Counts = view.Counts
	out.AddRows(view.Rows() - out.Rows())
}

// lacksTime reports whether all sources are NULL in a row that was decoded since begin.
func (d *ownTimeDecoder) lacksTime(out *colbuf.Columns) bool {
rows:
	for row := out.Rows(); row < d.others.view.Rows(); row++ {
		for _, places := range d.sources {
			c := out.Cols[places[0]]
			for _, i := range places[1:] {
				c = c.Children[i]
			}
			if !c.HasNulls() {
				return false
			}
			if !c.IsNull(row) {
				continue rows
			}
		}
		return true
	}
	return false
}
