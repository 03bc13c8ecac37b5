package javaregex

import (
	"bytes"
	"slices"
	"unicode/utf8"

	"github.com/rivo/uniseg"
)

// Matcher is a backtracking matcher with Java's semantics. In most patterns for logs, a repetition simply ends at the
// first character outside its set, so little backtracking is needed. A Matcher is not safe for concurrent use.
type Matcher struct {
	*program
	code    []instruction // that of the program, or its memoCode
	b       []byte        // the text at hand
	slots   []int
	group   []int // the first slots
	behind  int   // where the body of the look-behind at hand must end
	resume  int   // where the last match ended
	retries []retry

	budget      int   // steps until the next refill
	reserve     int64 // steps that are left for the text besides budget
	steps       int64 // maxSteps, except in tests
	mostRetries int
	pause       func() // see Searcher.Pause
	remembers   bool
	memo
}

// retry is an entry of the backtracking stack.
type retry struct {
	kind          retryKind
	pc, pos, last int32
}

type retryKind uint8

const (
	restoreSlot   retryKind = iota // the slot pc had the value pos
	tryBranch                      // go on at pc and pos
	tryEnds                        // the run at pc can still end from pos to last
	recordFailure                  // pc has failed from pos to last
	tryShorter                     // the codeMemoRun at pc, whose first end is pos, has failed with the end last
	tryLonger                      // the same for a lazy run
	tryItems                       // the list at pc can still match at pos, from the item last on
)

func (m *Matcher) push(kind retryKind, pc, pos, last int) {
	m.retries = append(m.retries, retry{kind, int32(pc), int32(pos), int32(last)})
}

// Verdict is the result of a Matcher.
type Verdict uint8

// The verdicts.
const (
	Matched Verdict = iota
	NotMatched
	Unsure // a limit was reached
)

// These constants limit the work of a Matcher on one text. A step is one byte read by a repetition.
const (
	retryCost = 8 // the steps of an attempt, a branch, or going back

	// Before it remembers failures.
	quickPerByte = 96
	quickRetries = 1 << 16

	// Afterwards.
	maxSteps     = 1_000_000_000
	stepsPerByte = 200 // in addition
	maxRetries   = 4_000_000
)

// begin prepares for a text. All matches in it share the limits.
func (m *Matcher) begin(text string) {
	if m.remembers {
		m.forget()
	}
	m.b, m.resume, m.budget = bytesIn(text), 0, quickPerByte*(len(text)+8)
}

// refill moves steps from the reserve to the budget, which is used up. It reports whether there were enough.
func (m *Matcher) refill() bool {
	const portion = 1 << 20
	m.pause()
	steps := min(m.reserve, int64(portion-m.budget))
	m.reserve -= steps
	m.budget += int(steps)
	return m.budget >= 0
}

// attempt looks for a match that begins at position at.
func (m *Matcher) attempt(at int) Verdict {
	if m.budget -= retryCost; m.budget < 0 && !m.refill() {
		return Unsure
	}
	m.retries = m.retries[:0]
	group := m.group
	for i := range group {
		group[i] = -1
	}
	end, v := m.run(0, at)
	if v == Matched {
		group[0], group[1], m.resume = at, end, end
	}
	return v
}

// afterFailure returns the next start position to try after a match attempt at the given position has failed. If the pattern begins with an unbounded
// repetition, it skips the text that the repetition covers, because attempts there would only try the same end positions again.
func (m *Matcher) afterFailure(at int) int {
	if m.lead >= 0 {
		if in := &m.code[m.lead]; in.op == codeRun {
			at = m.end(in, at, len(m.b))
		} else {
			at, _ = m.runes(in, at, -1)
		}
	}
	return nextRune(m.b, at)
}

