package sheet

import (
	"slices"
	"strings"

	"github.com/winnowdb/winnow/proto/lazyregexp"
)

var (
	sumCall    = lazyregexp.New(`(?i)^=?(SUM|SUBTOTAL)\(`)
	totalLabel = lazyregexp.New(`(?i)^\s*(grand |sub)?(totals?|totale|totaal|sum|summe|somme|suma|gesamt\w*)\s*:?\s*$`)
)

// IsTotalLabel reports whether c is a label such as "Total".
func IsTotalLabel(c Cell) bool { return c.Kind == Text && totalLabel().MatchString(c.Text) }

// isTypedTotal reports whether a row has such a label, and a number that is the sum of its column.
func (s shape) isTypedTotal() bool { return s.hasSum && IsTotalLabel(s.first.Value) }

// total is the cell that makes a row a total.
type total struct {
	column  int
	inputs  Area // of its formula; zero if they are unknown
	isTyped bool
}

// totalIn reports whether r is a total: the sheet declares that, a formula summarizes other rows, or a typed total is
// set off from the data.
func (f *Finder) totalIn(r Row, s shape) (total, bool) {
	// Without a header, several values after the label can be the record of a list beside the one that ends here.
	hasRecord := f.head == nil && !s.isApart && s.typed > 2 && s.typed-s.numbers > 1
	if !r.Totals && (s.isOurs || hasRecord) {
		return total{}, false
	}
	for _, c := range r.Cells {
		if c.Formula == "" || !f.counts(c) {
			continue
		}
		if inputs, ok := f.asTotal(c, r.Number, s); ok {
			return total{column: c.Column, inputs: inputs}, true
		}
	}
	isSetOff := s.isApart || s.hasCaption
	return total{column: s.first.Column, isTyped: !r.Totals}, r.Totals || isSetOff && s.isTypedTotal()
}

// asTotal reports whether the formula of c is a total. The more its row looks like data, the more it takes.
func (f *Finder) asTotal(c RowCell, row int, s shape) (inputs Area, ok bool) {
	belowNumber := f.formulaAbove(c.Column) == "" && f.columns[c.Column].numeric
	isLabelled := IsTotalLabel(s.first.Value)
	// Beside several values, a formula can belong to another list, unless it takes the place of a value of the table.
	followsLabel := s.numbers == 0 && c.Column == s.first.Column+1
	replacesValue := belowNumber && f.owns(c.Column) && (f.head != nil || followsLabel)
	if s.typed > 1 && !isLabelled && !replacesValue {
		return Area{}, false
	}
	inputs, ok = f.summarized(c, row)
	ofOwnColumn := inputs.HasColumn(c.Column) && inputs.Bottom >= f.Last
	switch {
	case isLabelled:
		return inputs, ok || belowNumber || strings.Contains(c.Formula, "#REF!")
	case s.numbers > 0: // it may be an estimate for a missing value
		return inputs, ok && ofOwnColumn && f.Covers(inputs) && sumCall().MatchString(c.Formula)
	}
	return inputs, ok && (belowNumber || ofOwnColumn)
}

// summarizesAll reports whether a formula in the region's columns reads all its rows. If a new row filled the cells
// beside it, it would count as a running sum and stop growing.
func (f *Finder) summarizesAll(r Row) bool {
	return f.rows > 1 && slices.ContainsFunc(r.Cells, func(c RowCell) bool {
		if c.Formula == "" || !f.counts(c) {
			return false
		}
		inputs, ok := f.summarized(c, r.Number)
		return ok && f.Covers(inputs)
	})
}

// summarized returns the area around the cells that a formula reads, if they are several other rows of the region and
// it is not filled down. That excludes running sums and shares of a total. The area of a named range is zero.
func (f *Finder) summarized(c RowCell, row int) (all Area, ok bool) {
	refs, words := parse(c.Formula)
	isSum := sumCall().MatchString(c.Formula)
	onlyAdds := (words == nil || isSum) && !strings.ContainsAny(c.Formula, "-*/&")
	ok = isSum && refs == nil && len(words) == 2 // of a name
	for _, r := range refs {
		if r.sheet != "" || !f.Overlaps(r.Area) || r.Bottom < min(f.First, f.Last) {
			continue
		}
		if r.HasRow(row) && r.to.hasRow {
			return Area{}, false
		}
		all = all.With(r.Area)
		ok = ok || r.isRange || isAggregated(c.Formula, r) || onlyAdds && all.Top < all.Bottom
	}
	_, isFilledDown := Continued(c.Formula, f.formulaAbove(c.Column), row-f.Last)
	isCounter := strings.HasSuffix(c.Formula, "+1") // as in MAX(A$1:A4)+1
	return all, ok && !isFilledDown && !isCounter && !slices.ContainsFunc(words, isOfThisRow)
}
