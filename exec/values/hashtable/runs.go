package hashtable

import "github.com/winnowdb/winnow/exec/values/vec"

// Logs and sorted tables often have the same key in adjacent rows. Comparing a row with its neighbour costs a fraction
// of a lookup, so only the first row of each such run is looked up.

// runSample is the number of rows that show whether a batch has runs.
const runSample = 128

// runs holds the buffers for the runs of one batch.
type runs struct {
	differs []uint8 // 1 for each row that begins a run
	heads   []int32 // those rows
	numbers []uint32
}

// hasRuns reports whether a third of the first rows repeat the key before them. It overwrites scratch.
func (k *Keys) hasRuns(scratch []uint32) bool {
	return k.rows >= 2*runSample && 3*len(k.findRuns(scratch[:runSample])) <= 2*runSample
}

// findRuns sets runOf to the run of each of the first rows, and returns the rows that begin the runs.
func (k *Keys) findRuns(runOf []uint32) []int32 {
	r := &k.runs
	r.differs, r.heads = vec.Zeroed(r.differs, len(runOf)), vec.Sized(r.heads, len(runOf))
	r.differs[0] = 1
	for c := range k.columns {
		k.columns[c].markChanges(r.differs)
	}
	for c := range k.columns { // last, because strings need no comparison where another column differs
		if col := &k.columns[c]; col.width == stringWidth {
			markStringChanges(r.differs, col.starts, col.ends, col.data)
		}
	}
	return r.heads[:numberRuns(runOf, r.heads, r.differs)]
}

//go:noinline
func numberRuns(runOf []uint32, heads []int32, differs []uint8) (n int) {
	runOf = runOf[:len(differs)]
	for i, begins := range differs {
		heads[n] = int32(i)
		n += int(begins)
		runOf[i] = uint32(n - 1)
	}
	return n
}

// markChanges marks the rows that differ from the row before them, except in the bytes of strings.
func (c *keyColumn) markChanges(differs []uint8) {
	switch c.width {
	case 1:
		markChanges(differs, c.data)
	case 2:
		markChanges(differs, as[int16](c.data))
	case 4:
		markChanges(differs, as[int32](c.data))
	case 8:
		markChanges(differs, as[int64](c.data))
	case pairBytes:
		markChanges(differs, as[pair](c.data))
	}
	if len(c.null) > 0 {
		markChanges(differs, c.null)
	}
}

//go:noinline
func markChanges[T comparable](differs []uint8, values []T) {
	last := values[0]
	for i, v := range values[:len(differs)] {
		differs[i] |= uint8(one(v != last))
		last = v
	}
}

func markStringChanges(differs []uint8, starts, ends []int32, data []byte) {
	starts, ends = starts[:len(differs)], ends[:len(differs)]
	for i := 1; i < len(differs); i++ {
		n := ends[i] - starts[i]
		differs[i] |= uint8(one(n != ends[i-1]-starts[i-1]))
		if isDecided := int(differs[i]) | one(n == 0); isDecided == 0 {
			differs[i] = uint8(one(string(data[starts[i]:ends[i]]) != string(data[starts[i-1]:ends[i-1]])))
		}
	}
}

// insertRuns implements Insert for keys that have runs.
func (t *Table) insertRuns(k *Keys, ids []uint32) {
	heads := k.findRuns(ids)
	some := k.subset(heads)
	k.runs.numbers = vec.Sized(k.runs.numbers, len(heads))
	t.insertHashed(some, k.runs.numbers)
	gather(ids, k.runs.numbers, ids)
	k.hashes, k.freshHashed = vec.Sized(k.hashes, k.rows), true
	for j, run := range t.fresh {
		t.fresh[j] = heads[run]
		k.hashes[heads[run]] = some.hashes[run]
	}
}
