package sheet

import (
	"cmp"
	"strings"
	"unicode"
)

// This file describes the ranges of a formula in a form in which Series can compare them.

// Periods says which ranges keep their rows when a region grows. An entry for a cell overrules that for all places.
type Periods map[placedRange]bool

type placedRange struct {
	shapedRange
	at Place // without Above; zero for all places
}

func (r shapedRange) in(at Place) placedRange {
	at.Above = ""
	return placedRange{r, at}
}

func (r shapedRange) anywhere() placedRange { return r.in(Place{}) }

// shapedRange is a range on the region's worksheet, together with what a formula does with it.
type shapedRange struct {
	Area
	function string // the innermost call around the range
	shape    string // the functions and operators of the formula
	index    int    // the position of the range among those of the formula
}

// formulaRange is a shapedRange in the text of a formula: one reference, or a list such as B2+B3+B4.
type formulaRange struct {
	placedRange
	firstRef, refs int
	isAnchored     bool // only its first row is fixed, as people write a cumulative sum: B$2:B4
}

// HasPeriod reports whether a formula has a range that keeps its rows.
func (g Growth) HasPeriod(formula string, at Place) bool {
	refs, _ := parse(formula)
	return len(g.periodsIn(formula, refs, at)) > 0
}

// periodsIn returns those references of a formula that keep their rows.
func (g Growth) periodsIn(formula string, refs []reference, at Place) (periods []reference) {
	if len(g.Periods) == 0 {
		return nil
	}
	for _, r := range g.rangesIn(formula, refs, at) {
		isPeriod, isDecided := g.Periods[r.in(at)]
		if isPeriod || (!isDecided && g.Periods[r.anywhere()]) {
			periods = append(periods, refs[r.firstRef:][:r.refs]...)
		}
	}
	return periods
}

// rangesIn returns the ranges of a formula that could be periods.
func (g Growth) rangesIn(formula string, refs []reference, at Place) (ranges []formulaRange) {
	var between []string
	done := 0
	for i := 0; i < len(refs); {
		list := refs[i:]
		if len(list) > 1 {
			list, _ = leadingList(formula, list)
		}
		all := spanOf(list)
		isRange := all.isRange || isAggregated(formula, all) || (len(list) > 1 && len(list) == all.height())
		isOwnRow := strings.EqualFold(at.Sheet, g.Sheet) && all.Top == at.Row && all.Bottom == at.Row
		if isRange && !isOwnRow && strings.EqualFold(cmp.Or(all.sheet, at.Sheet), g.Sheet) {
			r := shapedRange{Area: all.Area, function: openCall(formula[:all.qualified]), index: len(ranges)}
			ranges = append(ranges, formulaRange{r.in(at), i, len(list), all.from.fixedRow && !all.to.fixedRow})
		}
		between = append(between, formula[done:all.qualified])
		done = all.end
		i += len(list)
	}
	if ranges == nil {
		return nil
	}
	shape := withoutConstants(strings.Join(append(between, formula[done:]), "@"))
	for i := range ranges {
		ranges[i].shape = shape
	}
	return ranges
}

// openCall returns the innermost function that the beginning of a formula leaves open, or "".
func openCall(text string) string {
	calls := []string{""}
	for at := 0; at < len(text); {
		end := wordEnd(text, at)
		switch {
		case strings.HasPrefix(text[end:], "("):
			calls = append(calls, cmp.Or(text[at:end], calls[len(calls)-1]))
		case strings.HasPrefix(text[end:], ")") && len(calls) > 1:
			calls = calls[:len(calls)-1]
		}
		at = end + 1
	}
	return strings.ToUpper(calls[len(calls)-1])
}

// withoutConstants removes what may differ between the formulas of a series, such as the days in SUM(B2:B32)/31.
func withoutConstants(formula string) string {
	inString := false
	return strings.Map(func(c rune) rune {
		if c == '"' {
			inString = !inString
		}
		if inString || c == '.' || unicode.IsDigit(c) || unicode.IsSpace(c) {
			return -1
		}
		return unicode.ToUpper(c)
	}, strings.TrimLeft(formula, "=+"))
}
