package hashtable

import (
	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/values/simd"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// Logs and sorted tables often have the same key in adjacent rows. Comparing a row with its neighbour costs a fraction
// of a lookup, so only the first row of each such run is looked up.

// runSample is the number of rows that show whether a batch has runs.
const runSample = 128

// runs holds the buffers for the runs of one batch.
type runs struct {
	differs []uint8  // 1 for each row that begins a run
	heads   []uint32 // those rows
	numbers []uint32
}

// hasRuns reports whether a third of the first rows repeat the key before them.
func (k *Keys) hasRuns() bool {
	return k.rows >= 2*runSample && 3*len(k.findRuns(runSample)) <= 2*runSample
}

// LongRuns returns the rows that begin runs of equal keys, or nil unless these have the given average length, both in
// the first rows and in all. The result is valid until k is used again.
func (k *Keys) LongRuns(length int) []int32 {
	if k.rows < 2*runSample || length*(len(k.findRuns(runSample))-1) > runSample {
		return nil
	}
	if heads := k.findRuns(k.rows); length*len(heads) <= k.rows {
		return heads
	}
	return nil
}

// findRuns returns the rows that begin runs, among the first n.
func (k *Keys) findRuns(n int) []int32 {
	r := &k.runs
	r.differs, r.heads = vec.Zeroed(r.differs, n), vec.Sized(r.heads, n)
	r.differs[0] = 1
	for c := range k.columns {
		k.columns[c].markChanges(r.differs)
	}
	for c := range k.columns { // last, because strings need no comparison where another column differs
		if col := &k.columns[c]; col.width == stringWidth {
			markStringChanges(r.differs, col.starts, col.ends, col.data)
		}
	}
	return as[int32](arrow.GetBytes(simd.Within(r.heads, r.differs, 0, 1, 0)))
}

// longRun is the average length from which FillRuns is faster than spreadRuns.
const longRun = 16

// FillRuns gives each row the value of its run. heads are the rows that begin runs.
func FillRuns[T int32 | uint32](rows, values []T, heads []int32) {
	for run, v := range values[:len(heads)] {
		at, end := int(heads[run]), len(rows)
		if run+1 < len(heads) {
			end = int(heads[run+1])
		}
		for ; at < end && at+8 <= len(rows); at += 8 { // the next run overwrites the excess
			to := (*[8]T)(rows[at:])
			to[0], to[1], to[2], to[3], to[4], to[5], to[6], to[7] = v, v, v, v, v, v, v, v
		}
		for ; at < end; at++ {
			rows[at] = v
		}
	}
}

// spreadRuns gives each row the number of its run.
//
//go:noinline
func spreadRuns(ids, numbers []uint32, differs []uint8) {
	run := -1
	for i, begins := range differs[:len(ids)] {
		run += int(begins)
		ids[i] = numbers[run]
	}
}

// markChanges marks the rows that differ from the row before them, except in the bytes of strings.
func (c *keyColumn) markChanges(differs []uint8) {
	switch c.width {
	case 1:
		simd.MarkChanges(differs[1:], c.data)
	case 2:
		simd.MarkChanges(differs[1:], as[int16](c.data))
	case 4:
		simd.MarkChanges(differs[1:], as[int32](c.data))
	case 8:
		simd.MarkChanges(differs[1:], as[int64](c.data))
	case pairBytes:
		markPairChanges(differs, as[pair](c.data))
	}
	if len(c.null) > 0 {
		simd.MarkChanges(differs[1:], c.null)
	}
}

//go:noinline
func markPairChanges(differs []uint8, values []pair) {
	last := values[0]
	for i, v := range values[:len(differs)] {
		differs[i] |= uint8(one((v.a^last.a)|(v.b^last.b) != 0))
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
	heads := k.findRuns(k.rows)
	some := k.subset(heads)
	k.runs.numbers = vec.Sized(k.runs.numbers, len(heads))
	t.insertHashed(some, k.runs.numbers)
	if longRun*len(heads) <= k.rows {
		FillRuns(ids, k.runs.numbers, heads)
	} else {
		spreadRuns(ids, k.runs.numbers, k.runs.differs)
	}
	k.hashes, k.freshHashed = vec.Sized(k.hashes, k.rows), true
	for j, run := range t.fresh {
		t.fresh[j] = heads[run]
		k.hashes[heads[run]] = some.hashes[run]
	}
}
