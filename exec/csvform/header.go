package csvform

import (
	"slices"
	"strconv"
	"strings"
)

// judgedRows is the number of data rows with which a candidate header is compared.
const judgedRows = 100

// evidence counts the fields of the first row that suggest that the row is a header, and those that suggest that it is data.
type evidence struct {
	names   int // words above numbers, times or booleans
	unlike  int // other fields that differ from their column
	values  int // numbers, times and booleans above their kind
	alike   int // words that occur below, or have the shape of their column
	codes   int // words with the length and the capitals of all below
	numbers []float64
	years   int // above numbers that are not years
}

// isHeader reports whether the given first row is a header for the data rows, and whether that conclusion is certain. Without evidence either way, the
// row counts as a header if tabular is set, which means that the file name indicates a table.
func isHeader(first Row, data []Row, tabular bool) (header, sure bool) {
	if data = data[:min(len(data), judgedRows)]; !first.hasOnlyValues() { // a header can be repeated
		data = slices.DeleteFunc(slices.Clone(data), func(r Row) bool { return slices.Equal(r.Fields, first.Fields) })
	}
	if len(data) == 0 {
		return !slices.ContainsFunc(first.Fields, isValue) && areNames(first), false
	}
	var e evidence
	for i, f := range first.Fields {
		e.add(strings.TrimSpace(f), columnOf(data, i))
	}
	corner := strings.TrimSpace(first.Fields[0]) == "" && !slices.ContainsFunc(data, func(r Row) bool { return strings.TrimSpace(r.Fields[0]) == "" })
	series := e.isSeries(data[0], corner)
	switch {
	case e.names > 0 && e.values == 0, series && e.alike == 0:
		return true, true
	case e.names > 0 && (e.names+e.unlike >= e.values+e.alike || series):
		return true, false
	case e.values > 0:
		return corner && e.alike == 0 && distinct(first) && len(data) > 2 && first.filled() == len(first.Fields)-1, e.names+e.unlike == 0 && !corner
	case e.alike > e.unlike, e.unlike == 0 && (e.codes > 1 || e.codes > 0 && !tabular):
		return false, false
	}
	return e.unlike > 0 || areNames(first) && (tabular || !strings.ContainsAny(strings.Join(first.Fields, ""), `/\:@`)) || tabular && distinct(first), false
}

// usualNames are words that are much more often the name of a column than a value.
const usualNames = " id name code type label title description category value key text url email date country city state "

// add compares f, a field of the first row, with the column below it, and records the evidence in e.
func (e *evidence) add(f string, below column) {
	switch k := kindOf(f); {
	case k == missing, below.present == 0 && k == word:
	case below.present == 0 && !isYear(f):
		e.alike++
	case below.kind == word && below.counts[f] == 0 && strings.Contains(usualNames, " "+strings.ToLower(f)+" "):
		e.unlike++
	case below.kind == word && (below.counts[f] > 0 || below.shape != "" && shapeOf(f) == below.shape):
		e.alike++
	case below.kind == word && below.mask != "" && maskOf(f) == below.mask:
		e.codes++
	case below.kind == word && (k != word && below.values == 0 || below.shape != "" || below.mask != ""):
		e.unlike++
	case below.kind == word:
	case k == word && (below.counts[f] > 0 || !strings.ContainsFunc(f, isNameLetter) || below.values < below.present && shapeOf(f) != ""):
		// ** or <5 in the place of a number, or #12 above #13 and 14
	case k == word, k == clock && below.kind == number && below.clocks == 0:
		e.names++
	case k != below.kind && below.present > 0:
		e.unlike++
	default:
		if e.values++; isYear(f) && (!below.years || below.present == 0) {
			e.years++
		}
		if v, err := strconv.ParseFloat(f, 64); err == nil {
			e.numbers = append(e.numbers, v)
		}
	}
}

func isNameLetter(r rune) bool {
	return r|0x20 >= 'a' && r|0x20 <= 'z' || r >= 0xc0 || r == '%' || r == '#'
}

