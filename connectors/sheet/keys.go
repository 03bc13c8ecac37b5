package sheet

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// Upsert holds the rows of an INSERT into a table with key columns. A handler passes each data row of the sheet to
// Match and writes the results in place. Then it appends Rest. An Upsert serves one such pass.
//
// With worksheet.per, the pass covers only the worksheet that receives the rows.
type Upsert struct {
	columns []Column
	key     []int // indexes into columns
	schema  *arrow.Schema
	batches []*newBatch
	rows    map[string]newRow  // by key
	seen    map[string]keyCell // the keys of the sheet
	updated int64
	buf     []byte
}

// keyCell is the position of the first cell of a key, for messages.
type keyCell struct {
	where  string // the worksheet or file
	row    int    // from 1
	column int    // from 0
}

type newBatch struct {
	record   arrow.Record
	before   int // rows of the earlier batches
	encoders []func(int) Cell
	matched  []bool
}

type newRow struct {
	*newBatch
	i int
}

// NewUpsert reads all rows, which must have passed CheckRows, and fails if two have the same key. limit is that of
// Encoder. If the table has no key columns, it reads nothing and returns nil. The caller releases the result.
func NewUpsert(ctx context.Context, props map[string]string, columns []Column, rows array.RecordReader, limit int) (*Upsert, error) {
	names, err := property.KeyColumns.Read(props)
	if err != nil || len(names) == 0 {
		return nil, err
	}
	u := &Upsert{columns: columns, schema: rows.Schema(), rows: map[string]newRow{}, seen: map[string]keyCell{}}
	for _, name := range names {
		i := slices.IndexFunc(columns, func(c Column) bool { return strings.EqualFold(c.Name, name) })
		if i < 0 {
			return nil, diag.Errorf(diag.Config, "the table property key.columns names %q, which is not a column of the table", name).
				WithHint("change it with ALTER TABLE … SET TBLPROPERTIES")
		}
		u.key = append(u.key, i)
	}
	if err := u.read(ctx, rows, limit); err != nil {
		u.Release()
		return nil, err
	}
	return u, nil
}

func (u *Upsert) read(ctx context.Context, rows array.RecordReader, limit int) error {
	for rows.Next() {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		b := &newBatch{record: rows.Record(), before: len(u.rows), matched: make([]bool, rows.Record().NumRows())}
		b.record.Retain()
		u.batches = append(u.batches, b)
		for _, col := range b.record.Columns() {
			encode, err := Encoder(col, limit)
			if err != nil {
				return err
			}
			b.encoders = append(b.encoders, encode)
		}
		if err := u.index(b); err != nil {
			return err
		}
	}
	return rows.Err()
}

// index enters the keys of b.
func (u *Upsert) index(b *newBatch) error {
	cells := make([]Cell, len(u.columns))
	for i := range b.matched {
		for _, c := range u.key {
			cells[c] = b.encoders[c](i)
		}
		if u.lacksKey(cells) { // it could not be told from a row that somebody has typed
			return diag.Errorf(diag.Type, "new row %d has an empty key (%s)", b.before+i+1, u.describe(cells)).
				WithHint("nothing was changed: filter such rows out, or give them a value with coalesce")
		}
		key, _ := u.keyOf(cells)
		if first, ok := u.rows[key]; ok {
			return diag.Errorf(diag.Exists, "duplicate key (%s) in the new rows %d and %d",
				u.describe(cells), first.before+first.i+1, b.before+i+1).
				WithHint("nothing was changed: group the query by the key, or add a column to the table property key.columns")
		}
		u.rows[key] = newRow{b, i}
	}
	return nil
}

// Match returns the new cells for a data row of the sheet, or nil if the row stays as it is. cells and the result have
// one item for each column of the table; an Empty one in the result clears its cell. where, row (from 1) and
// positions (Head.Positions) name cells in errors, after which the handler must change nothing.
func (u *Upsert) Match(where string, row int, positions []int, cells []Cell) ([]Cell, error) {
	if u.lacksKey(cells) {
		return nil, nil
	}
	key, misfit := u.keyOf(cells)
	inserted, found := u.rows[key]
	if misfit >= 0 && !found {
		if isLabel(cells, misfit) {
			return nil, nil
		}
		return nil, diag.Errorf(diag.BadFile, "%s: cell %s has %q, which is not a valid value of the key column %s",
			where, CellName(positions[misfit], row), cells[misfit], u.columns[misfit].Name).
			WithHint("nothing was changed: correct the cell; write dates as 2011-12-06, and numbers without separators")
	}
	here := keyCell{where, row, positions[u.key[0]]}
	if first, ok := u.seen[key]; ok {
		other := CellName(first.column, first.row)
		if first.where != where {
			other += " of " + first.where
		}
		return nil, diag.Errorf(diag.Exists, "%s: duplicate key (%s) in the cells %s and %s",
			where, u.describe(cells), other, CellName(here.column, row)).
			WithHint("nothing was changed: delete one of the rows, or add a column to the table property key.columns")
	}
	u.seen[key] = here
	if !found {
		return nil, nil
	}
	inserted.matched[inserted.i] = true
	u.updated++
	update := make([]Cell, len(u.columns))
	for c, encode := range inserted.encoders {
		update[c] = encode(inserted.i)
	}
	return update, nil
}

