package aggregate

import (
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/values/hashtable"
)

// groupMemory is the memory of a group table. A finished task empties it and leaves it for the next task to reuse.
type groupMemory struct {
	key    groupMemoryKey
	keys   hashtable.Set
	cache  groupCache
	memo   sourceMemo
	hash   hashtable.Keys // of rows that keys does not hash
	spare  []funcs.State  // per call: a state of an earlier table, for funcs.Reuser
	picked []int32        // buffer of keyRows.pick
	ids    []uint32
	some   []uint32 // the groups of some rows

	// For a partitioned output: the partition of each group, and some groups in the order of their partitions.
	partitionOf []uint32
	order       []uint32
}

// groupMemoryKey identifies a pool of reusable groupMemory values in Env.Shared. The group table, each DISTINCT call and each dictionary
// have separate pools, because their sizes differ.
type groupMemoryKey struct {
	distinctCall int // the number of a DISTINCT call, from 1; 0: the groups themselves
	dictionary   int // likewise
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

func isWorthKeeping(env *op.Env, bytes int64) bool {
	limit := env.Budget.Limit()
	return bytes <= maxKept && (limit == 0 || bytes <= limit/keptPart)
}

// releaseMemory makes m available for reuse by the next task.
func releaseMemory(env *op.Env, m *groupMemory) {
	if !isWorthKeeping(env, m.keys.Size()) {
		m.keys, m.partitionOf = hashtable.Set{}, nil
	} else {
		m.keys.Reset()
		m.partitionOf = m.partitionOf[:0]
	}
	m.cache.clear()
	m.memo.release()
	env.Shared.Pool(m.key).Put(m)
}

// reuseStates gives the new states of g the memory of those of an earlier table.
func (g *groupTable) reuseStates() {
	g.inherited = -g.stateBytes()
	for i, old := range g.spare[:min(len(g.spare), len(g.states))] {
		if state, ok := g.states[i].(funcs.Reuser); ok && g.spec.calls[i].sharedState == i {
			state.Reuse(old)
		}
	}
	g.inherited += g.stateBytes()
	g.spare = nil
}

// leaveStates keeps the states of g for the next table.
func (g *groupTable) leaveStates() {
	if len(g.spec.keys) == 0 || !isWorthKeeping(g.env, g.keys.Size()+g.stateBytes()) {
		return
	}
	g.spare = make([]funcs.State, len(g.states))
	for i, state := range g.states {
		if _, ok := state.(funcs.Reuser); ok && g.spec.calls[i].sharedState == i {
			g.spare[i] = state
		}
	}
}

// usedStateBytes is stateBytes without the inherited memory that no group has needed yet.
func (g *groupTable) usedStateBytes() int64 {
	return g.stateBytes() - max(0, g.inherited-int64(g.n)*g.spec.groupBytes)
}
