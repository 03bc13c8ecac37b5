package funcs

import (
	"cmp"
	"math"
	"math/bits"
	"slices"
)

// bulkHistogram is a histogram of Ben-Haim and Tom-Tov for many bins. It collects as many values as it has bins, sorts them, and merges them with
// the bins in one pass. A value therefore costs the same for any number of bins. The histogram is exact while there are no more different values
// than bins. Beyond that it keeps up to twice as many bins and joins many narrow ones at a time instead of one by one, so the last digits can
// differ from Hive's.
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

// add counts a value, which is not NaN.
func (h *bulkHistogram) add(v float64, bins int, s *bulkScratch) {
	h.waiting = append(h.waiting, bin{v, 1})
	if len(h.waiting) >= bins {
		h.flush(bins, s)
	}
}

// merge adds the bins (x, y), in the order of x, of another histogram.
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

// take replaces the bins of h with the merged bins in out, followed by the bins of h from index i onwards.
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

// merger appends bins in order, and combines those with the same x.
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

// shrink joins neighbours in place until at most bins are left. A pass joins a bin at most once, with the next one, if the gap between them is one
// of the narrowest.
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

// narrow returns an estimate of the n-th narrowest gap between neighbouring values of x.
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

// sortBins sorts b by x. No x is NaN. It uses scratch, and returns it, grown to the length of b.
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

// The number of digits by which distributeBins sorts, and their size.
const binDigits, binDigitBits = 3, 11

// distributeBins is a radix sort of b by the digits of x from bit shift on. scratch has the length of b.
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
