package serde

import (
	"bytes"

	"github.com/winnowdb/winnow/exec/text/textscan"
	"github.com/winnowdb/winnow/exec/text/textvalue"
	"github.com/winnowdb/winnow/exec/values/colbuf"
)

// delimited decodes one record at a time; delimitedChunk decodes many at once where it can.
type delimited struct {
	*lazyOptions
	place []int // per column of the table: its index in the output; -1: not needed
	where []colbuf.Condition
	late  []int    // the needed columns without a condition, ascending
	parts [][]byte // the fields of the current record
	key   []byte
	seen  map[string]struct{}
}

func newDelimited(s *spec, need Need) (Decoder, error) {
	l, err := newLazyOptions(s)
	if err != nil {
		return nil, err
	}
	framing, err := lineFraming(s.props)
	if err != nil {
		return nil, err
	}
	d := delimitedOf(l, need)
	if l.Point == ',' {
		return &d, nil // the fast loops would read 1.234 as less than two
	}
	return newDelimitedChunk(&d, framing), nil
}

func delimitedOf(l *lazyOptions, need Need) delimited {
	d := delimited{lazyOptions: l, place: places(len(l.types), need), where: colbuf.NewConditions(need.Columns, need.Where)}
	d.late = colbuf.Unconditional(d.place, d.where)
	return d
}

// places returns, for each column of the table, its index in need.Columns, or -1.
func places(columns int, need Need) []int {
	place := make([]int, columns)
	for i := range place {
		place[i] = -1
	}
	for out, c := range need.Columns {
		place[c] = out
	}
	return place
}

// Decode implements Decoder.
func (d *delimited) Decode(rec []byte, out *colbuf.Columns) error {
	d.Counts = &out.Counts
	d.parts = d.parts[:0]
	f := fields{d: d.lazyOptions, b: rec, sep: d.seps[0], left: len(d.place)}
	for range len(d.place) {
		b, ok := f.next()
		if !ok {
			break
		}
		d.parts = append(d.parts, b)
	}
	if len(d.parts) == 1 && f.done && len(d.place) > 1 {
		out.Counts.NoDelimiter++
	}
	usual := len(d.place) - d.surplus
	if !f.done || len(d.parts) > usual {
		out.Counts.ExtraFields++
	}
	if n := len(d.parts); n > 1 && n < usual {
		out.Counts.FewFields++
	}
	d.row(out)
	return nil
}

// row appends the fields in d.parts to out as one row, unless a condition rejects the row.
func (d *delimited) row(out *colbuf.Columns) {
	for i := range d.where {
		c := &d.where[i]
		d.field(out.Cols[c.Output], c.Column)
		if !c.Holds(out.Cols[c.Output]) {
			out.LeaveOut()
			return
		}
	}
	for _, col := range d.late {
		d.field(out.Cols[d.place[col]], col)
	}
	out.CountBadUTF8(out.Rows())
	out.AddRows(1)
}

// field appends the current record's value for table column col to c. A missing field is NULL.
func (d *delimited) field(c *colbuf.Column, col int) {
	if col < len(d.parts) {
		d.value(c, d.parts[col], 1)
	} else {
		c.AppendNull()
	}
}

// fields iterates over the fields of b, as Hive's LazyStruct does. Escaped separators are data, and the text after the last separator is a
// field even if it is empty.
type fields struct {
	d    *lazyOptions
	b    []byte
	sep  byte
	left int // number of fields that can still follow; the last one may take the rest of b
	done bool
}

func (f *fields) next() ([]byte, bool) {
	if f.done {
		return nil, false
	}
	f.left--
	n := len(f.b)
	if f.left != 0 || !f.d.rest {
		n = f.d.cut(f.b, f.sep)
	}
	part := f.b[:n]
	if n == len(f.b) {
		f.done = true
	} else {
		f.b = f.b[n+1:]
	}
	return part, true
}

// cut returns the index of the first unescaped sep in b, or len(b) if there is none.
func (l *lazyOptions) cut(b []byte, sep byte) int {
	if !l.Escaped || bytes.IndexByte(b, l.Escape) < 0 {
		if i := bytes.IndexByte(b, sep); i >= 0 {
			return i
		}
		return len(b)
	}
	for i := 0; i < len(b); i++ {
		switch b[i] {
		case sep:
			return i
		case l.Escape:
			if i+1 < len(b) {
				i++
			}
		}
	}
	return len(b)
}

