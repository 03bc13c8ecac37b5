package serde

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/winnowdb/winnow/exec/values/colbuf"
)

// jsonObject describes a JSON object from which the scan reads fields: the record itself, a struct in it, or a map or
// string of which only some members are wanted.
type jsonObject struct {
	fields []jsonField
	byName []*jsonField // by the index in jsonNames; it may be shorter
	closed bool         // see jsonShape
}

// jsonField describes an object member that the scan reads.
type jsonField struct {
	name   string // in lower case if keys match whatever their case
	place  int    // index among the columns of a struct; -1: the key is known, but not read
	index  int    // index among the fields of all objects
	shape  *jsonShape
	object *jsonObject // nil: the value is read from its start to its end
}

// newObject returns the jsonObject for shape. It returns nil if the shape names no keys, if they cannot be matched by a
// simple byte comparison, or if several fields share a key.
func newObject(shape *jsonShape) *jsonObject {
	if shape.dots || shape.shared != nil || shape.spelled != nil {
		return nil
	}
	o := &jsonObject{closed: shape.closed}
	for name, place := range shape.fields {
		f := jsonField{name: name, place: place, shape: &jsonShape{}}
		if place >= 0 {
			f.shape = shape.kids[place]
		}
		o.fields = append(o.fields, f)
	}
	for name, member := range shape.members {
		o.fields = append(o.fields, jsonField{name: name, shape: member})
	}
	if len(o.fields) == 0 {
		return nil
	}
	slices.SortFunc(o.fields, func(a, b jsonField) int { return strings.Compare(a.name, b.name) })
	for i := range o.fields {
		f := &o.fields[i]
		if f.name == "" || strings.ContainsAny(f.name, `"\`) || !isASCII(f.name) {
			return nil
		}
		if isEntry := len(shape.keys) > 0; !isEntry {
			f.object = newObject(f.shape)
		}
	}
	return o
}

func isASCII(s string) bool {
	for i := range len(s) {
		if s[i] >= utf8.RuneSelf {
			return false
		}
	}
	return true
}

// jsonChunk decodes many JSON records at once. It uses byte classification to locate the values that the scan needs, including struct fields, and parses
// only those values. Records with unusual syntax are decoded one by one.
type jsonChunk struct {
	*json
	records     *jsonRecords
	cutter      cutter
	conditional []*jsonField // field of each condition

	mayWalk   bool // see walks
	tokenized int  // the number of pieces since one was walked
	skipsKeys bool // most rows of the last piece had listed keys, for which tokens are of no use
}

// walks reports whether the next piece is decoded record by record. Tokens do not help to read arrays and whole maps,
// so finding them is wasted if little else can be skipped. A trial now and then shows whether that is so.
func (d *jsonChunk) walks() bool { return d.mayWalk && d.tokenized >= piecesBetweenTrials }

const piecesBetweenTrials = 64

// hasCollection reports whether the scan reads an array or a whole map in o.
func (o *jsonObject) hasCollection() bool {
	return slices.ContainsFunc(o.fields, func(f jsonField) bool {
		if f.object != nil {
			return f.object.hasCollection()
		}
		return len(f.shape.kids) > 0
	})
}

// newJSONChunk wraps d in a ChunkDecoder if the framing and the key names allow it. Otherwise it returns d.
func newJSONChunk(s *spec, d *json) (Decoder, error) {
	framing, err := lineFraming(s.props)
	if err != nil {
		return nil, err
	}
	c, ok := newCutter(framing)
	if !ok || c.end >= ' ' || c.end == '\t' || c.end == '\r' || d.rest.place >= 0 {
		return d, nil
	}
	root := newObject(d.root)
	if root == nil {
		return d, nil
	}
	j := &jsonChunk{json: d, cutter: c, records: newJSONRecords(c.end, root, d.root.fold)}
	j.mayWalk = len(d.where) == 0 && root.hasCollection()
	for _, cond := range d.where {
		at := slices.IndexFunc(root.fields, func(f jsonField) bool { return f.place == cond.Output })
		j.conditional = append(j.conditional, &root.fields[at])
	}
	return j, nil
}

// DecodeChunk implements ChunkDecoder.
func (d *jsonChunk) DecodeChunk(b []byte, out *colbuf.Columns) error {
	row := out.Rows()
	d.texts.Counts, d.counts, d.out = &out.Counts, &out.Counts, out
	for len(b) > 0 {
		n := d.cutter.piece(b)
		rows, keys := out.Rows(), out.Skipped.Len()
		if d.walks() || d.skipsKeys {
			d.walkPiece(b[:n], out)
		} else {
			d.piece(b[:n], out)
		}
		d.skipsKeys = out.Skipped.Len()-keys > (out.Rows()-rows)/2
		d.records.reviewItems(n)
		b = b[n:]
	}
	out.CountBadUTF8(row)
	return d.strays.Err()
}

func (d *jsonChunk) walkPiece(b []byte, out *colbuf.Columns) {
	d.skipped = 0
	d.cutter.begin(b)
	d.eachRecord(b, 0, len(b), out)
	if d.skipped > len(b)/4 {
		d.tokenized = 0
	}
}

func (d *jsonChunk) piece(b []byte, out *colbuf.Columns) {
	d.tokenized++
	d.records.begin(b)
	d.cutter.hasCR = d.cutter.crEnds && d.records.tokens.CR()
	if d.cutter.otherEnds(b) || d.records.names.mayMiss(b) {
		d.eachRecord(b, 0, len(b), out)
		return
	}
	for from := 0; from < len(b); {
		end, ok := d.records.next()
		if !ok || !d.row(b[:end], out) {
			d.eachRecord(b, from, end+1, out)
		}
		from = end + 1
	}
}

// eachRecord decodes the records of b between from and to one by one.
func (d *jsonChunk) eachRecord(b []byte, from, to int, out *colbuf.Columns) {
	for from < to {
		end, next := d.cutter.next(b, from)
		d.decode(b[from:end], out)
		from = next
	}
}

// row appends the record at the end of b to out, unless a condition rejects it. It returns false and appends nothing if the record needs the
// record-at-a-time decoder.
func (d *jsonChunk) row(b []byte, out *colbuf.Columns) bool {
	d.reset(b)
	d.checked = d.records
	for i := range d.where {
		cond := &d.where[i]
		c := out.Cols[cond.Output]
		if f := d.conditional[i]; d.records.at[f.index] < 0 {
			c.AppendNull()
		} else if !d.field(f, c, out.Rows()) {
			out.Truncate(out.Rows())
			return false
		}
		if !cond.Holds(c) {
			out.LeaveOut()
			return true
		}
	}
	if !d.fields(d.records.root, out.Cols, out.Rows()) {
		out.Truncate(out.Rows())
		return false
	}
	out.AddRows(1)
	return true
}

// field reads the value of f, whose position is known.
func (d *jsonChunk) field(f *jsonField, c *colbuf.Column, row int) bool {
	d.i = int(d.records.at[f.index])
	switch first := d.b[d.i]; {
	case first == '"' && c.Kind == colbuf.KindString:
		return d.appendString(c)
	case first != '{' || f.object == nil:
		return d.value(f.shape, c)
	case c.Kind == colbuf.KindString:
		return d.someMembers(f, c)
	case len(f.shape.keys) > 0:
		return d.someEntries(f, c)
	}
	if !d.fields(f.object, c.Children, row) {
		return false
	}
	c.Added()
	return true
}

// fields reads the values of o into cols. Each column gets one value, at index row.
func (d *jsonChunk) fields(o *jsonObject, cols []*colbuf.Column, row int) bool {
	for i := range o.fields {
		f := &o.fields[i]
		if f.place < 0 {
			continue
		}
		switch c := cols[f.place]; {
		case c.N > row: // a condition has read it
		case d.records.at[f.index] < 0:
			c.AppendNull()
		default:
			if !d.field(f, c, row) {
				return false
			}
		}
	}
	return true
}
