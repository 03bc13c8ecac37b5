package systables

import (
	"context"
	"maps"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/op/supplied"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/planner/optimize"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/warning"
)

// openPartitions is the opener of "t$partitions": one row per partition and one column per partition key.
func (s *scan) openPartitions(ctx context.Context, t *catalog.Table) (supplied.Batches, error) {
	asked := t.ForNames()
	asked.AskedExisting = true
	if t.Catalog != "" {
		asked.Asked = s.wanted.Conditions
	}
	keys, err := s.partitions(ctx, asked)
	if err != nil {
		return nil, err
	}
	defer keys.Release()
	keep, err := s.wanted.Keep(ctx, keys) // a catalog need not prune
	if err != nil {
		return nil, err
	}
	typed, err := s.typedKeys(ctx, t, keys, s.Host.Warn)
	if err != nil {
		return nil, err
	}
	defer typed.Release()
	var kept []int32
	for i, ok := range keep {
		if ok {
			kept = append(kept, int32(i))
		}
	}
	var all []arrow.Record
	for rows := range slices.Chunk(kept, batchRows) {
		columns := make([]arrow.Array, len(s.node.Columns))
		for i, c := range s.node.Columns {
			columns[i] = vec.Take(memory.DefaultAllocator, typed.Column(c.Index), rows)
		}
		rec := recordOf(columns, len(rows))
		if err := budget.FromContext(ctx).Take(vec.Size(rec)); err != nil {
			return nil, err
		}
		all = append(all, rec)
	}
	return batchesOf(all), nil
}

func (s *scan) typedKeys(ctx context.Context, t *catalog.Table, keys arrow.Record, warn warning.Func) (arrow.Record, error) {
	c := &funcs.Ctx{Context: ctx, Mem: memory.DefaultAllocator, Session: s.Values, Warn: warn}
	return optimize.TypedKeys(c, t, keys, min(int(keys.NumCols()), len(t.Partition)))
}

// partitions returns at least the wanted partitions of t, as catalog.Source does.
func (s *scan) partitions(ctx context.Context, t *catalog.Table) (arrow.Record, error) {
	if s.wanted.First == 0 || !t.PathPartitioned() {
		keys, _, err := s.Source.Partitions(ctx, t, s.wanted.Keep)
		return keys, err
	}
	const widening = 8
	for width := int(s.wanted.First); ; width *= widening {
		b := &beam{scan: s, table: t, width: width}
		keys, _, err := s.Source.Partitions(ctx, t, b.keep)
		if err != nil {
			return nil, err
		}
		enough, err := b.hasFirst(ctx, keys)
		if enough {
			return keys, nil
		}
		keys.Release()
		if err != nil {
			return nil, err
		}
	}
}

// beam is a beam search for the first partitions: it enters only the best folders of each level. It can find too few,
// because folders can be empty, or have no partition that passes the filters.
type beam struct {
	*scan
	table  *catalog.Table
	width  int
	cutoff string // the best rank among the folders that were left out; "": none was
}

// keep implements catalog.Pruner.
func (b *beam) keep(ctx context.Context, keys arrow.Record) ([]bool, error) {
	ranks, err := b.ranks(ctx, keys)
	if err != nil {
		return nil, err
	}
	ordered := slices.Sorted(maps.Values(ranks))
	keep := make([]bool, keys.NumRows())
	for row, rank := range ranks {
		keep[row] = len(ordered) <= b.width || rank <= ordered[b.width-1]
		if !keep[row] && (b.cutoff == "" || rank < b.cutoff) {
			b.cutoff = rank
		}
	}
	return keep, nil
}

// hasFirst reports whether no folder that was left out can have one of the wanted partitions.
func (b *beam) hasFirst(ctx context.Context, found arrow.Record) (bool, error) {
	if b.cutoff == "" {
		return true, nil
	}
	ranks, err := b.ranks(ctx, found)
	maps.DeleteFunc(ranks, func(_ int, rank string) bool { return rank >= b.cutoff })
	return int64(len(ranks)) >= b.wanted.First, err
}

// ranks returns a sort key for each row of keys that passes the filters. It ends before the first unknown value, so
// the rank of a folder is a prefix of the ranks of its partitions.
func (b *beam) ranks(ctx context.Context, keys arrow.Record) (map[int]string, error) {
	passes, err := b.wanted.Keep(ctx, keys)
	if err != nil {
		return nil, err
	}
	typed, err := b.typedKeys(ctx, b.table, keys, warning.Discard)
	if err != nil {
		return nil, err
	}
	defer typed.Release()
	ranks := map[int]string{}
	for row, ok := range passes {
		if ok {
			ranks[row] = string(b.rank(keys, typed, row))
		}
	}
	return ranks, nil
}

func (b *beam) rank(keys, typed arrow.Record, row int) (rank []byte) {
	isKnown := func(c int) bool { return c < int(typed.NumCols()) && typed.Column(c).DataType().ID() != arrow.NULL }
	for _, o := range b.wanted.Order {
		if !isKnown(o.Column) {
			return rank
		}
		rank = vec.AppendSortKey(rank, typed.Column(o.Column), row, o.Descending, o.NullsFirst)
	}
	for c := 0; isKnown(c); c++ { // ties keep the order of a whole listing
		name := datatype.DefaultPartition
		if texts := keys.Column(c).(*array.String); texts.IsValid(row) {
			name = texts.Value(row)
		}
		rank = append(append(rank, name...), 0)
	}
	return rank
}
