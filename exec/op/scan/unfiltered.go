package scan

import (
	"slices"

	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/simd"
)

// unfiltered holds rows to which the decoder's predicates have not been applied: rows read from the cache, and rows decoded in order to fill the cache.
// It applies the predicates as a decoder would, and counts the same bad or unusual values.
//
// If a column holds more values than its batch has rows, the extra values are those of the next rows. Otherwise they are
// still in the cache.
type unfiltered struct {
	conditions []colbuf.Condition
	parts      []columnPart        // by decoded column
	order      []*colbuf.Condition // the conditions to test on the next rows
	rows       []uint32            // buffer
	enumerated int                 // so many of rows are known to be 0, 1, 2, …
}

// columnPart holds the next rows of one column.
type columnPart struct {
	reader   colbuf.Reader
	oddities []colbuf.Oddity
	at       int      // index of the first row in oddities
	tested   bool     // it has a condition
	damaged  bool     // the reader has failed
	passing  passRate // the share of recent rows that have met its condition
}

// load reads the block with the next rows from the cache, and reports whether it is intact.
func (p *columnPart) load() bool {
	p.damaged = p.reader.Load() != nil
	p.oddities, p.at = p.reader.Oddities()
	return !p.damaged
}

// isUnfit reports whether the loaded rows have the mark colbuf.Unfit.
func (p *columnPart) isUnfit() bool {
	return len(p.oddities) > 0 && p.oddities[len(p.oddities)-1].IsUnfit()
}

// mayBeTested reports whether the cached blocks with the next rows can decide the conditions. A block with unfit
// values cannot: it has NULL in their place, which a condition would reject unseen.
func (u *unfiltered) mayBeTested() bool {
	for _, cond := range u.conditions {
		if p := &u.parts[cond.Output]; p.reader.HasOddities() && (!p.load() || p.isUnfit()) {
			return false
		}
	}
	return true
}

// reset prepares for the columns and predicates of s.
func (u *unfiltered) reset(s *scan) {
	need := s.columns.need
	u.conditions = colbuf.NewConditions(need.Columns, need.Where)
	if len(u.parts) != len(need.Columns) {
		u.parts = make([]columnPart, len(need.Columns))
	}
	for _, cond := range u.conditions {
		u.parts[cond.Output].tested = true
	}
}

// allRows returns the indexes of n rows. A caller that changes them must reset u.enumerated.
func (u *unfiltered) allRows(n int) []uint32 {
	if u.enumerated < n {
		u.rows = slices.Grow(u.rows[:0], n)[:n]
		simd.Enumerate(u.rows)
		u.enumerated = n
	}
	return u.rows[:n]
}

// matching returns the indexes of the next rows in [skip, n) that meet the conditions in u.order. ok is false if a block
// is damaged.
func (u *unfiltered) matching(cols *colbuf.Columns, n, skip int) (rows []uint32, ok bool) {
	rows, start := u.allRows(n)[skip:], cols.Rows()
	for i := 0; i < len(u.order) && len(rows) > 0; i++ {
		u.enumerated = 0
		cond := u.order[i]
		p, c := &u.parts[cond.Output], cols.Cols[cond.Output]
		inCache := c.N == start
		if inCache && !p.load() {
			return nil, false
		}
		cols.CountValues(cond.Output, p.oddities, p.at, rows)
		tested := len(rows)
		rows = p.keep(cond, c, start, n, rows)
		p.passing.note(tested, len(rows))
	}
	return rows, true
}

// keep filters some of the next n rows in place. Their values are in c after start, or else in the loaded block.
func (p *columnPart) keep(cond *colbuf.Condition, c *colbuf.Column, start, n int, rows []uint32) []uint32 {
	if inCache := c.N == start; inCache {
		if kept, ok := p.reader.Keep(cond, rows); ok {
			return kept
		}
		p.reader.AppendValues(c, n)
	}
	return cond.Keep(c, start, rows)
}

// add adds some of the next rows to cols. Unless there are none, the blocks that have their values must be loaded.
func (u *unfiltered) add(cols *colbuf.Columns, rows []uint32) {
	start := cols.Rows()
	for i, c := range cols.Cols {
		p := &u.parts[i]
		if c.N > start {
			c.Compact(start, rows)
		} else if len(rows) > 0 {
			p.reader.AppendRows(c, rows)
		}
		if len(p.oddities) == 0 {
			continue
		}
		if !p.tested {
			cols.CountValues(i, p.oddities, p.at, rows)
		}
		cols.CountTexts(p.oddities, p.at, rows)
	}
	cols.AddRows(len(rows))
}

// hasOddities reports whether a block with the next rows from the cache has odd values.
func (u *unfiltered) hasOddities() bool {
	for i := range u.parts {
		if u.parts[i].reader.HasOddities() {
			return true
		}
	}
	return false
}