// value parses b as a value of any type and appends it to c. level is the number of separator levels that the enclosing record and values use.
func (d *delimited) value(c *colbuf.Column, b []byte, level int) {
	if d.IsNull(b) {
		c.AppendNull()
		return
	}
	switch c.Kind {
	case colbuf.KindList:
		d.list(c, b, level)
	case colbuf.KindMap:
		d.mapping(c, b, level)
	case colbuf.KindStruct:
		if c.Keys != nil {
			d.entries(c, b, level)
			return
		}
		if c.IsUnion {
			d.union(c, b, level)
			return
		}
		f := fields{d: d.lazyOptions, b: b, sep: d.seps[level], left: len(c.Children)}
		for _, k := range c.Children {
			if part, ok := f.next(); ok {
				d.value(k, part, level+1)
			} else {
				k.AppendNull()
			}
		}
		c.Added()
	default:
		d.Append(c, b)
	}
}

// union adds a value of a uniontype, written as its tag, a separator and the member. An empty tag means 0. A value without a separator or
// with an unknown tag is NULL and counted; Hive fails on it.
func (d *delimited) union(c *colbuf.Column, b []byte, level int) {
	n := d.cut(b, d.seps[level])
	tag, ok := textscan.Int(b[:n])
	if !ok {
		tag, ok = textvalue.Int(b[:n])
	}
	if n == 0 {
		tag, ok = 0, true
	}
	if n == len(b) || !ok || tag < 0 || tag >= int64(len(c.Children)-1) {
		c.AppendBad()
		return
	}
	c.Children[0].AppendInt(tag)
	for i, k := range c.Children[1:] {
		if int64(i) == tag {
			d.value(k, b[n+1:], level+1)
		} else {
			k.AppendNull()
		}
	}
	c.Added()
}

// list adds an array. An empty field is an empty array.
func (d *delimited) list(c *colbuf.Column, b []byte, level int) {
	for done := len(b) == 0; !done; {
		n := d.cut(b, d.seps[level])
		d.value(c.Children[0], b[:n], level+1)
		if done = n == len(b); !done {
			b = b[n+1:]
		}
	}
	c.EndNested()
}

// mapping adds a map. If a key occurs several times, the first entry wins. Entries with a NULL key are left out, and the value of an entry without a key
// separator is NULL.
func (d *delimited) mapping(c *colbuf.Column, b []byte, level int) {
	keys, items := c.Children[0], c.Children[1]
	first := keys.N
	clear(d.seen)
	for done := len(b) == 0; !done; {
		n := d.cut(b, d.seps[level])
		entry := b[:n]
		if done = n == len(b); !done {
			b = b[n+1:]
		}
		if !d.Escaped && c.Unwanted(entry, d.seps[level+1], d.seps[level]) {
			continue
		}
		k := d.cut(entry, d.seps[level+1])
		if d.IsNull(entry[:k]) {
			continue
		}
		d.Append(keys, entry[:k])
		if keys.IsNull(keys.N-1) || d.duplicate(keys, first) {
			keys.Truncate(keys.N - 1)
			continue
		}
		if k == len(entry) {
			items.AppendNull()
		} else {
			d.value(items, entry[k+1:], level+2)
		}
	}
	c.EndNested()
}

// duplicate reports whether the last value in keys equals an earlier key of the same map. first is the index of that map's first key.
func (d *delimited) duplicate(keys *colbuf.Column, first int) bool {
	n := keys.N - 1
	if n-first < colbuf.ManyKeys {
		for i := first; i < n; i++ {
			if keys.Equal(i, n) {
				return true
			}
		}
		return false
	}
	if d.seen == nil {
		d.seen = map[string]struct{}{}
	}
	if n-first == colbuf.ManyKeys {
		for i := first; i < n; i++ {
			d.key = keys.AppendKey(d.key[:0], i)
			d.seen[string(d.key)] = struct{}{}
		}
	}
	d.key = keys.AppendKey(d.key[:0], n)
	if _, ok := d.seen[string(d.key)]; ok {
		return true
	}
	d.seen[string(d.key)] = struct{}{}
	return false
}
