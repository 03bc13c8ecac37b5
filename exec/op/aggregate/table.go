package aggregate

import (
	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/values/hashtable"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// groupTable holds the groups of an aggregation: their keys, and a state for each call.
type groupTable struct {
	*groupMemory
	env        *op.Env
	spec       *aggSpec
	types      []arrow.DataType // types of the keys
	n          int
	passes     bool            // the table takes one batch, and each row is a group
	passed     keyRows         // the keys of that batch
	keyBytes   int64           // size of the keys of the last rows
	unmeasured int64           // bytes of keys and arguments since the last check of the memory
	states     []funcs.State   // per call; calls can share one
	distinct   []*distinctArgs // per call; nil without DISTINCT
	lastGroups []lastGroups    // per call

	dictionaries []*dictionary
	knownHashes  []uint32 // of the keys of the next batch, from a sieve; nil: none
	mostlyNew    bool     // many rows of the last batch began a group
	inherited    int64    // bytes that the states have from an earlier table
}

func newGroupTable(env *op.Env, spec *aggSpec) *groupTable {
	g := &groupTable{groupMemory: acquireMemory(env, groupMemoryKey{}), env: env, spec: spec, distinct: make([]*distinctArgs, len(spec.calls))}
	g.lastGroups = make([]lastGroups, len(spec.calls))
	for _, e := range spec.keys {
		g.types = append(g.types, e.Type())
	}
	for i, c := range spec.calls {
		if c.sharedState < i {
			g.states = append(g.states, g.states[c.sharedState])
			continue
		}
		g.states = append(g.states, c.bound.New(env.Funcs))
		if c.distinct {
			g.distinct[i] = newDistinctArgs(env, spec, i)
		}
	}
	if len(spec.keys) == 0 {
		g.grow(1)
	} else {
		g.reuseStates()
	}
	return g
}

func (g *groupTable) grow(n int) {
	g.n = n
	for i, c := range g.spec.calls {
		if c.sharedState == i {
			g.states[i].Grow(n)
		}
	}
}

func (g *groupTable) hasDistinct() bool {
	for _, s := range g.distinct {
		if s != nil {
			return true
		}
	}
	return false
}

// updateStates adds rec to the states of its groups. assignGroups must have been called.
func (g *groupTable) updateStates(rec arrow.Record) error {
	defer g.spec.common.Done()
	for i, c := range g.spec.calls {
		if c.sharedState < i {
			continue
		}
		var err error
		if g.spec.partialInput {
			err = g.merge(i, c, rec)
		} else {
			err = g.update(i, c, rec)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// addEmptyGroup adds the group that exists even if there are no input rows, such as a grand total. Only the task responsible for the hash partition of
// that group's keys adds it.
func (g *groupTable) addEmptyGroup() error {
	cols, err := op.EvalAll(g.env, g.spec.emptyGroup, array.NewRecord(arrow.NewSchema(nil, nil), nil, 1))
	if err != nil {
		return err
	}
	defer vec.ReleaseAll(cols)
	hash := new(hashtable.Keys).Hash(cols, 1)[0]
	if parts := uint64(g.spec.partitions); parts > 0 && hash%parts != uint64(g.env.Task.Index) {
		return nil
	}
	g.ids = append(g.ids[:0], 0)
	g.insertKeys(keyRows{cols: cols}, g.ids)
	return nil
}

// keysOf returns the keys of the groups with the given numbers. The caller releases them.
func (g *groupTable) keysOf(numbers []uint32) []arrow.Array {
	switch {
	case g.passes && len(numbers) == g.n:
		return g.passed.gather(g.env.Mem)
	case g.passes:
		return g.passed.pick(asRows(numbers), &g.picked).gather(g.env.Mem)
	}
	return g.storedKeys(numbers)
}

func (g *groupTable) merge(i int, c *boundCall, rec arrow.Record) error {
	partial, err := expr.EvalArray(g.env.Funcs, c.args[0], rec)
	if err != nil {
		return err
	}
	defer partial.Release()
	g.unmeasured += vec.ArraySize(partial)
	if s := g.distinct[i]; s != nil {
		s.merge(g.ids, partial.(*array.List))
		return nil
	}
	return g.states[i].Merge(g.ids, partial)
}

func (g *groupTable) update(i int, c *boundCall, rec arrow.Record) error {
	ids, eval := g.ids, evaluator(g.spec.common.Eval)
	if c.filter != nil {
		sel, err := expr.EvalBool(g.env.Funcs, c.filter, rec)
		if err != nil {
			return err
		}
		if len(sel) == 0 {
			c.batch.Adapt(0, 0, 0) // it limits the rows of all calls, so it has to grow
			return nil
		}
		if len(sel) < len(ids) {
			rec, ids, eval = vec.Select(g.env.Mem, rec, sel), vec.Pick(ids, sel), expr.Eval
			defer rec.Release()
		}
	}
	if sel, ok := g.withoutRepeats(i, rec, ids); ok && len(sel) == 0 {
		ids = nil
	} else if ok {
		rec, ids, eval = vec.Select(g.env.Mem, rec, sel), vec.Pick(ids, sel), expr.Eval
		defer rec.Release()
	}
	if len(ids) == 0 {
		c.batch.Adapt(0, 0, 0)
	}
	if done, err := g.updatePicker(i, c, rec, ids); done {
		return err
	}
	for at := int64(0); at < int64(len(ids)); {
		to, some := min(at+c.batch.Rows, int64(len(ids))), rec
		if to-at < rec.NumRows() {
			some, eval = rec.NewSlice(at, to), expr.Eval
		}
		args, err := g.arguments(c, some, eval)
		if some != rec {
			some.Release()
		}
		if c.batch.Shrink(to-at, err) {
			continue
		}
		if err == nil && g.distinct[i] != nil {
			err = g.distinct[i].add(ids[at:to], args, g.passes && int(to-at) == g.n)
		} else if err == nil {
			err = g.states[i].Update(ids[at:to], args)
		}
		releaseAll(args)
		if err != nil {
			return err
		}
		at = to
	}
	return nil
}

// updatePicker is update for a funcs.Picker whose first argument is selected from a dictionary, and whose second is a
// column. done is false for other calls.
func (g *groupTable) updatePicker(i int, c *boundCall, rec arrow.Record, ids []uint32) (done bool, err error) {
	picker, ok := g.states[i].(funcs.Picker)
	if !ok || c.distinct {
		return false, nil
	}
	if _, isColumn := c.args[1].(*expr.Column); !isColumn { // computing it could need smaller steps
		return false, nil
	}
	y, err := expr.Eval(g.env.Funcs, c.args[1], rec)
	if err != nil {
		return true, err
	}
	defer y.Release()
	source, rows := expr.Selected(rec, c.args[0])
	if source == nil || !arrow.TypeEqual(source.DataType(), c.args[0].Type()) {
		return false, nil
	}
	before := g.states[i].Size()
	picker.UpdateSelected(ids, source, rows, y)
	grown := max(0, g.states[i].Size()-before)
	c.batch.Adapt(int64(len(ids)), 0, grown)
	g.unmeasured += grown
	return true, nil
}

// arguments evaluates the arguments of c for rec. The caller releases them.
func (g *groupTable) arguments(c *boundCall, rec arrow.Record, eval evaluator) ([]funcs.Vec, error) {
	args, bytes := make([]funcs.Vec, 0, len(c.args)), int64(0)
	err := g.env.Funcs.Quota.Within(1, func() error {
		for _, e := range c.args {
			v, err := eval(g.env.Funcs, e, rec)
			if err != nil {
				return err
			}
			args, bytes = append(args, v), bytes+vec.ArraySize(v.Array)+op.RepeatedBytes(v)*rec.NumRows()
		}
		return nil
	})
	if err != nil {
		releaseAll(args)
		return nil, err
	}
	c.batch.Adapt(rec.NumRows(), 0, bytes)
	g.unmeasured += bytes
	return args, nil
}

func releaseAll(args []funcs.Vec) {
	for _, v := range args {
		v.Release()
	}
}

// evaluator evaluates an expression on a batch. It is either expr.Eval or a variant that evaluates common subexpressions only once.
type evaluator = func(*funcs.Ctx, expr.Expr, arrow.Record) (funcs.Vec, error)

// size estimates the number of bytes that the table needs until all results have been returned. The aggregate states are counted twice, because
// producing the results copies them.
func (g *groupTable) size() int64 {
	n := g.stateBytes() + g.usedStateBytes()
	if g.passes {
		n += g.keyBytes
	} else if g.n > 0 && len(g.spec.keys) > 0 {
		n += g.keys.Size() + g.cache.size() + g.memo.size() + 4*int64(cap(g.partitionOf))
	}
	for _, d := range g.dictionaries {
		n += d.size()
	}
	for _, last := range g.lastGroups {
		n += 4 * int64(cap(last.groups))
	}
	for _, s := range g.distinct {
		if s != nil {
			n += s.size()
		}
	}
	return n
}

func (g *groupTable) stateBytes() (n int64) {
	for i, s := range g.states {
		if g.spec.calls[i].sharedState == i {
			n += s.Size()
		}
	}
	return n
}

// applyDistinct adds the distinct arguments to the states of their calls.
func (g *groupTable) applyDistinct() error {
	for i, s := range g.distinct {
		if s == nil {
			continue
		}
		err := s.each(g.spec.calls[i].onlyCounts, func(ids []uint32, args []arrow.Array) error {
			return g.states[i].Update(ids, vecsOf(args))
		})
		if err != nil {
			return err
		}
		releaseMemory(g.env, s.groupMemory)
		g.distinct[i] = nil
	}
	return nil
}

func (g *groupTable) release() {
	if g.groupMemory != nil {
		releaseMemory(g.env, g.groupMemory)
		g.groupMemory = nil
	}
	for _, d := range g.dictionaries {
		releaseMemory(g.env, d.groupMemory)
	}
	g.dictionaries = nil
	for _, s := range g.distinct {
		if s != nil {
			vec.ReleaseAll(s.passed)
		}
	}
	clear(g.distinct)
	g.passed.release()
}
