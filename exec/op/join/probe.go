package join

import (
	"context"
	"math"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/values/simd"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/progress"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// probe finds the matching right rows for each left row. It gets candidate pairs from the indexes and keeps the pairs for which the residual condition
// is true.
type probe struct {
	j       *join
	rec     arrow.Record // the current left batch
	rest    arrow.Record // the rest of the batch, if it is too large to join in one step; nil: none
	batch   int          // how many pairs an output batch should have
	passes  []pass       // those that rec still needs; the first is the current one
	begun   bool         // search belongs to the current pass
	search  search
	pairs   pairs
	state   []uint8 // per left row: rowMatched, rowUnknown
	matched []bool  // per right row: it has a match; only if the join returns right rows by that
	open    map[*index]*openRows

	untested pairs   // the rest of pairs
	testing  *lookup // which found them
	longest  int64   // the most bytes that a pair can add to those of rec
}

// pass is one search for the candidate matches of the current left batch, using one lookup.
type pass struct {
	*lookup
	id indexID
}

// baseLookup is the lookup number of the base lookup, which uses only the join's equality keys.
const baseLookup = -1

// These flags make up the match state of a left row. Zero means that the row has no match.
const (
	rowMatched = 1 << iota
	rowUnknown // the condition is NULL for a pair
)

func (p *probe) release() {
	if p.rec != nil {
		p.rec.Release()
		p.rec = nil
	}
}

// close releases the probe's resources and drops the rest of the batch.
func (p *probe) close() {
	p.release()
	p.search.source.release()
	if p.rest != nil {
		p.rest.Release()
		p.rest = nil
	}
}

// maxSpans limits the number of candidate ranges that a substring search can produce for one left batch. Each literal found in a string produces one
// range.
const maxSpans = 1 << 22

// nextLeft advances to the next left rows. It takes only as many as fit in one output batch if each is joined with one right row.
func (p *probe) nextLeft(ctx context.Context) (err error) {
	rec := p.rest
	if p.rest = nil; rec == nil {
		if rec, err = p.j.left.Next(ctx); err != nil {
			return err
		}
	}
	n, t := rec.NumRows(), p.j.table
	pair := vec.Size(rec) / max(n, 1)
	if t.rows > 0 {
		pair += vec.Size(t.rec) / int64(t.rows)
	}
	p.batch = p.j.env.RowsPerBatch(1<<10, pair<<10)
	most := n
	if p.batch < p.j.env.BatchRows {
		most = int64(p.batch)
	}
	for _, l := range p.j.lookups {
		if l.suitedTo(t).searchesStrings() {
			most = min(most, max(256, maxSpans/int64(max(t.rows, 1))))
		}
	}
	if p.rec = rec; n > most {
		p.rec, p.rest = rec.NewSlice(0, most), rec.NewSlice(most, n)
		rec.Release()
	}
	p.state = vec.Zeroed(p.state, int(p.rec.NumRows()))
	p.j.chunks.recall(p.state)
	p.longest = t.longest
	if repeatsLeft := t.rows > 0 && t.base.keys.starts != nil; repeatsLeft && p.j.copiesPairs(&p.j.base) {
		p.longest += vec.LongestRow(p.rec)
	}
	return p.planPasses()
}

// planPasses sets p.passes to the searches that the current left batch needs.
func (p *probe) planPasses() error {
	j := p.j
	p.passes, p.begun = p.passes[:0], false
	if j.table.rows == 0 {
		return nil
	}
	if p.matched == nil && j.marksRight() {
		p.matched, p.open = make([]bool, j.table.rows), map[*index]*openRows{}
	}
	// Even a single array, such as the result of array_agg, can have many elements.
	indexesArrays := len(j.lookups) == 1 && j.lookups[0].listSide == rightSide && len(j.base.keys.left) == 0
	searches := indexesArrays || (j.lookups != nil && j.table.base.keys.longest > fewCandidates)
	for i := 0; searches && i < len(j.lookups); i++ {
		err := p.addPasses(i, j.lookups[i].suitedTo(j.table))
		if searches = !badValue(err); searches && err != nil {
			return err
		}
	}
	if !searches {
		p.passes = append(p.passes[:0], pass{&j.base, indexID{lookup: baseLookup}})
	}
	if j.unknown == nil {
		return nil
	}
	return p.addPasses(len(j.lookups), j.unknown)
}

// addPasses adds a pass for l. If l has keys that match NULL (l.maybe), it instead adds one pass for each combination of NULL keys that occurs in the
// left and right rows.
func (p *probe) addPasses(number int, l *lookup) error {
	if len(l.maybe.left) == 0 {
		p.passes = append(p.passes, pass{l, indexID{lookup: number}})
		return nil
	}
	lefts, err := nullMasks(p.j.env, l.maybe.left, p.rec)
	if err != nil {
		return err
	}
	rights, err := p.j.table.masksOf(p.j.env, number, l)
	for _, left := range lefts {
		for _, right := range rights {
			one, err := l.forNulls(left, right)
			if err != nil {
				return err
			}
			p.passes = append(p.passes, pass{one, indexID{lookup: number, left: left, right: right}})
		}
	}
	return err
}

// next returns the next output batch, or nil if the candidates produced none.
func (p *probe) next(ctx context.Context) (arrow.Record, error) {
	if p.j.env.Slot.Yield(); ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	if p.rec == nil {
		if err := p.nextLeft(ctx); err != nil {
			return nil, err
		}
	}
	if len(p.untested.left) > 0 {
		return p.matchCandidates(p.testing)
	}
	if len(p.passes) == 0 {
		return p.finishBatch()
	}
	p.testing = p.passes[0].lookup
	last, err := p.candidates(p.passes[0])
	if err != nil {
		return nil, err
	}
	if last {
		p.passes, p.begun = p.passes[1:], false
	}
	p.untested = p.pairs
	p.j.pairsTested += int64(len(p.pairs.left))
	progress.FromContext(ctx).Processed(int64(len(p.pairs.left))) // none of them may match for a long time
	return p.matchCandidates(p.testing)
}

// copiesPairs reports whether the values of the pairs that l finds may be copied.
func (s *joinSpec) copiesPairs(l *lookup) bool { return s.wantsPairs() || l.residual != nil }

// takeUntested removes as many untested pairs as fit in a batch. The average says little, since one long row can be in
// all of them.
func (p *probe) takeUntested() (left, right []int32) {
	left, right = p.untested.left, p.untested.right
	n, room := len(left), op.BatchBytes(p.j.env.Budget)
	if p.j.copiesPairs(p.testing) && int64(n)*p.longest > op.SkewFactor*room {
		for n = 0; n < len(left) && room > 0; n++ {
			room -= vec.RowSize(p.rec, left[n]) + vec.RowSize(p.j.table.rec, right[n])
		}
	}
	p.untested = pairs{left[n:], right[n:]}
	return left[:n], right[:n]
}

// candidates sets p.pairs to the next candidate pairs of a pass, about one batch of them. It reports whether the pass is finished.
func (p *probe) candidates(current pass) (last bool, err error) {
	j := p.j
	p.pairs.left, p.pairs.right = p.pairs.left[:0], p.pairs.right[:0]
	if base := j.table.base.keys; current.id.lookup == baseLookup {
		switch {
		case j.leftOnly() && current.residual == nil:
			return true, p.markFound(base)
		case base.starts == nil:
			return true, p.matchUnique(base)
		}
	}
	if !p.begun {
		if err := p.begin(current); err != nil {
			return false, err
		}
		p.begun = true
	}
	if p.search.done() {
		return true, nil
	}
	var open *openRows
	if x := p.search.index; j.rightOnly() {
		if open = p.open[x]; open == nil {
			open = &openRows{p.matched, make([]int32, len(x.keys.order))}
			p.open[x] = open
		}
	}
	p.search.list(&p.pairs, p.batch, p.decided(), open)
	return p.search.done(), nil
}

// begin starts the search for a pass. If an expression of the pass's lookup fails for some row, begin falls back to treating all rows with equal join
// keys as candidates. This is because the query should fail only if the residual condition also evaluates that expression for the row.
func (p *probe) begin(current pass) error {
	j := p.j
	if current.id.lookup != baseLookup {
		x, err := j.table.indexOf(j.env, current.id, current.lookup)
		if err != nil {
			return err
		}
		if x != j.table.base {
			if err := p.search.begin(j.env, current.lookup, x, p.rec, p.decided()); !badValue(err) {
				return err
			}
		}
	}
	if current.written != nil {
		current.id.written = true
		return p.begin(pass{current.written, current.id})
	}
	return p.search.begin(j.env, &j.base, j.table.base, p.rec, p.decided())
}

// decided returns the match states of the left rows if the join needs only one match per left row. Otherwise it returns nil.
func (p *probe) decided() []uint8 {
	if p.j.leftOnly() {
		return p.state
	}
	return nil
}

// markFound marks each left row as matched if its key occurs in x.
func (p *probe) markFound(x *keyIndex) error {
	if err := p.search.findKeys(p.j.env, p.j.base.keys, x, p.rec); err != nil {
		return err
	}
	for i, id := range p.search.ids {
		from, to := x.group(id)
		p.state[i] |= uint8(lessThan(int64(from), int64(to))) * rowMatched
	}
	return nil
}

// matchUnique sets p.pairs to the candidate pairs of the whole left batch. It requires the keys of the right input to be unique.
func (p *probe) matchUnique(x *keyIndex) error {
	if err := p.search.findKeys(p.j.env, p.j.base.keys, x, p.rec); err != nil {
		return err
	}
	rows := p.search.ids
	x.onlyRows(rows)
	left, right := vec.Sized(p.pairs.left, len(rows)), vec.Sized(p.pairs.right, len(rows))
	found := simd.Within(unsigned(left), unsigned(rows), 0, 0, math.MaxInt32)
	if len(found) == len(rows) {
		copy(right, rows)
	} else {
		for k, i := range found {
			right[k] = rows[i]
		}
	}
	p.pairs = pairs{left[:len(found)], right[:len(found)]}
	return nil
}

func unsigned(v []int32) []uint32 { return arrow.GetData[uint32](arrow.GetBytes(v)) }

// matchCandidates applies the residual condition of l to the next untested pairs and records the matches. If the join outputs pairs of rows, it returns the
// joined rows.
func (p *probe) matchCandidates(l *lookup) (arrow.Record, error) {
	j := p.j
	left, right := p.takeUntested()
	if len(left) > 0 && l.residual != nil {
		rec := j.selectPairs(j.pairSchema, j.pairColumns, p.rec, left, right)
		keep, err := expr.EvalBool(j.env.Funcs, l.residual, rec)
		rec.Release()
		if err != nil {
			return nil, p.retryInOrder(l, err)
		}
		if len(keep) < len(left) {
			for i, k := range keep {
				left[i], right[i] = left[k], right[k]
			}
		}
		left, right = left[:len(keep)], right[:len(keep)]
	}
	if j.marksLeft() {
		state, flag := p.state, l.sets
		for _, i := range left {
			state[i] |= flag
		}
	}
	if p.matched != nil {
		for _, i := range right {
			p.matched[i] = true
		}
	}
	if !j.wantsPairs() || len(left) == 0 {
		return nil, nil
	}
	return j.selectPairs(j.schema, j.output, p.rec, left, right), nil
}

// retryInOrder returns the error of a pair that l has found, unless the join stops at a row's first match. That match
// may precede the pair in the right input, although the index has it later, so the batch is searched again without l.
func (p *probe) retryInOrder(l *lookup, err error) error {
	j := p.j
	if stopsAtMatch := j.leftOnly() && j.unknown == nil; !stopsAtMatch || !badValue(err) || l == &j.base {
		return err
	}
	p.passes = []pass{{&j.base, indexID{lookup: baseLookup}}}
	p.begun = false
	p.untested = pairs{}
	return nil
}

// finishBatch ends the current left batch. It returns the output rows that can be determined only after all candidates have been tested, such as left
// rows without a match. It returns nil if there are none.
func (p *probe) finishBatch() (arrow.Record, error) {
	defer p.release()
	j := p.j
	if !j.marksLeft() {
		return nil, nil
	}
	if j.nullAware() && j.unknown == nil {
		if err := p.markUnknown(); err != nil {
			return nil, err
		}
	}
	if j.chunks != nil && !j.chunks.merge(p.state) {
		return nil, nil
	}
	switch j.kind {
	case winnowpb.Join_SEMI, winnowpb.Join_KEY_FILTER:
		return p.leftRows(rowMatched), nil
	case winnowpb.Join_MARK, winnowpb.Join_EXISTS:
		return p.mark(), nil
	}
	return p.leftRows(0), nil
}

// markUnknown marks the left rows for which a single-key IN is NULL rather than false if there is no match. These are all rows if the right input
// contains a NULL, and otherwise the rows whose key is NULL.
func (p *probe) markUnknown() error {
	t, whole := p.j.table, p.j.wholeRight
	if whole == nil {
		whole = &buildSummary{hasRows: t.rows > 0, hasNulls: t.rows > 0 && t.base.keys.hasNulls}
	}
	switch {
	case whole.hasNulls:
		for i := range p.state {
			p.state[i] |= rowUnknown
		}
	case whole.hasRows && !p.j.base.keys.nullSafe[0]:
		key, err := expr.EvalArray(p.j.env.Funcs, p.j.base.keys.left[0], p.rec)
		if err != nil {
			return err
		}
		defer key.Release()
		eachNull(key, func(row int) { p.state[row] |= rowUnknown })
	}
	return nil
}

// leftRows returns the left rows whose match state equals state, with NULLs for the right columns. It returns nil if there are none.
func (p *probe) leftRows(state uint8) arrow.Record {
	rows := vec.Sized(p.pairs.left, len(p.state))
	n := len(simd.Within(unsigned(rows), p.state, 0, uint32(state), 0))
	if p.pairs.left = rows; n == 0 {
		return nil
	}
	return p.j.selectPairs(p.j.schema, p.j.output, p.rec, rows[:n], nil)
}

// mark returns the left rows with an added boolean column that says whether each row has a match.
func (p *probe) mark() arrow.Record {
	j := p.j
	out := vec.NewSelection(j.env.Mem, j.schema, len(p.state))
	lefts, marks := splitColumns(j.output, j.lefts())
	if out.Add(p.rec, lefts, nil); len(marks) == 0 {
		return out
	}
	b := array.NewBooleanBuilder(j.env.Mem)
	defer b.Release()
	b.Reserve(len(p.state))
	for _, s := range p.state {
		if s == rowUnknown {
			b.UnsafeAppendBoolToBitmap(false)
		} else {
			b.UnsafeAppend(s != 0)
		}
	}
	out.AddArray(b.NewArray())
	return out
}
