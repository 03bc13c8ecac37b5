package ddl

import (
	"context"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/proto/lazyregexp"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file warns of the cutoffs that cutoffs.go cannot refuse, because they may be meant, as in day < 'latest'. The
// sign is that the newest date goes, and some cutoff in the condition is not written like that date.

// warnOfOddCutoffs gives that warning for conds, which have chosen the partitions with the keys in removed.
func (e *Env) warnOfOddCutoffs(ctx context.Context, t *catalog.Table, removed arrow.Record, conds []expr.Expr) error {
	var bounds []bound
	for _, cond := range conds {
		expr.Walk(cond, func(x expr.Expr) bool {
			bounds = append(bounds, e.boundsOf(x)...)
			return true
		})
	}
	newestRemoved := func(b bound) string { return newestOf(e.valuesOf(ctx, b.operand, removed)) }
	odd := slices.DeleteFunc(bounds, func(b bound) bool {
		newest := newestRemoved(b)
		return newest == "" || oddnessOf(b.cutoff, newest) == ""
	})
	if len(odd) == 0 {
		return nil
	}
	all, err := e.allKeys(ctx, t)
	if err != nil {
		return err
	}
	defer all.Release()
	for _, b := range odd {
		if newest := newestRemoved(b); newest == newestOf(e.valuesOf(ctx, b.operand, all)) {
			e.Warn(warning.SuspiciousSQL.Newf("the newest date, %s, is removed too, and the cutoff '%s' %s",
				newest, b.cutoff, oddnessOf(b.cutoff, newest)))
			return nil
		}
	}
	return nil
}

var (
	beginsWithYear = lazyregexp.New(`^(19|20)\d\d`)
	digit          = lazyregexp.New(`\d`)
	// dayBeforeMonth matches 2026-31-03 and 20263103, but not an upper bound such as 2026-99-99.
	dayBeforeMonth = lazyregexp.New(`^\d{4}[-/._]?(1[3-9]|2\d|3[01])[-/._]?(0[1-9]|1[0-2]|[1-9]\b)`)
)

// newestOf returns the greatest of the values that begin with a year. It returns "" if most do not, like IDs.
func newestOf(values []string) string {
	lacksYear := func(value string) bool { return !beginsWithYear().MatchString(value) }
	dates := slices.DeleteFunc(slices.Clone(values), lacksYear)
	if len(dates) == 0 || 2*len(dates) < len(values) {
		return ""
	}
	return slices.Max(dates)
}

// oddnessOf says how the spelling of a cutoff differs from that of a date, or returns "".
func oddnessOf(cutoff, date string) string {
	monthComesFirst := isDate(date) && !dayBeforeMonth().MatchString(date)
	switch {
	case monthComesFirst && dayBeforeMonth().MatchString(cutoff):
		return "has a month above 12"
	case !isWrittenLike(cutoff, date):
		return "is not written like it"
	}
	return ""
}

// isWrittenLike reports whether a cutoff has digits and separators where a date has them, as far as both go. A number
// of another length, such as 240319 or epoch seconds, must also be the beginning of a date.
func isWrittenLike(cutoff, date string) bool {
	if isNumber := strings.Trim(cutoff, "0123456789") == ""; isNumber && len(cutoff) != len(date) {
		hasYear := beginsWithYear().MatchString(cutoff) || strings.HasPrefix(cutoff, "9999")
		if !hasYear || len(cutoff) > len(date) {
			return false
		}
	}
	shared := min(len(cutoff), len(date))
	return digit().ReplaceAllString(cutoff[:shared], "0") == digit().ReplaceAllString(date[:shared], "0")
}
