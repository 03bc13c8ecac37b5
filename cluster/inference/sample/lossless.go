package sample

import (
	"context"
	"errors"
	"io"
	"math"
	"slices"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/text/textvalue"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// withoutLosses returns extended with those columns of stored whose new type cannot read a value that the old one reads.
func (t *Table) withoutLosses(
	ctx context.Context, stored, extended *catalog.Table, files []connectors.Object,
) (*catalog.Table, error) {
	for _, o := range files {
		if slices.EqualFunc(stored.Columns, extended.Columns[:len(stored.Columns)], sameType) {
			break
		}
		err := t.findLosses(ctx, [2]*catalog.Table{stored, extended.Clone()}, o, func(i int) {
			extended.Columns[i] = stored.Columns[i]
			for _, key := range []string{
				property.ColumnFormats.For(stored.Columns[i].Name).Key, property.Currency.For(stored.Columns[i].Name).Key,
			} {
				if stored.Format.Props[key] == "" {
					delete(extended.Format.Props, key)
				}
			}
		})
		if err != nil && !isDamage(err) {
			return nil, err
		}
	}
	return extended, nil
}

// findLosses reads o with an old and a new definition, and calls lost for the columns in which values become NULL.
func (t *Table) findLosses(ctx context.Context, defs [2]*catalog.Table, o connectors.Object, lost func(int)) error {
	var tables [2]*serde.Table
	var decoders [2]serde.Decoder
	var cols [2]*colbuf.Columns
	var r *textfile.Reader
	for i, def := range defs {
		table, err := openTable(def)
		if err != nil {
			return err
		}
		in, done, err := t.openInput(ctx, table, o, headStep) // each table adapts to the header
		if err != nil {
			return err
		}
		defer done()
		if r == nil {
			r = table.NewReader()
			r.Reset(in, textfile.Range{End: math.MaxInt64, Header: table.Header})
		}
		if decoders[i], err = table.NewDecoder(everyColumn(table)); err != nil {
			return err
		}
		tables[i], cols[i] = table, table.NewColumns(everyColumn(table))
	}
	for {
		c, err := r.Next()
		for i := 0; i < len(defs) && err == nil; i++ {
			cols[i].Truncate(0)
			err = decodeChunk(tables[i], decoders[i], c, cols[i])
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		for i := range defs[0].Columns {
			if losesValue(cols[0].Cols[i], cols[1].Cols[i]) {
				lost(i)
			}
		}
	}
}

func losesValue(before, after *colbuf.Column) bool {
	if before.N != after.N { // the new type reads further containers, so the rows cannot be paired
		return after.N < before.N
	}
	for row := range before.N {
		isLost := after.IsNull(row) && !before.IsNull(row)
		if isLost && (before.Kind != colbuf.KindString || hasValueAt(before, row)) {
			return true
		}
	}
	for i := range min(len(before.Children), len(after.Children)) {
		if losesValue(before.Children[i], after.Children[i]) {
			return true
		}
	}
	return false
}

func hasValueAt(c *colbuf.Column, row int) bool {
	return !textvalue.IsMissing(datatype.TrimBlanks(c.Data[c.Offsets[row]:c.Offsets[row+1]]))
}
