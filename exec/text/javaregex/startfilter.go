package javaregex

import (
	"math/bits"
	"slices"

	"github.com/winnowdb/winnow/exec/text/textscan"
)

// startFilter finds the positions at which a match may begin, for patterns such as \d+\.\d+ or [^/]+$ that have no
// literal to search for. It reads the start of the pattern backwards, and keeps a bit for each position of the text from
// which the part read so far can match. Each step handles 64 positions at a time.
type startFilter struct {
	steps   []filterStep
	sets    []byteSet
	classes *textscan.Classes // class i is sets[i]
	toEnd   bool              // the steps are followed by the end of the text

	blocks []textscan.Block // buffer
	starts []uint64         // a bit for each position of the text at hand
}

// filterStep matches bytes of one class.
type filterStep struct {
	class int
	count stepCount
}

type stepCount uint8

const (
	exactlyOne stepCount = iota
	atMostOne
	anyNumber
)

const (
	maxFilterSteps = 24
	maxOptional    = 3 // more steps with atMostOne cost more than one with anyNumber
)

// newStartFilter returns nil if the filter would tell no more than the first byte of a match does.
func newStartFilter(re *Regexp) *startFilter {
	f := &startFilter{}
	f.add(re.root)
	required := func(s filterStep) bool { return s.count == exactlyOne }
	if len(f.steps) == 0 || (!f.toEnd && !slices.ContainsFunc(f.steps[1:], required)) {
		return nil
	}
	var members []func(byte) bool
	for i := range f.sets {
		members = append(members, func(c byte) bool { return f.sets[i][c] })
	}
	f.classes = textscan.NewClasses(members...)
	return f
}

// add appends steps that accept at least what n does. It returns false if they cover only a beginning of n.
func (f *startFilter) add(n *node) bool {
	switch n.op {
	case opSet:
		return f.addRun(n.set, 1, 1)
	case opConcat, opCapture:
		return !slices.ContainsFunc(n.subs, func(sub *node) bool { return !f.add(sub) })
	case opRepeat:
		if n.subs[0].op == opSet {
			return f.addRun(n.subs[0].set, n.min, n.max)
		}
		for range min(n.min, maxFilterSteps) {
			if !f.add(n.subs[0]) {
				return false
			}
		}
		return n.min == n.max && n.min <= maxFilterSteps
	case opAssert:
		f.toEnd = n.assert == textEnd || n.assert == finalEnd
		return !f.toEnd
	}
	return n.op == opEmpty || n.op == opLook
}

func (f *startFilter) addRun(s set, least, most int) bool {
	members, high, _ := bytesOf(s)
	class := slices.Index(f.sets, members)
	if class < 0 {
		if class = len(f.sets); class == len(textscan.Block{}) {
			return false
		}
		f.sets = append(f.sets, members)
	}
	f.steps = append(f.steps, slices.Repeat([]filterStep{{class, exactlyOne}}, min(least, maxFilterSteps))...)
	if high || most < 0 || most-least > maxOptional { // beyond ASCII, a character has several bytes
		f.steps = append(f.steps, filterStep{class, anyNumber})
	} else {
		f.steps = append(f.steps, slices.Repeat([]filterStep{{class, atMostOne}}, most-least)...)
	}
	fits := len(f.steps) < maxFilterSteps
	f.steps = f.steps[:min(len(f.steps), maxFilterSteps)]
	return fits
}

// mark sets starts for text.
func (f *startFilter) mark(text string) {
	f.blocks = f.classes.Classify(f.blocks, bytesIn(text))
	n := len(text)/textscan.BlockSize + 1
	starts, blocks := slices.Grow(f.starts[:0], n)[:n], f.blocks[:n]
	if f.toEnd && !endsLine(text) {
		clear(starts)
		starts[n-1] = 1 << (len(text) % textscan.BlockSize)
	} else {
		for i := range starts {
			starts[i] = ^uint64(0)
		}
	}
	for _, step := range slices.Backward(f.steps) {
		step.apply(starts, blocks)
	}
	f.starts = starts
}

// apply replaces positions by those from which the step leads to one of them.
func (s filterStep) apply(positions []uint64, blocks []textscan.Block) {
	blocks = blocks[:len(positions)]
	class, following := uint(s.class)%uint(len(textscan.Block{})), uint64(0)
	if s.count == anyNumber {
		for i, after := range slices.Backward(positions) {
			members := blocks[i][class]
			following = extendBackwards(after|members&(following<<63), members)
			positions[i] = following
		}
		return
	}
	var skipped uint64
	if s.count == atMostOne {
		skipped = ^skipped
	}
	for i, after := range slices.Backward(positions) {
		positions[i] = blocks[i][class]&(after>>1|following<<63) | after&skipped
		following = after
	}
}

// extendBackwards adds to positions those from which a run of members leads to one of them.
func extendBackwards(positions, members uint64) uint64 {
	// Each round doubles the length of the runs. A loop would need shifts by a variable, which are slower.
	positions, members = positions|members&(positions>>1), members&(members>>1)
	positions, members = positions|members&(positions>>2), members&(members>>2)
	positions, members = positions|members&(positions>>4), members&(members>>4)
	positions, members = positions|members&(positions>>8), members&(members>>8)
	positions, members = positions|members&(positions>>16), members&(members>>16)
	return positions | members&(positions>>32)
}

// next returns the first position in b from at on where a match may begin, or -1.
func (f *startFilter) next(b []byte, at int) int {
	for at <= len(b) {
		ahead := f.starts[at/textscan.BlockSize] >> (at % textscan.BlockSize)
		if ahead == 0 {
			at += textscan.BlockSize - at%textscan.BlockSize
			continue
		}
		if at += bits.TrailingZeros64(ahead); at <= len(b) && !insideRune(b, at) {
			return at
		}
		at++
	}
	return -1
}
