package javaregex

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/winnowdb/winnow/exec/text/textscan"
)

// A layout is one path through a program, written as fields between delimiters. The path is the one that a sample text
// takes. It leaves out only such choices of higher priority as must fail on every text that fits the layout, so those
// texts have the match and the groups that a Matcher would find. Of a text that does not fit, nothing is known.
type layout struct {
	fields []layoutField
	toEnd  bool  // the last field must end the text
	unset  []int // the slots of the groups that are not on the path
	misses int   // the number of batches in a row in which too few texts have fitted
}

// layoutField is a run of bytes of a class, followed by a delimiter.
type layoutField struct {
	class       byteSet
	least, most int
	delimiter   string
	saves       []layoutSave
	scanner     *textscan.DelimitedField // nil for the first field, which is empty and only holds saves
}

// layoutSave is the offset of a group that lies within a delimiter, or at one of its ends.
type layoutSave struct{ slot, inDelimiter int }

const (
	maxLayoutFields = 128
	// maxLayoutBytes bounds a run that has no limit, and the buffer that has the texts.
	maxLayoutBytes = 1<<30 - 1
)

// guard is a condition under which a choice of higher priority fails. It costs nothing for each text, because the fields
// that follow must imply it.
type guard struct {
	from      int      // the position in the sample of the first byte that it is about
	forbidden *byteSet // the bytes that must not occur there
	notEnd    bool     // the text must not end there either
	while     *byteSet // after a byte of this set, the condition is about the next byte too
}

// layoutBuilder follows a sample text through a program without backtracking. Its methods that return a bool report
// whether the path can go on as a layout.
type layoutBuilder struct {
	layout
	text   string
	at     int
	guards []guard // those that the fields do not imply yet
	pinned int     // the sample up to here must be part of delimiters
}

// newLayout returns the layout of text, or nil if text does not match at its start or its path is not a layout.
// slots lists the offsets of groups that p saves.
func newLayout(p *program, slots []int, text string) *layout {
	b := &layoutBuilder{fields: make([]layoutField, 1), unset: slices.Clone(slots), text: text}
	for pc, ok := 0, true; ok && len(b.fields) <= maxLayoutFields; pc++ {
		switch in := &p.code[pc]; in.op {
		case codeText:
			ok = b.literal(in.text)
		case codeByte, codeRun, codeRunes:
			ok = b.run(in)
		case codeSplit:
			pc, ok = b.branch(in, &p.code[in.first])
			pc--
		case codeJump:
			pc = in.first - 1
		case codeSave:
			last := &b.fields[len(b.fields)-1]
			last.saves, ok = append(last.saves, layoutSave{in.slot, len(last.delimiter)}), in.slot < p.groupSlots
			b.unset = slices.DeleteFunc(b.unset, func(slot int) bool { return slot == in.slot })
		case codeAssert:
			ok = b.assert(in.node.assert)
		case codeMatch:
			return b.finish(p.full)
		default:
			ok = false
		}
	}
	return nil
}

func (b *layoutBuilder) finish(full bool) *layout {
	needsEnd := full || len(b.guards) > 0
	if (needsEnd && !b.end()) || b.at < b.pinned {
		return nil
	}
	for i := 1; i < len(b.fields); i++ {
		f := &b.fields[i]
		f.scanner = textscan.NewDelimitedField((*[256]bool)(&f.class), f.least, f.most, f.delimiter)
	}
	return new(b.layout)
}

func (b *layoutBuilder) assert(a assertion) bool {
	if a == textStart {
		return len(b.fields) == 1
	}
	return (a == textEnd || a == finalEnd) && b.end()
}

// end requires that texts end here.
func (b *layoutBuilder) end() bool {
	b.toEnd = true
	return b.at == len(b.text) && !slices.ContainsFunc(b.guards, func(g guard) bool { return g.notEnd })
}

