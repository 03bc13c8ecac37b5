package aggregate

import (
	"slices"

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
	passed     []arrow.Array   // the keys of that batch
	keyBytes   int64           // size of the keys of the last rows
	unmeasured int64           // bytes of keys and arguments since the last check of the memory
	states     []funcs.State   // per call; calls can share one
	distinct   []*distinctArgs // per call; nil without DISTINCT

	dictionaries []*dictionary
	plainKeys    []expr.Expr // the keys that are in none of them
}

// groupMemory is the memory of a group table. A finished task empties it and leaves it for the next task to reuse.
type groupMemory struct {
	key   groupMemoryKey
	keys  hashtable.Set
	cache groupCache
	ids   []uint32
	some  []uint32 // the groups of some rows

	// For a partitioned output: the partition of each group, and some groups in the order of their partitions.
	partitionOf []uint32
	order       []uint32
}

// groupMemoryKey identifies a pool of reusable groupMemory values in Env.Shared. The group table and each DISTINCT call have separate pools, because
// their sizes differ.
type groupMemoryKey struct {
	distinctCall int // the number of a DISTINCT call, from 1; 0: the groups themselves
}

// acquireMemory returns empty group memory. It reuses memory released by an earlier task of the query, if any, which already has the right size.
func acquireMemory(env *op.Env, key groupMemoryKey) *groupMemory {
	if m, ok := env.Shared.Pool(key).Get().(*groupMemory); ok {
		return m
	}
	m := &groupMemory{key: key}
	m.keys.AlwaysHash(env.Plain)
	return m
}

// A hash table is not kept for reuse by the next task if it is larger than maxKept bytes or than 1/keptPart of the query's memory limit.
const (
	maxKept  = 32 << 20
	keptPart = 64
)

// releaseMemory makes m available for reuse by the next task.
func releaseMemory(env *op.Env, m *groupMemory) {
	if n := m.keys.Size(); n > maxKept || env.Budget != nil && env.Budget.Limit() > 0 && n > env.Budget.Limit()/keptPart {
		m.keys, m.partitionOf = hashtable.Set{}, nil
	} else {
		m.keys.Reset()
		m.partitionOf = m.partitionOf[:0]
	}
	m.cache.clear()
	env.Shared.Pool(m.key).Put(m)
}

