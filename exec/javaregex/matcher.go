package javaregex

import (
	"bytes"
	"slices"
	"unicode/utf8"
)

// Matcher is a backtracking matcher with Java's semantics. In most patterns for logs, a repetition simply ends at the first character outside its set,
// so little backtracking is needed. If a match takes too many steps, the Matcher gives up, and the caller must use another engine for that string. A
// Matcher is not safe for concurrent use.
type Matcher struct {
	*program
	b        []byte
	from, to int // the text at hand
	budget   int // remaining budget for the string, in bytes read
	behind   int // where the body of the look-behind at hand must end
	retries  []retry
}

// matcher returns a Matcher for p, or nil if p is nil.
func (p *program) matcher() *Matcher {
	if p == nil {
		return nil
	}
	return &Matcher{program: p}
}

// retry is an entry of the backtracking stack. It records alternative end positions of a repetition, the untried branch of a split instruction, or the
// previous value of a capture slot.
type retry struct {
	pc     int
	pos    int // of a split; of a run the first end to try; of a slot its value
	last   int // of a run the last end to try, going on or back
	isSlot bool
}

// Verdict is the result of a Matcher.
type Verdict uint8

// The verdicts.
const (
	Matched Verdict = iota
	NotMatched
	Unsure // undecided: use a Searcher
)

// These constants limit the work of a Matcher. The unit of cost is one byte read by a repetition.
const (
	retryCost     = 8       // of an attempt, a branch, or going back
	budgetPerByte = 96      // Go's regexp takes about as long
	spareBudget   = 1 << 22 // for patterns that Go's regexp cannot run, because regexp2 is no faster than a Matcher
	maxRetries    = 1 << 16 // backtracking points stored at one time
)

// Match matches the pattern against m.b[from:to]. For each capturing group that it finds, it stores the start and
// end offsets in group, as FullMatch does; the offsets of other groups are left unchanged.
//
// A Matcher for prefixes returns Unsure instead of NotMatched, because the pattern might still match later in the text.
func (m *Matcher) Match(group []int, from, to int) Verdict {
	m.begin(from, to)
	v := m.attempt(group, from)
	if v == NotMatched && !m.full {
		return Unsure
	}
	return v
}

func (m *Matcher) begin(from, to int) {
	m.from, m.to, m.budget = from, to, budgetPerByte*(to-from+8)+m.spare
}

// attempt looks for a match that begins at position at.
func (m *Matcher) attempt(group []int, at int) Verdict {
	if m.budget -= retryCost; m.budget < 0 {
		return Unsure
	}
	m.retries = m.retries[:0]
	for i := range group {
		group[i] = -1
	}
	end, v := m.run(group, 0, at)
	if v == Matched {
		group[0], group[1] = at, end
	}
	return v
}

// afterFailure returns the next start position to try after a match attempt at the given position has failed. If the pattern begins with an unbounded
// repetition, it skips the text that the repetition covers, because attempts there would only try the same end positions again.
func (m *Matcher) afterFailure(at int) int {
	if m.lead >= 0 {
		if in := &m.code[m.lead]; in.op == codeRun {
			at = m.end(in, at, m.to)
		} else {
			at, _ = m.runes(in, at, -1)
		}
	}
	return nextRune(m.b[:m.to], at)
}

// run executes the program from instruction pc at text position p, and returns the position reached. It stops at the end of the pattern, or at the end
// of the current look-around or atomic group. It uses only the backtracking points that it pushed itself.
func (m *Matcher) run(group []int, pc, p int) (int, Verdict) {
	code, to, base := m.code, m.to, len(m.retries)
	b := m.b[:to]
	for {
		in := &code[pc]
		ok := false
		switch in.op {
		case codeText:
			if n := len(in.text); to-p >= n && b[p] == in.text[0] && (n == 1 || string(b[p:p+n]) == in.text) {
				p += n
				pc++
				continue
			}
		case codeByte:
			if p < to && in.set[b[p]] {
				p++
				pc++
				continue
			}
		case codeRun:
			end := m.end(in, p, to)
			m.budget -= end - p
			if end-p >= in.min {
				if in.sure {
					p = end
					pc++
					continue
				}
				p, ok = m.choose(pc, p+in.min, end)
			}
		case codeRunes:
			p, ok = m.runOfRunes(pc, p)
		case codeSplit:
			if m.budget -= retryCost; m.budget < 0 || len(m.retries) > maxRetries {
				return 0, Unsure
			}
			if pc = in.second; m.canEnd(in, p) {
				m.retries = append(m.retries, retry{pc: in.second, pos: p, last: -1})
				pc = in.first
			}
			continue
		case codeJump:
			pc = in.first
			continue
		case codeSave:
			if len(m.retries) > 0 {
				m.retries = append(m.retries, retry{pos: group[in.slot], pc: in.slot, isSlot: true})
			}
			group[in.slot] = p
			pc++
			continue
		case codeAssert:
			if p == to && (in.node.assert == finalEnd || in.node.assert == textEnd) || p == m.from && in.node.assert == textStart {
				pc++
				continue
			}
			ok = in.node.holdsAt(b[m.from:], p-m.from)
		case codeInner:
			end, v := m.inner(group, pc, p)
			if v == Unsure {
				return 0, Unsure
			}
			pc, p, ok = in.first-1, end, v == Matched
		case codeReturn:
			if !in.node.behind() || p == m.behind {
				return p, Matched
			}
		case codeBackref:
			if start, end := group[in.slot], group[in.slot+1]; end >= 0 {
				m.budget -= end - start
				p, ok = p+end-start, bytes.HasPrefix(b[p:], b[start:end])
			}
		case codeMatch:
			if p == to || !m.full {
				return p, Matched
			}
		}
		for !ok {
			n := len(m.retries) - 1
			if n < base {
				return 0, NotMatched
			}
			if m.budget -= retryCost; m.budget < 0 {
				return 0, Unsure
			}
			r := m.retries[n]
			m.retries = m.retries[:n]
			switch {
			case r.isSlot:
				group[r.pc] = r.pos
			case r.last < 0:
				pc, p, ok = r.pc-1, r.pos, true
			default:
				pc = r.pc
				p, ok = m.choose(pc, r.pos, r.last)
			}
		}
		pc++
	}
}

