package optimize

import (
	"cmp"
	"context"
	"iter"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/timecolumn"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

const (
	// mostSought is the largest limit for which it pays to look for the files first, and so to read those twice.
	mostSought = 100_000
	// fewFiles is the number of files or partitions up to which a table is simply read.
	fewFiles = 32
)

// chooseFiles narrows a scan to the files that decide a LIMIT, the newest or oldest rows, or min and max of the time.
//
// It takes files from a lazy listing and probes them in growing batches until they have enough rows. For an order by
// time, it then adds the files whose dates allow a better row than the worst one found. The rest of the plan stays as
// it is and computes the result from these files, so ties, offsets and further sort keys need no care here.
func chooseFiles(ctx context.Context, env *Env, n logical.Node) (logical.Node, error) {
	if env.Row == nil || env.Files == nil {
		return n, nil
	}
	return rewrite(n, func(n logical.Node) (logical.Node, error) {
		input, wants := wantsOf(n)
		s, key := scanBelow(input, wants)
		if s == nil || (key == nil && !s.Table.PathPartitioned()) {
			return n, nil
		}
		k, err := newKeyFilter(ctx, env, s, outerConditions(input)[s.ID], true)
		if err != nil {
			return nil, err
		}
		c := &chooser{keyFilter: k, input: input}
		var narrowed *logical.Scan
		if key == nil {
			narrowed, err = c.firstPartitions(ctx, wants[0])
		} else {
			narrowed, err = c.endFiles(ctx, key, wants)
		}
		if narrowed == nil || err != nil {
			return n, err
		}
		return withScan(n, narrowed), nil
	})
}

// want stands for the first rows of an input.
type want struct {
	rows int64
	keys []logical.SortKey // nil: any rows will do
}

// wantsOf returns the input of which n needs only a few rows, or nil.
func wantsOf(n logical.Node) (input logical.Node, wants []want) {
	switch n := n.(type) {
	case *logical.Limit:
		if n.Count <= 0 || n.Offset > mostSought-n.Count {
			return nil, nil
		}
		below := n.Input
		for p, ok := below.(*logical.Project); ok; p, ok = below.(*logical.Project) {
			below = p.Input
		}
		if sort, ok := below.(*logical.Sort); ok && len(sort.Keys) > 0 && !volatileIn(sort) {
			return sort.Input, []want{{n.Offset + n.Count, sort.Keys}}
		}
		return below, []want{{rows: n.Offset + n.Count}}
	case *logical.Aggregate:
		for _, call := range n.Calls {
			if len(n.Keys) > 0 || !isExtreme(call) || call.Filter != nil || !expr.Equal(call.Args[0], n.Calls[0].Args[0]) {
				return nil, nil
			}
			input = n.Input
			wants = append(wants, want{1, []logical.SortKey{{Expr: call.Args[0], Descending: call.Name != "min"}}})
		}
	}
	return input, wants
}

// scanBelow returns the scan from which input computes its rows one by one, or nil. key is the first sort key of wants
// in terms of that scan.
func scanBelow(input logical.Node, wants []want) (s *logical.Scan, key expr.Expr) {
	if input != nil && wants[0].keys != nil {
		key = wants[0].keys[0].Expr
	}
	for input != nil && !volatileIn(input) {
		switch n := input.(type) {
		case *logical.Scan:
			if n.Pruned != nil || n.Sample != nil || n.Table.Handler != "" || n.Table.Version != nil {
				return nil, nil
			}
			return n, key
		case *logical.Project:
			if key == nil {
				break
			}
			var ok bool
			if key, ok = inline(key, n.Out, n.Exprs); !ok {
				return nil, nil
			}
		case *logical.Filter:
		default:
			return nil, nil
		}
		input = input.Inputs()[0]
	}
	return nil, nil
}

// withScan returns n with s in place of its only scan.
func withScan(n logical.Node, s *logical.Scan) logical.Node {
	if _, ok := n.(*logical.Scan); ok {
		return s
	}
	return n.With(withScan(n.Inputs()[0], s))
}

// chooser narrows one scan. Its methods return nil if all files must be read.
type chooser struct {
	*keyFilter
	input logical.Node // computes rows from the scan
	ends  []*rowFilter // the rivals at each end of the time where files are left out
}

// firstPartitions returns a scan of the first partitions that have the wanted number of rows.
func (c *chooser) firstPartitions(ctx context.Context, w want) (*logical.Scan, error) {
	t := c.scan.Table
	if property.Layout.Get(t.Props) != "" && !strings.Contains(t.Location, "://") {
		return nil, nil // two probes could count the same rows through a link
	}
	all := newQueue(c.env.Files.Partitions(ctx, c.unlisted()))
	defer all.stop()
	if few, err := all.peek(fewFiles + 1); len(few) <= fewFiles || err != nil {
		return nil, err
	}
	out := c.over(nil)
	for size := 1; w.rows > 0; size *= 4 {
		batch, err := all.take(size)
		if len(batch) == 0 || err != nil {
			return out, err
		}
		s := c.over(batch)
		found, err := c.probe(ctx, s, w, logical.PartitionName)
		if found == nil {
			return nil, err
		}
		w.rows -= found.rows
		for _, p := range s.Pruned.Partitions {
			if found.origins[p.Name] {
				out.Pruned.Partitions = append(out.Pruned.Partitions, p)
			}
		}
	}
	return out, nil
}

// endFiles returns a scan of the files that have the wanted rows, if key is the time.
func (c *chooser) endFiles(ctx context.Context, key expr.Expr, wants []want) (*logical.Scan, error) {
	if c.env.Warn == nil { // the user could not be told what the unread files may hold
		return nil, nil
	}
	if err := c.inferTime(ctx, key); c.time == nil || err != nil {
		return nil, err
	}
	columns := c.time.Related(c.scan.Table, c.env.Session.Zone)
	at := slices.IndexFunc(columns, func(column *timecolumn.Column) bool {
		return (&rowFilter{keys: c.keyFilter, time: column}).readsTime(key, column.Path)
	})
	if at < 0 {
		return nil, nil
	}
	var files []logical.File
	for _, w := range wants {
		some, err := c.filesAtEnd(ctx, key, columns[at], w)
		if some == nil || err != nil {
			return nil, err
		}
		files = append(files, some...)
	}
	s := c.overFiles(files)
	s.Pruned.Time = columns[at].Name
	if c.ends != nil {
		s.Pruned.Filter.Times = c.keepEnds
	}
	return s, nil
}

// keepEnds implements logical.FileFilter.Times for a narrowed scan.
func (c *chooser) keepEnds(ctx context.Context, rows []timecolumn.Range) ([]bool, error) {
	wanted, err := c.keepTimes(ctx, rows)
	if err != nil {
		return nil, err
	}
	keep := make([]bool, len(rows))
	for _, rivals := range c.ends {
		atEnd := slices.Clone(wanted)
		if err := rivals.test(ctx, nil, rows, atEnd); err != nil {
			return nil, err
		}
		for i := range keep {
			keep[i] = keep[i] || atEnd[i]
		}
	}
	return keep, nil
}

// filesAtEnd returns the files that can have the rows of w. key reads column.
func (c *chooser) filesAtEnd(ctx context.Context, key expr.Expr, column *timecolumn.Column, w want) ([]logical.File, error) {
	order := w.keys[0]
	all := newQueue(c.env.Files.ByTime(ctx, c.unlisted(), order.Descending))
	defer all.stop()
	if few, err := all.peek(fewFiles + 1); len(few) <= fewFiles || err != nil {
		return nil, err
	}
	files, err := takeUndated(all)
	if err != nil || slices.ContainsFunc(files, hasOwnFormat) {
		return nil, err
	}
	var worst []expr.Expr // of the rows that each probe has found
	for size, timed := 2, int64(0); timed < w.rows; size *= 4 {
		batch, err := all.take(size)
		if len(batch) == 0 || err != nil {
			return files, err
		}
		if slices.ContainsFunc(batch, hasOwnFormat) {
			return nil, nil
		}
		found, err := c.probe(ctx, c.overFiles(batch), w, logical.FileName)
		if found == nil || (order.NullsFirst && found.timed < found.rows) { // other files will have NULLs too
			return nil, err
		}
		if found.timed > 0 {
			timed += found.timed
			worst = append(worst, found.worst)
		}
		files = append(files, slices.DeleteFunc(batch, func(f logical.File) bool { return !found.origins[f.Path] })...)
	}
	rivals, err := c.rivals(key, column, order.Descending, worst)
	for err == nil {
		var next []logical.File
		if next, err = all.take(1); len(next) == 0 {
			return files, err
		}
		keep := []bool{true}
		if err = rivals.test(ctx, nil, []timecolumn.Range{next[0].Rows}, keep); !keep[0] {
			c.stopped(column, order)
			c.ends = append(c.ends, rivals)
			break
		}
		if hasOwnFormat(next[0]) {
			return nil, err
		}
		files = append(files, next[0])
	}
	return files, err
}

// takeUndated returns the leading files without a date. They must be read in any case, so probing them saves nothing.
func takeUndated(all *queue[logical.File]) ([]logical.File, error) {
	for n := 0; ; n++ {
		next, err := all.peek(n + 1)
		if err != nil {
			return nil, err
		}
		if len(next) == n || next[n].Rows.Known() {
			return all.take(n)
		}
	}
}

func hasOwnFormat(f logical.File) bool { return f.Partition.Own != "" }

// rivals returns the filter for rows that do not sort behind all of the given values.
func (c *chooser) rivals(key expr.Expr, column *timecolumn.Column, newest bool, values []expr.Expr) (*rowFilter, error) {
	op := "<="
	if newest {
		op = ">="
	}
	var b expr.Builder
	cond := b.Call(op, key, values[0])
	for _, v := range values[1:] {
		cond = b.Call("or", cond, b.Call(op, key, v))
	}
	if b.Err != nil {
		return nil, b.Err
	}
	r := &rowFilter{keys: c.keyFilter, time: column}
	r.add(cond)
	return r, nil
}

// stopped says what the files that are not read could have changed.
func (c *chooser) stopped(column *timecolumn.Column, order logical.SortKey) {
	c.relied()
	if declared := c.time.Notice == ""; declared {
		c.env.Warn(warning.PrunedByPath.Newf("files of %s were skipped by the dates in their paths, "+
			"so a row that is earlier or later than %s (%s) allows is missed: set %s=fewfiles to read all files",
			c.scan.Table.Name, property.TimeSlack.Key, cmp.Or(c.scan.Table.Props[property.TimeSlack.Key], property.TimeSlack.Default), settings.RulesOff.Key))
	}
	if order.NullsFirst {
		c.env.Warn(warning.PrunedByPath.Newf("rows of %s in which %s is NULL would sort first, "+
			"but were looked for only in the files that were read: add NULLS LAST, or find them with IS NULL",
			c.scan.Table.Name, column.Name))
	}
}

// over returns the scan of some partitions.
func (c *chooser) over(parts []*catalog.PartitionSpec) *logical.Scan {
	s := c.unlisted()
	s.Pruned.Unlisted = false
	for _, p := range parts {
		s.Pruned.Partitions = append(s.Pruned.Partitions, logical.PartitionOf(s.Table, *p))
	}
	return s
}

func (c *chooser) overFiles(files []logical.File) *logical.Scan { return c.unlisted().Over(files) }

// queue reads a lazy listing in batches.
type queue[T any] struct {
	next  func() (T, error, bool)
	stop  func()
	ahead []T
}

func newQueue[T any](all iter.Seq2[T, error]) *queue[T] {
	next, stop := iter.Pull2(all)
	return &queue[T]{next: next, stop: stop}
}

// peek returns the next n items, or fewer at the end.
func (q *queue[T]) peek(n int) ([]T, error) {
	for len(q.ahead) < n {
		item, err, ok := q.next()
		if err != nil {
			return nil, err
		}
		if !ok {
			return q.ahead, nil
		}
		q.ahead = append(q.ahead, item)
	}
	return q.ahead[:n:n], nil
}

// take is like peek, but removes the items.
func (q *queue[T]) take(n int) ([]T, error) {
	items, err := q.peek(n)
	q.ahead = q.ahead[len(items):]
	return items, err
}
