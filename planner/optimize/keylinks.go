package optimize

import (
	"context"
	"maps"
	"slices"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/prune/bounds"
	"github.com/winnowdb/winnow/planner/effort"
	"github.com/winnowdb/winnow/planner/logical"
)

// This file is the part of deriveKeys that finds what the conditions of joins could skip if one side were known.

// link holds conditions of a join by which one of its sides, the target, may be filtered.
type link struct {
	join  *logical.Join
	side  int // of the target
	conds []expr.Expr
	*reach
}

func (l *link) target() logical.Node { return l.join.Inputs()[l.side] }
func (l *link) other() logical.Node  { return l.join.Inputs()[1-l.side] }

// filteredBy returns the join with a filter on the target.
func (l *link) filteredBy(conds []expr.Expr) *logical.Join {
	inputs := slices.Clone(l.join.Inputs())
	inputs[l.side] = filtered(inputs[l.side], conds)
	return l.join.With(inputs...).(*logical.Join)
}

type linkKey struct {
	conds uint64
	side  int
}

func (l *link) key() linkKey { return linkKey{expr.Hash(l.conds...), l.side} }

// reach says what a condition achieves once it is pushed down.
type reach struct {
	skips    skipping
	scans    set  // in which it achieves that
	unpruned bool // it prunes a scan that has no condition on its partitions yet
}

type skipping int

const (
	skipsRows skipping = iota
	skipsFiles
	skipsByIndex // it skips files even if it has thousands of keys
	skipsPartitions
)

// linksOf returns a link for each condition of n, if that is a join, and each side that can lose its unmatched rows.
func linksOf(n logical.Node) (links []*link) {
	j, ok := n.(*logical.Join)
	if !ok {
		return nil
	}
	left, right := mayFilter(j.Kind)
	lefts, rights := logical.Output(j.Left), logical.Output(j.Right)
	for _, cond := range j.On {
		readsOneSide := lefts.Covers(cond) || rights.Covers(cond)
		if readsOneSide || expr.IsVolatile(cond) || operatorOf(cond) == "<>" {
			continue
		}
		for side, isTarget := range []bool{left, right || j.Exists} {
			if isTarget {
				links = append(links, &link{join: j, side: side, conds: []expr.Expr{cond}})
			}
		}
	}
	return links
}

// links returns the links of the plan that reach a scan, those of inner joins first. Conditions with the same reach
// form one link, so that the two ends of a period stay together.
func (d *deriver) links() (all []*link) {
	logical.Walk(d.plan, func(n logical.Node) bool {
		for _, l := range linksOf(n) {
			if l.reach = d.reaches[l.key()]; l.reach == nil {
				continue
			}
			i := slices.IndexFunc(all, func(o *link) bool {
				return o.join == l.join && o.side == l.side && o.skips == l.skips && maps.Equal(o.scans, l.scans)
			})
			if i < 0 {
				all = append(all, l)
			} else {
				all[i].conds = append(all[i].conds, l.conds...)
			}
		}
		return true
	})
	slices.Reverse(all)
	return all
}

// mostLinks is the number of links above which a plan is left alone, since each may reach every scan.
const mostLinks = 256

// findReaches sets d.reaches, unless no file of the plan can be skipped. It pushes down a marked copy of each condition,
// with NULL for the values of the other side, and looks where the marks arrive.
func (d *deriver) findReaches(ctx context.Context) error {
	count := 0
	logical.Walk(d.plan, func(n logical.Node) bool {
		count += len(linksOf(n))
		return count <= mostLinks
	})
	if count == 0 || count > mostLinks || !d.maySkip(ctx) {
		return nil
	}
	marked, marks, err := markLinks(d.plan)
	if err != nil {
		return err
	}
	trial := &Env{Session: d.env.Session, Meter: effort.New(ctx, nil), pushesFurther: d.env.pushesFurther}
	if marked, err = applyAll(ctx, trial, marked, pushAllDown, inferPredicates, pushAllDown); err != nil {
		return unlessRefusal(err)
	}
	d.reaches = map[linkKey]*reach{}
	isPruned := set{}
	for _, s := range Partitions(d.plan) {
		isPruned[s.ID] = hasPartitionFilter(s)
	}
	for _, s := range Partitions(marked) {
		for _, filter := range s.Filters {
			parts := expr.Children(filter)
			if len(parts) != 2 || marks[parts[1]] == nil {
				continue
			}
			if !hasScan(marks[parts[1]].target(), s.ID) { // inference has brought it back to the other side
				continue
			}
			key, skips := marks[parts[1]].key(), d.skippingBy(s, parts[0])
			if r := d.reaches[key]; r == nil || r.skips < skips {
				d.reaches[key] = &reach{skips: skips, scans: set{}}
			}
			if r := d.reaches[key]; r.skips == skips {
				r.scans[s.ID] = true
				r.unpruned = r.unpruned || (skips == skipsPartitions && !isPruned[s.ID])
			}
		}
	}
	return nil
}

