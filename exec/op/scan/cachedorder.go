package scan

import (
	"cmp"
	"slices"

	"github.com/winnowdb/winnow/exec/values/colbuf"
)

// This file chooses which conditions are tested on the next rows, and in which order.

// orderAsDecoder tests all conditions in their given order, on which the counts of odd values depend.
func (u *unfiltered) orderAsDecoder(conditions []colbuf.Condition) {
	u.order = u.order[:0]
	for i := range conditions {
		u.order = append(u.order, &conditions[i])
	}
}

// orderForBlocks leaves out the conditions that the bounds of the current blocks decide, and begins with those that
// reject most for their cost. It returns false if no row can match.
func (u *unfiltered) orderForBlocks(conditions []colbuf.Condition) bool {
	if u.hasOddities() {
		u.orderAsDecoder(conditions)
		return true
	}
	u.order = u.order[:0]
	for i := range conditions {
		switch cond := &conditions[i]; u.parts[cond.Output].reader.Judge(cond) {
		case colbuf.NoRows:
			return false
		case colbuf.SomeRows:
			u.order = append(u.order, cond)
		}
	}
	slices.SortStableFunc(u.order, func(a, b *colbuf.Condition) int {
		return cmp.Compare(u.parts[b.Output].merit(), u.parts[a.Output].merit())
	})
	return true
}

// merit estimates the rows that the condition of a column rejects for a unit of work.
func (p *columnPart) merit() float32 {
	const testBytes = 8 // testing a value takes about as long as reading so many bytes
	return (1 - p.passing.share()) / (testBytes + p.reader.RowBytes())
}

// passRate counts the rows that a condition has tested and kept. Recent blocks weigh most.
type passRate struct{ tested, kept int }

func (r *passRate) note(tested, kept int) {
	r.tested = r.tested*3/4 + tested
	r.kept = r.kept*3/4 + kept
}

// share is a half before the first test.
func (r *passRate) share() float32 { return float32(r.kept+1) / float32(r.tested+2) }
