package aggregate

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// assignGroups sets g.ids to the group number of each row of rec, adding new groups as needed.
func (g *groupTable) assignGroups(rec arrow.Record) error {
	n := int(rec.NumRows())
	g.ids = vec.Sized(g.ids, n)
	if len(g.spec.keys) == 0 {
		clear(g.ids)
		return nil
	}
	keys, err := evalKeys(g.env, &g.spec.common, g.spec.keys, rec)
	if err != nil {
		return err
	}
	if g.keyBytes = 0; g.passes {
		g.pass(keys)
		return nil
	}
	defer keys.release()
	if g.n == 0 && len(g.dictionaries) == 0 {
		g.useDictionaries(keys)
	}
	before := g.n
	switch {
	case len(g.dictionaries) > 0:
		g.assign(g.encode(keys))
		g.partitionEncoded(keys, before)
	case g.knownHashes != nil:
		g.keys.AddHashed(keys.cols, g.knownHashes, g.ids)
		g.keyBytes, g.knownHashes = keys.size(), nil
		g.grow(g.keys.Len())
	case mayRepeat(keys.cols[0], keys.commonRows(), g.env.BatchRows):
		g.memo.number(keys, g.ids, func(unknown keyRows, ids []uint32) {
			g.keyBytes = unknown.size()
			g.insertKeys(unknown, ids)
		})
	default:
		g.assign(keys)
	}
	g.unmeasured += g.keyBytes
	g.mostlyNew = g.n > fewCachedGroups && 4*(g.n-before) > n
	return nil
}

// pass makes each row a group. It takes ownership of keys.
func (g *groupTable) pass(keys keyRows) {
	n := len(g.ids)
	g.passed, g.keyBytes, g.ids = keys, keys.size(), inSequence(g.ids, 0, n)
	g.grow(n)
	g.addPartitions(keys, n)
}

// addPartitions records the output partitions of n new groups that the hash table has not hashed.
func (g *groupTable) addPartitions(keys keyRows, n int) {
	parts := uint64(g.spec.outputParts)
	if parts == 0 {
		return
	}
	g.hash.SetSelected(keys.cols, keys.rows, n)
	of := g.morePartitions(n)
	for i, hash := range g.hash.Hashes() {
		of[i] = uint32(op.PartitionOfHash(hash, parts))
	}
}

// morePartitions extends partitionOf, and returns the n new entries.
func (g *groupTable) morePartitions(n int) []uint32 {
	had := len(g.partitionOf)
	if had+n > cap(g.partitionOf) {
		g.partitionOf = slices.Grow(g.partitionOf, had+n) // append would add only a quarter
	}
	g.partitionOf = g.partitionOf[:had+n]
	return g.partitionOf[had:]
}

// partitionEncoded records the partitions of the groups from first on, which depend on their keys and not on codes.
func (g *groupTable) partitionEncoded(keys keyRows, first int) {
	n := g.n - first
	if n == 0 || g.spec.outputParts == 0 {
		return
	}
	g.some = vec.Sized(g.some, n+1) // the last entry takes the rows of older groups
	rowOf := asRows(g.some)
	for i, id := range g.ids {
		rowOf[min(id-uint32(first), uint32(n))] = int32(i)
	}
	g.addPartitions(keys.pick(rowOf[:n], &g.picked), n)
}

func asRows(numbers []uint32) []int32 { return arrow.GetData[int32](arrow.GetBytes(numbers)) }

// assign sets g.ids for keys in the form in which they are stored.
func (g *groupTable) assign(keys keyRows) {
	n := len(g.ids)
	g.keyBytes = keys.size()
	caches := g.mayCache(keys.cols)
	if g.env.Plain || keys.isSelected() && !caches {
		g.insertKeys(keys, g.ids)
		return
	}
	cols := keys.gather(g.env.Mem)
	defer vec.ReleaseAll(cols)
	switch {
	case n > 1 && !slices.ContainsFunc(cols, func(c arrow.Array) bool { return !vec.Same(c) }):
		g.assignSame(cols)
	case caches && g.cache.encode(cols, n):
		g.assignCached(cols)
	default:
		g.insertKeys(keyRows{cols: cols}, g.ids)
	}
}

// mayCache reports whether the groupCache is worth trying for the current batch.
func (g *groupTable) mayCache(cols []arrow.Array) bool {
	const mostRowBytes = 24 // of keys that fit, with their offsets
	hasText := slices.ContainsFunc(cols, func(c arrow.Array) bool { return c.DataType().ID() == arrow.STRING })
	mayBeDense := !hasText && (g.n == 0 || g.keys.IsDense())
	mayFit := len(cols) <= 2 && g.keyBytes <= mostRowBytes*int64(len(g.ids)+firstProbe)
	return mayFit && !mayBeDense && !g.mostlyNew && g.n <= g.cachedGroups()
}

// cachedGroups returns the number of groups up to which the groupCache pays off.
func (g *groupTable) cachedGroups() int {
	if g.spec.partialInput { // few partial states have the same key
		return fewCachedGroups
	}
	return maxCachedGroups
}

// assignCached sets g.ids for rows whose keys are short enough for the groupCache. It hashes only keys that are not in the cache. It starts with a few
// rows, because most of the remaining rows have the same keys and then hit the cache.
func (g *groupTable) assignCached(cols []arrow.Array) {
	for from, n := 0, firstProbe; from < len(g.ids); from, n = from+n, 2*n {
		if g.n > g.cachedGroups() {
			rest := vec.SliceAll(cols, from, len(g.ids))
			defer vec.ReleaseAll(rest)
			g.insertKeys(keyRows{cols: rest}, g.ids[from:])
			return
		}
		missed := g.cache.find(g.ids, from, min(from+n, len(g.ids)))
		if len(missed) == 0 {
			continue
		}
		others := vec.TakeAll(g.env.Mem, cols, missed)
		g.some = vec.Sized(g.some, len(missed))
		g.insertKeys(keyRows{cols: others}, g.some)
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
	g.insertKeys(keyRows{cols: first}, g.ids[:1])
	for done := 1; done < len(g.ids); done *= 2 {
		copy(g.ids[done:], g.ids[:done])
	}
}

// insertKeys sets ids to the groups of keys and adds new groups.
func (g *groupTable) insertKeys(keys keyRows, ids []uint32) {
	fresh := g.keys.AddSelected(keys.cols, keys.rows, ids)
	if len(fresh) == 0 {
		return
	}
	g.grow(g.keys.Len())
	if parts := uint64(g.spec.outputParts); parts > 0 && len(g.dictionaries) == 0 {
		hashes, of := g.keys.Hashes(), g.morePartitions(len(fresh))
		for j, i := range fresh {
			of[j] = uint32(op.PartitionOfHash(hashes[i], parts))
		}
	}
}
