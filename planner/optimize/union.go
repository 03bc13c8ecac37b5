package optimize

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/planner/logical"
)

const (
	// smallScanBytes is the size of remote files up to which it does no harm to store all their rows for the branches.
	smallScanBytes = 32 << 20
	// leastLocalBranches is the number of scans of local files from which sharing saves time. A scan of its own rejects
	// most rows before it has decoded their other columns.
	leastLocalBranches = 8
)

// shareUnionScans lets the branches of a union that read the same files share one scan, which tests the OR of their
// conditions. It follows the pruning of partitions and columns, so each branch has had its own checks and warnings.
// It also follows mergePatterns, because the word filters in the cache look up only short lists.
func shareUnionScans(ctx context.Context, env *Env, n logical.Node) (logical.Node, error) {
	f := &branchFinder{env: env, seen: set{}}
	f.walk(n, unionBranch{})
	uses := map[logical.Node]logical.Node{}
	for _, sameFiles := range groupBy(f.branches, f.filesKey) {
		for _, group := range worthSharing(ctx, env, sameFiles) {
			shareScan(env, group, uses)
		}
	}
	if len(uses) == 0 {
		return n, nil
	}
	return rewrite(n, func(n logical.Node) (logical.Node, error) {
		if use := uses[n]; use != nil {
			return use, nil
		}
		return n, nil
	})
}

// unionBranch is a scan below a union.
type unionBranch struct {
	union      *logical.Union // the outermost union in which the scan may be shared, or nil
	stopsEarly bool           // a LIMIT or a join can end the scan or skip its files while it runs
	aggregated bool           // an aggregate lies between the union and the scan
	extremes   bool           // the aggregate nearest to the scan has only min and max of one value

	scan *logical.Scan
	// fileConds are the filters on partitions, paths and times, which choose the files. rowConds are the other filters.
	fileConds, rowConds []expr.Expr
}

// branchFinder collects the branches of a plan that may share a scan.
type branchFinder struct {
	env      *Env
	seen     set // the IDs of shared subtrees
	branches []unionBranch
	// columns and conds number the file conditions of all branches, so that equal ones have equal numbers.
	columns scanColumns
	conds   expr.Set
}

// walk visits n. b describes the path to n.
func (f *branchFinder) walk(n logical.Node, b unionBranch) {
	passes := true // whether the scans below n may be shared with those of other branches
	switch n := n.(type) {
	case *logical.Scan:
		if b.union != nil && !b.stopsEarly {
			f.add(n, b)
		}
	case *logical.Union:
		if b.union == nil {
			b.union, b.aggregated = n, false
		}
	case *logical.Project:
		passes = !n.Barrier
	case *logical.Filter, *logical.Generate, *logical.GroupingSets, *logical.SetOp:
	case *logical.Sort:
		b.stopsEarly = false
	case *logical.Aggregate:
		needsOrder := slices.ContainsFunc(n.Calls, func(c logical.AggCall) bool { return !c.Traits().IgnoresOrder })
		_, extremes := wantsOf(n)
		passes, b.extremes = !needsOrder, extremes != nil
		b.aggregated, b.stopsEarly = true, b.stopsEarly && len(n.Calls) == 0
	case *logical.Join:
		b.stopsEarly = b.stopsEarly || len(n.Reduces) > 0 || n.Kind == logical.KeyFilter
	case *logical.Limit:
		passes, b.stopsEarly = false, true
	case *logical.Shared:
		if f.seen[n.ID] {
			return
		}
		f.seen[n.ID], b = true, unionBranch{}
	default:
		passes = false
	}
	if b.union != nil && (!passes || volatileIn(n)) {
		b.union = nil
	}
	for _, in := range n.Inputs() {
		f.walk(in, b)
	}
}

// add records the branch of s, unless s reads only a part of its files or statistics can supply its result.
func (f *branchFinder) add(s *logical.Scan, b unionBranch) {
	p := s.Pruned
	if p == nil || len(p.Partitions) == 0 || s.Sample != nil {
		return
	}
	hasChosenFiles := p.Filter.Files != nil && p.Listed == nil // by chooseFiles
	if hasChosenFiles || s.Limit > 0 || s.ColocateBy != nil {
		return
	}
	rows, times := &rowFilter{keys: &keyFilter{scan: s}}, eventColumns(s)
	if p.Filter.Time != nil {
		times = append(times, p.Filter.Time)
	}
	describesFile := set{}
	for _, c := range s.Columns {
		describesFile[c.Field.ID] = c.Source != logical.Data && c.Source != logical.Line
	}
	choosesFiles := func(e expr.Expr) (found bool) {
		expr.Walk(e, func(e expr.Expr) bool {
			for _, time := range times {
				rows.time = time
				found = found || rows.readsTime(e, time.Path)
			}
			col, isColumn := e.(*expr.Column)
			found = found || (isColumn && describesFile[col.ID])
			return !found
		})
		return found
	}
	for _, cond := range s.Filters {
		if choosesFiles(cond) {
			b.fileConds = append(b.fileConds, cond)
		} else {
			b.rowConds = append(b.rowConds, cond)
		}
	}
	if b.extremes && len(b.rowConds) == 0 { // the bounds of the files leave few of them to read
		return
	}
	hasCounts := isColumnar(s) || (!s.Strict && f.env.Files != nil && f.env.Files.HasIndex(s.Table))
	if b.aggregated && hasCounts && allOf(logical.Columns(s.Fields()), choosesFiles) {
		return
	}
	b.scan = s
	f.branches = append(f.branches, b)
}