func newGroupTable(env *op.Env, spec *aggSpec) *groupTable {
	g := &groupTable{groupMemory: acquireMemory(env, groupMemoryKey{}), env: env, spec: spec, plainKeys: spec.keys, distinct: make([]*distinctArgs, len(spec.calls))}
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

// assignGroups sets g.ids to the group number of each row of rec, adding new groups as needed.
func (g *groupTable) assignGroups(rec arrow.Record) error {
	n := int(rec.NumRows())
	g.ids = vec.Sized(g.ids, n)
	if len(g.spec.keys) == 0 {
		clear(g.ids)
		return nil
	}
	if g.n == 0 && !g.passes && len(g.dictionaries) == 0 {
		g.useDictionaries(rec)
	}
	cols := make([]arrow.Array, 0, len(g.spec.keys))
	defer func() { vec.ReleaseAll(cols) }()
	for _, d := range g.dictionaries { // before other keys read the same columns
		g.unmeasured -= d.size()
		cols = append(cols, d.encode(g.env, rec))
		g.unmeasured += d.size()
	}
	plain, err := g.spec.common.EvalAll(g.env.Funcs, g.plainKeys, rec)
	if err != nil {
		return err
	}
	cols, g.keyBytes = append(plain, cols...), 0
	for _, c := range cols {
		g.keyBytes += vec.ArraySize(c)
	}
	g.unmeasured += g.keyBytes
	g.assign(cols)
	return nil
}

// assign implements assignGroups, given the evaluated key columns.
func (g *groupTable) assign(cols []arrow.Array) {
	switch n := len(g.ids); {
	case g.passes:
		g.passed, g.ids = vec.RetainAll(cols), inSequence(g.ids, 0, n)
		g.grow(n)
	case g.env.Plain:
		g.insertKeys(cols, g.ids)
	case n > 1 && !slices.ContainsFunc(cols, func(c arrow.Array) bool { return !vec.Same(c) }):
		g.assignSame(cols)
	case g.n <= g.cachedGroups(cols) && g.cache.encode(cols, n):
		g.assignCached(cols)
	default:
		g.insertKeys(cols, g.ids)
	}
}

// cachedGroups returns the number of groups up to which the groupCache pays off for the keys in cols.
func (g *groupTable) cachedGroups(cols []arrow.Array) int {
	mayBeDense := len(cols) == 1 && cols[0].DataType().ID() != arrow.STRING
	if mayBeDense || g.spec.partialInput { // few partial states have the same key
		return fewCachedGroups
	}
	return maxCachedGroups
}

// assignCached sets g.ids for rows whose keys are short enough for the groupCache. It hashes only keys that are not in the cache. It starts with a few
// rows, because most of the remaining rows have the same keys and then hit the cache.
func (g *groupTable) assignCached(cols []arrow.Array) {
	for from, n := 0, firstProbe; from < len(g.ids); from, n = from+n, 2*n {
		if g.n > g.cachedGroups(cols) {
			rest := vec.SliceAll(cols, from, len(g.ids))
			defer vec.ReleaseAll(rest)
			g.insertKeys(rest, g.ids[from:])
			return
		}
		missed := g.cache.find(g.ids, from, min(from+n, len(g.ids)))
		if len(missed) == 0 {
			continue
		}
		others := vec.TakeAll(g.env.Mem, cols, missed)
		g.some = vec.Sized(g.some, len(missed))
		g.insertKeys(others, g.some)
		vec.ReleaseAll(others)
		for k, i := range missed {
			g.ids[i] = g.some[k]
			g.cache.store(i, g.some[k])
		}
	}
}

// assignSame sets g.ids for a batch whose rows all have the same key, such as the rows of one file when the query groups by a partition column.
func (g *groupTable) assignSame(cols []arrow.Array) {
	first := vec.SliceAll(cols, 0, 1)
	defer vec.ReleaseAll(first)
	g.insertKeys(first, g.ids[:1])
	for i := range g.ids {
		g.ids[i] = g.ids[0]
	}
}

// insertKeys sets ids to the groups of the keys in cols and adds new groups.
func (g *groupTable) insertKeys(cols []arrow.Array, ids []uint32) {
	fresh := g.keys.Add(cols, ids)
	if len(fresh) == 0 {
		return
	}
	g.grow(g.keys.Len())
	if parts := uint64(g.partitions()); parts > 0 {
		hashes := g.keys.Hashes()
		for _, i := range fresh {
			g.partitionOf = append(g.partitionOf, uint32(op.PartitionOfHash(hashes[i], parts)))
		}
	}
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
	g.insertKeys(cols, g.ids)
	return nil
}

// keysOf returns the keys of the groups with the given numbers. The caller releases them.
func (g *groupTable) keysOf(numbers []uint32) []arrow.Array {
	switch {
	case g.passes && len(numbers) == g.n:
		return vec.RetainAll(g.passed)
	case g.passes:
		return vec.TakeAll(g.env.Mem, g.passed, arrow.GetData[int32](arrow.GetBytes(numbers)))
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
	if len(ids) == 0 {
		c.batch.Adapt(0, 0, 0)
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
	n := 2 * g.stateBytes()
	if g.passes {
		n += g.keyBytes
	} else if g.n > 0 && len(g.spec.keys) > 0 {
		n += g.keys.Size() + g.cache.size() + 4*int64(cap(g.partitionOf))
	}
	for _, d := range g.dictionaries {
		n += d.size()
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
		err := s.each(func(ids []uint32, args []arrow.Array) error { return g.states[i].Update(ids, vecsOf(args)) })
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
		d.release()
	}
	g.dictionaries = nil
	for _, s := range g.distinct {
		if s != nil {
			vec.ReleaseAll(s.passed)
		}
	}
	clear(g.distinct)
	vec.ReleaseAll(g.passed)
	g.passed = nil
}
