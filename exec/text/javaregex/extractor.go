package javaregex

import (
	"math"
	"math/bits"
	"runtime"
	"unsafe"
)

// Span is the place of a text in a buffer.
type Span struct{ From, To int }

// Extractor finds some of the groups of a pattern in many similar texts, such as the records of a log. It tries layouts
// first, then a tagDFA where the pattern has one, and then a Searcher. It is not safe for concurrent use.
type Extractor struct {
	searcher *Searcher
	full     bool
	layouts  layoutSet
	tracer   *tracer // nil if the pattern needs backtracking
	group    []int
	unset    []int // -1 for each offset
	err      error

	// These describe the texts of Begin.
	b       []byte
	spans   []Span
	batch   int    // the index of the batch that the layouts have seen last, or -1
	misfits uint64 // a bit for each of its texts that has fitted no layout
	traced  int    // the index in layouts.open of the text in the first lane of the tracer, or -1
}

// Extractor returns an extractor of the groups for which want returns true. The offsets of the other groups, and of
// group 0, may be -1. If full is set, it matches like FullMatch, and otherwise like Find.
func (re *Regexp) Extractor(full bool, want func(group int) bool) *Extractor {
	return re.Searcher().Extractor(full, want)
}

// Extractor is like Regexp.Extractor, and leaves hard texts to s, which must have no other user.
func (s *Searcher) Extractor(full bool, want func(group int) bool) *Extractor {
	re := s.Regexp
	x := &Extractor{searcher: s, full: full, group: make([]int, 2*re.groups+2)}
	for range x.group {
		x.unset = append(x.unset, -1)
	}
	p := re.compile(full, want)
	x.layouts.init(p, want)
	if a := newTagNFA(re, full, want); a != nil {
		x.tracer = &tracer{tagDFA: *newTagDFA(a), portable: !hasVectors()}
		if runtime.GOARCH == "arm64" && !x.tracer.portable { // there only the tracer has vector instructions
			x.layouts.untilSample = math.MaxInt
		}
	} else if full {
		x.searcher.whole = x.searcher.matcher(p)
	} else {
		x.searcher.part = x.searcher.matcher(p)
	}
	return x
}

// Match returns the offsets of the groups in text, which are valid until the next call. It returns nil if there is no
// match, or if the search fails (see Err).
func (x *Extractor) Match(text []byte) []int {
	all := Span{0, len(text)}
	if x.tracer != nil {
		x.tracer.begin(text, []Span{all})
		x.traced = -1
	}
	return x.match(0, text, all)
}

// Each calls f with the index of each span of b and the result of Match for its text. f must not use x.
func (x *Extractor) Each(b []byte, spans []Span, f func(i int, m []int)) {
	x.Begin(b, spans)
	for i := range spans {
		f(i, x.At(i))
	}
}

// Begin sets the texts for At and RunAt, which are fastest if they are called in ascending order.
func (x *Extractor) Begin(b []byte, spans []Span) { x.b, x.spans, x.batch = b, spans, -1 }

// At returns the result of Match for the text of span i.
func (x *Extractor) At(i int) []int {
	inBatch := x.moveTo(i)
	if x.misfits>>inBatch&1 == 0 {
		copy(x.group, x.unset)
		x.layouts.locate(x.group, int(inBatch), x.spans[i].From)
		return x.group
	}
	open := bits.OnesCount64(x.misfits & (1<<inBatch - 1))
	if first := open - open%lanes; x.tracer != nil && first != x.traced {
		chosen := make([]Span, 0, lanes)
		for _, k := range x.layouts.open[first:min(first+lanes, len(x.layouts.open))] {
			chosen = append(chosen, x.spans[x.batch*batchTexts+int(k)])
		}
		x.tracer.begin(x.b, chosen)
		x.traced = first
	}
	return x.match(open%lanes, x.b, x.spans[i])
}

// moveTo applies the layouts to the batch of span i, and returns the index of the span in it.
func (x *Extractor) moveTo(i int) uint {
	if batch := i / batchTexts; batch != x.batch {
		spans := x.spans[batch*batchTexts:]
		x.layouts.match(x.b, spans[:min(batchTexts, len(spans))])
		x.batch, x.misfits, x.traced = batch, 0, -1
		for _, k := range x.layouts.open {
			x.misfits |= 1 << (uint(k) % batchTexts)
		}
	}
	return uint(i) % batchTexts
}

// Run is a sequence of consecutive spans that all match. It is valid until the next call of the Extractor.
type Run struct {
	Len     int // the number of spans
	first   int // the index of the first one in its batch
	offsets [][batchTexts]int32
}

// RunAt returns the spans from i on whose groups are known without further work. There may be none.
func (x *Extractor) RunAt(i int) Run {
	first := x.moveTo(i)
	n := min(bits.TrailingZeros64(x.misfits>>first), batchTexts-int(first), len(x.spans)-i)
	return Run{n, int(first), x.layouts.offsets}
}

// Group returns the starts and the ends of a wanted group in the spans. They are positions in the buffer, and -1 where
// the group has no value. They are nil if the pattern has no such group.
func (r Run) Group(g int) (from, to []int32) {
	if 2*g >= len(r.offsets) {
		return nil, nil
	}
	return r.offsets[2*g][r.first:][:r.Len], r.offsets[2*g+1][r.first:][:r.Len]
}

func (x *Extractor) match(lane int, b []byte, s Span) []int {
	text, last := b[s.From:s.To], stateUnsure
	if x.tracer != nil {
		last = x.tracer.finish(lane, b[:s.To])
	}
	switch {
	case last == stateFailed && (x.full || x.searcher.anchored):
		return nil
	case last == stateFailed || last == stateUnsure:
		return x.search(text)
	}
	copy(x.group, x.unset)
	x.tracer.locate(x.group, &x.tracer.lanes[lane], s)
	return x.group
}

func (x *Extractor) search(text []byte) []int {
	if x.err != nil {
		return nil
	}
	match := x.searcher.Find
	if x.full {
		match = x.searcher.FullMatch
	}
	m, err := match(unsafe.String(unsafe.SliceData(text), len(text)))
	x.err = err
	x.searcher.Trim()
	return m
}

// Err returns the error of the first text that needed too many steps. Results from that text on are not valid.
func (x *Extractor) Err() error { return x.err }