// inner matches the look-around or atomic group at pc, and returns the position after it.
func (m *Matcher) inner(group []int, pc, p int) (int, Verdict) {
	in, base := &m.code[pc], len(m.retries)
	m.retries = append(m.retries, retry{pos: -1, isSlot: true}) // changes nothing, but makes the body record the groups that it sets
	end, v := p, NotMatched
	if in.node.behind() {
		outer := m.behind
		m.behind = p
		for start := p - in.min; start >= max(p-in.max, m.from) && v == NotMatched; start-- {
			if m.budget--; !insideRune(m.b[:m.to], start) {
				_, v = m.run(group, pc+1, start)
			}
		}
		m.behind = outer
	} else {
		end, v = m.run(group, pc+1, p)
	}
	// The match never goes back into the body, but it may have to restore the groups.
	kept := slices.DeleteFunc(m.retries[base+1:], func(r retry) bool { return !r.isSlot })
	m.retries = append(m.retries[:base], kept...)
	switch {
	case v == Unsure || in.node.op == opAtomic:
		return end, v
	case (v == Matched) != in.node.negative:
		return p, Matched
	}
	return p, NotMatched
}

// runOfRunes matches the repetition of a character set at instruction pc, starting at text position p. It returns the end position to try first.
func (m *Matcher) runOfRunes(pc, p int) (int, bool) {
	in := &m.code[pc]
	lo, count := m.runes(in, p, in.min)
	if m.budget -= count; count < in.min {
		return 0, false
	}
	hi, count := m.runes(in, lo, max(in.max-in.min, -1))
	if m.budget -= count; in.sure {
		return hi, true
	}
	return m.choose(pc, lo, hi)
}

// runes consumes the characters that the given repetition instruction accepts, starting at p. limit is the maximum number of characters, or -1 for no
// limit. It returns the end position and the number of characters consumed.
func (m *Matcher) runes(in *instruction, p, limit int) (end, count int) {
	b, set := m.b[:m.to], in.set
	if limit < 0 {
		limit = len(b)
	}
	for ; count < limit && p < len(b) && set[b[p]]; count++ {
		if b[p] < utf8.RuneSelf {
			p++
			continue
		}
		r, size := utf8.DecodeRune(b[p:])
		if !in.node.set.has(r) {
			break
		}
		p += size
	}
	return p, count
}

// end returns the furthest position at which the given repetition can end if it starts at p.
func (m *Matcher) end(in *instruction, p, to int) int {
	if in.max >= 0 {
		to = min(to, p+in.max)
	}
	if in.all {
		return to
	}
	b, set := m.b[:to], in.set
	if in.stop >= 0 {
		if i := bytes.IndexByte(b[p:], byte(in.stop)); i >= 0 {
			return p + i
		}
		return to
	}
	for p < len(b) && set[b[p]] {
		p++
	}
	return p
}

// choose picks the end position to try first for the repetition at instruction pc. It considers the positions from lo to hi at which the rest of the
// pattern can begin, and saves the untried positions for backtracking.
func (m *Matcher) choose(pc, lo, hi int) (int, bool) {
	in := &m.code[pc]
	if in.greed == lazy {
		q := m.firstEnd(in, lo, hi)
		if q < hi {
			m.retries = append(m.retries, retry{pc: pc, pos: q + 1, last: hi})
		}
		return q, q <= hi
	}
	q := m.lastEnd(in, lo, hi)
	if q > lo {
		m.retries = append(m.retries, retry{pc: pc, pos: lo, last: q - 1})
	}
	return q, q >= lo
}

// lastEnd returns the last position in [lo, hi] at which the pattern after the given repetition can begin, or lo-1 if there is none.
func (m *Matcher) lastEnd(in *instruction, lo, hi int) int {
	b, next := m.b[:m.to], in.next
	if hi == len(b) {
		if in.endsHere {
			return hi
		}
		hi--
	}
	for hi >= lo && (!next[b[hi]] || b[hi] >= utf8.RuneSelf && insideRune(b, hi)) {
		hi--
	}
	return hi
}

// firstEnd returns the first position in [lo, hi] at which the pattern after the given repetition can begin, or hi+1 if there is none.
func (m *Matcher) firstEnd(in *instruction, lo, hi int) int {
	for lo <= hi && (!m.canEnd(in, lo) || insideRune(m.b[:m.to], lo)) {
		lo++
	}
	return lo
}

func (m *Matcher) canEnd(in *instruction, p int) bool {
	if p == m.to {
		return in.endsHere
	}
	return in.next[m.b[p]]
}
