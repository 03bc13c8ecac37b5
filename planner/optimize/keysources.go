package optimize

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/logical"
)

// This file is the part of deriveKeys that traces the other side of a link to a node whose rows planning can get.

// lead is a way to the values that the other side of a link can have.
type lead struct {
	*link
	source logical.Node // has those values, and perhaps more
	over   []expr.Expr  // conditions of the link, over the columns of its target and of source
	chosen []expr.Expr  // conditions on the partitions of source that hold for this use of it, if it is a shared scan
	way    way
	bytes  int64 // of the small tables in source
}

// way says how the rows of a source are found. The ways are tried in this order.
type way int

const (
	readSmall  way = iota // it reads only small tables
	listChosen            // like listPruned for one use of a shared scan, which readLarge would read in full
	readLarge             // it reduces large ones to few rows, so that the work is not lost
	listPruned            // it is a scan with a condition on its partitions, whose values may suffice
	listWhole             // likewise, without a condition
)

func (w way) lists() bool { return w != readSmall && w != readLarge }

type leadKey struct {
	link   linkKey
	source nodeKey
	lists  bool
}

func (l *lead) key() leadKey { return leadKey{l.link.key(), keyOf(l.source), l.way.lists()} }

// leads returns the open leads for conds, which read n and the target of l. The rows of n that reach the join satisfy
// chosen. It stops at the first small node that removes rows, since those below it imply less.
func (d *deriver) leads(l *link, n logical.Node, conds, chosen []expr.Expr) (open []*lead) {
	if f, ok := n.(*logical.Filter); ok {
		chosen = slices.Concat(chosen, f.Conds)
	}
	below, chosenBelow := traceAll(n, conds), traceAll(n, chosen)
	if endsHere := len(slices.Concat(below...)) < len(conds); endsHere || removesRows(n) {
		if found := d.leadAt(l, n, conds, chosen); found != nil {
			if !d.followed[found.key()] {
				open = append(open, found)
			}
			if found.way == readSmall {
				return open
			}
		}
	}
	for i, input := range n.Inputs() {
		if below[i] != nil {
			open = append(open, d.leads(l, input, below[i], chosenBelow[i])...)
		}
	}
	return open
}

// leadAt returns the lead whose source is n, or nil.
func (d *deriver) leadAt(l *link, n logical.Node, conds, chosen []expr.Expr) *lead {
	found := &lead{link: l, source: n, over: conds}
	e := d.extentOf(n)
	s, isScan := n.(*logical.Scan)
	for _, cond := range chosen {
		if isScan && (&keyFilter{scan: s}).takes(cond) {
			found.chosen = append(found.chosen, cond)
		}
	}
	groups, isAggregate := n.(*logical.Aggregate)
	hasAllDays := isAggregate && len(groups.Keys) > 0 && len(groups.Calls) > 0 // a summary; its partitions say as much
	savesMuch := l.skips == skipsPartitions || l.looksUp()
	switch {
	case e != nil && e.large == nil && (savesMuch || e.bytes <= mostGuessed):
		found.bytes = e.bytes
	case !savesMuch || d.served[l.key()]:
		return nil
	case e != nil && !hasAllDays:
		found.way = readLarge
	case isScan && l.looksUp() && !d.failed[keyOf(s)] && d.isSearch(s):
		found.way = readLarge
	case found.chosen != nil:
		found.way = listChosen
	case isScan && hasPartitionFilter(s):
		found.way = listPruned
	case isScan && s.Table.IsPartitioned():
		found.way = listWhole
	default:
		return nil
	}
	return found
}

func removesRows(n logical.Node) bool {
	switch n := n.(type) {
	case *logical.Filter, *logical.Aggregate:
		return true
	case *logical.Join:
		keepsRows := []logical.JoinKind{logical.Left, logical.Right, logical.Full, logical.Mark}
		return len(n.On) > 0 && !slices.Contains(keepsRows, n.Kind)
	}
	return false
}

// traceAll returns the results of traceDown by input.
func traceAll(n logical.Node, conds []expr.Expr) [][]expr.Expr {
	below := make([][]expr.Expr, len(n.Inputs()))
	for _, cond := range conds {
		if input, moved := traceDown(n, cond); moved != nil {
			below[input] = append(below[input], moved)
		}
	}
	return below
}

