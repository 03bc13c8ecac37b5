package csvform

import (
	"math"
	"slices"
	"strconv"

	"github.com/winnowdb/winnow/exec/textvalue"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

var totalsLabel = lazyregexp.New(`(?i)^\s*(grand )?(totals?|totale|totaal|sum|summe|somme|suma|gesamt\w*)\s*:?\s*$`)

// EndsWithTotals reports whether the last of rows is labeled as a total and contains the sum of a column of the other rows.
func EndsWithTotals(rows []Row) bool {
	if len(rows) < 3 {
		return false
	}
	last, above := rows[len(rows)-1], rows[:len(rows)-1]
	if !slices.ContainsFunc(last.Fields, totalsLabel().MatchString) {
		return false
	}
	for _, point := range []byte(".,") {
		var p textvalue.Parser
		number := func(s string) float64 {
			v, _ := strconv.ParseFloat(string(p.PlainNumber([]byte(s), point)), 64) // a word counts as 0
			return v
		}
		for i, f := range last.Fields {
			sum := 0.0
			for _, r := range above {
				if i < len(r.Fields) {
					sum += number(r.Fields[i])
				}
			}
			if sum != 0 && math.Abs(sum-number(f)) <= 1e-4*math.Abs(sum) { // the summands may be rounded
				return true
			}
		}
	}
	return false
}

// IsCalledTotal reports whether one of the first three fields of a record is a label such as "Total" and is followed by more fields.
func (d Dialect) IsCalledTotal(rec []byte) bool {
	const labelled, longest = 3, 16
	c := Cutter{Dialect: d}
	c.Reset(rec)
	for range labelled {
		field, ok := c.Next()
		if ok && len(field) >= len("sum") && len(field) <= longest && field[0] > '9' && totalsLabel().Match(field) {
			return !c.done
		}
	}
	return false
}