// Index returns the position among the new rows of one that Match has returned.
func (u *Upsert) Index(cells []Cell) int {
	key, _ := u.keyOf(cells)
	return u.rows[key].before + u.rows[key].i
}

// KeyColumns returns the indexes of the key among the table's columns. u may be nil.
func (u *Upsert) KeyColumns() []int {
	if u == nil {
		return nil
	}
	return u.key
}

// isLabel reports whether cell i is a heading or a remark, and not a key in another notation, such as 12/6/2011.
func isLabel(cells []Cell, i int) bool {
	filled := func(c Cell) bool { return !c.Blank() }
	alone := len(cells) > 1 && !slices.ContainsFunc(cells[:i], filled) && !slices.ContainsFunc(cells[i+1:], filled)
	return alone || !strings.ContainsAny(cells[i].String(), "0123456789")
}

// Updated returns the number of rows that Match has returned. They count in connectors.Added.Rows.
func (u *Upsert) Updated() int64 { return u.updated }

// Rest returns the rows that Match has not returned so far, in their order. The caller releases the reader.
func (u *Upsert) Rest() (array.RecordReader, error) {
	var parts []arrow.Record
	for _, b := range u.batches {
		from := 0
		for i := range len(b.matched) + 1 {
			if i < len(b.matched) && !b.matched[i] {
				continue
			}
			if from < i {
				parts = append(parts, b.record.NewSlice(int64(from), int64(i)))
			}
			from = i + 1
		}
	}
	rest, err := array.NewRecordReader(u.schema, parts)
	for _, p := range parts {
		p.Release()
	}
	return rest, err
}

// Release frees the rows. u may be nil.
func (u *Upsert) Release() {
	if u == nil {
		return
	}
	for _, b := range u.batches {
		b.record.Release()
	}
	u.batches = nil
}

func (u *Upsert) lacksKey(cells []Cell) bool {
	return !slices.ContainsFunc(u.key, func(c int) bool { return !cells[c].Blank() })
}

// keyOf returns a string that is equal for rows with equal keys. misfit is a key column whose cell does not have the
// column's type, or -1.
func (u *Upsert) keyOf(cells []Cell) (key string, misfit int) {
	u.buf, misfit = u.buf[:0], -1
	for _, c := range u.key {
		text, ok := keyText(cells[c], u.columns[c].Type)
		if !ok {
			text, misfit = cells[c].String(), c
		}
		u.buf = strconv.AppendQuote(u.buf, text)
	}
	return string(u.buf), misfit
}

// describe returns the key of a row for a message.
func (u *Upsert) describe(cells []Cell) string {
	parts := make([]string, len(u.key))
	for i, c := range u.key {
		text, _ := keyText(cells[c], u.columns[c].Type)
		switch {
		case cells[c].Kind == Empty:
			text = "NULL"
		case u.columns[c].Type.ID() == arrow.STRING:
			text = strconv.Quote(Clean(text, 100))
		}
		parts[i] = fmt.Sprintf("%s = %s", u.columns[c].Name, text)
	}
	return strings.Join(parts, ", ")
}

// keyText returns the value of c as type t, without what is lost when a spreadsheet program saves it: digits after the
// 15th, and hence microseconds, carriage returns, and the difference between NULL and the empty string.
func keyText(c Cell, t arrow.DataType) (string, bool) {
	if c.Kind == Empty || c.Blank() && t.ID() != arrow.STRING {
		return "", true
	}
	switch t := t.(type) {
	case *arrow.BooleanType:
		v, ok := c.bool()
		return strconv.FormatBool(v), ok
	case *arrow.Int8Type, *arrow.Int16Type, *arrow.Int32Type, *arrow.Int64Type:
		v, ok := c.int(64)
		return strconv.FormatInt(v, 10), ok
	case *arrow.Float32Type, *arrow.Float64Type:
		v, ok := c.float()
		if v == 0 { // or -0
			return "0", ok
		}
		return strconv.FormatFloat(v, 'g', 15, t.(arrow.FixedWidthDataType).BitWidth()), ok
	case *arrow.Decimal128Type:
		v, ok := c.decimal(t)
		return v.ToString(t.Scale), ok
	case *arrow.Date32Type:
		v, ok := c.micros()
		return date(floorDiv(v, microsPerDay)).String(), ok
	case *arrow.TimestampType:
		v, ok := c.micros()
		return formatMicros(floorDiv(v+500, 1000) * 1000), ok
	}
	return strings.ReplaceAll(c.String(), "\r\n", "\n"), true
}
