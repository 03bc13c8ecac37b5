package serde

import (
	"slices"

	"github.com/winnowdb/winnow/exec/format/logfields"
	"github.com/winnowdb/winnow/exec/values/colbuf"
)

// logfmt decodes records of key=value pairs, such as `level=info msg="it runs"`. A column has the value of the first key with its name; case and
// punctuation are ignored. Quoted values can contain spaces and escaped quotes.
type logfmt struct {
	*textRow
	keyed   *keyedColumns
	records spanner
	strays  *strays
}

func checkLogfmt(s *spec) error { return checkPrimitive(s, "logfmt") }

func newLogfmt(s *spec, need Need) (Decoder, error) {
	r, err := newTextRow(s, need)
	if err != nil {
		return nil, err
	}
	r.texts.Null, r.colours = "", newColourFilter(s.props)
	records, err := newSpanner(s)
	d := &logfmt{textRow: r, keyed: newKeyedColumns(s, need, r, logfields.Joined, 0), records: records}
	d.strays = newStrays(s, need, nil)
	if slices.Contains(s.names(), logfields.Unnamed) {
		d.strays = newStrays(s, need, newLogfmt)
	}
	return d, err
}

// Decode implements Decoder. A record without any key=value pair becomes a row of NULLs, unless the table has a column for fields without a key.
func (d *logfmt) Decode(rec []byte, out *colbuf.Columns) error {
	row := out.Rows()
	d.decode(rec, out)
	out.CountBadUTF8(row)
	return d.strays.Err()
}

// DecodeChunk implements ChunkDecoder.
func (d *logfmt) DecodeChunk(b []byte, out *colbuf.Columns) error {
	row := out.Rows()
	for _, s := range d.records.of(b) {
		d.decode(b[s.From:s.To], out)
	}
	out.CountBadUTF8(row)
	return d.strays.Err()
}

func (d *logfmt) decode(rec []byte, out *colbuf.Columns) {
	rec = d.colours.strip(rec)
	if d.strays != nil && !beginsWithKey(rec) && d.strays.add(d.colours.written(rec), out) {
		return
	}
	d.texts.Counts = &out.Counts
	d.keyed.set(rec, 0, len(rec), out)
	if d.keyed.Pairs > 0 || !d.keyed.Unknown && len(rec) > 0 {
		d.add(d.keyed.Text, d.group, out)
	} else {
		out.AddBadRow()
	}
}

// keyedColumns are the trailing columns of a table whose values are looked up by key instead of by position.
type keyedColumns struct {
	*logfields.Splitter
	row      *textRow
	first    int   // index in the table
	skipped  []int // the columns that stay NULL
	complete bool  // the table is exact and all its columns are read, so a field without a column counts
}

func newKeyedColumns(s *spec, need Need, row *textRow, style logfields.Style, first int) *keyedColumns {
	names := make([]string, len(s.Columns))
	for i, c := range s.Columns {
		names[i] = c.Name
	}
	k := &keyedColumns{
		Splitter: logfields.NewSplitter(style, names[first:], names[:first]),
		row:      row, first: first, complete: row.texts.Exact && len(need.Columns) == len(names) && !need.Named,
	}
	if !k.complete {
		var wanted []int
		for _, c := range need.Columns {
			if c >= first {
				wanted = append(wanted, c-first)
			}
		}
		k.Only(wanted)
	}
	return k
}

// set splits rec[from:to] into fields and assigns them to the columns of the current row. The resulting offsets refer to k.Text, which starts with the
// bytes of rec.
func (k *keyedColumns) set(rec []byte, from, to int, out *colbuf.Columns) {
	k.Split(rec, from, to)
	copy(k.row.group[2*k.first+2:], k.Spans)
	for _, column := range k.skipped {
		k.row.group[2*column+2], k.row.group[2*column+3] = -1, -1
	}
	if k.Unknown && k.complete {
		out.Counts.UnknownKeys++
	}
}
