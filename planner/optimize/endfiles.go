package optimize

import (
	"context"
	"slices"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/timecolumn"
)

// This file is the part of chooseFiles for the newest and oldest rows.

// endFiles returns a scan of the files that have the wanted rows, if key is the time.
func (c *chooser) endFiles(ctx context.Context, key expr.Expr, wants []want) (*logical.Scan, error) {
	if c.env.Warn == nil { // the probes would show what is hidden from the user
		return nil, nil
	}
	if err := c.inferTime(ctx, key); err != nil {
		return nil, err
	}
	if c.time == nil {
		return c.unnarrowed(), nil
	}
	// No slack covers the rows without a time, so a result that others rely on looks for them in all files.
	nullsFirst := wants[0].keys[0].NullsFirst && !c.rejectsNull(key)
	if nullsFirst && c.time.Guess == nil && !c.env.Files.Explores(c.scan) {
		return nil, nil
	}
	columns := c.time.Related(c.scan.Table, c.env.Session.Zone)
	at := slices.IndexFunc(columns, func(column *timecolumn.Column) bool {
		return (&rowFilter{keys: c.keyFilter, time: column}).readsTime(key, column.Path)
	})
	if at < 0 {
		return nil, nil
	}
	if c.mayLookUp() && c.isRare(ctx, wants[0]) {
		return c.lookup(), nil
	}
	var files []logical.File
	var ends []keepFunc
	for _, w := range wants {
		some, keep, err := c.filesAtEnd(ctx, key, columns[at], w)
		if c.gaveUp {
			return c.lookup(), nil
		}
		if some == nil || err != nil {
			return nil, err
		}
		files, ends = append(files, some...), append(ends, keep)
		if len(some) == 0 { // no file has a row, so the other end has none either
			break
		}
	}
	s := c.overFiles(files)
	s.Pruned.Time, s.Pruned.Filter.Times = columns[at].Name, keepAny(ends...)
	if saves, err := c.relyOn(ctx, s.Pruned.Filter.Times); !saves || err != nil {
		return nil, err
	}
	return s, nil
}

// mayLookUp reports whether a plain scan may be tried in place of probes. The scan can have many files
// after all, as when the index lacks them, so the statement must be able to start again.
func (c *chooser) mayLookUp() bool {
	return c.isOnlyScan && c.env.Files.HasIndex(c.scan.Table) && c.env.Files.MayTryLookup()
}

func (c *chooser) lookup() *logical.Scan {
	s := *c.scan
	s.Lookup = true
	return &s
}

// unnarrowed returns the scan for a table without a time column, with a note if one would have narrowed it.
func (c *chooser) unnarrowed() *logical.Scan {
	if !c.byEventTime {
		return nil
	}
	s := *c.scan
	s.IfDeclared = func(_ context.Context, _ *timecolumn.Column, rows []timecolumn.Range) ([]bool, error) {
		keep := make([]bool, len(rows))
		for i, r := range rows { // only the number of files matters; conditions may reject the rows of any number
			keep[i] = i < fewFiles || !r.Known() || len(s.Filters) > 0
		}
		return keep, nil
	}
	return &s
}

// rejectsNull reports whether a condition of the scan is not true for the rows in which key is NULL.
func (c *chooser) rejectsNull(key expr.Expr) bool {
	return slices.ContainsFunc(c.scan.Filters, func(cond expr.Expr) bool {
		cond = expr.Fold(expr.Rewrite(cond, func(e expr.Expr) expr.Expr {
			if expr.Equal(e, key) {
				return expr.Null(key.Type())
			}
			return e
		}), c.env.Session)
		return expr.IsNull(cond) || expr.IsFalse(cond)
	})
}

