package sample

import (
	"bytes"
	"context"
	"errors"
	"io"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/format/csvform"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/meaning"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// Extend returns a copy of stored, a table of text, with the columns and fields that it lacks for its files. They get
// their types from t, which was inferred from the same location, and which is corrected as for a query.
func (t *Table) Extend(ctx context.Context, stored *catalog.Table, files []connectors.Object) (*catalog.Table, error) {
	if !t.hasRowsOf(stored) {
		return stored, nil
	}
	extended, err := t.withFieldsOfLines(stored)
	if err != nil {
		return nil, err
	}
	declared, all := stored, files
	stored = stored.Clone()
	for rounds := 0; len(files) > 0 && rounds < maxRounds; {
		found, err := t.unknownIn(ctx, extended, files[0])
		if err != nil && !isDamage(err) {
			return nil, err
		}
		before := extended
		if found != nil {
			rounds++
			for i, values := range found.values[:min(len(found.values), len(stored.Columns))] {
				stored.Columns[i].Type = withFractions(stored.Columns[i].Type, values)
			}
			if _, err := t.add(ctx, []evidence{found.evidence}); err != nil {
				return nil, err
			}
			if extended, err = t.extended(stored); err != nil {
				return nil, err
			}
		}
		isStuck := slices.EqualFunc(before.Columns, extended.Columns, sameType) && maps.Equal(before.Props, extended.Props)
		if isStuck { // else the file may have more
			files = files[1:]
		}
	}
	return t.withoutLosses(ctx, declared, extended, all)
}

func sameType(a, b catalog.Column) bool { return datatype.Equal(a.Type, b.Type) }

// hasRowsOf reports whether t reads the same records as stored, and not, for example, the events within them.
func (t *Table) hasRowsOf(stored *catalog.Table) bool {
	envelope := ""
	for _, p := range t.Props {
		if p.Key == property.Envelope.Key {
			envelope = p.Value
		}
	}
	sharesColumn := slices.ContainsFunc(stored.Columns, func(c catalog.Column) bool { return t.hasColumn(c.Name) })
	props := stored.Properties()
	return t.samples != nil && sharesColumn && (envelope == property.Envelope.Get(props) || property.DetectsFormat(props))
}

// unknown is data that a table does not describe.
type unknown struct {
	evidence
	values []*colbuf.Column // of the records, with doubles for integers
}

// unknownIn returns the header or the first records of o that show something which def lacks, or nil.
func (t *Table) unknownIn(ctx context.Context, def *catalog.Table, o connectors.Object) (*unknown, error) {
	columns := def.Columns
	def = def.Clone()
	for i, c := range columns {
		def.Columns[i].Type = withDoubles(c.Type)
	}
	def.Format.Props = def.Properties()
	def.Format.Props[property.Exact.Key] = "true" // only such tables count unknown keys
	table, err := openTable(def)
	if err != nil {
		return nil, err
	}
	in, done, err := t.openInput(ctx, table, o, headStep)
	if err != nil {
		return nil, err
	}
	defer done()
	if len(in.Unknown) > 0 && table.MatchesByName() {
		return &unknown{evidence: evidence{Path: o.Path}}, nil
	}
	var untyped []int
	for i, c := range def.Columns {
		if awaitsType(def, c) {
			untyped = append(untyped, i)
		}
	}
	if !table.HasKeys() && untyped == nil {
		return nil, nil
	}
	r := table.NewReader()
	r.Reset(in, textfile.Range{End: math.MaxInt64, Header: table.Header})
	return firstUnknown(table, columns, o.Path, r, untyped)
}

func (t *Table) openInput(
	ctx context.Context, table *serde.Table, o connectors.Object, firstBytes int64,
) (in *serde.Input, done func(), err error) {
	raw, memory := connectors.ReadInSteps(ctx, t.store, o, firstBytes), budget.NewBuffers(ctx, budget.Reading)
	release := func() {
		memory.Release()
		raw.Close()
	}
	table.ChargeTo(memory)
	if in, err = table.OpenInput(o.Path, raw, warning.Discard); err != nil {
		release()
		return nil, nil, err
	}
	return in, func() {
		in.Close()
		release()
	}, nil
}

func everyColumn(table *serde.Table) (need serde.Need) {
	for i := range table.Types {
		need.Columns = append(need.Columns, i)
	}
	return need
}

func decodeChunk(table *serde.Table, decoder serde.Decoder, c textfile.Chunk, cols *colbuf.Columns) (err error) {
	for rest := c.Data; len(rest) > 0 && !c.Long && err == nil; {
		rec, n := rest, len(rest)
		if !c.Single {
			rec, n = table.Framing.Next(rest, true)
		}
		rest, err = rest[n:], decoder.Decode(rec, cols)
	}
	return err
}

// awaitsType reports whether c is a string only because the sample of t had no value for it.
func awaitsType(t *catalog.Table, c catalog.Column) bool {
	isInferredText := property.Exact.Get(t.Props) && datatype.Equal(c.Type, datatype.String)
	return isInferredText && property.Mostly.For(c.Name).Get(t.Props) == property.AnyType
}

func hasValue(c *colbuf.Column) bool {
	for row := range c.N {
		if hasValueAt(c, row) {
			return true
		}
	}
	return false
}

// firstUnknown returns the first chunk of r that has a key without a column or field, a fraction among
// integers, or a value in one of the untyped columns. It returns nil if there is none.
func firstUnknown(
	table *serde.Table, declared []catalog.Column, path string, r *textfile.Reader, untyped []int,
) (*unknown, error) {
	need := everyColumn(table)
	decoder, err := table.NewDecoder(need)
	if err != nil {
		return nil, err
	}
	for cols := table.NewColumns(need); ; cols.Truncate(0) {
		c, err := r.Next()
		if errors.Is(err, io.EOF) {
			return nil, nil
		}
		if err == nil {
			err = decodeChunk(table, decoder, c, cols)
		}
		if err != nil {
			return nil, err
		}
		losesFraction := false
		for i, c := range declared {
			losesFraction = losesFraction || !datatype.Equal(c.Type, withFractions(c.Type, cols.Cols[i]))
		}
		showsType := slices.ContainsFunc(untyped, func(i int) bool { return hasValue(cols.Cols[i]) })
		if cols.Counts.UnknownKeys > 0 || losesFraction || showsType {
			return &unknown{evidence{Path: path, Records: bytes.Clone(c.Data)}, cols.Cols}, nil
		}
	}
}

// extended returns a copy of stored with the further columns and fields of t, and the properties of those columns.
func (t *Table) extended(stored *catalog.Table) (*catalog.Table, error) {
	out, props := stored.Clone(), stored.Properties()
	out.Props, out.Format.Props = map[string]string{}, map[string]string{}
	maps.Copy(out.Props, stored.Props)
	maps.Copy(out.Format.Props, stored.Format.Props)
	for _, c := range t.Columns {
		typ, err := datatype.Parse(c.Type)
		if err != nil {
			return nil, err
		}
		at := slices.IndexFunc(stored.Columns, func(old catalog.Column) bool { return old.Name == c.Name })
		if at < 0 {
			at = slices.IndexFunc(stored.Columns, func(old catalog.Column) bool {
				key := property.Mapping.For(old.Name).Get(props)
				return strings.EqualFold(key, c.Name) || key != "" && csvform.Name(key) == c.Name
			})
		}
		switch {
		case at >= 0 && awaitsType(stored, stored.Columns[at]):
			c.Name, out.Columns[at].Type = stored.Columns[at].Name, typ
			delete(out.Props, property.Mostly.For(c.Name).Key)
			t.AddPropsOf(c, out.Format.Props, out.Props)
		case at >= 0:
			wider := columnar.Extended(meaning.SeenType(stored, stored.Columns[at]), typ)
			out.Columns[at].Type = columnar.Declared(wider)
		case !stored.Has(c.Name) && !stored.Has(c.Header):
			out.Columns = append(out.Columns, catalog.Column{Name: c.Name, Type: typ})
			t.AddPropsOf(c, out.Format.Props, out.Props)
		}
	}
	t.addDecimalMark(stored, out)
	return out, nil
}

// addDecimalMark gives extended the mark of its new numbers, unless that would change those of stored.
func (t *Table) addDecimalMark(stored, extended *catalog.Table) {
	hasNew, hasFractions, typeOf := false, false, meaning.ColumnTypes(extended)
	for i, c := range extended.Columns {
		typ := typeOf(c)
		if mixed, ok := typ.(*datatype.Mixed); ok {
			typ = mixed.Value
		}
		switch {
		case !datatype.IsNumeric(typ):
		case i >= len(stored.Columns) || awaitsType(stored, stored.Columns[i]):
			hasNew = true
		case !datatype.IsInteger(typ):
			hasFractions = true
		}
	}
	for _, p := range t.Props {
		isMissing := p.Key == property.DecimalSeparator.Key && hasNew && stored.Properties()[p.Key] == ""
		if isMissing && (p.Value == "." || !hasFractions) {
			extended.Format.Props[p.Key] = p.Value
		}
	}
}

func withDoubles(t arrow.DataType) arrow.DataType {
	return datatype.MapLeaves(t, func(leaf arrow.DataType) arrow.DataType {
		if datatype.IsInteger(leaf) {
			return datatype.Double
		}
		return leaf
	})
}

// withFractions returns t with double for the integers that have fractions in values, which has at least its fields.
func withFractions(t arrow.DataType, values *colbuf.Column) arrow.DataType {
	hasFraction := func(x float64) bool { return math.Abs(x-math.Trunc(x)) > 0 }
	if datatype.IsInteger(t) && slices.ContainsFunc(values.Float64s, hasFraction) {
		return datatype.Double
	}
	if datatype.HasUnion(t) {
		return t
	}
	switch t := t.(type) {
	case *arrow.MapType:
		return datatype.Map(t.KeyType(), withFractions(t.ItemType(), values.Children[1]))
	case *arrow.ListType:
		return datatype.Array(withFractions(t.Elem(), values.Children[0]))
	case *arrow.StructType:
		fields := t.Fields()
		for i, f := range fields {
			fields[i].Type = withFractions(f.Type, values.Children[i])
		}
		return datatype.Struct(fields...)
	}
	return t
}
