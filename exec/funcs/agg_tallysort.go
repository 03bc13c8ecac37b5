package funcs

import (
	"math"
	"math/bits"
	"slices"

	"github.com/winnowdb/winnow/exec/slots"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// compact sorts the entries by group and value, and merges the counts of equal values.
func (t *tally) compact() {
	if t.sorted == t.entries {
		return
	}
	if t.groups == 1 && t.entries >= 2*compactAt {
		t.chunks = compactByRanges(t.ctx.Slot, t.chunks)
	} else {
		t.chunks = [][]tallyEntry{compactByGroups(t.chunks, t.groups)}
	}
	t.entries = 0
	for _, chunk := range t.chunks {
		t.entries += len(chunk)
	}
	t.sorted, t.weighted = t.entries, true
}

func countByGroup(chunks [][]tallyEntry, groups int) []int {
	counts := make([]int, groups)
	for _, chunk := range chunks {
		for i := range chunk {
			counts[chunk[i].Of.group]++
		}
	}
	return counts
}

// compactByGroups returns the compacted entries of chunks.
func compactByGroups(chunks [][]tallyEntry, groups int) []tallyEntry {
	next, total := countByGroup(chunks, groups), 0
	for g, n := range next {
		next[g], total = total, total+n
	}
	all := make([]tallyEntry, total)
	for _, chunk := range chunks {
		for _, e := range chunk {
			all[next[e.Of.group]] = e
			next[e.Of.group]++
		}
	}
	var radix vec.Radix[counted]
	out, from := all[:0], 0
	for _, to := range next {
		radix.Sort(all[from:to], to-from)
		out, from = appendMerged(out, all[from:to]), to
	}
	return out
}

// appendMerged appends the sorted entries of one group to out, and adds up the counts of equal values.
func appendMerged(out, sorted []tallyEntry) []tallyEntry {
	for i := 0; i < len(sorted); {
		e := sorted[i]
		for i++; i < len(sorted) && sorted[i].Word == e.Word && e.Of.n <= math.MaxUint32-sorted[i].Of.n; i++ {
			e.Of.n += sorted[i].Of.n
		}
		out = append(out, e)
	}
	return out
}

// tallyRanges is the number of ranges of values that are sorted independently.
const tallyRanges = 128

// compactByRanges compacts the entries of a single group in parallel, and returns a chunk for each range of values.
func compactByRanges(slot *slots.Slot, unsorted [][]tallyEntry) [][]tallyEntry {
	var chunks [][]tallyEntry
	for _, chunk := range unsorted {
		chunks = slices.AppendSeq(chunks, slices.Chunk(chunk, tallyChunk))
	}
	bounds, starts := rangeBounds(chunks), make([][tallyRanges + 1]uint16, len(chunks))
	slot.Each(len(chunks), func(_ *slots.Slot, c int) { starts[c] = orderByRange(chunks[c], bounds) })
	out := make([][]tallyEntry, tallyRanges)
	slot.Ranges(tallyRanges, max(1, tallyRanges/(4*slot.Size())), func(from, to int) {
		var radix vec.Radix[counted]
		parts := make([][]tallyEntry, len(chunks))
		for r := from; r < to; r++ {
			for c, chunk := range chunks {
				parts[c] = chunk[starts[c][r]:starts[c][r+1]]
			}
			all := slices.Concat(parts...)
			radix.Sort(all, len(all))
			out[r] = appendMerged(all[:0], all)
			if 2*len(out[r]) < len(all) {
				out[r] = slices.Clone(out[r])
			}
		}
	})
	return out
}

// rangeBounds returns the words that the ranges lie above, from a sample. The first range has no bound.
func rangeBounds(chunks [][]tallyEntry) *[tallyRanges]uint64 {
	const perRange = 16
	sample := make([]uint64, perRange*tallyRanges)
	for i := range sample {
		chunk := chunks[i*len(chunks)/len(sample)]
		sample[i] = chunk[i*2531%len(chunk)].Word // a prime, to spread over chunks that are sorted
	}
	slices.Sort(sample)
	var bounds [tallyRanges]uint64
	for r := range bounds {
		bounds[r] = sample[r*perRange]
	}
	return &bounds
}

// orderByRange reorders up to tallyChunk entries and returns where each range starts.
func orderByRange(chunk []tallyEntry, bounds *[tallyRanges]uint64) (starts [tallyRanges + 1]uint16) {
	var ranges [tallyChunk]uint8
	for step := uint8(tallyRanges / 2); step > 0; step /= 2 { // binary searches, side by side and without branches
		for i := range chunk {
			_, above := bits.Sub64(bounds[(ranges[i]+step)%tallyRanges], chunk[i].Word, 0)
			ranges[i] += step & -uint8(above)
		}
	}
	for _, r := range ranges[:len(chunk)] {
		starts[r]++
	}
	for r := range tallyRanges {
		starts[r+1] += starts[r]
	}
	var ordered [tallyChunk]tallyEntry
	for i, e := range chunk {
		starts[ranges[i]]--
		ordered[starts[ranges[i]]] = e
	}
	copy(chunk, ordered[:])
	return starts
}
