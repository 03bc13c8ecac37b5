package funcs

import (
	"cmp"
	"math"
	"math/bits"
	"slices"
)

// bulkHistogram is a variant of the streaming histogram of Ben-Haim and Tom-Tov for large numbers of bins. It buffers as many values as it has bins,
// sorts them, and merges them into the bins in one pass, so the cost per value does not depend on the number of bins.
//
// The histogram is exact as long as there are no more distinct values than bins. Beyond that, it keeps up to twice as many bins and merges many close
// pairs at a time instead of one by one, so the last digits of a result can differ from Hive's.
type bulkHistogram struct {
	x, y    []float64 // bins in the order of x
	waiting []bin
}

type bin struct{ x, y float64 }

// bulkScratch is the memory that a bulkHistogram needs only while it merges. All groups share it.
type bulkScratch struct {
	x, y   []float64
	sorted []bin
	sample []float64
}

// add adds the value v, which must not be NaN, to the histogram.
func (h *bulkHistogram) add(v float64, bins int, s *bulkScratch) {
	h.waiting = append(h.waiting, bin{v, 1})
	if len(h.waiting) >= bins {
		h.flush(bins, s)
	}
}

// merge adds the bins of another histogram, given as centres x in ascending order and heights y.
func (h *bulkHistogram) merge(x, y []float64, bins int, s *bulkScratch) {
	if 2*len(x) < len(h.x) { // too few to pass over all bins for
		for i, v := range x {
			h.waiting = append(h.waiting, bin{v, y[i]})
		}
		if len(h.waiting) >= bins {
			h.flush(bins, s)
		}
		return
	}
	out := s.merger(len(x) + len(h.x))
	i := 0
	for j, v := range x {
		for i < len(h.x) && h.x[i] <= v {
			out.push(h.x[i], h.y[i])
			i++
		}
		out.push(v, y[j])
	}
	h.take(out, i, bins, s)
}

// flush moves the buffered values into the bins.
func (h *bulkHistogram) flush(bins int, s *bulkScratch) {
	if len(h.waiting) == 0 {
		return
	}
	s.sorted = sortBins(h.waiting, s.sorted)
	out := s.merger(len(h.waiting) + len(h.x))
	i := 0
	for _, b := range h.waiting {
		for i < len(h.x) && h.x[i] <= b.x {
			out.push(h.x[i], h.y[i])
			i++
		}
		out.push(b.x, b.y)
	}
	h.waiting = h.waiting[:0]
	h.take(out, i, bins, s)
}

// take completes a merge. It appends the remaining bins of h, from index i onwards, to the merged bins in out, and stores the result in h.
func (h *bulkHistogram) take(out merger, i, bins int, s *bulkScratch) {
	for ; i < len(h.x); i++ {
		out.push(h.x[i], h.y[i])
	}
	x, y := out.x[:out.n], out.y[:out.n]
	if len(x) > 2*bins {
		x, y = s.shrink(x, y, bins)
	}
	h.x, h.y = append(h.x[:0], x...), append(h.y[:0], y...)
}

// merger builds a sorted list of histogram bins, combining bins that have the same x.
type merger struct {
	x, y []float64
	n    int
}

func (s *bulkScratch) merger(most int) merger {
	s.x, s.y = grow(s.x, most), grow(s.y, most)
	return merger{x: s.x, y: s.y}
}

func (m *merger) push(x, y float64) {
	if m.n > 0 && m.x[m.n-1] == x {
		m.y[m.n-1] += y
		return
	}
	m.x[m.n], m.y[m.n] = x, y
	m.n++
}

// shrinkSample is the number of gaps that are sampled to decide which gaps are narrow.
const shrinkSample = 512