// filesAtEnd returns the files that can have the rows of w, and what their paths were chosen by. key reads column.
func (c *chooser) filesAtEnd(
	ctx context.Context, key expr.Expr, column *timecolumn.Column, w want,
) ([]logical.File, keepFunc, error) {
	order := w.keys[0]
	all := newQueue(c.env.Files.ByTime(ctx, c.unlisted(), order.Descending))
	defer all.stop()
	if few, err := all.peek(fewFiles + 1); len(few) <= fewFiles || err != nil {
		return nil, nil, err
	}
	files, worst, err := c.firstFiles(ctx, all, w)
	if worst == nil || err != nil {
		return files, c.keepTimes, err
	}
	rivals, err := c.rivals(key, column, order.Descending, worst)
	if err != nil {
		return nil, nil, err
	}
	near, err := c.takeRivals(ctx, all, rivals)
	if err != nil {
		return nil, nil, err
	}
	files = append(files, near...)
	timeless := order.NullsFirst && !c.rejectsNull(key)
	far, err := c.findDetours(ctx, among(c.meetConditions, rivals), timeless)
	if err == nil {
		files, err = c.withDetours(ctx, files, far)
	}
	if err != nil || slices.ContainsFunc(files, hasOwnFormat) {
		return nil, nil, err
	}
	return files, keepAny(among(c.keepTimes, rivals), far.keep), nil
}

// firstFiles takes files until they have the rows of w. It returns those that are needed, and the last sort key that
// each probe has found. There are no such keys if the files run out, and files is nil if the probes cannot decide.
func (c *chooser) firstFiles(
	ctx context.Context, all *queue[logical.File], w want,
) (files []logical.File, worst []expr.Expr, err error) {
	files, err = takeUndated(all)
	if err != nil || slices.ContainsFunc(files, hasOwnFormat) {
		return nil, nil, err
	}
	files = append([]logical.File{}, files...)
	for size, probes, timed := 2, 1, int64(0); timed < w.rows; probes++ {
		batch, err := all.take(size)
		if len(batch) == 0 || err != nil {
			return files, nil, err
		}
		if slices.ContainsFunc(batch, hasOwnFormat) {
			return nil, nil, nil
		}
		found, err := c.probe(ctx, c.overFiles(batch), w, logical.FileName)
		if found == nil || (w.keys[0].NullsFirst && found.timed < found.rows) { // other files will have NULLs too
			return nil, nil, err
		}
		size = c.nextSize(size, found)
		if found.timed > 0 {
			timed += found.timed
			worst = append(worst, found.worst)
		}
		if c.gaveUp = fallsShort(probes, found.timed, w.rows-timed) && c.seeksWords() && c.mayLookUp(); c.gaveUp {
			return nil, nil, nil
		}
		files = append(files, slices.DeleteFunc(batch, func(f logical.File) bool { return !found.origins[f.Path] })...)
	}
	return files, worst, nil
}

// takeRivals takes files as long as their paths allow a rival.
func (c *chooser) takeRivals(ctx context.Context, all *queue[logical.File], rivals *rowFilter) (files []logical.File, _ error) {
	for {
		next, err := all.take(1)
		if len(next) == 0 {
			return files, err
		}
		keep := []bool{true}
		if err := rivals.test(ctx, nil, []timecolumn.Range{next[0].Rows}, keep); !keep[0] || err != nil {
			return files, err
		}
		files = append(files, next[0])
	}
}

// withDetours appends the files that the detours lead to.
func (c *chooser) withDetours(ctx context.Context, files []logical.File, d detours) ([]logical.File, error) {
	if d == nil {
		return files, nil
	}
	have := map[[2]string]bool{}
	place := func(f logical.File) [2]string {
		return [2]string{c.scan.Table.PartitionName(f.Partition.Values), f.Path}
	}
	for _, f := range files {
		have[place(f)] = true
	}
	s := c.unlisted()
	s.Pruned.Filter.Times = d.keep
	for f, err := range c.env.Files.ByTime(ctx, s, false) {
		if err != nil {
			return nil, err
		}
		if !have[place(f)] {
			files = append(files, f)
		}
	}
	return files, nil
}

// among returns the keepFunc for the rivals among the rows that keep wants.
func among(keep keepFunc, rivals *rowFilter) keepFunc {
	return func(ctx context.Context, rows []timecolumn.Range) ([]bool, error) {
		verdicts, err := keep(ctx, rows)
		if err != nil {
			return nil, err
		}
		return verdicts, rivals.test(ctx, nil, rows, verdicts)
	}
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
