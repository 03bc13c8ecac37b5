package javaregex

import (
	"slices"
	"unsafe"

	"github.com/winnowdb/winnow/exec/text/textscan"
)

const (
	// batchTexts is the number of texts that pass each field together. Lines of a log then stay in the first-level cache,
	// and one word has a bit for each.
	batchTexts = 64
	maxLayouts = 4
	// leastTexts is the number of texts of a batch that must fit a layout for it to pay.
	leastTexts = batchTexts / 8
	// maxMisses is the number of batches in a row for which a layout that does not pay is kept.
	maxMisses = 16
	// maxPause is the greatest number of batches between two samples. A sample costs as much as about two batches.
	maxPause = 1024
)

// layoutSet matches batches of texts with the layouts that were common among the texts before them.
type layoutSet struct {
	program *program
	slots   []int // the offsets of groups that are wanted
	layouts []*layout
	// The pause between two samples doubles each time, because there may be no useful layout.
	pause, untilSample int

	offsets  [][batchTexts]int32 // the position in the buffer, or -1, for each slot and each text that has fitted
	open     []int32             // the indexes in the batch of the texts that have fitted no layout
	at, ends [batchTexts]int32   // the current position and the end of each open text
}

func (s *layoutSet) init(p *program, want func(group int) bool) {
	s.program, s.offsets, s.open = p, make([][batchTexts]int32, p.groupSlots), make([]int32, batchTexts)
	for slot := 2; slot < p.groupSlots; slot++ {
		if want(slot / 2) {
			s.slots = append(s.slots, slot)
		}
	}
}

// match sets offsets and open for up to batchTexts spans of b.
func (s *layoutSet) match(b []byte, spans []Span) {
	s.open = s.open[:len(spans)]
	for i := range s.open {
		s.open[i] = int32(i)
	}
	s.layouts = slices.DeleteFunc(s.layouts, func(l *layout) bool {
		return len(s.open) >= leastTexts && !s.apply(l, b, spans)
	})
	s.untilSample--
	if len(s.open) < leastTexts || len(s.layouts) == maxLayouts || s.untilSample > 0 {
		return
	}
	s.pause = min(2*s.pause+1, maxPause)
	s.untilSample = s.pause
	sample := spans[s.open[len(s.open)/2]]
	text := b[sample.From:sample.To]
	l := newLayout(s.program, s.slots, unsafe.String(unsafe.SliceData(text), len(text)))
	if l != nil && s.apply(l, b, spans) {
		s.layouts = append(s.layouts, l)
	}
}

// locate sets the offsets of the wanted groups of text i, which has fitted and begins at the position start.
func (s *layoutSet) locate(group []int, i, start int) {
	for _, slot := range s.slots {
		group[slot] = max(int(s.offsets[slot][i])-start, -1)
	}
}

// apply matches the open texts that fit l, and reports whether l is worth keeping.
func (s *layoutSet) apply(l *layout, b []byte, spans []Span) bool {
	open := s.open
	at, ends := s.at[:len(open)], s.ends[:len(open)]
	limit := min(cap(b)-textscan.FieldSlack, maxLayoutBytes)
	if limit < 1 {
		return true
	}
	for k, i := range open {
		if at[k], ends[k] = int32(spans[i].From), int32(spans[i].To); spans[i].To > limit {
			at[k], ends[k] = 1, 0 // like a text that has not fitted
		}
	}
	for _, slot := range l.unset {
		offsets := &s.offsets[slot]
		for _, i := range open {
			offsets[i%batchTexts] = -1
		}
	}
	for f := range l.fields {
		field := &l.fields[f]
		if f > 0 {
			field.scanner.Skip(at, ends, b)
		}
		for _, save := range field.saves {
			offsets, back := &s.offsets[save.slot], int32(len(field.delimiter)-save.inDelimiter)
			for k, i := range open {
				offsets[i%batchTexts] = at[k] - back
			}
		}
	}
	s.open = open[:0]
	for k, i := range open {
		if at[k] > ends[k] || (at[k] < ends[k] && l.toEnd) {
			s.open = append(s.open, i)
		}
	}
	if len(open)-len(s.open) >= leastTexts {
		l.misses = 0
	} else {
		l.misses++
	}
	return l.misses < maxMisses
}
