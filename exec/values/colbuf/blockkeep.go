package colbuf

import (
	"slices"
	"sort"

	"github.com/winnowdb/winnow/exec/values/simd"
)

// keep is like Condition.Keep, but tests the values without decoding them. The indexes in sel are relative to from. If
// ok is false, nothing was tested.
func (b *block) keep(cond *Condition, from int, sel []uint32) (kept []uint32, ok bool) {
	if t := &b.texts; b.kind == KindString && !t.coded {
		return cond.Keep(&Column{Kind: KindString, valid: b.valid, Offsets: t.offsets, Data: t.data}, from, sel), true
	}
	for i := range cond.Tests {
		if !b.canTest(&cond.Tests[i]) {
			return sel, false
		}
	}
	for i := 0; i < len(cond.Tests) && len(sel) > 0; i++ {
		test, n := &cond.Tests[i], len(sel)
		switch {
		case test.Idle:
			continue
		case test.Op == IsNull || test.Op == IsNotNull:
		case b.kind == KindString:
			sel = b.texts.keepCoded(test, from, sel)
		case test.Op == InKeySet:
			sel = b.numbers.keepAmong(test.among, from, sel)
		default:
			r := b.numbers.stepsOf(test)
			for ; test.isRange() && i+1 < len(cond.Tests) && cond.Tests[i+1].isRange(); i++ { // one pass tests both ends
				next := b.numbers.stepsOf(&cond.Tests[i+1])
				r.first, r.last = max(r.first, next.first), min(r.last, next.last)
			}
			sel = b.numbers.keepRange(r, from, sel)
		}
		sel = keepNull(b.valid, test.Op == IsNull, from, sel)
		test.Note(n, len(sel))
	}
	return sel, true
}

func (b *block) keepField(path []int, cond *Condition, from int, sel []uint32) (kept []uint32, ok bool) {
	if len(path) == 0 {
		return b.keep(cond, from, sel)
	}
	if b.kind != KindStruct {
		return sel, false
	}
	if sel, ok = b.children[path[0]].keepField(path[1:], cond, from, sel); ok {
		sel = keepNull(b.valid, false, from, sel)
	}
	return sel, ok
}

func (b *block) canTest(t *Test) bool {
	switch {
	case !storesKeys(b.kind) || b.raw != nil:
		return b.kind == KindString
	case t.Op == InKeySet:
		return b.numbers.canIndex(t.among)
	}
	keepsNulls := t.orNull && b.valid != nil
	return t.Op != In && !keepsNulls
}

// canIndex reports whether the positions of the numbers in the bitmap of s can be computed in 32 bits.
func (p *numbers) canIndex(s *KeySet) bool {
	const limit = 1 << 30
	offset := int64(p.base) - s.lo
	isNear := -limit < offset && offset < limit
	return s.exact && isNear && p.factor == 1 && p.most < limit && p.width <= 4
}

// keepAmong returns the rows in sel whose numbers are in s, for which canIndex must hold.
func (p *numbers) keepAmong(s *KeySet, from int, sel []uint32) []uint32 {
	return p.keepInBitmap(s.words, uint32(p.base-uint64(s.lo)), uint32(s.width+1), from, sel)
}

// keepInBitmap is simd.InBitmap for steps of at most four bytes.
func (p *numbers) keepInBitmap(words []uint64, offset, end uint32, from int, sel []uint32) []uint32 {
	switch p.width {
	case 0:
		return sel[:len(sel)*bitAt(words, uint64(offset), uint64(end))]
	case 1:
		return simd.InBitmap(sel, p.steps[from:], words, offset, end)
	case 2:
		return simd.InBitmap(sel, inBytes[uint16](p.steps)[from:], words, offset, end)
	}
	return simd.InBitmap(sel, inBytes[uint32](p.steps)[from:], words, offset, end)
}

// isRange reports whether the numbers that pass t have no gap.
func (t *Test) isRange() bool { return t.Op < In && !t.not }

// stepsOf returns the steps whose numbers pass a comparison.
func (p *numbers) stepsOf(t *Test) stepRange {
	values := p.bounds()
	lo, hi := max(t.lo, values.lo), min(t.lo+int64(t.width), values.hi)
	r := stepRange{first: 1, not: t.not}
	if lo <= hi {
		r.first, r.last = (uint64(lo)-p.base)/p.factor, (uint64(hi)-p.base)/p.factor
		if (uint64(lo)-p.base)%p.factor != 0 {
			r.first++
		}
	}
	return r
}