// traceDown rewrites cond over one input of n, so that if it holds for a row of n, it holds for some row of that input.
// It returns nil if it cannot, or if that input has rows that are hidden from the user.
func traceDown(n logical.Node, cond expr.Expr) (input int, moved expr.Expr) {
	own := logical.Output(n)
	ids := slices.DeleteFunc(expr.Columns(cond), func(id uint32) bool { return !own.Has(id) })
	allIn := func(s logical.Schema) bool {
		return len(ids) > 0 && !slices.ContainsFunc(ids, func(id uint32) bool { return !s.Has(id) })
	}
	through := func(out []logical.Field, values []expr.Expr) (int, expr.Expr) {
		moved, ok := inline(cond, out, values)
		if !ok || !allIn(logical.SchemaOf(out)) || expr.IsVolatile(moved) {
			return 0, nil
		}
		return 0, moved
	}
	switch n := n.(type) {
	case *logical.Project:
		if !n.Barrier {
			return through(n.Out, n.Exprs)
		}
	case *logical.Aggregate:
		if n.Always == nil {
			return through(n.Out, n.Keys)
		}
	case *logical.Shared:
		return through(n.Out, logical.Columns(n.Input.Fields()))
	case *logical.Filter, *logical.Sort, *logical.Window, *logical.Generate:
		if allIn(logical.Output(n.Inputs()[0])) {
			return 0, cond
		}
	case *logical.Join:
		for side, padding := range []logical.JoinKind{logical.Right, logical.Left} {
			columns := logical.Output(n.Inputs()[side])
			isPadded := n.Kind == padding || n.Kind == logical.Full
			if allIn(columns) && (!isPadded || slices.ContainsFunc(neededBy([]expr.Expr{cond}), columns.Covers)) {
				return side, cond
			}
		}
	}
	return 0, nil
}

// extent describes a node that is likely to have few rows.
type extent struct {
	bytes int64        // of the small tables that it reads
	large logical.Node // the first node in it that reduces large tables to few rows, or nil
}

// A table is small up to smallBytes, or smallFilteredBytes if a condition chooses among its rows. If it has too many rows
// after all, reading ends there, so these bound the work that is lost.
const (
	smallBytes         = 1 << 20
	smallFilteredBytes = 16 << 20
)

// extentOf returns nil if n may have many rows.
func (d *deriver) extentOf(n logical.Node) *extent {
	return remembered(d.extents, n, func(n logical.Node) *extent {
		if isEvaluated(n) {
			return &extent{}
		}
		if s, ok := n.(*logical.Scan); ok {
			return d.extentOfScan(s)
		}
		if d.failed[keyOf(n)] {
			return nil
		}
		sum := &extent{}
		for _, input := range n.Inputs() {
			e := d.extentOf(input)
			if (e == nil || e.large != nil) && hasFewRows(n) {
				return &extent{large: n}
			} else if e == nil {
				return nil
			}
			sum.bytes += e.bytes
			sum.large = cmp.Or(sum.large, e.large)
		}
		return sum
	})
}

func (d *deriver) extentOfScan(s *logical.Scan) *extent {
	isList := s.Source != nil || (s.Table.Handler != "" && d.env.IsSheet != nil && d.env.IsSheet(s))
	files, most := d.peeked[s.ID], d.limits.tableBytes
	if s.Table.IsPartitioned() {
		most = smallBytes
	} else if len(s.Filters) > 0 {
		most = smallFilteredBytes
	}
	if isSmall := isList || (files.Complete && files.Bytes <= most); !isSmall || d.failed[keyOf(s)] {
		return nil
	}
	return &extent{bytes: files.Bytes}
}

// peekAll looks at the first files of the tables without partitions, all at once to save round trips. The files of the
// others are not known until partitionValues has listed them.
func (d *deriver) peekAll(ctx context.Context, scans []*logical.Scan) {
	found := make([]Peek, len(scans))
	var listings sync.WaitGroup
	for i, s := range scans {
		if !hasPartitions(s) {
			listings.Go(func() { found[i] = d.env.peek(ctx, s) })
		}
	}
	listings.Wait()
	for i, s := range scans {
		d.peeked[s.ID] = found[i]
	}
}

// hasFewRows reports whether n has few rows however many it reads: a stated number, or about one for each day.
func hasFewRows(n logical.Node) bool {
	switch n := n.(type) {
	case *logical.Limit:
		return 0 <= n.Count && n.Count <= fewKeys
	case *logical.Aggregate:
		isDay := func(key expr.Expr) bool { return key.Type().ID() == arrow.DATE32 || comesFromPartitions(n.Input, key) }
		return (len(n.Keys) <= 1 || len(n.Calls) == 0) && allOf(n.Keys, isDay)
	case *logical.EnforceSingleRow:
		return true
	}
	return false
}

// comesFromPartitions reports whether e, an expression over n, is computed from the partition columns of a scan.
func comesFromPartitions(n logical.Node, e expr.Expr) bool {
	if s, ok := n.(*logical.Scan); ok {
		return (&keyFilter{scan: s}).takes(e)
	}
	input, moved := traceDown(n, e)
	return moved != nil && comesFromPartitions(n.Inputs()[input], moved)
}

// firstPart returns the node of source to evaluate first. That is a shared subtree, so that it runs once for all its
// uses, or the node that reads large tables, whose work would be lost if source had too many rows.
func (d *deriver) firstPart(source logical.Node) logical.Node {
	var shared logical.Node
	logical.Walk(source, func(n logical.Node) bool {
		if s, ok := n.(*logical.Shared); ok && shared == nil && !isEvaluated(s.Input) && d.extentOf(s.Input) != nil {
			shared = s.Input
		}
		return shared == nil
	})
	if shared != nil {
		return d.firstPart(shared)
	}
	return cmp.Or(d.largePart(source), source)
}

// largePart returns the node in the source of a lead that reads large tables, or nil. Only a search has no extent.
func (d *deriver) largePart(source logical.Node) logical.Node {
	if e := d.extentOf(source); e != nil {
		return e.large
	}
	return source
}