// shrink merges adjacent bins in place until no more than the given number of bins remain. Each pass merges a bin with its successor if the gap between
// them is among the smallest. No bin is merged twice in one pass.
func (s *bulkScratch) shrink(x, y []float64, bins int) ([]float64, []float64) {
	for harder := 1; len(x) > bins; {
		need := len(x) - bins
		limit := s.narrow(x, harder*need)
		out := 0
		for i := 0; i < len(x); i++ {
			if left := len(x) - i; need > 0 && left > 1 && x[i+1]-x[i] <= limit {
				sum := y[i] + y[i+1]
				x[out], y[out] = x[i]*(y[i]/sum)+x[i+1]*(y[i+1]/sum), sum
				need--
				i++
			} else {
				x[out], y[out] = x[i], y[i]
			}
			out++
		}
		if 4*(len(x)-out) < need { // the sample misled
			harder *= 2
		}
		x, y = x[:out], y[:out]
	}
	return x, y
}

// narrow estimates the n-th smallest gap between adjacent values of x, using a sample.
func (s *bulkScratch) narrow(x []float64, n int) float64 {
	if n >= len(x) {
		return math.Inf(1)
	}
	s.sample = s.sample[:0]
	step := max(1, len(x)/shrinkSample)
	for i := 1; i < len(x); i += step {
		s.sample = append(s.sample, x[i]-x[i-1])
	}
	slices.Sort(s.sample)
	return s.sample[min(len(s.sample)-1, n*len(s.sample)/len(x))]
}

// size returns the size in bytes.
func (h *bulkHistogram) size() int64 { return sizeOf(h.x) + sizeOf(h.y) + sizeOf(h.waiting) }

// radixFrom is the minimum number of bins for which a radix sort is faster than a comparison sort.
const radixFrom = 256

// sortBins sorts b by x, which must not be NaN. It uses scratch as temporary space and returns it for reuse, grown to the length of b if that was
// needed.
func sortBins(b, scratch []bin) []bin {
	if len(b) < radixFrom {
		slices.SortFunc(b, func(p, q bin) int { return cmp.Compare(p.x, q.x) })
		return scratch
	}
	// The highest bits in which the values differ decide nearly all of the order. Values that agree in them are sorted afterwards.
	var differing uint64
	for _, v := range b {
		differing |= orderedBits(v.x) ^ orderedBits(b[0].x)
	}
	shift := uint(max(0, bits.Len64(differing)-binDigits*binDigitBits))
	scratch = grow(scratch, len(b))
	distributeBins(b, scratch[:len(b)], shift)
	for i := 1; i < len(b); i++ {
		if b[i].x >= b[i-1].x {
			continue
		}
		high, first := orderedBits(b[i].x)>>shift, i-1
		for first > 0 && orderedBits(b[first-1].x)>>shift == high {
			first--
		}
		for i < len(b) && orderedBits(b[i].x)>>shift == high {
			i++
		}
		sortBins(b[first:i], scratch)
	}
	return scratch
}

// The number of radix digits by which distributeBins sorts, and the number of bits in each digit.
const binDigits, binDigitBits = 3, 11

// distributeBins radix-sorts b by the bits of x, ignoring the bits below position shift. scratch must have the same length as b.
func distributeBins(b, scratch []bin, shift uint) {
	const mask = 1<<binDigitBits - 1
	var counts [binDigits][mask + 1]uint32
	for _, v := range b {
		k := orderedBits(v.x) >> (shift & 63)
		counts[0][k&mask]++
		counts[1][k>>binDigitBits&mask]++
		counts[2][k>>(2*binDigitBits)&mask]++
	}
	from, to := b, scratch
	for d := range counts {
		c, at := &counts[d], uint32(0)
		for i, n := range c {
			c[i] = at
			at += n
		}
		for _, v := range from {
			p := &c[orderedBits(v.x)>>(shift&63)&mask]
			to[*p] = v
			*p++
		}
		from, to, shift = to, from, shift+binDigitBits
	}
	copy(b, from)
}

// orderedBits maps v to an integer, preserving the sort order.
func orderedBits(v float64) uint64 {
	u := math.Float64bits(v)
	return u ^ (uint64(int64(u)>>63) | 1<<63)
}
