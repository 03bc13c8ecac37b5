package serde

import (
	"bytes"
	"fmt"
	"io"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// notReadBack returns the error for rows that the table would not read as they are written. It quotes only those rows.
func notReadBack(format string, args ...any) *diag.Error {
	return diag.Errorf(diag.BadValue, "write: "+format, args...).WithReason(diag.Reason(warning.WrittenRows))
}

// readBack verifies written rows: it encodes them, decodes the text as a query would, and compares the values. Each text format and property can lose
// values in different ways, and the round trip detects all of them.
type readBack struct {
	table   *Table
	export  bool
	byCopy  bool // the result of isWrittenByCopy
	enc     Encoder
	dec     Decoder
	columns []int // that dec decodes
	cols    *colbuf.Columns
	end     []byte // of records
	a, b    []byte // buffers for the string forms of two values

	// State of the batch that is being written.
	out      io.Writer
	records  int  // that readers find
	doubtful bool // a record may be cut in the wrong place or too long, even if their number is right
	replaced bool // the table's encoding lacks a character
}

// losses are the differences between what was written to a file and what is read from it.
type losses struct {
	rows, records int64
	values        []changedValues // by column
	replaced      bool
	unescaped     bool // the file is delimited and has no escape character
}

func (r *readBack) noLosses() losses {
	e, delimited := r.enc.(*delimitedEncoder)
	return losses{values: make([]changedValues, len(r.table.Types)), unescaped: delimited && !e.Escaped}
}

// add adds the losses of later rows.
func (l *losses) add(later losses) {
	l.rows += later.rows
	l.records += later.records
	l.replaced = l.replaced || later.replaced
	for c, v := range later.values {
		if l.values[c].count == 0 {
			l.values[c] = v
		} else {
			l.values[c].count += v.count
		}
	}
}

// changedValues counts the values of a column that read back differently, and holds the first of them formatted for messages.
type changedValues struct {
	count         int64
	written, read string
}

func newReadBack(t *Table) (r *readBack, err error) {
	r = &readBack{table: t, export: property.Export.Get(t.spec.props), end: recordEnd(t.spec.props)}
	r.byCopy = t.isWrittenByCopy()
	r.enc, err = t.NewEncoder()
	return r, err
}

// doubtfulColumns returns the columns of rec whose values may read back differently.
func (r *readBack) doubtfulColumns(rec arrow.Record) (columns []int) {
	isJSON := r.table.Format.JSON
	keepsFields := r.byCopy && (isJSON || !slices.ContainsFunc(rec.Columns(), hasNULByte))
	for i, a := range rec.Columns() {
		isKept := keepsFields && datatype.Equal(a.DataType(), r.table.Types[i]) && keptByCopy(a, isJSON)
		if !isKept {
			columns = append(columns, i)
		}
	}
	return columns
}

// prepare makes a decoder of the given columns, unless r has one.
func (r *readBack) prepare(columns []int) error {
	if r.dec != nil && slices.Equal(columns, r.columns) {
		return nil
	}
	need := Need{Columns: columns, Mem: vec.NewPoolAllocator(vec.UninitializedAllocator{})}
	dec, err := r.table.newUTF8Decoder(need) // without the conversion from the table's encoding: the text is still UTF-8
	if err == nil {
		r.dec, r.columns, r.cols = dec, columns, r.table.NewColumns(need)
	}
	return err
}

// write writes the rows of rec to out, and records in lost the data that does not read back unchanged.
func (r *readBack) write(out io.Writer, rec arrow.Record, lost *losses) error {
	columns := r.doubtfulColumns(rec)
	keepsValues := r.byCopy && len(columns) == 0
	if keepsValues && (r.table.Format.JSON || !mayHaveNullRow(rec)) {
		lost.rows += rec.NumRows()
		lost.records += rec.NumRows()
		return r.enc.Encode(out, rec)
	}
	if err := r.prepare(columns); err != nil {
		return err
	}
	r.out, r.records, r.doubtful, r.replaced = out, 0, false, false
	err := r.enc.Encode(r, rec)
	rows, decoded := int(rec.NumRows()), r.cols.Rows()
	read := r.cols.Finish()
	defer vec.ReleaseAll(read)
	if err == nil && !r.export && (r.doubtful || r.records != rows) {
		err = r.refuse(rec)
	}
	if err != nil {
		return err
	}
	lost.rows += int64(rows)
	lost.records += int64(decoded)
	lost.replaced = lost.replaced || r.replaced
	if decoded == rows {
		r.compare(rec.Columns(), read, lost)
	}
	return nil
}

// Write implements io.Writer for the encoder, which writes whole records.
func (r *readBack) Write(records []byte) (int, error) {
	t := r.table
	if e := t.files.Charset.Encoding(); e != nil && !r.replaced {
		_, err := e.NewEncoder().Bytes(records)
		r.replaced = err != nil
	}
	switch f := t.Framing.(type) {
	case textfile.AnyLine, textfile.Newline: // a CR at the end of the last value would become part of the line break
		r.doubtful = r.doubtful || bytes.IndexByte(records, '\r') >= 0 && bytes.Contains(records, []byte("\r\n"))
	case textfile.ExactEnd: // the end of the last value may begin an end such as "||"
		r.doubtful = r.doubtful || f.Overlap() < 0
	}
	r.doubtful = r.doubtful || len(records) > t.MaxLine
	if err := r.decode(records); err != nil {
		return 0, err
	}
	return r.out.Write(records)
}

func (r *readBack) decode(records []byte) error {
	framing, ignored := r.table.Framing, r.table.ignored()
	n := ignored.Count(framing, records)
	r.records += n
	if chunks, ok := r.dec.(ChunkDecoder); ok && ignored.NoneIn(framing, records) && n > 0 {
		return chunks.DecodeChunk(records, r.cols)
	}
	for len(records) > 0 {
		rec, advance := framing.Next(records, true)
		if records = records[advance:]; ignored.Has(rec) {
			continue
		}
		if err := r.dec.Decode(rec, r.cols); err != nil {
			return err
		}
	}
	return nil
}

// refuse returns an error for the first row of rec that would not be read back as exactly one record. It returns nil if there is no such row.
func (r *readBack) refuse(rec arrow.Record) error {
	t := r.table
	var text bytes.Buffer
	for i := range rec.NumRows() {
		text.Reset()
		row := rec.NewSlice(i, i+1)
		err := r.enc.Encode(&text, row)
		row.Release()
		if err != nil {
			return err
		}
		line := text.Bytes()[:text.Len()-len(r.end)]
		switch {
		case !r.whole(text.Bytes()):
			return r.lineEnd(rec, int(i))
		case t.ignored().Has(line):
			return notReadBack("the row whose column %s is %s would not be read, because the table skips such lines",
				t.spec.Columns[0].Name, shownValue(rec.Column(0), int(i))).
				WithHint("write it to a table without the properties '%s', '%s' and '%s'", property.CommentPrefix.Key, property.SkipBlank.Key, property.Detect.Key)
		case len(line) > t.MaxLine:
			return notReadBack("a row has %d bytes, and the table reads at most %d", len(line), t.MaxLine).
				WithHint("raise the table property '%s', or write to a table that is %s", property.MaxLine.Key, StoredLosslessly())
		}
	}
	if r.records != int(rec.NumRows()) { // each row alone is a record, but not when it follows another
		return notReadBack("%d rows would be read as %d, because column %s does not always begin as '%s' requires",
			rec.NumRows(), r.records, t.spec.Columns[0].Name, property.RecordStart.Key).WithHint("write them to a table without that property")
	}
	return nil
}

// whole reports whether readers parse the text of one row, including its terminator, as one record.
func (r *readBack) whole(text []byte) bool {
	rec, _ := r.table.Framing.Next(text, true)
	return len(rec) >= len(text)-len(r.end)
}

// lineEnd returns the error for row i of rec, which has a line break in a value.
func (r *readBack) lineEnd(rec arrow.Record, i int) error {
	t, c := r.table, 0
	for ; c < len(t.Types)-1; c++ {
		text, err := t.encodeRow([]Column{{t.spec.Columns[c].Name, t.Types[c]}}, rec.Columns()[c:c+1], i)
		if err != nil {
			return err
		}
		if !r.whole(text) {
			break
		}
	}
	keeps := ""
	switch t.Framing.(type) {
	case textfile.AnyLine, textfile.Newline:
		keeps = map[string]string{"delimited": `, or has ROW FORMAT DELIMITED … ESCAPED BY '\\'`, "csv": ", or has the SerDe property 'multiline'='true'"}[t.Format.Name]
	}
	return notReadBack("column %s has a line break, which would split the row in this table: %s", t.spec.Columns[c].Name, shownValue(rec.Column(c), i)).
		WithHint("write to a table that is %s%s; or remove the line breaks with regexp_replace", StoredLosslessly(), keeps)
}

// compare records in lost the values that read back differently. It counts only the first such value in each row, because a delimiter inside one value
// also shifts all later values.
func (r *readBack) compare(written, read []arrow.Array, lost *losses) {
	var counted []bool // by row
	for k, c := range r.columns {
		a := written[c]
		if arrow.TypeEqual(a.DataType(), read[k].DataType()) && equalArrays(a, read[k]) {
			continue
		}
		if counted == nil {
			counted = make([]bool, a.Len())
		}
		for i, done := range counted {
			if done || r.same(a, read[k], i) {
				continue
			}
			counted[i] = true
			v := &lost.values[c]
			if v.count++; v.count == 1 {
				v.written, v.read = shownValue(a, i), shownValue(read[k], i)
			}
		}
	}
}

// equalArrays is array.Equal for arrays of one type and length, with shortcuts for the usual types.
func equalArrays(a, b arrow.Array) bool {
	if a.Len() == 0 || a.NullN()+b.NullN() > 0 {
		return array.Equal(a, b)
	}
	switch a := a.(type) {
	case *array.Int32:
		return slices.Equal(a.Int32Values(), b.(*array.Int32).Int32Values())
	case *array.Int64:
		return slices.Equal(a.Int64Values(), b.(*array.Int64).Int64Values())
	case *array.String:
		b := b.(*array.String)
		shift := a.ValueOffsets()[0] - b.ValueOffsets()[0]
		sameLengths := slices.EqualFunc(a.ValueOffsets(), b.ValueOffsets(), func(x, y int32) bool { return x-y == shift })
		return sameLengths && bytes.Equal(a.ValueBytes(), b.ValueBytes())
	}
	return array.Equal(a, b)
}

// same compares value i of two arrays by their string forms, since the types may differ and NaN is not equal to itself.
func (r *readBack) same(a, b arrow.Array, i int) bool {
	r.a, r.b = r.a[:0], r.b[:0]
	if !isNull(a, i) {
		r.a = appendPlain(r.a, a, i)
	}
	if !isNull(b, i) {
		r.b = appendPlain(r.b, b, i)
	}
	// For other programs NULL and the empty string are commonly written alike on purpose.
	return bytes.Equal(r.a, r.b) && (r.export || isNull(a, i) == isNull(b, i))
}

// shownValue returns the start of a value for a message.
func shownValue(a arrow.Array, i int) string {
	if isNull(a, i) {
		return "NULL"
	}
	return fmt.Sprintf("%.60q", appendPlain(nil, a, i))
}

func (l *losses) warnings(t *Table) (out warning.List) {
	if l.records != l.rows {
		out.Add(warning.WrittenRows.Newf("write: %d rows are read back as %d, because values have line breaks "+
			"or look like lines that are skipped: %s preserves them", l.rows, l.records, StoredLosslessly()))
	}
	advice := StoredLosslessly() + " keeps all values"
	if l.unescaped {
		advice = "without ESCAPED BY a value cannot contain a delimiter or equal the NULL marker; " + advice
	}
	for c, v := range l.values {
		if v.count == 0 {
			continue
		}
		format := "write: %d values of column %s are read back wrongly, such as %s as %s: %s"
		if v.count == 1 {
			format = "write: %d value of column %s is read back wrongly, %s as %s: %s"
		}
		name := t.spec.Columns[c].Name
		w := warning.WrittenValues.Newf(format, v.count, name, v.written, v.read, advice)
		out.Add(w.OfColumn(name).Counting(int64(v.count)))
	}
	if l.replaced {
		out.Add(warning.WrittenValues.New("write: characters that the table's serialization.encoding lacks are replaced"))
	}
	return out
}
