package serde

import (
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/winnowdb/winnow/exec/colbuf"
)

// jsonObject describes a JSON object from which the scan reads fields. The object is either the record itself or a struct nested in it.
type jsonObject struct {
	fields []jsonField
	// lengths are the distances from the opening quote of a wanted key to the colon after it.
	lengths []int
	fold    bool // keys match whatever their case
	folds   bool // and the lower case of a character beyond ASCII is a letter of a name
	closed  bool // see jsonShape
}

// jsonField describes an object member that the scan reads.
type jsonField struct {
	name   string // in lower case if the object folds
	place  int    // index among the columns of the object
	index  int    // index among the fields of all objects
	known  int    // jsonName.known of its name
	shape  *jsonShape
	object *jsonObject // of a struct
}

// newObject returns the jsonObject for shape and numbers its fields starting at *fields. It returns nil if the keys cannot be matched by a simple byte
// comparison, or if several fields share a key.
func newObject(shape *jsonShape, fields *int) *jsonObject {
	o := &jsonObject{fold: shape.fold, closed: shape.closed}
	distances := map[int]bool{}
	for _, name := range slices.Sorted(maps.Keys(shape.fields)) {
		if shape.dots || shape.shared != nil || shape.spelled != nil || strings.ContainsAny(name, `"\`) || !isASCII(name) {
			return nil
		}
		f := jsonField{name: name, place: shape.fields[name], index: *fields}
		f.shape = shape.kids[f.place]
		*fields++
		if f.shape.fields != nil {
			if f.object = newObject(f.shape, fields); f.object == nil {
				return nil
			}
		}
		o.fields = append(o.fields, f)
		// Two non-ASCII characters have an ASCII letter as their lower case: the Kelvin sign and the dotted I.
		longest := len(name)
		if shape.fold {
			longest += 2*strings.Count(name, "k") + strings.Count(name, "i")
			o.folds = o.folds || longest > len(name)
		}
		for n := len(name); n <= longest; n++ {
			distances[n+2] = true
		}
	}
	o.lengths = slices.Sorted(maps.Keys(distances))
	return o
}

// distances returns the distinct values of jsonObject.lengths in o and in all objects nested in it, in ascending order.
func (o *jsonObject) distances() []int {
	all := slices.Clone(o.lengths)
	for i := range o.fields {
		if in := o.fields[i].object; in != nil {
			all = append(all, in.distances()...)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

func isASCII(s string) bool {
	for i := range len(s) {
		if s[i] >= utf8.RuneSelf {
			return false
		}
	}
	return true
}

// find returns the field whose key is at the end of b, or nil if the scan does not read that key. name is the jsonColon.name of the key. The second
// result is false if the record needs the record-at-a-time decoder. That happens if the key does not end exactly at the end of b, or if it has non-ASCII
// characters whose lower case might occur in a field name.
func (o *jsonObject) find(b []byte, name int) (*jsonField, bool) {
	if name != otherName {
		for i := range o.fields {
			if f := &o.fields[i]; f.known == name {
				return f, true
			}
		}
		return nil, true
	}
	end := len(b) - 1
	if end < 0 || b[end] != '"' {
		return nil, false
	}
	for i := range o.fields {
		f := &o.fields[i]
		begin := end - len(f.name)
		if begin < 1 || b[begin-1] != '"' {
			continue
		}
		if key := b[begin:end]; string(key) == f.name || o.fold && equalFold(key, f.name) {
			return f, true
		}
	}
	if o.folds {
		for i := end - 1; i >= 0 && b[i] != '"'; i-- {
			if b[i] >= utf8.RuneSelf {
				return nil, false
			}
		}
	}
	return nil, true
}

// equalFold reports whether b, converted to lower case, equals the second argument. Both must be ASCII and have the same length.
func equalFold(b []byte, lower string) bool {
	for i, c := range b {
		if c >= 'A' && c <= 'Z' {
			c |= 0x20
		}
		if c != lower[i] {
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
	fields := 0
	root := newObject(d.root, &fields)
	if root == nil {
		return d, nil
	}
	j := &jsonChunk{json: d, cutter: c, records: newJSONRecords(c.end, root, fields)}
	for _, cond := range d.where {
		at := slices.IndexFunc(root.fields, func(f jsonField) bool { return f.place == cond.Output })
		j.conditional = append(j.conditional, &root.fields[at])
	}
	return j, nil
}

// DecodeChunk implements ChunkDecoder.
func (d *jsonChunk) DecodeChunk(b []byte, out *colbuf.Columns) error {
	row := out.Rows()
	d.texts.Counts, d.counts = &out.Counts, &out.Counts
	for len(b) > 0 {
		n := d.cutter.piece(b)
		d.piece(b[:n], out)
		b = b[n:]
	}
	out.CountBadUTF8(row)
	return nil
}

func (d *jsonChunk) piece(b []byte, out *colbuf.Columns) {
	d.records.begin(b)
	d.cutter.hasCR = d.cutter.crEnds && d.records.tokens.CR()
	if d.cutter.otherEnds(b) {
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
	if len(d.where) > 0 {
		d.saved.Save(out)
	}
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
			d.saved.Restore(out, d.where[:i+1])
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
		if appendQuoted(c, d.b[d.i+1:]) {
			return true
		}
		t, ok := d.str()
		if ok {
			c.AppendBytes(t)
		}
		return ok
	case first != '{' || f.object == nil:
		return d.value(f.shape, c)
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