// isSeries reports whether the numbers in the first row are column labels, such as years or 0, 1, 2. next is the second row. corner is true if the
// top-left field is empty and the first column has no other empty fields.
func (e *evidence) isSeries(next Row, corner bool) bool {
	n := e.numbers
	if e.years == e.values && e.years > 1 && e.names+e.unlike > 0 {
		return true
	}
	if len(n) != e.values || len(n) == 0 || !isMonotonic(n) {
		return false
	}
	if e.years == len(n) {
		return len(n) > 2 || e.names+e.unlike > 0 || corner || len(n) == 2 && (n[1]-n[0] == 1 || n[0]-n[1] == 1)
	}
	var below []float64
	for _, f := range next.Fields[max(0, len(next.Fields)-len(n)):] {
		if v, err := strconv.ParseFloat(strings.TrimSpace(f), 64); err == nil {
			below = append(below, v)
		}
	}
	counts := len(n) > 2 && n[len(n)-1]-n[0] == float64(len(n)-1) && n[1]-n[0] == 1
	switch {
	case len(below) == len(n) && len(n) > 1 && isMonotonic(below) && !corner:
		return false
	case e.names > 0 || corner:
		return len(n) > 1
	}
	return counts && (len(n) > 4 || n[0] == 0)
}

func isMonotonic(n []float64) bool {
	for i := 1; i < len(n); i++ {
		if n[i] == n[i-1] || n[i] > n[i-1] != (n[1] > n[0]) {
			return false
		}
	}
	return true
}

// areNames reports whether the fields of r could be column names, because they are short and mostly distinct.
func areNames(r Row) bool {
	return distinct(r) && !slices.ContainsFunc(r.Fields, func(f string) bool { return len(f) >= 64 })
}

// distinct reports whether at least three quarters of the non-blank fields of r are distinct.
func distinct(r Row) bool {
	seen := map[string]bool{"": true}
	for _, f := range r.Fields {
		seen[strings.TrimSpace(f)] = true
	}
	return (len(seen)-1)*4 >= r.filled()*3
}

// unitWords lists the spelled-out names of units of measurement.
const unitWords = " count number pieces piece units unit percent seconds minutes hours days years meters metres feet inches miles degrees dollars euros euro " +
	"date time bytes stück anzahl prozent "

// isUnit reports whether f looks like a unit of measurement, such as "kg", "m/s", "(in EUR)" or "percent".
func isUnit(f string) bool {
	return len(f) <= 4 && strings.ContainsFunc(f, isNameLetter) || strings.ContainsAny(f, "([/%^°²³$€£") || strings.Contains(strings.ToLower(f), "yy") ||
		slices.ContainsFunc(strings.Fields(strings.ToLower(f)), func(w string) bool { return strings.Contains(unitWords, " "+w+" ") || w == "in" })
}

// isUnits reports whether r, the row below a header, consists of units of measurement or of dashes. Such a row contains no number, time or boolean. Any
// word above a text column must be in brackets, and there must be a unit above a column of numbers, times or booleans.
func isUnits(r Row, data []Row) bool {
	if slices.ContainsFunc(r.Fields, isValue) || len(data) < 2 {
		return false
	}
	data = data[:min(len(data), judgedRows)]
	units, words := 0, 0
	for i, f := range r.Fields {
		if f = strings.TrimSpace(f); kindOf(f) == missing {
			continue
		}
		below, line := columnOf(data, i), len(f) > 2 && strings.Trim(f, "-=_+:") == ""
		switch {
		case below.counts[f] > 0, below.kind > word && (below.values*20 < below.present*19 || f[0] >= '2' && f[0] <= '9'):
			return false
		case below.kind > word && (line || isUnit(f)):
			units++
		case below.kind > word:
			return false
		case !line && f[0] != '(' && f[0] != '[' && !strings.EqualFold(f, "unit") && !strings.EqualFold(f, "units"):
			words++
		}
	}
	return units > 0 && words == 0
}
