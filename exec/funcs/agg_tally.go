package funcs

import (
	"math"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/slots"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// tallyType is the type of a tally's partial state: values, each encoded by tally.word, with their counts. They are in
// no order and may repeat.
var tallyType = datatype.Array(datatype.Struct(
	arrow.Field{Name: "v", Type: datatype.BigInt}, arrow.Field{Name: "n", Type: datatype.BigInt}))

// counted records how often a value occurs in a group. A count too large for n is split over several entries.
type counted struct{ group, n uint32 }

type tallyEntry = vec.Keyed[counted]

const (
	// compactAt is the number of entries below which a tally is not compacted to save memory.
	compactAt = 1 << 17
	// tallyChunk is the number of entries that are allocated at a time.
	tallyChunk = 1 << 12
	// One in 1<<tallySampleBits distinct entries is in the sample.
	tallySampleBits = 9
)

// tally counts how often each distinct value occurs in each group. Values are encoded as 64-bit words that sort in the
// same order. New entries are appended unsorted, and are sorted and merged only when a sample shows that most of them
// are repeats. Memory therefore depends on the number of distinct values, yet values that seldom repeat are sorted
// only once.
type tally struct {
	ctx      *Ctx
	doubles  bool // else the values are integers
	chunks   [][]tallyEntry
	entries  int
	sorted   int                 // the number of entries after the last compaction
	sample   map[uint64]struct{} // the low hashes among those of all groups and values
	groups   int
	weighted bool           // a count may be more than 1
	spare    [][]tallyEntry // unused chunks of an earlier tally
	words    []uint64       // see readUnsorted
	ends     []int
	result   sortedFunc
}

const signBit = 1 << 63

func (t *tally) Reuse(old State) {
	if o, ok := old.(*tally); ok {
		t.spare = slices.DeleteFunc(append(o.spare, o.chunks...), func(c []tallyEntry) bool { return cap(c) != tallyChunk })
		t.words = o.words[:0]
	}
}

func (t *tally) Grow(n int) { t.groups = max(t.groups, n) }

func (t *tally) Update(groups []uint32, args []Vec) error {
	eachPresent(groups, args[0], func(groups []uint32, values []uint64) {
		for len(groups) > 0 {
			added := t.extend(len(groups))
			for i := range added {
				word := t.word(values[i])
				added[i] = tallyEntry{Word: word, Of: counted{groups[i], 1}}
				t.observe(groups[i], word)
			}
			groups, values = groups[len(added):], values[len(added):]
		}
	})
	t.limitMemory()
	return nil
}

// word converts the raw bits of an integer or double to a uint64 that sorts in the same order as the value. NaN sorts after all numbers.
func (t *tally) word(bits uint64) uint64 {
	switch {
	case !t.doubles:
		return bits ^ signBit
	case math.IsNaN(math.Float64frombits(bits)):
		return math.MaxUint64
	}
	return bits ^ (uint64(int64(bits)>>63) | signBit)
}

// value is the inverse of tally.word: it returns the number that a 64-bit word encodes.
func (t *tally) value(word uint64) float64 {
	if !t.doubles {
		return float64(int64(word ^ signBit))
	}
	return math.Float64frombits(word ^ (uint64(int64(^word)>>63) | signBit))
}

// extend adds between 1 and n entries, which the caller must set.
func (t *tally) extend(n int) []tallyEntry {
	last := len(t.chunks) - 1
	if last < 0 || len(t.chunks[last]) == cap(t.chunks[last]) {
		t.chunks = append(t.chunks, t.newChunk(n))
		last++
	}
	chunk := t.chunks[last]
	n = min(n, cap(chunk)-len(chunk))
	t.chunks[last], t.entries = chunk[:len(chunk)+n], t.entries+n
	return t.chunks[last][len(chunk):]
}

func (t *tally) newChunk(n int) []tallyEntry {
	if len(t.spare) == 0 {
		return make([]tallyEntry, 0, min(max(n, t.entries), tallyChunk))
	}
	chunk := t.spare[0]
	t.spare[0], t.spare = nil, t.spare[1:]
	return chunk[:0]
}

// observe updates the sample.
func (t *tally) observe(group uint32, word uint64) {
	if h := (word ^ word>>32 + uint64(group+1)*0xc2b2ae3d27d4eb4f) * 0x9e3779b97f4a7c15; h>>(64-tallySampleBits) == 0 {
		t.sample[h] = struct{}{}
	}
}

// distinct estimates the number of entries that a compaction would leave.
func (t *tally) distinct() int { return max(len(t.sample)<<tallySampleBits, t.sorted) }

func (t *tally) limitMemory() {
	if t.entries >= max(compactAt, 3*t.distinct()) {
		t.compact()
	}
}

func (t *tally) Merge(groups []uint32, partial arrow.Array) error {
	values, offset := listOf(partial)
	words := arrow.GetValues[uint64](values.(*array.Struct).Field(0).Data(), 1)
	counts := values.(*array.Struct).Field(1).(*array.Int64).Int64Values()
	for i, g := range groups {
		from, to := offset(i)
		t.add(g, words[from:to], counts[from:to])
		t.limitMemory()
	}
	return nil
}

// add appends values of one group with their counts.
func (t *tally) add(group uint32, words []uint64, counts []int64) {
	for _, word := range words {
		t.observe(group, word)
	}
	t.weighted = t.weighted || slices.ContainsFunc(counts, func(n int64) bool { return n != 1 })
	done := 0
	if whole := len(words) / tallyChunk; whole > 1 && t.groups == 1 { // other tasks have no groups to merge
		chunks := make([][]tallyEntry, whole)
		t.ctx.Slot.Each(whole, func(_ *slots.Slot, c int) {
			chunks[c] = make([]tallyEntry, tallyChunk)
			setEntries(chunks[c], group, words[c*tallyChunk:], counts[c*tallyChunk:])
		})
		done = whole * tallyChunk
		t.chunks = slices.Insert(t.chunks, max(0, len(t.chunks)-1), chunks...) // the last one may have room
		t.entries += done
	}
	for done < len(words) {
		added := t.extend(len(words) - done)
		setEntries(added, group, words[done:], counts[done:])
		done += len(added)
	}
}

func setEntries(to []tallyEntry, group uint32, words []uint64, counts []int64) {
	for i := range to {
		to[i] = tallyEntry{Word: words[i], Of: counted{group, uint32(counts[i])}}
	}
}

func (t *tally) Partial(mem memory.Allocator) (arrow.Array, error) {
	if 2*t.entries > 3*t.distinct() {
		t.compact()
	}
	c := &Ctx{Mem: mem}
	words, counts := newFixed[uint64](c, datatype.BigInt, t.entries), newFixed[int64](c, datatype.BigInt, t.entries)
	for i := range counts.vals { // in sequence, which saves most entries a write at a random place
		counts.vals[i] = 1
	}
	ends := make([]int32, t.groups)
	for g, end := range t.byGroup(words.vals, counts.vals) {
		ends[g] = int32(end)
	}
	pairs := structArray(tallyType.(*arrow.ListType).Elem(), t.entries, words.finish(), counts.finish())
	return listArray(mem, tallyType, ends, nil, pairs), nil
}

// byGroup copies the words, and the counts other than 1, in the order of their groups. It returns the end of each.
func (t *tally) byGroup(words []uint64, counts []int64) []int {
	next, total := countByGroup(t.chunks, t.groups), 0
	for g, n := range next {
		next[g], total = total, total+n
	}
	for _, chunk := range t.chunks {
		for _, e := range chunk {
			at := next[e.Of.group]
			next[e.Of.group] = at + 1
			words[at] = e.Word
			if e.Of.n != 1 {
				counts[at] = int64(e.Of.n)
			}
		}
	}
	return next
}

func (t *tally) Size() (n int64) {
	for _, chunk := range t.chunks {
		n += sizeOf(chunk)
	}
	for _, chunk := range t.spare {
		n += sizeOf(chunk)
	}
	return n + sizeOf(t.words)
}

func (t *tally) Final(mem memory.Allocator) (arrow.Array, error) { return t.read(mem, t.result), nil }

// read returns the results that f computes from the sorted values of each group.
func (t *tally) read(mem memory.Allocator, f sortedFunc) arrow.Array {
	if t.groups > 1 && !t.weighted { // a single group is sorted in parallel
		return t.readUnsorted(mem, f)
	}
	t.compact()
	r := tallyReader{chunks: t.chunks}
	return f(mem, t.groups, r.open, func(i int64) float64 { return t.value(r.at(i)) })
}

// readUnsorted is read for a tally whose counts are all 1.
func (t *tally) readUnsorted(mem memory.Allocator, f sortedFunc) arrow.Array {
	if len(t.words) != t.entries || len(t.ends) != t.groups { // calls that share the tally read it in turn
		t.words = vec.Sized(t.words, t.entries)
		t.ends = t.byGroup(t.words, nil)
	}
	var group selector
	open := func(g int) int64 {
		words := t.words[:t.ends[g]]
		if g > 0 {
			words = words[t.ends[g-1]:]
		}
		group.reset(words)
		return int64(len(words))
	}
	return f(mem, t.groups, open, func(i int64) float64 { return t.value(group.at(int(i))) })
}

// tallyReader finds values by their rank in a compacted tally, one group after the other.
type tallyReader struct {
	rest   []tallyEntry   // of the current chunk
	chunks [][]tallyEntry // after it
	runs   [][]tallyEntry // the entries of the current group, in runs that are short enough to walk
	before []int64        // the rows of the group before each run
}

// open advances to group g and returns its number of rows.
func (r *tallyReader) open(g int) (total int64) {
	const runEntries = 256
	r.runs, r.before = r.runs[:0], r.before[:0]
	for {
		for len(r.rest) == 0 && len(r.chunks) > 0 {
			r.rest, r.chunks = r.chunks[0], r.chunks[1:]
		}
		run, n, before := r.rest[:min(len(r.rest), runEntries)], 0, total
		for ; n < len(run) && run[n].Of.group == uint32(g); n++ {
			total += int64(run[n].Of.n)
		}
		if n == 0 {
			return total
		}
		r.runs, r.before, r.rest = append(r.runs, run[:n]), append(r.before, before), r.rest[n:]
	}
}

// at returns the word of row i of the current group.
func (r *tallyReader) at(i int64) uint64 {
	after, _ := slices.BinarySearch(r.before, i+1)
	run := r.runs[after-1]
	for i -= r.before[after-1]; i >= int64(run[0].Of.n); run = run[1:] {
		i -= int64(run[0].Of.n)
	}
	return run[0].Word
}