// branch returns the instruction at which the sample goes on after a split, whose first branch begins with first.
func (b *layoutBuilder) branch(split, first *instruction) (int, bool) {
	rest := b.text[b.at:]
	switch {
	case rest == "" && split.endsHere:
		return split.first, true
	case rest == "":
		return split.second, b.end()
	case !split.next[rest[0]]:
		b.guards = append(b.guards, guard{b.at, split.next, split.endsHere, &byteSet{}})
		return split.second, true
	case first.op == codeText && !strings.HasPrefix(rest, first.text):
		// Of "http|h2", the first branch fails on all texts that have the "h2" of the sample.
		same := 0
		for same < len(rest) && rest[same] == first.text[same] {
			same++
		}
		b.pinned = max(b.pinned, b.at+same+1)
		return split.second, true
	}
	return split.first, true
}

// literal adds text to the last delimiter.
func (b *layoutBuilder) literal(text string) bool {
	if !strings.HasPrefix(b.text[b.at:], text) {
		return false
	}
	for i := range len(text) {
		var class byteSet
		if class[text[i]] = true; !b.implyGuards(&class, 1, 1) {
			return false
		}
		if len(b.fields) == 1 || len(b.fields[len(b.fields)-1].delimiter) == textscan.MaxDelimiter {
			b.fields = append(b.fields, layoutField{})
		}
		b.fields[len(b.fields)-1].delimiter += text[i : i+1]
		b.at++
	}
	return true
}

// run adds the field for a repetition of a set.
func (b *layoutBuilder) run(in *instruction) bool {
	if b.toEnd {
		return in.min == 0
	}
	f := layoutField{class: *in.set, least: in.min, most: in.max}
	if in.max < 0 {
		f.most = maxLayoutBytes
	}
	end, hasChoice := b.endOf(&f), in.op != codeByte && !in.sure
	mayEnd := end == len(b.text) && in.endsHere
	if end < len(b.text) && hasChoice {
		mayEnd = in.next[b.text[end]]
	}
	stopsEarly := hasChoice && (in.greed == lazy || !mayEnd)
	if stopsEarly { // at the first byte with which the rest of the pattern can begin
		f.class.remove(in.next)
	}
	if in.op == codeRunes || slices.Contains(f.class[utf8.RuneSelf:], false) {
		clear(f.class[utf8.RuneSelf:])
	}
	end = b.endOf(&f)
	if _, single := in.node.set.single(); single && !stopsEarly && end-b.at == in.max { // such as " ?"
		return b.literal(b.text[b.at:end])
	}
	if end-b.at < f.least || b.at < b.pinned || !b.implyGuards(&f.class, f.least, f.most) {
		return false
	}
	b.fields, b.at = append(b.fields, f), end
	switch {
	case stopsEarly && in.greed != lazy: // the colon of \S+:\d+ must be the last one in the run
		b.guards = append(b.guards, guard{end + 1, in.next, in.endsHere, in.set})
	case !stopsEarly && in.op == codeRunes && in.min != in.max: // the run could go on with a character beyond ASCII
		beyond, _, _ := bytesOf(set{utf8.RuneSelf, utf8.MaxRune})
		b.guards = append(b.guards, guard{end, &beyond, false, &byteSet{}})
	}
	return true
}

// endOf returns where the run of f ends in the sample.
func (b *layoutBuilder) endOf(f *layoutField) int {
	end := b.at
	for end < len(b.text) && end-b.at < f.most && f.class[b.text[end]] {
		end++
	}
	return end
}

// implyGuards reports whether a run of a class cannot violate the guards, and drops those that end within it.
func (b *layoutBuilder) implyGuards(class *byteSet, least, most int) bool {
	open := b.guards[:0]
	for _, g := range b.guards {
		switch {
		case b.at < g.from && (least != 1 || most != 1):
			return false
		case b.at < g.from:
			open = append(open, g)
		case class.overlaps(g.forbidden):
			return false
		case least == 0 || class.overlaps(g.while):
			open = append(open, g)
		}
	}
	b.guards = open
	return true
}