// maySkip reports whether some condition could skip files of the plan. If so, it has set d.peeked.
func (d *deriver) maySkip(ctx context.Context) bool {
	scans := Partitions(d.plan)
	partitioned := slices.ContainsFunc(scans, hasPartitions)
	if len(scans) > mostLinks || (!partitioned && !slices.ContainsFunc(scans, d.keepsStatistics)) {
		return false
	}
	d.peekAll(ctx, scans)
	return partitioned || slices.ContainsFunc(scans, d.skipsByStatistics)
}

// markLinks filters the target of each link in plan by "condition = mark". The marks differ, so that no rule takes one
// such filter for a copy of another.
func markLinks(plan logical.Node) (logical.Node, map[expr.Expr]*link, error) {
	marks := map[expr.Expr]*link{}
	plan, err := rewrite(plan, func(n logical.Node) (logical.Node, error) {
		var b expr.Builder
		for _, l := range linksOf(n) {
			cond := mapParts(l.conds[0], logical.Output(l.other()), func(e expr.Expr) expr.Expr { return expr.Null(e.Type()) })
			mark := b.Call("isnull", expr.BigInt(int64(len(marks))))
			if cond = b.Call("=", cond, mark); b.Err != nil {
				return nil, b.Err
			}
			marks[mark] = l
			l.join = n.(*logical.Join)
			n = l.filteredBy([]expr.Expr{expr.Tentative(expr.Unchecked(cond))})
		}
		return n, nil
	})
	return plan, marks, err
}

// pushAllDown is pushDown as if the conditions of one use of a shared subtree held for all. The other uses may be
// evaluated, or get filters of their own.
func pushAllDown(_ context.Context, env *Env, n logical.Node) (logical.Node, error) {
	return pushDownWith(env, n, expr.Conjuncts)
}

// skippingBy returns what cond, a filter of s, can skip.
func (d *deriver) skippingBy(s *logical.Scan, cond expr.Expr) skipping {
	if s.Pruned != nil || s.Table.Handler != "" {
		return skipsRows
	}
	listed := set{} // the columns whose values are known without opening a file
	for _, c := range s.Columns {
		listed[c.Field.ID] = c.Source == logical.PartitionKey || c.Source == logical.FileName || isPartitionSource(s, c)
	}
	columns := expr.Columns(cond)
	inFiles := slices.DeleteFunc(slices.Clone(columns), func(id uint32) bool { return listed[id] })
	switch {
	case areFixed(s, columns): // as when a calendar only adds names to one day
		return skipsRows
	case len(inFiles) == 0:
		return skipsPartitions
	case d.hasIndex(s) && suitsIndex(cond):
		return skipsByIndex
	case len(inFiles) < len(columns), statisticsFor(cond) != 0 && d.skipsByStatistics(s):
		return skipsFiles
	}
	return skipsRows
}

// areFixed reports whether the filters of s allow only one value for each of the columns.
func areFixed(s *logical.Scan, columns []uint32) bool {
	fixed := set{}
	for _, cond := range s.Filters {
		if args := expr.Children(cond); operatorOf(cond) == "=" && isLiteral(args[1]) && expr.Children(args[0]) == nil {
			fixed.add(args[0])
		}
	}
	return len(columns) > 0 && !slices.ContainsFunc(columns, func(id uint32) bool { return !fixed[id] })
}

// statisticsFor returns the kinds of statistics of columns, or of fields of structs, that can decide cond.
func statisticsFor(cond expr.Expr) (kinds bounds.Need) {
	cond = expr.Rewrite(cond, func(e expr.Expr) expr.Expr {
		if call, ok := e.(*expr.Call); ok {
			if _, isField := fieldName(call); isField {
				return &expr.Column{T: call.T}
			}
		}
		return e
	})
	bounds.Needs(cond, func(_ *expr.Column, need bounds.Need) { kinds |= need })
	return kinds
}

// severalFiles is the number of files from which skipping some is worth a filter on each row of the others.
const severalFiles = 8

func (d *deriver) skipsByStatistics(s *logical.Scan) bool {
	return d.keepsStatistics(s) && (hasPartitions(s) || d.peeked[s.ID].Files >= severalFiles)
}

func (d *deriver) keepsStatistics(s *logical.Scan) bool {
	return d.env.Files != nil && s.Table.Handler == "" && d.env.Files.KeepsStatistics(s.Table)
}

func hasPartitions(s *logical.Scan) bool {
	return s.Table.IsPartitioned() || (s.Table.Version != nil && len(s.Table.Version.PartitionedBy()) > 0)
}

func hasPartitionFilter(s *logical.Scan) bool {
	return slices.ContainsFunc(s.Filters, (&keyFilter{scan: s}).takes)
}
