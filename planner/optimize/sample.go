package optimize

import (
	"context"
	"math"
	"slices"
	"sync"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/hashtable"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file draws estimates from samples of text. A sample is the start of a file, and files are often sorted, so it
// says nothing about the range of a column. Only what recurs in its first and its last third is taken to be typical.

// measureJoined precedes the first estimate of a plan, so that all its samples take one round trip.
func measureJoined(ctx context.Context, env *Env, plan logical.Node) {
	joined, joins := &logical.Union{}, 0
	logical.Walk(plan, func(n logical.Node) bool {
		_, isJoin := n.(*logical.Join)
		if isJoin {
			joined.In = append(joined.In, n)
		}
		return !isJoin
	})
	logical.Walk(joined, func(n logical.Node) bool {
		if _, isJoin := n.(*logical.Join); isJoin {
			joins++
		}
		return true
	})
	if env.Files != nil && joins > 0 {
		env.Files.Measure(ctx, Partitions(joined), joins)
	}
}

// corrected returns the guess, unless a sample shows it to be far off. The start of a file is too rough for more, and
// close calls between two plans would flip by chance.
func corrected(guess, sampled float64) float64 {
	const farOff = 4
	if sampled > guess*farOff || sampled < guess/farOff {
		return sampled
	}
	return guess
}

// sample is a column or an expression in the sampled rows of a scan.
type sample struct {
	scan     *Statistics
	values   func() arrow.Array // computes them on first use; the result may be nil
	distinct func() float64     // likewise; see distinctIn
}

func (stats *Statistics) newSample(compute func() arrow.Array) *sample {
	values := sync.OnceValue(compute)
	return &sample{stats, values, sync.OnceValue(func() float64 { return distinctIn(values(), float64(stats.Rows)) })}
}

// sampleOf returns the sample of the column c of n, whose statistics are stats.
func (stats *Statistics) sampleOf(n *logical.Scan, c logical.ScanColumn) *sample {
	if stats.columns == nil {
		stats.columns, stats.results = map[uint32]*sample{}, map[expr.Expr]*sample{}
	}
	return remembered(stats.columns, c.Field.ID, func(uint32) *sample {
		column := stats.newSample(func() arrow.Array { return stats.Sample(c) })
		if c.Source == logical.PartitionKey && n.Pruned != nil {
			keys := map[catalog.Value]bool{}
			for _, p := range n.Pruned.Partitions {
				keys[p.Values[c.Index]] = true
			}
			column.distinct = func() float64 { return float64(len(keys)) }
		}
		return column
	})
}

// evaluate returns the sample of e, or nil unless all its columns come from one sampled scan below n.
func (s *estimator) evaluate(n logical.Node, e expr.Expr) *sample {
	ids := expr.Columns(e)
	if len(ids) == 0 || expr.IsVolatile(e) {
		return nil
	}
	inputs := make([]*sample, len(ids))
	expr.Walk(e, func(e expr.Expr) bool {
		if col, ok := e.(*expr.Column); ok {
			i, _ := slices.BinarySearch(ids, col.ID)
			inputs[i] = s.origin(n, col).sample
		}
		return true
	})
	if slices.ContainsFunc(inputs, func(in *sample) bool { return in == nil || in.scan != inputs[0].scan }) {
		return nil
	}
	stats := inputs[0].scan
	return remembered(stats.results, e, func(e expr.Expr) *sample {
		return stats.newSample(func() arrow.Array { return s.computeOver(e, ids, inputs) })
	})
}

// computeOver computes e from the samples of the columns ids. It returns nil if that fails, which the query itself may
// not do, because other conditions come first.
func (s *estimator) computeOver(e expr.Expr, ids []uint32, inputs []*sample) arrow.Array {
	fields, columns := make([]arrow.Field, len(ids)), make([]arrow.Array, len(ids))
	for i, in := range inputs {
		if columns[i] = in.values(); columns[i] == nil {
			return nil
		}
		fields[i].Type = columns[i].DataType()
	}
	placed := expr.Rewrite(e, func(e expr.Expr) expr.Expr {
		if col, ok := e.(*expr.Column); ok {
			return &expr.Column{ID: col.ID, Index: slices.Index(ids, col.ID), Name: col.Name, T: col.T}
		}
		return e
	})
	const mostBytes = 4 << 20
	quota := vec.NewQuota(memory.DefaultAllocator, 0, mostBytes)
	c := &funcs.Ctx{Context: s.ctx, Mem: quota, Quota: quota, Session: s.env.Session, Warn: warning.Discard}
	values, err := expr.EvalArray(c, placed, array.NewRecord(arrow.NewSchema(fields, nil), columns, -1))
	if err != nil {
		return nil
	}
	return values
}

// sampledShare returns the share of the sampled rows below n that meet conds. It leaves out, and returns, the
// conditions about which the sample is silent.
func (s *estimator) sampledShare(n logical.Node, conds []expr.Expr) (share float64, unseen []expr.Expr) {
	var first *sample
	var kept []int
	for _, c := range expr.Conjuncts(conds...) {
		result := s.evaluate(n, c)
		matches, rows := result.matches()
		recurs := len(matches) > 0 && matches[0] < rows/3 && matches[len(matches)-1] >= rows-rows/3
		switch {
		case !recurs, first != nil && first.scan != result.scan, s.boundsSorted(n, c, matches):
			unseen = append(unseen, c)
		case first == nil:
			first, kept = result, matches
		default:
			kept = slices.DeleteFunc(kept, func(row int) bool {
				_, found := slices.BinarySearch(matches, row)
				return !found
			})
		}
	}
	if first == nil {
		return 1, unseen
	}
	return max(float64(len(kept)), 0.5) / float64(first.values().Len()), unseen
}

// matches returns the rows in which a condition is true, and the number of all rows, which is 0 without a sample.
func (c *sample) matches() (rows []int, all int) {
	if c == nil {
		return nil, 0
	}
	truth, ok := c.values().(*array.Boolean)
	if !ok {
		return nil, 0
	}
	for i := range truth.Len() {
		if truth.IsValid(i) && truth.Value(i) {
			rows = append(rows, i)
		}
	}
	return rows, truth.Len()
}

// boundsSorted reports whether cond looks like a bound on a time or an ID, which later rows may exceed: it compares a
// value that keeps changing, and its matches have no gaps.
func (s *estimator) boundsSorted(n logical.Node, cond expr.Expr, matches []int) bool {
	call, ok := cond.(*expr.Call)
	if !ok || !isBound(call) || matches[len(matches)-1]-matches[0] >= len(matches) {
		return false
	}
	value, seen := s.origin(n, call.Args[0]).sample, float64(len(matches))
	return value != nil && value.distinct() > max(seen, 2*float64(value.scan.Rows)/seen)
}

// unlessRare returns the guessed selectivity of cond, but at most that of an equality if hardly a sampled row meets it.
func (s *estimator) unlessRare(n logical.Node, cond expr.Expr, guess float64) float64 {
	if matches, rows := s.evaluate(n, cond).matches(); float64(len(matches)+1) < equalSelectivity*float64(rows) {
		return min(guess, equalSelectivity)
	}
	return guess
}

// sampledValues returns the number of values of a join key according to the samples of its sides. It is infinite
// if they have nothing to add to keyValues.
func sampledValues(a, b origin) float64 {
	if a.rows > b.rows {
		a, b = b, a
	}
	if (a.sample == nil && b.sample == nil) || a.distinct() >= a.rows { // a unique key needs no second sample
		return math.Inf(1)
	}
	return max(a.distinct(), b.distinct())
}

func (o origin) distinct() float64 {
	if o.sample == nil {
		return o.values
	}
	return o.sample.distinct()
}

// distinctIn estimates the number of values in a column with the given number of rows. It is the inverse of the chance
// that two rows are equal, so a frequent value lowers it as much as it enlarges a join.
func distinctIn(values arrow.Array, rows float64) float64 {
	if values == nil || arrow.IsNested(values.DataType().ID()) {
		return rows
	}
	n, third := values.Len(), values.Len()/3
	hashes := new(hashtable.Keys).Hash([]arrow.Array{values}, n)
	early, pairs, runs := make(map[uint64]int, third), 0, 0
	for i, hash := range hashes {
		if i == 0 || hash != hashes[i-1] || vec.IsNull(values, i) {
			runs++
		}
		if i < third && !vec.IsNull(values, i) {
			early[hash]++
		} else if i >= n-third {
			pairs += early[hash]
		}
	}
	const byChance = 2
	if pairs > byChance && runs > byChance {
		return float64(third*third) / float64(pairs)
	}
	return rows * float64(runs) / float64(n) // each value is taken to have one run
}
