package ddl

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/timecolumn"
)

// This file keeps cutoffs.go from refusing right statements whose values are no dates: it tells stray folders and plain
// numbers from dates that are misread.

// misreadValue returns one of the removed values of operand whose age a comparison with a date misjudges, or "".
func (e *Env) misreadValue(
	ctx context.Context, t *catalog.Table, operand expr.Expr, removed []string, cutoff string,
) (string, error) {
	otherDates := slices.DeleteFunc(slices.Clone(removed), func(value string) bool { return !otherDate().MatchString(value) })
	if len(otherDates) == 0 && (len(removed) == 0 || slices.ContainsFunc(removed, isDate)) {
		return "", nil
	}
	keys, err := e.allKeys(ctx, t)
	if err != nil {
		return "", err
	}
	defer keys.Release()
	all := e.valuesOf(ctx, operand, keys)
	switch {
	case slices.ContainsFunc(all, isDate): // stray folders among dates may go, unless they can be recent
		return e.recentStray(ctx, operand, keys, otherDates, newestOld(removed, cutoff)), nil
	case len(otherDates) > 0:
		return otherDates[0], nil
	case !usesTimeKey(t, operand) && dividesNumbers(all, cutoff): // as in customer < 20100101
		return "", nil
	}
	return removed[0], nil
}

// newestOld returns the cutoff if it is a date, and otherwise the newest of the removed dates, or "".
func newestOld(removed []string, cutoff string) (newest string) {
	if isDate(cutoff) {
		return cutoff
	}
	for _, value := range removed {
		if isDate(value) && (newest == "" || compareDates(value, newest) > 0) {
			newest = value
		}
	}
	return newest
}

// recentStray returns one of strays, which match otherDate, that is not known to be older than limit, or "".
func (e *Env) recentStray(ctx context.Context, operand expr.Expr, keys arrow.Record, strays []string, limit string) string {
	var stored []string
	expr.Walk(operand, func(x expr.Expr) bool {
		if column, isColumn := x.(*expr.Column); isColumn {
			stored = append(stored, e.evaluate(ctx, column, keys)...)
		}
		return true
	})
	for _, stray := range strays {
		// The folder 0024-05-03 has its full year, whereas a cast makes that date of the folder 24-05-03.
		date, _, _ := strings.Cut(stray, " ")
		if hasFullYear := strings.IndexAny(date, "-/._") == len("0024") && slices.Contains(stored, date); hasFullYear {
			if e.mayBeCurrent(date, limit) {
				return stray
			}
		} else if stray >= limit || !precedesAnyway(stray, dateParts(limit)) {
			return stray
		}
	}
	return ""
}

// mayBeCurrent reports whether a date such as 0026-12-06 can be from a shipper that has begun to omit the century. With
// one, it is then of this year or the last, and not before limit.
func (e *Env) mayBeCurrent(date, limit string) bool {
	meant, thisYear := "20"+date[2:], e.Bind.Session.Now.Year()
	year := dateParts(meant)[0]
	return (year == thisYear || year == thisYear-1) && compareDates(meant, limit) >= 0
}

// precedesAnyway reports whether a value that matches otherDate is before limit, wherever its year, month and day are.
func precedesAnyway(value string, limit []int) bool {
	var n [3]int
	for i, field := range strings.FieldsFunc(value, func(r rune) bool { return r < '0' || r > '9' })[:len(n)] {
		n[i], _ = strconv.Atoi(field) // too many digits give the largest number
	}
	for _, date := range [][]int{{n[0], n[1], n[2]}, {n[2], n[1], n[0]}, {n[2], n[0], n[1]}} {
		if date[0] < 100 {
			date[0] += 2000
		}
		if isValid := date[1] <= 12 && date[2] <= 31; isValid && slices.Compare(date[:len(limit)], limit) >= 0 {
			return false
		}
	}
	return true
}

// usesTimeKey reports whether x uses a partition column that pruning takes for a time or a part of one.
func usesTimeKey(t *catalog.Table, x expr.Expr) (uses bool) {
	times := timecolumn.OfFolders(t, time.UTC)
	expr.Walk(x, func(x expr.Expr) bool {
		if column, isColumn := x.(*expr.Column); isColumn && times != nil {
			uses = uses || times.IsKey(slices.Index(catalog.ColumnNames(t.Partition), column.Name))
		}
		return !uses
	})
	return uses
}

// dividesNumbers reports whether values and cutoff are plain numbers, with values on both sides of the cutoff. The parts of
// a date are all on one side of a whole date, and so are short dates and Unix times. If most values have one length, the
// others can be strays, and do not count.
func dividesNumbers(values []string, cutoff string) bool {
	bound, err := strconv.ParseInt(cutoff, 10, 64)
	if err != nil {
		return false
	}
	var numbers []int64
	byLength := map[int][]int64{}
	dayFirst := 0
	for _, value := range values {
		number, err := strconv.ParseInt(value, 10, 64)
		if err != nil {
			return false
		}
		length := max(len(value), len("31"))
		numbers, byLength[length] = append(numbers, number), append(byLength[length], number)
		if isDay := func(n int64) bool { return n >= 1 && n <= 31 }; isDay(number/1e6) && isDay(number/1e4%100) {
			dayFirst++ // such as 05102026
		}
	}
	for _, alike := range byLength {
		if 2*len(alike) > len(values) {
			numbers = alike
		}
	}
	return slices.Min(numbers) < bound && bound <= slices.Max(numbers) && 2*dayFirst < len(values)
}