// run executes the program from instruction pc at text position p, and returns the position reached. It stops at the end of the pattern, or at the end
// of the current look-around or atomic group. It uses only the backtracking points that it pushed itself.
func (m *Matcher) run(pc, p int) (int, Verdict) {
	code, b, slots := m.code, m.b, m.slots
	to, base := len(b), len(m.retries)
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
		case codeMemoRun:
			p, ok = m.memoRun(pc, p)
		case codeMemoSplit:
			if !m.enter(pc, p) {
				break
			}
			fallthrough
		case codeSplit:
			if m.budget -= retryCost; m.budget < 0 && !m.refill() || len(m.retries) > m.mostRetries {
				return 0, Unsure
			}
			if pc = in.second; m.canEnd(in, p) {
				m.push(tryBranch, in.second, p, 0)
				pc = in.first
			}
			continue
		case codeList, codeMemoList:
			if m.budget < 0 && !m.refill() || len(m.retries) > m.mostRetries {
				return 0, Unsure
			}
			if in.op == codeList || m.enter(pc, p) {
				p, ok = m.item(pc, p, 0)
			}
		case codeJump:
			pc = in.first
			continue
		case codeSave:
			if len(m.retries) > 0 {
				m.push(restoreSlot, in.slot, slots[in.slot], 0)
			}
			slots[in.slot] = p
			pc++
			continue
		case codeAssert:
			if p == to && (in.node.assert == finalEnd || in.node.assert == textEnd) || p == 0 && in.node.assert == textStart {
				pc++
				continue
			}
			ok = in.node.holdsAt(b, p)
		case codeInner:
			end, v := m.inner(pc, p)
			if v == Unsure {
				return 0, Unsure
			}
			pc, p, ok = in.first-1, end, v == Matched
		case codeReturn:
			if !in.node.behind() || p == m.behind {
				return p, Matched
			}
		case codeBackref:
			m.tainted = len(m.retries)
			p, ok = m.backref(in, p)
		case codeResume:
			m.tainted = len(m.retries)
			ok = p == m.resume
		case codeCopy:
			m.push(restoreSlot, in.slot, slots[in.slot], 0)
			slots[in.slot], ok = slots[in.first], true
		case codeProgress:
			if p == slots[in.slot] {
				pc = in.first
				continue
			}
			ok = true
		case codeGrapheme:
			cluster, _, _, _ := uniseg.FirstGraphemeCluster(b[p:], -1)
			m.budget -= len(cluster)
			p, ok = p+len(cluster), len(cluster) > 0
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
			if m.budget -= retryCost; m.budget < 0 && !m.refill() {
				return 0, Unsure
			}
			r := m.retries[n]
			m.retries = m.retries[:n]
			pc, p = int(r.pc), int(r.pos)
			switch last := int(r.last); r.kind {
			case restoreSlot:
				slots[pc] = p
			case tryBranch:
				pc, ok = pc-1, true
			case tryEnds:
				p, ok = m.choose(pc, p, last)
			case tryItems:
				p, ok = m.item(pc, p, last)
			case recordFailure:
				m.fail(pc, p, last)
			case tryShorter:
				m.fail(pc, last, last)
				p, ok = m.shorten(pc, p, last-1)
			case tryLonger:
				p, ok = m.lengthen(pc, p, last, true)
			}
		}
		pc++
	}
}

// backref matches the text of a group again at p, and returns the position after it.
func (m *Matcher) backref(in *instruction, p int) (int, bool) {
	start, end := m.slots[in.slot], m.slots[in.slot+1]
	if end < 0 || !in.node.foldCase && end-start > len(m.b)-p {
		return 0, false
	}
	for rest := m.b[start:end]; len(rest) > 0; m.budget-- {
		want, wantSize := utf8.DecodeRune(rest)
		got, size := utf8.DecodeRune(m.b[p:])
		folds := in.node.foldCase && (in.node.foldAll || want|got < utf8.RuneSelf)
		same := want == got || folds && bytes.EqualFold(rest[:wantSize], m.b[p:p+size])
		if size == 0 || !same {
			return 0, false
		}
		rest, p = rest[wantSize:], p+size
	}
	return p, true
}

// inner matches the look-around or atomic group at pc, and returns the position after it.
func (m *Matcher) inner(pc, p int) (int, Verdict) {
	in, base := &m.code[pc], len(m.retries)
	m.push(restoreSlot, 0, -1, 0) // changes nothing, but makes the body record the groups that it sets
	end, v := p, NotMatched
	if in.node.behind() {
		outer := m.behind
		m.behind = p
		for start := p - in.min; start >= max(p-in.max, 0) && v == NotMatched; start-- {
			if m.budget--; m.budget < 0 && !m.refill() {
				v = Unsure
			} else if !insideRune(m.b, start) {
				_, v = m.run(pc+1, start)
			}
		}
		m.behind = outer
	} else {
		end, v = m.run(pc+1, p)
	}
	// The match never goes back into the body, but it may have to restore the groups.
	kept := slices.DeleteFunc(m.retries[base+1:], func(r retry) bool { return r.kind != restoreSlot })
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
	b, set := m.b, in.set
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
			m.push(tryEnds, pc, q+1, hi)
		}
		return q, q <= hi
	}
	q := m.lastEnd(in, lo, hi)
	if q > lo {
		m.push(tryEnds, pc, lo, q-1)
	}
	return q, q >= lo
}

// lastEnd returns the last position in [lo, hi] at which the pattern after the given repetition can begin, or lo-1 if there is none.
func (m *Matcher) lastEnd(in *instruction, lo, hi int) int {
	b, next := m.b, in.next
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
	for lo <= hi && (!m.canEnd(in, lo) || insideRune(m.b, lo)) {
		lo++
	}
	return lo
}

func (m *Matcher) canEnd(in *instruction, p int) bool {
	if p == len(m.b) {
		return in.endsHere
	}
	return in.next[m.b[p]]
}