// stepRange is the steps from first to last, or all others.
type stepRange struct {
	first, last uint64
	not         bool
}

// keepRange returns the rows in sel, which is not empty, whose steps are in r.
func (p *numbers) keepRange(r stepRange, from int, sel []uint32) []uint32 {
	r.last = min(r.last, p.most)
	if all, none := r.first == 0 && r.last == p.most, r.first > r.last; all || none {
		if all == r.not {
			return sel[:0]
		}
		return sel
	}
	lo, width := r.first, r.last-r.first
	if r.not { // the others are a range that wraps around
		lo, width = r.last+1, ^width-1
	}
	switch p.width {
	case 1:
		return keepNarrow(p.steps[from:], lo, width, sel)
	case 2:
		return keepNarrow(inBytes[uint16](p.steps)[from:], lo, width, sel)
	case 4:
		return keepNarrow(inBytes[uint32](p.steps)[from:], lo, width, sel)
	}
	return keepSteps(inBytes[uint64](p.steps)[from:], lo, width, sel)
}

func keepNarrow[U simd.Narrow](steps []U, lo, width uint64, sel []uint32) []uint32 {
	if isRun(sel) {
		return simd.Within(sel, steps[sel[0]:][:len(sel)], sel[0], uint32(lo), uint32(width))
	}
	return keepSteps(steps, lo, width, sel)
}

func keepSteps[U unsigned](steps []U, lo, width uint64, sel []uint32) []uint32 {
	n := 0
	for _, i := range sel {
		sel[n] = i
		in := 0
		if uint64(steps[i])-lo <= width {
			in = 1
		}
		n += in
	}
	return sel[:n]
}

// answers has the outcome of a test for the entries of a dictionary.
type answers struct {
	test    *Test
	asked   int      // rows
	passes  []uint64 // a bit for each entry; nil: they have not been tested
	isRange bool     // those that pass are the entries in codes
	codes   stepRange
}

// answersTo tests the entries, unless test has so far been applied to only a few rows; n more are to be tested.
func (t *texts) answersTo(test *Test, n int) *answers {
	const entriesForRow, mostTests = 16, 64
	d := t.dictionary
	at := slices.IndexFunc(d.answers, func(a answers) bool { return a.test == test })
	if at < 0 {
		if len(d.answers) == mostTests { // each new bound of a sort is another test
			d.answers = nil
		}
		at, d.answers = len(d.answers), append(d.answers, answers{test: test})
	}
	a, size := &d.answers[at], d.len()
	if a.asked += n; a.passes != nil || a.asked*entriesForRow < size {
		return a
	}
	t.chosen = resize(t.chosen, size)
	simd.Enumerate(t.chosen)
	matches := test.keepTexts(d.data, d.offsets, t.chosen)
	a.passes, a.isRange = make([]uint64, size/64+1), true
	for _, code := range matches {
		a.passes[code/64] |= 1 << (code % 64)
	}
	switch {
	case len(matches) == 0:
		a.codes = stepRange{first: 1}
	case isRun(matches):
		a.codes = stepRange{first: uint64(matches[0]), last: uint64(matches[len(matches)-1])}
	case len(matches) == size-1:
		other := uint64(sort.Search(len(matches), func(i int) bool { return int(matches[i]) > i }))
		a.codes = stepRange{first: other, last: other, not: true}
	default:
		a.isRange = false
	}
	return a
}

// keepCoded returns the rows in sel whose entries in the dictionary pass test.
func (t *texts) keepCoded(test *Test, from int, sel []uint32) []uint32 {
	a, d := t.answersTo(test, len(sel)), t.dictionary
	if a.isRange {
		return t.codes.keepRange(a.codes, from, sel)
	}
	if a.passes != nil {
		return t.codes.keepInBitmap(a.passes, 0, uint32(d.len()), from, sel)
	}
	n := 0
	for i, code := range t.codesOf(selectRows(from, sel)) {
		if sel[n] = sel[i]; test.MatchText(d.data[d.offsets[code]:d.offsets[code+1]]) {
			n++
		}
	}
	return sel[:n]
}
