package sheet

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// Series finds the ranges that stand for particular rows, such as those of a quarter, although they may happen to
// cover all rows so far. The sign is that a formula of the same shape continues them: SUM(B5:B7) anywhere in the
// spreadsheet continues SUM(B2:B4), and so do SUM(B2:B7) and SUM(B3:B5) in the next cell.
//
// Add all formulas, each worksheet row by row, and then call Periods.
type Series struct {
	growth     Growth
	uses       map[shapedRange]rangeUses
	previous   map[int]formulaCell         // the latest formula with ranges in each column
	totals     []Area                      // the cells with formulas from the row Region.Next on
	successors map[placedRange]shapedRange // the range in the next cell that continues each; see neighbourOf
}

// rangeUses describes the formulas that have the same shapedRange.
type rangeUses struct {
	count       int
	first, last Place
}

type formulaCell struct {
	Place
	ranges []formulaRange
}

// NewSeries returns a Series for the region of g.
func NewSeries(g Growth) *Series {
	return &Series{
		growth: g, uses: map[shapedRange]rangeUses{}, previous: map[int]formulaCell{},
		successors: map[placedRange]shapedRange{},
	}
}

func (a Area) height() int { return a.Bottom - a.Top + 1 }

// atRow returns a key that is equal for all ranges that differ from r only in their rows.
func (r shapedRange) atRow(row int) shapedRange {
	r.Top, r.Bottom = row, row
	return r
}

// Add enters the formula of a cell or of a name.
func (s *Series) Add(formula string, at Place) {
	g := s.growth
	isHome := strings.EqualFold(at.Sheet, g.Sheet)
	if isHome && g.Next > 0 && at.Row >= g.Next {
		s.totals = append(s.totals, Area{at.Column, at.Row, at.Column, at.Row})
	}
	refs, _ := parse(formula)
	ranges := g.rangesIn(formula, refs, at)
	for i, r := range ranges {
		if before, ok := s.neighbourOf(r, at); ok {
			ranges[i].step = r.Bottom - before.Bottom
			if followsOwnRow := isHome && ranges[i].step == 1; followsOwnRow {
				continue // Growth.Formula knows a running sum by its place
			}
			s.successors[before] = r.shapedRange
			if isWindow := r.Top > before.Top; isWindow { // so it does not continue a total that ends above it
				continue
			}
		}
		uses := s.uses[r.shapedRange]
		s.uses[r.shapedRange] = rangeUses{uses.count + 1, cmp.Or(uses.first, at), at}
	}
	s.previous[at.Column] = formulaCell{at, ranges}
}

// neighbourOf returns the range in the cell above or to the left that r continues as a cumulative sum, or as
// a window that overlaps it or skips rows.
func (s *Series) neighbourOf(r formulaRange, at Place) (placedRange, bool) {
	for _, cell := range []formulaCell{s.previous[at.Column], s.previous[at.Column-1]} {
		if cell.Sheet != at.Sheet || cell.Name != "" || distance(cell.Place, at) != 1 {
			continue
		}
		for _, before := range cell.ranges {
			step := r.Bottom - before.Bottom
			moves := r.height() == before.height() && r.Top != before.Bottom+1
			// Months differ in length by a tenth. A larger step leads to a total with spare rows.
			isEven := difference(step, before.step) <= before.step/8
			accumulates := r.Top == before.Top && (step == 1 || isEven)
			if r.atRow(0) == before.atRow(0) && step > 0 && (moves || accumulates) {
				return before.in(cell.Place), true
			}
		}
	}
	return placedRange{}, false
}

func difference(a, b int) int { return max(a-b, b-a) }

func distance(a, b Place) int { return difference(a.Row, b.Row) + difference(a.Column, b.Column) }

// Periods returns the ranges that continue one another. It enters those that may also be totals in log.
func (s *Series) Periods(log *Rewrites) Periods {
	g, periods := s.growth, Periods{}
	ranges := slices.DeleteFunc(slices.Collect(maps.Keys(s.uses)), s.includesTotal)
	slices.SortFunc(ranges, func(a, b shapedRange) int {
		return cmp.Or(a.Top-b.Top, a.Bottom-b.Bottom, a.Left-b.Left, cmp.Compare(a.shape, b.shape))
	})
	endingAt := map[shapedRange][]shapedRange{}
	for _, r := range ranges {
		candidates := endingAt[r.atRow(r.Top-1)]
		if leadsFromRegion := r.Top <= g.Last || candidates != nil; leadsFromRegion {
			endingAt[r.atRow(r.Bottom)] = append(endingAt[r.atRow(r.Bottom)], r)
		}
		if candidates == nil {
			continue
		}
		// The third quarter continues the second, and not the grand total that ends in the same row.
		before := slices.MinFunc(candidates, func(a, b shapedRange) int {
			return difference(a.height(), r.height()) - difference(b.height(), r.height())
		})
		periods[before.anywhere()] = true
		// People end a range directly above the total so that inserted rows extend it.
		if isOpenEnded := r.Top <= g.Last && r.Bottom == g.Next-1; !isOpenEnded {
			periods[r.anywhere()] = true
		}
		wouldGrow := !g.Fixed && g.Covers(before.Area) && before.Bottom < g.Last+g.Rows
		uses := s.uses[before]
		if total, ok := uses.totalBeside(s.uses[r]); ok && before.Top <= g.First {
			periods[before.in(total)] = false
		} else if wouldGrow && uses.count > s.uses[r].count {
			log.Ambiguous.Add(uses.first)
			log.Ambiguous.Add(uses.last)
		}
	}
	for r, next := range s.successors {
		// A grand total that stands before the first period looks cumulative until that period is full.
		precedesPeriod := periods[next.anywhere()]
		reachesBelow := g.Next > 0 && next.Bottom >= g.Next
		if !precedesPeriod && !reachesBelow {
			periods[r] = true
		}
	}
	return periods
}

// totalBeside finds the grand total, which equals the first period when that is full. Nobody lists a period twice: of
// two equal formulas in line with the next period, the total is the one further from it.
func (u rangeUses) totalBeside(next rangeUses) (Place, bool) {
	a, b, c := u.first, u.last, next.first
	inColumn := a.Column == c.Column && b.Column == c.Column
	inRow := a.Row == c.Row && b.Row == c.Row
	inLine := a.Sheet == c.Sheet && b.Sheet == c.Sheet && inColumn != inRow // names have neither
	if u.count != 2 || next.count != 1 || !inLine {
		return Place{}, false
	}
	if distance(a, c) > distance(b, c) {
		return a, true
	}
	return b, true
}

// includesTotal reports whether r reads a formula below the region, as the sum of a subtotal and its tax does.
func (s *Series) includesTotal(r shapedRange) bool {
	return slices.ContainsFunc(s.totals, func(cell Area) bool { return r.HasRow(cell.Top) && r.HasColumn(cell.Left) })
}
