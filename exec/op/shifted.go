package op

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"github.com/winnowdb/winnow/exec/text/textvalue"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file compares files without headers that have different numbers of fields. The number cannot tell whether fields
// were appended, which is harmless, or inserted. The values can: a field has moved if, in some respect, its values
// have nothing in common with those at its position in the wider file, but are like those at a later one.

// respects are the ways in which values can be alike, with the weight of one value as evidence.
var respects = []struct {
	of     func(value string) string
	weight int
}{
	{kindOf, enoughEvidence},
	{patternOf, 1},
	{func(value string) string { return value }, 1},
}

// enoughEvidence keeps the length of a single number from deciding.
const enoughEvidence = 2

// kindOf tells numbers, words, and values such as times and addresses apart.
func kindOf(value string) string {
	if _, isNumber := datatype.ParseDouble([]byte(value)); isNumber {
		return "number"
	}
	if strings.ContainsFunc(value, unicode.IsLetter) {
		return "word"
	}
	return "other"
}

// patternOf replaces each digit by 9, and each run of letters by a or A.
func patternOf(value string) string {
	var pattern []rune
	for _, c := range value {
		switch {
		case unicode.IsDigit(c):
			c = '9'
		case unicode.IsUpper(c):
			c = 'A'
		case unicode.IsLetter(c):
			c = 'a'
		}
		if continuesRun := c != '9' && len(pattern) > 0 && pattern[len(pattern)-1] == c; !continuesRun {
			pattern = append(pattern, c)
		}
	}
	return string(pattern)
}

// field has, for each of the respects, the values at one position of the first rows. Missing values are left out.
type field [][]string

func fieldsOf(h *winnowpb.Header) (fields []field) {
	for row := range strings.Lines(string(h.Rows)) {
		for i, value := range strings.Split(row, string([]byte{byte(h.Separator)})) {
			if i == len(fields) {
				fields = append(fields, make(field, len(respects)))
			}
			value = strings.TrimSpace(value)
			if textvalue.IsMissing([]byte(value)) {
				continue
			}
			for r, respect := range respects {
				fields[i][r] = append(fields[i][r], respect.of(value))
			}
		}
	}
	return fields
}

// among returns how many of the values occur in others.
func among(values, others []string) (n int) {
	for _, v := range values {
		if slices.Contains(others, v) {
			n++
		}
	}
	return n
}

// evidence weighs how much more f is like one field than like another.
func (f field) evidence(like, unlike field) (weight int) {
	for r, own := range f {
		isLike := 2*among(own, like[r]) > len(own) && 2*among(like[r], own) > len(like[r])
		if isLike && among(own, unlike[r]) == 0 {
			weight += respects[r].weight * min(len(own), len(like[r]), len(unlike[r]))
		}
	}
	return weight
}

// isDefault reports whether f is one character throughout, such as 0. Unrelated fields often are, above all new ones.
func (f field) isDefault() bool {
	values := f[len(f)-1]
	return len(values) > 1 && len(values[0]) == 1 && among(values, values[:1]) == len(values)
}

// movedField returns the positions in both files of a field that has moved. They are equal if none has, or if the first
// read fields have stayed.
func movedField(narrow, wide []field, read int) (from, to int) {
	for by := 1; by <= len(wide)-len(narrow); by++ {
		weight, i := 0, len(narrow)-1
		// An insertion moves all later fields, so the last one that has stayed ends the search.
		for ; i >= 0 && narrow[i].evidence(wide[i], wide[i+by]) == 0; i-- {
			f := narrow[i]
			if f.isDefault() {
				f = f[:1] // only its kind counts
			}
			if moved := f.evidence(wide[i+by], wide[i]); moved > 0 {
				weight += moved
				from = i
			}
		}
		if weight >= enoughEvidence && i+1 < read {
			return from, from + by
		}
	}
	return 0, 0
}

// shiftWarning returns a warning if the fields of h have shifted against those of other. The odd file is the one whose
// number of fields is further from the table's.
func shiftWarning(h, other *winnowpb.Header) (_ warning.Warning, found bool) {
	distance := func(h *winnowpb.Header) int32 { return max(h.Fields-h.Columns, h.Columns-h.Fields) }
	isOdd := cmp.Or(cmp.Compare(distance(h), distance(other)), cmp.Compare(h.Fields, other.Fields)) > 0
	if !isOdd || h.Columns != other.Columns { // partitions can have their own columns
		return warning.Warning{}, false
	}
	var here, there int
	code, read := warning.ExtraFields, int(h.Columns-min(h.Unread, other.Unread))
	if h.Fields > other.Fields {
		there, here = movedField(fieldsOf(other), fieldsOf(h), read)
	} else {
		code = warning.FewFields
		here, there = movedField(fieldsOf(h), fieldsOf(other), read)
	}
	const text = "the values of %s seem to be shifted: its field %d of %d looks like field %d of %d in %s, " +
		"but fields are read by position"
	w := code.Newf(text, h.File, here+1, h.Fields, there+1, other.Fields, other.File)
	return w.OnTable(h.Table).InFile(h.File), here != there
}
