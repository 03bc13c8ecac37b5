package systables

import (
	"cmp"
	"context"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/statement/pathtables"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/op/supplied"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/budget"
)

// opener finds what the rows of a scan are made from, while the statement is planned. Its batches have the columns of
// the scan, and may have rows that the filters reject.
type opener func(s *scan, ctx context.Context) (supplied.Batches, error)

// scan is one use of a system table in an optimized plan.
type scan struct {
	Reader
	snap   *catalog.Snapshot
	who    *privileges.Set // nil without authentication
	node   *logical.Scan
	wanted logical.Demand
}

// scanOf returns a scan of t whose rows come from open.
func (r Reader) scanOf(env *bind.Env, t catalog.Table, open opener) *logical.Scan {
	t.Handler = supplied.Handler
	out := logical.ScanOf(&t)
	out.Source = func(ctx context.Context, node *logical.Scan, wanted logical.Demand) (logical.Node, error) {
		s := &scan{Reader: r, snap: env.Snapshot, who: env.Rights, node: node, wanted: wanted}
		rows, err := open(s, ctx)
		if err != nil {
			return nil, err
		}
		if wanted.WithFiles {
			if inlined, err := s.inlined(ctx, rows); inlined != nil || err != nil {
				return inlined, err
			}
		}
		return s.over(rows), nil
	}
	return out
}

// over returns the scan of a table with only the columns of rows.
func (s *scan) over(rows supplied.Batches) *logical.Scan {
	t := logical.TableOf(s.node, s.node.Table.Name)
	t.Database = s.node.Table.Database
	out := *s.node
	out.Table, out.Source, out.Columns = s.Host.Supply(*t, rows), nil, slices.Clone(out.Columns)
	for i := range out.Columns {
		out.Columns[i].Index = i
	}
	return &out
}

// maxInlined is the number of values up to which rows can be part of a plan.
const maxInlined = 50_000

// inlined returns rows as constants, or nil if they are too many. With constants, the files of the plan can be read by
// other nodes, and its result can be cached.
func (s *scan) inlined(ctx context.Context, rows supplied.Batches) (logical.Node, error) {
	const budgetPerValue, bytesPerValue = 8 << 10, 100
	limit := budget.Lower(maxInlined, budget.FromContext(ctx).Limit()/budgetPerValue)
	var count, size int64
	fits := func() bool { return count <= limit && size <= limit*bytesPerValue }
	values := &logical.Values{Out: s.node.Fields()}
	err := rows(ctx, func(rec arrow.Record) bool {
		count += rec.NumRows() * max(1, rec.NumCols())
		size += vec.Size(rec)
		for i := 0; fits() && i < int(rec.NumRows()); i++ {
			values.Rows = append(values.Rows, literalsOf(rec, i))
		}
		return fits()
	})
	if err != nil || !fits() {
		return nil, err
	}
	if err := pathtables.Reserve(ctx, int(count), size); err != nil {
		return nil, err
	}
	if len(s.node.Filters) == 0 {
		return values, nil
	}
	return &logical.Filter{Input: values, Conds: s.node.Filters}, nil
}

func literalsOf(rec arrow.Record, row int) (out []expr.Expr) {
	for _, c := range rec.Columns() {
		out = append(out, &expr.Literal{Value: vec.Take(memory.DefaultAllocator, c, []int32{int32(row)})})
	}
	return out
}

// reads reports whether the plan uses a column.
func (s *scan) reads(column string) bool {
	return slices.ContainsFunc(s.node.Columns, func(c logical.ScanColumn) bool {
		return s.node.Table.Columns[c.Index].Name == column
	})
}

// streamed returns batches with the rows that add makes of each item. They are computed as they are read.
func streamed[T any](s *scan, items []T, add func(*batcher, T)) supplied.Batches {
	return func(_ context.Context, yield func(arrow.Record) bool) error {
		out := newBatcher(s.node.Columns, yield)
		for i := 0; i < len(items) && !out.stopped; i++ {
			add(out, items[i])
		}
		out.flush()
		return nil
	}
}

// atOnce returns an opener for a table whose rows come from state that changes. They are charged to the statement.
func atOnce(fill func(s *scan, ctx context.Context, out *batcher) error) opener {
	return func(s *scan, ctx context.Context) (supplied.Batches, error) {
		var all []arrow.Record
		var tooLarge error
		out := newBatcher(s.node.Columns, func(rec arrow.Record) bool {
			rec.Retain()
			all = append(all, rec)
			tooLarge = budget.FromContext(ctx).Take(vec.Size(rec))
			return tooLarge == nil
		})
		err := fill(s, ctx, out)
		out.flush()
		return batchesOf(all), cmp.Or(err, tooLarge)
	}
}

// small is like atOnce, for rows that are at hand.
func small(fill func(*scan, *batcher)) opener {
	return atOnce(func(s *scan, _ context.Context, out *batcher) error {
		fill(s, out)
		return nil
	})
}

func noRows(*scan, context.Context) (supplied.Batches, error) { return batchesOf(nil), nil }

func batchesOf(all []arrow.Record) supplied.Batches {
	return func(_ context.Context, yield func(arrow.Record) bool) error {
		slices.Values(all)(yield)
		return nil
	}
}
