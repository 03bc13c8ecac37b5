package serde

import (
	"bytes"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/format/serde/lenient"
	"github.com/winnowdb/winnow/exec/text/textvalue"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// jsonRest describes the catch-all column, which receives the object members that no other column reads; see property.JSONRest.
type jsonRest struct {
	exists  bool
	alone   bool   // the table has no other column
	place   int    // among the needed columns; -1: it is not needed
	members []byte // of the current record, each after a comma
}

// json decodes one JSON object per record in one pass. It reads the values of the needed columns, and checks the syntax of all others.
//
// Where Hive fails the query or invents a value, the value or the row is NULL and counted: a string or an object in place of a number, a number
// out of range, a malformed record.
type json struct {
	jsonScanner
	root    *jsonShape
	texts   textvalue.Parser
	fold    []byte // a key in lower case
	where   []colbuf.Condition
	saved   colbuf.SavedCounts
	lenient lenient.Rewriter
	rest    jsonRest
	earlier jsonScanner // see respelled
	strays  *strays
	out     *colbuf.Columns // the destination of the current record
}

// ReadsJSON reports whether the given format may read columns from JSON.
func ReadsJSON(format string) bool {
	f, err := Lookup(format)
	return err == nil && (f.JSON || f.Name == "cloudtrail" || f.Name == EnvelopeName)
}

// MayMeetJSON is like ReadsJSON, and also holds for a table whose keys may be those of JSON in other files.
func MayMeetJSON(format string, props map[string]string) bool {
	isOpen := format == "logfmt" && property.DetectsFormat(props)
	return ReadsJSON(format) || isOpen || property.OtherFormats.Get(props) != ""
}

func checkJSON(s *spec) error {
	for i, c := range s.Columns {
		if datatype.HasUnion(s.types[i]) {
			return diag.Errorf(diag.Unsupported, "column %q: JSON tables do not support uniontype", c.Name).WithHint("declare it as a string, and read it with get_json_object")
		}
	}
	if property.JSONRest.Get(s.props) != "" && restColumn(s) < 0 {
		return diag.Errorf(diag.Config, "property %q names no column of the table", property.JSONRest.Key)
	}
	_, err := newTexts(s, textvalue.Parser{})
	return err
}

// restColumn returns the index of the column of property.JSONRest, or -1.
func restColumn(s *spec) int {
	name := property.JSONRest.Get(s.props)
	return slices.IndexFunc(s.Columns, func(c Column) bool { return strings.EqualFold(c.Name, name) })
}

func newJSON(s *spec, need Need) (Decoder, error) {
	t, err := newTexts(s, textvalue.Parser{})
	if err != nil {
		return nil, err
	}
	d := &json{texts: t, root: newRoot(s, need), where: colbuf.NewConditions(need.Columns, need.Where)}
	d.strays = newStrays(s, need, nil)
	rest := restColumn(s)
	d.exact, d.rest = t.Exact, jsonRest{exists: rest >= 0, alone: len(s.Columns) == 1, place: slices.Index(need.Columns, rest)}
	for _, c := range need.Columns {
		if s.types[c].ID() == arrow.NULL {
			return nil, diag.Errorf(diag.Type, "column %q has no type", s.Columns[c].Name)
		}
	}
	return newJSONChunk(s, d)
}

// newOpenX is like newJSON for OpenX's JsonSerDe, which accepts more values and a looser syntax. Unless 'case.insensitive'='false', the decoder also
// lowercases the keys of maps and the keys of objects that are read into string columns.
func newOpenX(s *spec, need Need) (Decoder, error) {
	d, err := newJSON(s, need)
	lower := property.AnyCase.Get(s.props)
	switch d := d.(type) {
	case *json:
		d.openx, d.lower = true, lower
	case *jsonChunk:
		d.openx, d.lower = true, lower
	}
	return d, err
}

// Decode implements Decoder. A blank record is a row of NULLs, and not counted as bad.
func (d *json) Decode(rec []byte, out *colbuf.Columns) error {
	row := out.Rows()
	d.decode(rec, out)
	out.CountBadUTF8(row)
	return d.strays.Err()
}

// decode is Decode without counting bad UTF-8.
func (d *json) decode(rec []byte, out *colbuf.Columns) {
	d.reset(rec)
	d.texts.Counts = &out.Counts
	d.counts, d.out = &out.Counts, out
	d.blanks()
	if d.i == len(rec) {
		out.AddNullRow()
		return
	}
	row, unknown := out.Rows(), out.Counts.UnknownKeys
	d.saved.Save(out)
	if !d.record(out, row) && !(d.openx && d.lenientRecord(rec, out, row)) {
		d.saved.Restore(out, nil)
		out.Truncate(row)
		if rec[0] != '{' && d.strays.add(rec, out) {
			return
		}
		out.AddUnread(rec)
		if out.Counts.UnknownKeys = unknown; d.exact && d.isOtherForm(rec) {
			out.Counts.UnknownKeys++
		}
		return
	}
	for _, c := range out.Cols {
		if c.N == row {
			c.AppendNull()
		}
	}
	if d.blanks(); d.i < len(d.b) {
		out.Counts.TrailingText++
		if d.exact && bytes.HasPrefix(bytes.TrimLeft(d.b[d.i:], ", \t"), []byte("{")) { // a further record, which another table would find
			out.Counts.UnknownKeys++
		}
	}
	if d.saved.Meets(d.where, out) {
		out.AddRows(1)
	}
}

// record reads the values of a record that is not blank. It returns false if the record is malformed.
func (d *json) record(out *colbuf.Columns, row int) bool {
	switch first := d.b[d.i]; {
	case d.rest.exists && (first != '{' || d.rest.alone):
		return d.restValue(out) && (first == '{' || d.atEnd())
	case first == '{':
		d.rest.members = d.rest.members[:0]
		return d.object(d.root, out.Cols, row) && d.restMembers(out)
	case d.exact:
		return d.word("null") && d.atEnd()
	case first == '[':
		return d.positions(d.root, out.Cols, row)
	}
	return false
}

// isOtherForm reports whether rec, which this table cannot read, could be read with a different table definition. This is the case if rec is a valid
// JSON value but not an object, or if it is the first line of a multiline object.
func (d *json) isOtherForm(rec []byte) bool {
	d.reset(rec)
	return d.skip() && d.atEnd() || string(bytes.TrimSpace(rec)) == "{"
}

// restValue reads a value into the jsonRest column.
func (d *json) restValue(out *colbuf.Columns) bool {
	if d.rest.place < 0 {
		return d.skip()
	}
	return d.value(d.root.kids[d.rest.place], out.Cols[d.rest.place])
}

// restMembers combines the members that no column reads into one JSON object and appends it to the jsonRest column.
func (d *json) restMembers(out *colbuf.Columns) bool {
	if len(d.rest.members) == 0 {
		return true
	}
	d.rest.members[0] = '{'
	d.rest.members = append(d.rest.members, '}')
	rec, end := d.b, d.i
	d.reset(d.rest.members)
	ok := d.restValue(out)
	d.b, d.i = rec, end
	return ok
}

// lenientRecord retries a malformed record with the looser syntax of OpenX's JsonSerDe.
func (d *json) lenientRecord(rec []byte, out *colbuf.Columns, row int) bool {
	text, ok := d.lenient.Rewrite(rec)
	if !ok {
		return false
	}
	d.saved.Restore(out, nil)
	out.Truncate(row)
	d.reset(text)
	return d.record(out, row)
}

// object reads {…} into cols. Each column gets at most one value, at index row. If a key occurs several times, the last value wins.
func (d *json) object(s *jsonShape, cols []*colbuf.Column, row int) bool {
	open := d.i
	if !d.enter() {
		return false
	}
	for key := &s.seen.start; ; {
		d.blanks()
		if d.accept('}') {
			d.depth--
			return key == &s.seen.start
		}
		member := d.i
		if key = d.nextKey(s, key); key == nil {
			return false
		}
		var ok bool
		switch i := key.field; {
		case !key.known:
			ok = d.unknownMember(s, key.name, member)
		case i < 0:
			ok = d.skip()
		case cols[i].N == row && s.shared == nil:
			ok = d.value(s.kids[i], cols[i])
		default:
			if d.exact && cols[i].N > row && d.respelled(s, open, key.name, i) {
				d.counts.UnknownKeys++
			}
			ok = d.replaceValues(s, i, cols, row)
		}
		if !ok {
			return false
		}
		if d.blanks(); !d.accept(',') {
			d.depth--
			return d.accept('}')
		}
	}
}

// unknownMember skips the value of a key that s lacks. The member begins at offset start.
func (d *json) unknownMember(s *jsonShape, key []byte, start int) bool {
	if s.listed {
		d.out.Skip(s.prefix, key)
	} else if s.closed {
		d.counts.UnknownKeys++
	}
	s.walked.skippedMembers++
	ok := d.skip()
	if s == d.root && d.rest.place >= 0 {
		d.rest.members = append(append(d.rest.members, ','), d.b[start:d.i]...)
	}
	return ok
}

// replaceValues reads a value into field i and the fields that share its key, in place of earlier values.
func (d *json) replaceValues(s *jsonShape, i int, cols []*colbuf.Column, row int) bool {
	for start, more := d.i, true; more; i, more = s.shared[i] {
		d.i = start
		cols[i].Truncate(row)
		if !d.value(s.kids[i], cols[i]) {
			return false
		}
	}
	return true
}

// respelled reports whether field i already received a value from a different spelling of key in the current object. That earlier value is about to be
// overwritten. The parameter open is the offset at which the object starts.
func (d *json) respelled(s *jsonShape, open int, key []byte, i int) (other bool) {
	e := &d.earlier
	e.b, e.i, e.depth, e.counts = d.b, open, 0, d.counts
	e.eachEntry(func(earlier []byte) bool {
		if j, known := s.find(earlier, &d.fold); known && j == i {
			other = !bytes.Equal(earlier, key)
			return false
		}
		return e.skip()
	})
	return other
}

// positions reads a JSON array where an object is expected, as OpenX's JsonSerDe does. The items are assigned to the columns by position.
func (d *json) positions(s *jsonShape, cols []*colbuf.Column, row int) bool {
	if !d.enter() {
		return false
	}
	for n := 0; ; n++ {
		d.blanks()
		if d.accept(']') {
			d.depth--
			return n == 0
		}
		ok := false
		if n < len(s.order) && s.order[n] >= 0 {
			i := s.order[n]
			cols[i].Truncate(row)
			ok = d.value(s.kids[i], cols[i])
		} else {
			ok = d.skip()
		}
		if !ok {
			return false
		}
		if d.blanks(); !d.accept(',') {
			d.depth--
			return d.accept(']')
		}
	}
}

// value reads a value into c. It returns false if the record is malformed.
func (d *json) value(s *jsonShape, c *colbuf.Column) bool {
	d.blanks()
	if d.i == len(d.b) {
		return false
	}
	if d.b[d.i] == '"' && c.Kind == colbuf.KindString {
		return d.appendString(c)
	}
	if d.b[d.i] == 'n' {
		if !d.word("null") {
			return false
		}
		c.AppendNull()
		return true
	}
	switch c.Kind {
	case colbuf.KindStruct:
		if c.Keys != nil {
			return d.entries(s, c)
		}
		return d.structValue(s, c)
	case colbuf.KindList:
		return d.list(s, c)
	case colbuf.KindMap:
		return d.mapping(s, c)
	}
	if s.quoted && d.b[d.i] != '"' {
		return d.wrong(c)
	}
	if d.exact && s.asStruct != nil && (d.b[d.i] == '{' || d.b[d.i] == '[') {
		return d.wantedText(s, c)
	}
	return d.scalar(c)
}

// wrong skips a JSON value that does not match the type of c and appends NULL to c.
func (d *json) wrong(c *colbuf.Column) bool {
	if d.openx && d.atBlankText() {
		c.AppendNull()
	} else {
		c.AppendBad()
	}
	return d.skip()
}

func (d *json) structValue(s *jsonShape, c *colbuf.Column) bool {
	row, ok := c.N, false
	switch first := d.b[d.i]; {
	case first == '{' && d.checked != nil && s.byName != nil:
		ok = d.locatedObject(s, c.Children, row)
	case first == '{':
		s.walked.objects++
		ok = d.object(s, c.Children, row)
	case first == '[' && !d.exact:
		ok = d.positions(s, c.Children, row)
	case d.exact && s.partial && !bytes.HasPrefix(d.b[d.i:], []byte(`"{`)): // it has none of the fields, so nothing is lost
		c.AppendNull()
		return d.skip()
	default:
		return d.wrong(c)
	}
	c.EndEntries()
	return ok
}

func (d *json) list(s *jsonShape, c *colbuf.Column) bool {
	if d.b[d.i] != '[' {
		if d.openx {
			return d.promote(s, c)
		}
		return d.wrong(c)
	}
	ok := d.eachItem(func() bool { return d.value(s.kids[0], c.Children[0]) })
	c.EndNested()
	return ok
}

// promote reads a non-array value as an array with one element, as OpenX's JsonSerDe does. An empty string is NULL.
func (d *json) promote(s *jsonShape, c *colbuf.Column) bool {
	if bytes.HasPrefix(d.b[d.i:], []byte(`""`)) {
		c.AppendNull()
		return d.skip()
	}
	ok := d.value(s.kids[0], c.Children[0])
	c.EndNested()
	return ok
}

// atBlankText reports whether the next value is a string of only whitespace, which stands for NULL in place of a map or a struct.
func (d *json) atBlankText() bool {
	rest, ok := bytes.CutPrefix(d.b[d.i:], []byte(`"`))
	return ok && bytes.HasPrefix(bytes.TrimLeft(rest, " "), []byte(`"`))
}

func (d *json) mapping(s *jsonShape, c *colbuf.Column) bool {
	if d.b[d.i] != '{' {
		return d.wrong(c)
	}
	keys, values := c.Children[0], c.Children[1]
	first := keys.N
	ok := d.eachEntry(func(key []byte) bool {
		if key = d.keyText(key); !s.wantsEntry(key) {
			return d.skip()
		}
		d.texts.Append(keys, key)
		if keys.IsNull(keys.N - 1) {
			keys.Truncate(keys.N - 1)
			return d.skip()
		}
		return d.value(s.entryShape(key), values)
	})
	if ok {
		colbuf.KeepLast(c, first)
	}
	c.EndNested()
	return ok
}
