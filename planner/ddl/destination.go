package ddl

import (
	"context"
	"encoding/binary"
	"slices"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/projection"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/optimize"
	"github.com/winnowdb/winnow/proto/warning"
)

// Destination is the partition into which rows with a given set of partition values are written.
type Destination struct {
	catalog.PartitionSpec
	// Existing are the partitions that have these values already. There can be several, such as hour=6 and hour=06 of an int column.
	Existing []catalog.PartitionSpec
}

// NewDestination returns the Destination for partition values that do not match any existing partition of t.
func NewDestination(t *catalog.Table, values []catalog.Value) Destination {
	return Destination{PartitionSpec: catalog.PartitionSpec{Values: values, Location: t.PartitionLocation(values)}}
}

// Destinations returns a Destination for each of the given lists of partition values. The Destination is the existing partition with equal values,
// regardless of its location, or else a new partition in its default folder. Values are compared in the types of their columns.
func (e *Env) Destinations(ctx context.Context, t *catalog.Table, wanted [][]catalog.Value) ([]Destination, error) {
	if len(wanted) == 0 {
		return nil, nil
	}
	p, err := projection.Of(t)
	if err != nil {
		return nil, err
	}
	if p != nil {
		if wanted, err = e.projected(ctx, t, p, wanted); err != nil {
			return nil, err
		}
		t = ByFolders(t) // the folders say which of them exist
	}
	existing, err := e.equal(ctx, t, wanted)
	if err != nil {
		return nil, err
	}
	out := make([]Destination, len(wanted))
	for i, values := range wanted {
		out[i] = NewDestination(t, values)
		out[i].Existing = existing[i]
		if p != nil { // a projection reads no other spelling, except for escapes
			out[i].Existing = slices.DeleteFunc(slices.Clone(existing[i]), func(have catalog.PartitionSpec) bool {
				return catalog.UnescapeValue(have.Location) != catalog.UnescapeValue(out[i].Location)
			})
		}
		usual := out[i].Location
		for j, have := range out[i].Existing {
			if j == 0 || catalog.CompareValues(have.Values, values) == 0 {
				out[i].PartitionSpec = have
			}
			if p != nil && have.Location == usual { // other readers of the projection know only one spelling
				out[i].PartitionSpec = have
				break
			}
		}
	}
	return out, nil
}

// projected returns the given partition values in the format of the partition projection p. For example, 6 becomes 06 in a two-digit column. It warns
// about values that p does not generate.
func (e *Env) projected(ctx context.Context, t *catalog.Table, p *projection.Projection, wanted [][]catalog.Value) ([][]catalog.Value, error) {
	out := make([][]catalog.Value, len(wanted))
	for i, values := range wanted {
		out[i] = slices.Clone(values)
	}
	for c, column := range t.Partition {
		if slices.Contains(projection.Injected(t), column.Name) {
			continue
		}
		texts, err := p.Values(c, e.Bind.Session.Now)
		if err != nil {
			return nil, err
		}
		var all [][]catalog.Value // for this column: the projected values, then the wanted ones
		for _, text := range texts {
			all = append(all, []catalog.Value{{Text: text}})
		}
		for _, values := range wanted {
			all = append(all, values[c:c+1])
		}
		keys, err := e.keysOf(ctx, &catalog.Table{Partition: t.Partition[c : c+1]}, all, 1)
		if err != nil {
			return nil, err
		}
		spelled := make(map[string]string, len(texts))
		for i, text := range texts {
			spelled[keys[i]] = text
		}
		warned := false
		for i, key := range keys[len(texts):] {
			if text, ok := spelled[key]; ok {
				out[i][c].Text = text
			} else if !warned {
				warned = true
				e.Warn(warning.NotProjected.Newf("the rows for %s are written, but queries do not read them: "+
					"the properties projection.%s.* of %s exclude that value",
					t.PartitionName(wanted[i]), column.Name, t.FullName()).OnTable(t.FullName()))
			}
		}
	}
	return out, nil
}

// equal looks up each of the given lists of partition values, and returns the existing partitions of t that have equal values.
func (e *Env) equal(ctx context.Context, t *catalog.Table, wanted [][]catalog.Value) ([][]catalog.PartitionSpec, error) {
	out := make([][]catalog.PartitionSpec, len(wanted))
	typed := slices.ContainsFunc(t.Partition, func(c catalog.Column) bool { return !datatype.Equal(c.Type, datatype.String) })
	if len(wanted) == 1 && !typed && !t.PathPartitioned() { // a string has only one spelling, which the catalog finds by key
		p, err := e.Source.Partition(ctx, t, wanted[0])
		if p != nil {
			out[0] = append(out[0], *p)
		}
		return out, err
	}
	// match calls found for each row of rec whose first columns equal those of wanted[i].
	match := func(rec arrow.Record, columns int, found func(row, i int)) error {
		keys, err := e.keysOf(ctx, t, wanted, columns)
		if err != nil {
			return err
		}
		places := map[string][]int{}
		for i, key := range keys {
			places[key] = append(places[key], i)
		}
		return e.eachKey(ctx, t, rec, columns, func(row int, key []byte) {
			for _, i := range places[string(key)] {
				found(row, i)
			}
		})
	}
	rec, _, err := e.Source.Partitions(ctx, t, func(_ context.Context, level arrow.Record) ([]bool, error) {
		keep := make([]bool, level.NumRows())
		return keep, match(level, int(level.NumCols()), func(row, _ int) { keep[row] = true })
	})
	if err != nil {
		return nil, err
	}
	defer rec.Release()
	return out, match(rec, len(t.Partition), func(row, i int) {
		one := rec.NewSlice(int64(row), int64(row+1))
		defer one.Release()
		out[i] = append(out[i], catalog.Specs(t, one)...)
	})
}

// keysOf returns the keys that eachKey computes for lists of values.
func (e *Env) keysOf(ctx context.Context, t *catalog.Table, lists [][]catalog.Value, columns int) ([]string, error) {
	parts := make([]catalog.PartitionSpec, len(lists))
	for i, values := range lists {
		parts[i].Values = values
	}
	rec := catalog.PartitionKeys(t, parts, columns)
	defer rec.Release()
	keys := make([]string, len(lists))
	return keys, e.eachKey(ctx, t, rec, columns, func(row int, key []byte) { keys[row] = string(key) })
}

// eachKey calls f with a comparison key for each partition in rec. The parameter columns is the number of leading partition columns that the key covers.
// Equal values have equal keys; a string that is not valid for its column's type equals only itself. The key is valid only during the call.
func (e *Env) eachKey(ctx context.Context, t *catalog.Table, rec arrow.Record, columns int, f func(row int, key []byte)) error {
	typed, err := optimize.TypedKeys(e.ctx(ctx), t, rec, columns)
	if err != nil {
		return err
	}
	defer typed.Release()
	var key []byte
	for row := range int(rec.NumRows()) {
		key = key[:0]
		for c, values := range typed.Columns() {
			if values.IsNull(row) {
				values = rec.Column(c)
			}
			if !values.IsNull(row) {
				key = datatype.AppendCastText(key, values, row, time.UTC)
			}
			key = binary.BigEndian.AppendUint32(key, uint32(len(key)))
		}
		f(row, key)
	}
	return nil
}
