package javaregex

import "slices"

// A Matcher that has used up its first budget remembers the pairs of instruction and position from which the pattern
// fails, and tries none of them again. Within a look-around or an atomic group, to fail means not to reach its end.
// For a run without a limit, a position stands for all ends of the run from there on, so no text is read twice.

// maxMemoWords bounds the memory for failures. Instructions that find no room remember nothing.
const maxMemoWords = 8 << 20

// memo holds the failures in one text.
type memo struct {
	rows  [][]uint64 // for each instruction, a bit for each position; empty until its first failure
	words int        // in all rows
	// tainted is the number of retries at the bottom of the stack whose failure depends on more than the position,
	// because a back-reference or \G was tested after them.
	tainted int
}

// remembering returns a copy of the code of p in which the choices remember their failures.
func (p *program) remembering() []instruction {
	code := slices.Clone(p.code)
	for pc := 0; pc < len(code); pc++ {
		switch in := &code[pc]; {
		case in.op == codeInner && in.node.behind(): // its body has another goal each time
			pc = in.first - 1
		case in.op == codeSplit:
			in.op = codeMemoSplit
		case in.op == codeList:
			in.op = codeMemoList
		case in.isRun() && in.min != in.max:
			in.op = codeMemoRun
		}
	}
	return code
}

// remember switches to the code that remembers failures, with a new budget, for the rest of the text.
func (m *Matcher) remember() {
	m.code, m.remembers, m.mostRetries = m.memoCode(), true, maxRetries
	m.budget, m.reserve = 0, m.steps+stepsPerByte*int64(len(m.b))
	if m.rows == nil {
		m.rows = make([][]uint64, len(m.code))
	}
}

// forget undoes remember, and frees large buffers.
func (m *Matcher) forget() {
	const keptWords = 64
	m.code, m.remembers, m.mostRetries = m.program.code, false, quickRetries
	m.reserve, m.words = 0, 0
	for pc, row := range m.rows {
		if cap(row) > keptWords {
			row = nil
		}
		m.rows[pc] = row[:0]
	}
	if cap(m.retries) > quickRetries {
		m.retries = nil
	}
}

// memorableFrom returns the first position at which the outcome of an instruction depends on the position alone. It
// does not while the round of the enclosing repetition is empty, because an empty round ends the repetition.
func (m *Matcher) memorableFrom(pc int) int {
	if round := m.code[pc].round; round > 0 {
		return m.slots[round] + 1
	}
	return 0
}

func (m *Matcher) hasFailed(pc, p int) bool {
	row := m.rows[pc]
	return len(row) > 0 && row[p>>6]>>(p&63)&1 == 1 && p >= m.memorableFrom(pc)
}

// fail records that an instruction fails at the positions from lo to hi. Its retry must be off the stack.
func (m *Matcher) fail(pc, lo, hi int) {
	if lo > hi || len(m.retries) < m.tainted {
		return
	}
	if len(m.rows[pc]) == 0 {
		words := len(m.b)>>6 + 1
		if m.words+words > maxMemoWords {
			return
		}
		m.words += words
		m.rows[pc] = append(m.rows[pc], make([]uint64, words)...)
	}
	for p := max(lo, m.memorableFrom(pc)); p <= hi; p++ {
		m.rows[pc][p>>6] |= 1 << (p & 63)
	}
}

// enter reports whether an instruction may succeed at p. If so, a failure will be recorded.
func (m *Matcher) enter(pc, p int) bool {
	if m.hasFailed(pc, p) {
		return false
	}
	m.tainted = min(m.tainted, len(m.retries))
	m.push(recordFailure, pc, p, p)
	return true
}

// memoRun begins a run at p, and returns the end to try first.
func (m *Matcher) memoRun(pc, p int) (int, bool) {
	in := &m.code[pc]
	if in.max >= 0 {
		if !m.enter(pc, p) {
			return 0, false
		}
		return m.runOfRunes(pc, p)
	}
	lo, count := m.runes(in, p, in.min)
	if m.budget -= count; count < in.min {
		return 0, false
	}
	m.tainted = min(m.tainted, len(m.retries))
	if in.greed == lazy {
		return m.lengthen(pc, lo, lo, false)
	}
	hi, whole := m.untried(pc, lo)
	m.budget -= hi - lo + 1
	if in.greed == possessive {
		m.push(recordFailure, pc, lo, hi)
		return hi, whole
	}
	return m.shorten(pc, lo, hi)
}

// untried returns the last end of a run that has come to p. whole is false if it stops before a known failure.
func (m *Matcher) untried(pc, p int) (end int, whole bool) {
	in := &m.code[pc]
	if len(m.rows[pc]) == 0 {
		end, _ = m.runes(in, p, -1)
		return end, true
	}
	for !m.hasFailed(pc, p) {
		next, count := m.runes(in, p, 1)
		if count == 0 {
			return p, true
		}
		p = next
	}
	return p - 1, false
}

// shorten returns the last possible end of a greedy run from lo to hi. All later ends have failed.
func (m *Matcher) shorten(pc, lo, hi int) (int, bool) {
	end := m.lastEnd(&m.code[pc], lo, hi)
	m.fail(pc, end+1, hi)
	if end < lo {
		return 0, false
	}
	m.push(tryShorter, pc, lo, end)
	return end, true
}

// lengthen returns the next possible end of a lazy run. Those from lo up to p have failed, and p too if tried is set.
func (m *Matcher) lengthen(pc, lo, p int, tried bool) (int, bool) {
	in := &m.code[pc]
	for count := 1; count > 0 && !m.hasFailed(pc, p); tried = false {
		if !tried && m.canEnd(in, p) {
			m.push(tryLonger, pc, lo, p)
			return p, true
		}
		p, count = m.runes(in, p, 1)
		m.budget--
	}
	m.fail(pc, lo, p)
	return 0, false
}
