package scan

import (
	"slices"

	"github.com/winnowdb/winnow/exec/values/colbuf"
)

// unfiltered holds rows to which the decoder's predicates have not been applied: rows read from the cache, and rows decoded in order to fill the cache.
// It applies the predicates as a decoder would, and counts the same bad or unusual values.
//
// If a column holds more values than its batch has rows, the extra values are those of the next rows. Otherwise they are
// still in the cache.
type unfiltered struct {
	conditions []colbuf.Condition
	parts      []columnPart // by decoded column
	rows       []uint32     // buffer
	sequence   []uint32     // 0, 1, 2, …
}

// columnPart holds the next rows of one column.
type columnPart struct {
	reader   colbuf.Reader
	oddities []colbuf.Oddity
	at       int  // index of the first row in oddities
	tested   bool // it has a condition
	damaged  bool // the reader has failed
}

// load reads the block with the next rows from the cache, and reports whether it is intact.
func (p *columnPart) load() bool {
	p.damaged = p.reader.Load() != nil
	p.oddities, p.at = p.reader.Oddities()
	return !p.damaged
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

// matching returns the indexes of the next rows in [skip, n) that meet all predicates. ok is false if a block is damaged.
func (u *unfiltered) matching(cols *colbuf.Columns, conditions []colbuf.Condition, n, skip int) (rows []uint32, ok bool) {
	for u.sequence = slices.Grow(u.sequence, max(0, n-len(u.sequence))); len(u.sequence) < n; {
		u.sequence = append(u.sequence, uint32(len(u.sequence)))
	}
	if len(conditions) == 0 {
		return u.sequence[skip:n], true
	}
	u.rows = append(u.rows[:0], u.sequence[skip:n]...)
	rows, start := u.rows, cols.Rows()
	for i := 0; i < len(conditions) && len(rows) > 0; i++ {
		cond := &conditions[i]
		p, c := &u.parts[cond.Output], cols.Cols[cond.Output]
		inCache := c.N == start
		if inCache && !p.load() {
			return nil, false
		}
		cols.CountValues(cond.Output, p.oddities, p.at, rows)
		if inCache {
			if kept, ok := p.reader.Keep(cond, rows); ok {
				rows = kept
				continue
			}
			p.reader.AppendValues(c, n)
		}
		rows = cond.Keep(c, start, rows)
	}
	return rows, true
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