// filesKey returns a key that is equal for the branches of a union that read the same files in the same way.
func (f *branchFinder) filesKey(b unionBranch) string {
	s, t, p, h := b.scan, b.scan.Table, b.scan.Pruned, sha256.New()
	fmt.Fprintf(h, "%p %p", b.union, t.Version)
	fmt.Fprintln(h, t.FullName(), t.Location, t.Format.Reader(), t.Properties(), t.Columns, t.Partition, t.Guessed)
	fmt.Fprintln(h, s.Recursive, s.Strict, s.ForDelete, s.Copied, s.Narrowed, s.Divides == nil, p.Time, p.Partitions)
	for _, file := range p.Filter.Files[t.Location] {
		fmt.Fprintln(h, file.Path)
	}
	for _, c := range s.Columns {
		if c.Field.T.ID() == arrow.MAP && !c.Entry { // a scan cannot return both a map and its entries
			fmt.Fprintf(h, "%d %q", c.Index, c.Path)
		}
	}
	var conds []string
	for _, cond := range logical.Renumber(b.fileConds, s.Fields(), f.columns.add(f.env, s)) {
		number, _ := f.conds.Add(cond)
		conds = append(conds, fmt.Sprint(number, expr.IsTentative(cond), expr.ChecksCasts(cond)))
	}
	slices.Sort(conds)
	fmt.Fprintln(h, conds)
	return string(h.Sum(nil))
}

// worthSharing returns the groups of branches that gain from a shared scan. The output of that scan is stored until
// all branches have read it, and has the columns of all branches in the rows of any.
func worthSharing(ctx context.Context, env *Env, sameFiles []unionBranch) [][]unionBranch {
	searches := slices.DeleteFunc(slices.Clone(sameFiles), func(b unionBranch) bool {
		return !slices.ContainsFunc(b.rowConds, seemsSelective)
	})
	groups := groupBy(searches, func(b unionBranch) string {
		if isColumnar(b.scan) { // it would read the columns of each branch in the row groups of all
			var key []any
			for _, c := range b.scan.Columns {
				key = append(key, c.Source, c.Index, c.Path)
			}
			return fmt.Sprint(key)
		}
		return fmt.Sprint(b.aggregated) // a count of many rows would store the columns of SELECT * for all of them
	})
	first := sameFiles[0].scan
	if !strings.Contains(strings.TrimPrefix(first.Pruned.Partitions[0].Location, "file://"), "://") {
		return slices.DeleteFunc(groups, func(group []unionBranch) bool { return len(group) < leastLocalBranches })
	}
	if isDivided := len(groups) == 0 || len(groups[0]) < len(sameFiles); isDivided && env.Size != nil {
		if bytes, known := env.Size(ctx, first); known && bytes <= smallScanBytes {
			return [][]unionBranch{sameFiles}
		}
	}
	return groups
}

func isColumnar(s *logical.Scan) bool {
	return s.Table.Version != nil || serde.Columnar(s.Table.Format.Reader()) != nil
}

// seemsSelective reports whether cond looks for something, whereas a negation usually keeps most rows.
func seemsSelective(cond expr.Expr) bool {
	call, ok := cond.(*expr.Call)
	if !ok {
		return true
	}
	switch call.Operator() {
	case "and":
		return slices.ContainsFunc(call.Args, seemsSelective)
	case "or":
		return allOf(call.Args, seemsSelective)
	case "not", "<>", "isnotnull":
		return false
	}
	return true
}

// groupBy returns the groups of at least two branches with equal keys, in the order of their first branches.
func groupBy(branches []unionBranch, keyOf func(unionBranch) string) (groups [][]unionBranch) {
	places := map[string]int{}
	for _, b := range branches {
		key := keyOf(b)
		if _, known := places[key]; !known {
			places[key], groups = len(groups), append(groups, nil)
		}
		groups[places[key]] = append(groups[places[key]], b)
	}
	return slices.DeleteFunc(groups, func(group []unionBranch) bool { return len(group) < 2 })
}
