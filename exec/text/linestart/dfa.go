package linestart

import (
	"encoding/binary"
	"regexp/syntax"
	"slices"
	"unicode"
	"unicode/utf8"

	"github.com/winnowdb/winnow/exec/text/ansi"
)

// state is the offset of a row in the table of a dfa, or one of the negative results.
type state int32

const (
	initial state = -iota
	accepted
	rejected
	unbuilt // beyond maxWork
)

// maxWork bounds the time and the memory for a dfa, in instructions visited.
const maxWork = 1 << 18

// endOfLine stands for the character before and after a line, as in package syntax.
const endOfLine rune = -1

// dfa is an automaton that is built in advance, so that goroutines can share it. Its table has a column for each class
// of characters that the pattern tells apart. Column 0 is for the end of the line.
type dfa struct {
	table   []state
	ascii   [utf8.RuneSelf]state // columns
	bounds  []rune               // the first characters of ranges that are in one class each
	columns []state              // of each range
}

func (d *dfa) next(s state, ascii byte) state { return d.table[s+d.ascii[ascii]] }

func (d *dfa) column(r rune) state {
	after, _ := slices.BinarySearch(d.bounds, r+1)
	return d.columns[after-1]
}

// run returns the result for a line.
func (d *dfa) run(line []byte, skipsColours bool) state {
	s := initial
	for at := 0; at < len(line); {
		c := line[at]
		if c == ansi.Escape[0] && skipsColours {
			if n := ansi.CodeLength(line[at:]); n > 0 {
				at += n
				continue
			}
		}
		if c < utf8.RuneSelf {
			s = d.next(s, c)
			at++
		} else {
			r, size := utf8.DecodeRune(line[at:])
			s = d.table[s+d.column(r)]
			at += size
		}
		if s < 0 {
			return s
		}
	}
	return d.table[s]
}

// undecided returns an automaton that always answers unbuilt.
func undecided() *dfa { return &dfa{table: []state{unbuilt}, bounds: []rune{0}, columns: []state{0}} }

// newDFA returns the automaton for expr. It answers unbuilt wherever it cannot decide.
func newDFA(expr string) *dfa {
	tree, err := syntax.Parse(expr, syntax.Perl)
	if err != nil {
		return undecided()
	}
	prog, err := syntax.Compile(tree.Simplify())
	if err != nil || prog.StartCond()&syntax.EmptyBeginText == 0 {
		return undecided()
	}
	d := &dfa{bounds: boundsOf(prog)}
	if len(d.bounds)*len(prog.Inst) > 4*maxWork {
		return undecided()
	}
	b := builder{prog: prog, samples: d.classify(prog), byKey: map[string]state{}, seen: make([]int, len(prog.Inst))}
	b.subsets = []subset{{endOfLine, []uint32{uint32(prog.Start)}}}
	for i := 0; i < len(b.subsets); i++ {
		for _, r := range b.samples {
			d.table = append(d.table, b.step(b.subsets[i], r))
		}
	}
	return d
}

// boundsOf returns the characters that prog may treat differently from their predecessors.
func boundsOf(prog *syntax.Prog) []rune {
	bounds := []rune{0, '\n', '\n' + 1, '0', '9' + 1, 'A', 'Z' + 1, '_', '_' + 1, 'a', 'z' + 1}
	for _, in := range prog.Inst {
		for i, r := range in.Rune {
			bounds = append(bounds, r+rune(i%2))
		}
		if len(in.Rune) == 1 {
			bounds = append(bounds, in.Rune[0]+1)
			for r := unicode.SimpleFold(in.Rune[0]); r != in.Rune[0]; r = unicode.SimpleFold(r) {
				bounds = append(bounds, r, r+1)
			}
		}
	}
	slices.Sort(bounds)
	return slices.Compact(bounds)
}

// classify assigns the columns, and returns a character of each.
func (d *dfa) classify(prog *syntax.Prog) (samples []rune) {
	samples = []rune{endOfLine}
	byKey := map[string]state{}
	var key []byte
	for _, r := range d.bounds {
		key = append(key[:0], byte(contextOf(r)))
		for pc := range prog.Inst {
			if prog.Inst[pc].MatchRune(r) {
				key = binary.AppendUvarint(key, uint64(pc))
			}
		}
		if byKey[string(key)] == 0 {
			byKey[string(key)] = state(len(samples))
			samples = append(samples, r)
		}
		d.columns = append(d.columns, byKey[string(key)])
	}
	for c := range d.ascii {
		d.ascii[c] = d.column(rune(c))
	}
	return samples
}

// contextOf returns one character for all those that assertions cannot tell from r.
func contextOf(r rune) rune {
	switch {
	case r == '\n':
		return r
	case syntax.IsWordChar(r):
		return 'a'
	}
	return ' '
}

// subset is the meaning of a state: the instructions that come next, and the context of the last character.
type subset struct {
	before rune
	pcs    []uint32
}

type builder struct {
	prog    *syntax.Prog
	samples []rune
	subsets []subset
	byKey   map[string]state
	work    int

	seen        []int // for each instruction, the last step that reached it
	stack, next []uint32
	key         []byte
}

// step returns the state that follows from on r.
func (b *builder) step(from subset, r rune) state {
	if b.work++; b.work > maxWork {
		return unbuilt
	}
	b.stack, b.next = append(b.stack[:0], from.pcs...), b.next[:0]
	for step := b.work; len(b.stack) > 0; b.work++ {
		pc := b.stack[len(b.stack)-1]
		if b.stack = b.stack[:len(b.stack)-1]; b.seen[pc] == step {
			continue
		}
		b.seen[pc] = step
		switch in := &b.prog.Inst[pc]; in.Op {
		case syntax.InstMatch:
			return accepted
		case syntax.InstAlt, syntax.InstAltMatch:
			b.stack = append(b.stack, in.Out, in.Arg)
		case syntax.InstCapture, syntax.InstNop:
			b.stack = append(b.stack, in.Out)
		case syntax.InstEmptyWidth:
			if in.MatchEmptyWidth(from.before, r) {
				b.stack = append(b.stack, in.Out)
			}
		default:
			if in.MatchRune(r) {
				b.next = append(b.next, in.Out)
			}
		}
	}
	if len(b.next) == 0 {
		return rejected
	}
	slices.Sort(b.next)
	return b.stateOf(contextOf(r), slices.Compact(b.next))
}

func (b *builder) stateOf(before rune, pcs []uint32) state {
	b.key = append(b.key[:0], byte(before))
	for _, pc := range pcs {
		b.key = binary.AppendUvarint(b.key, uint64(pc))
	}
	s, ok := b.byKey[string(b.key)]
	if !ok {
		s = state(len(b.subsets) * len(b.samples))
		b.byKey[string(b.key)] = s
		b.subsets = append(b.subsets, subset{before, slices.Clone(pcs)})
		b.work += len(b.samples)
	}
	return s
}
