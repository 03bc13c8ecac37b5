package infer

import (
	"bytes"
	"slices"
	"sync"

	"github.com/winnowdb/winnow/exec/format/csvform"
)

// This file lets a search of text examine few lines of regular files. Its result shows if it has missed a key with
// times, but not blank lines, comments or lines of another format. So every line that begins in a new way is examined.

const (
	leastLines   = 4        // from the start of a file
	longestLine  = 32 << 10 // a longer one is taken for a document, and cut
	stride       = 8 << 10  // between the lines of a log that show the shares of its forms
	mostOpenings = 96
)

// Abridged returns samples with about size bytes of the first one, less of the other parts, and the unusual lines of
// the rest. It returns nil if there are many of those.
func Abridged(samples []Sample, size int) []Sample {
	a, out := abridger{seen: map[uint64]bool{}}, make([]Sample, len(samples))
	for i, s := range samples {
		isJSON := mayBeJSON(s) && bytes.Contains(s.Text[:min(len(s.Text), 1<<10)], []byte(`":`))
		a.byFirstByte = isJSON || csvform.HintsOf(s.Path).Tabular
		start := size
		if i > 0 {
			start = size / 8
		}
		familiar := a.knows(Glance(s).Text)
		text, more := a.abridge(s.Text, start, leastLines)
		if isDocument := isJSON && len(startOf(text, 0, 1)) > longestLine; isDocument {
			text = text[:start]
		}
		for _, part := range s.More {
			kept, later := a.abridge(part, size/32, 1)
			more = slices.Concat(more, kept, later)
		}
		out[i] = Sample{Path: s.Path, Text: text, Whole: s.Whole && len(text) == len(s.Text), familiar: familiar}
		out[i].Grown = s.Grown
		if len(more) > 0 {
			out[i].More = [][]byte{more}
		}
		if len(a.seen) > mostOpenings {
			return nil
		}
	}
	return out
}

// Glance returns the first lines of s.
func Glance(s Sample) Sample {
	const size = 1 << 10
	text := startOf(s.Text, size, leastLines)
	return Sample{Path: s.Path, Text: text, Whole: s.Whole && len(text) == len(s.Text)}
}

type abridger struct {
	seen        map[uint64]bool // results of opening
	byFirstByte bool
}

// startOf returns at least the given number of lines of text, and more up to about size bytes.
func startOf(text []byte, size, lines int) []byte {
	const leastCost = 192 // of a line, in bytes
	end := 0
	for l := range bytes.Lines(text) {
		if lines <= 0 && size <= 0 {
			break
		}
		end, size, lines = end+len(l), size-max(len(l), leastCost), lines-1
	}
	return text[:end]
}

func (a *abridger) knows(text []byte) bool {
	for l := range bytes.Lines(text) {
		if !a.seen[a.opening(l)] {
			return false
		}
	}
	return true
}

// abridge returns the start of text, as startOf does, and the unusual lines and a few others after it.
func (a *abridger) abridge(text []byte, size, lines int) (start, later []byte) {
	start = startOf(text, size, lines)
	hasMarks := !a.byFirstByte && hasFieldMarks(text)
	at, last := 0, ^uint64(0)
	for l := range bytes.Lines(text) {
		key := a.opening(l)
		isNew := key != last && a.note(key)
		isNew = hasMarks && hasFieldMarks(l) && a.note(^key) || isNew
		isDue := !a.byFirstByte && at/stride != (at+len(l))/stride
		if (isNew || isDue) && at >= len(start) && l[len(l)-1] == '\n' {
			later = append(later, l...)
		}
		at, last = at+len(l), key
	}
	return start, later
}

// note reports whether key is new.
func (a *abridger) note(key uint64) bool {
	isNew := !a.seen[key]
	a.seen[key] = true
	return isNew
}

func hasFieldMarks(text []byte) bool {
	return slices.ContainsFunc(fieldMarks, func(mark string) bool { return bytes.Contains(text, []byte(mark)) })
}

// byteClasses has a bit for digits, one for letters, and one for each byte that gives lines a structure.
var byteClasses = sync.OnceValue(func() *[256]uint32 {
	var classes [256]uint32
	for c := range classes {
		switch {
		case c >= '0' && c <= '9':
			classes[c] = 1
		case c|0x20 >= 'a' && c|0x20 <= 'z':
			classes[c] = 2
		}
	}
	for i, c := range []byte(" \t\r\n\x1b\"#(,:;<=[{|") {
		classes[c] = 4 << i
	}
	return &classes
})

// opening returns a hash of the classes of bytes in each of the first words of a line.
func (a *abridger) opening(l []byte) uint64 {
	const words, longest, multiplier = 4, 48, 0x9e3779b97f4a7c15
	classes := byteClasses()
	hash, word, n := uint64(classes[l[0]]), uint32(0), 0
	if a.byFirstByte {
		return hash
	}
	for _, c := range l[:min(len(l), longest)] {
		if c != ' ' {
			word |= classes[c]
		} else if word != 0 {
			hash, word = hash*multiplier+uint64(word), 0
			if n++; n == words {
				break
			}
		}
	}
	return hash
}

// IsRegular reports whether all records of the sample have one clear format, so that their shares do not matter.
func (g *Guess) IsRegular() bool {
	isClear := g.delimited || !g.isVague() && !g.voted
	return g.SerDe == jsonSerDe || isClear && len(g.Notes) == 0 && len(g.misfits) == 0 && g.formats == nil
}
