package ddl

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// This file refuses a removal of partitions whose cutoff misjudges their age, which would remove the newest logs too.
// It looks at the values that are compared, so the spelling of the condition does not matter.

// CheckDeleted checks the cutoffs in a plan of Deleted, which has chosen the partitions in removed.
func (e *Env) CheckDeleted(
	ctx context.Context, t *catalog.Table, plan logical.Node, removed []catalog.PartitionSpec,
) error {
	var conds []expr.Expr
	for at := plan; len(at.Inputs()) > 0; at = at.Inputs()[0] {
		if filter, ok := at.(*logical.Filter); ok {
			conds = append(conds, filter.Conds...)
		}
	}
	return e.checkCutoffs(ctx, t, removed, conds...)
}

// CheckDeletedRows is CheckDeleted for a DELETE of single rows, which has matches in the given partitions.
func (e *Env) CheckDeletedRows(
	ctx context.Context, t *catalog.Table, st *ast.Delete, matched []catalog.PartitionSpec,
) error {
	if !t.IsPartitioned() {
		return nil
	}
	keys, err := e.typedKeys(ctx, t, matched)
	if err != nil {
		return err
	}
	defer keys.Release()
	for _, term := range bind.PartitionTerms(e.Bind, st, t) {
		plan, err := bind.Delete(e.Bind, term, t, keys)
		if err != nil {
			return err
		}
		if err := e.CheckDeleted(ctx, t, plan, matched); err != nil {
			return err
		}
	}
	return nil
}

// checkCutoffs checks conds, which have chosen the partitions in removed.
func (e *Env) checkCutoffs(
	ctx context.Context, t *catalog.Table, removed []catalog.PartitionSpec, conds ...expr.Expr,
) error {
	keys, err := e.typedKeys(ctx, t, removed)
	if err != nil {
		return err
	}
	defer keys.Release()
	return e.refuseMistakes(ctx, t, removed, keys, conds...)
}

// refuseMistakes checks the comparisons without which conds would not have chosen the partitions in removed. keys are
// those of the partitions.
func (e *Env) refuseMistakes(
	ctx context.Context, t *catalog.Table, removed []catalog.PartitionSpec, keys arrow.Record, conds ...expr.Expr,
) error {
	for _, cond := range expr.Conjuncts(conds...) {
		branches := expr.Disjuncts(cond)
		if len(branches) == 1 {
			if err := e.checkComparison(ctx, t, keys, cond); err != nil {
				return err
			}
			continue
		}
		for i, own := range e.chosenAlone(ctx, branches, removed, keys) {
			ownKeys, err := e.typedKeys(ctx, t, own)
			if err != nil {
				return err
			}
			err = e.refuseMistakes(ctx, t, own, ownKeys, branches[i])
			ownKeys.Release()
			if err != nil {
				return err
			}
		}
	}
	return nil
}

func (e *Env) checkComparison(ctx context.Context, t *catalog.Table, removed arrow.Record, cond expr.Expr) error {
	if call, isCall := cond.(*expr.Call); isCall && call.Name == "not" {
		return e.checkComparison(ctx, t, removed, call.Args[0])
	}
	for _, b := range e.boundsOf(cond) {
		mistake, err := e.mistakeOf(ctx, t, removed, b.operand, b.cutoff)
		if err != nil {
			return err
		}
		if mistake != "" {
			return diag.At(cond.Span(), diag.Type, "%s", mistake).WithHint("nothing was changed: in DELETE, " +
				"compare each part with a number, or make a date with to_date and the pattern of the folders")
		}
	}
	return nil
}

// bound is one side of a comparison such as <, with the text of the constant on the other side.
type bound struct {
	operand expr.Expr
	cutoff  string
}

// boundsOf returns the sides of x that it orders against a constant.
func (e *Env) boundsOf(x expr.Expr) (bounds []bound) {
	call, isCall := x.(*expr.Call)
	if isOrdering := isCall && slices.Contains([]string{"<", "<=", ">", ">="}, call.Operator()); !isOrdering {
		return nil
	}
	for side, operand := range call.Args {
		cutoff, isConstant := expr.Fold(call.Args[1-side], e.Bind.Session).(*expr.Literal)
		if isConstant && !expr.IsNull(cutoff) {
			bounds = append(bounds, bound{operand, plainText(cutoff.Value, 0)})
		}
	}
	return bounds
}

// mistakeOf says how a comparison of operand with cutoff misjudges the partitions with the keys in removed, or
// returns "".
func (e *Env) mistakeOf(
	ctx context.Context, t *catalog.Table, removed arrow.Record, operand expr.Expr, cutoff string,
) (string, error) {
	const notYearFirst = " is compared with a date, but is no date that begins with its full year"
	values := e.valuesOf(ctx, operand, removed)
	removesDates := datatype.IsText(operand.Type()) && slices.ContainsFunc(values, isDate)
	if removesDates && falseCutoff().MatchString(cutoff) {
		return cutoff + notYearFirst, nil
	}
	// Parts of a date, such as months or hours. Hexadecimal shards have the order of their text.
	areParts := !slices.ContainsFunc(values, func(value string) bool { return !shortNumber().MatchString(value) })
	for _, value := range values {
		order := compareDates(value, cutoff)
		if areParts && shortNumber().MatchString(cutoff) {
			order = strings.Compare(fmt.Sprintf("%02s", value), fmt.Sprintf("%02s", cutoff))
		}
		if datatype.IsText(operand.Type()) && strings.Compare(value, cutoff)*order < 0 {
			return value + " and " + cutoff + " are compared as text, which gives the wrong order", nil
		}
	}
	// A cutoff such as 202403 may be a plain number, so it counts as a month only against parts of a date.
	parts := len(dateParts(cutoff))
	if isDateCutoff := parts == 3 || parts == 2 && areParts; !isDateCutoff {
		// In datediff(current_date, day) > 90, the date is further inside.
		date := timeWithin(operand)
		if date == nil || date == operand {
			return "", nil
		}
		operand, values = date, e.valuesOf(ctx, date, removed)
	}
	misread, err := e.misreadValue(ctx, t, operand, values, cutoff)
	if misread == "" || err != nil {
		return "", err
	}
	return misread + notYearFirst, nil
}

// allKeys returns the keys of all partitions of t. A metastore can take minutes to list them, so checks ask last.
func (e *Env) allKeys(ctx context.Context, t *catalog.Table) (arrow.Record, error) {
	all, err := e.Partitions(ctx, t)
	if err != nil {
		return nil, err
	}
	return e.typedKeys(ctx, t, all)
}

// timeWithin returns the outermost date or timestamp in x that depends on a column, or nil.
func timeWithin(x expr.Expr) (found expr.Expr) {
	expr.Walk(x, func(x expr.Expr) bool {
		isTime := x.Type().ID() == arrow.DATE32 || x.Type().ID() == arrow.TIMESTAMP
		if found == nil && isTime && len(expr.Columns(x)) > 0 {
			found = x
		}
		return found == nil
	})
	return found
}

// valuesOf returns the values that x has for the keys of partitions, if they begin with a digit.
func (e *Env) valuesOf(ctx context.Context, x expr.Expr, keys arrow.Record) []string {
	return slices.DeleteFunc(e.evaluate(ctx, x, keys), func(value string) bool {
		return !beginsWithDigit().MatchString(value)
	})
}

// chosenAlone returns, for each branch of an OR, the partitions that no other branch chooses. It returns nil if the
// result of a branch is unknown.
func (e *Env) chosenAlone(
	ctx context.Context, branches []expr.Expr, parts []catalog.PartitionSpec, keys arrow.Record,
) [][]catalog.PartitionSpec {
	choosers := make([][]int, len(parts))
	for i, branch := range branches {
		results := e.evaluate(ctx, branch, keys)
		if results == nil {
			return nil
		}
		for p, result := range results {
			if result == "true" {
				choosers[p] = append(choosers[p], i)
			}
		}
	}
	alone := make([][]catalog.PartitionSpec, len(branches))
	for p, by := range choosers {
		if len(by) == 1 {
			alone[by[0]] = append(alone[by[0]], parts[p])
		}
	}
	return alone
}

// evaluate returns the text of x for each partition. It returns nil if x needs more than the partition columns, or
// fails outside the condition that guards it: there is then nothing to judge.
func (e *Env) evaluate(ctx context.Context, x expr.Expr, keys arrow.Record) []string {
	x, ok := onKeys(x, keys.Schema())
	if !ok {
		return nil
	}
	results, err := expr.EvalArray(e.ctx(ctx), x, keys)
	if err != nil {
		return nil
	}
	defer results.Release()
	texts := make([]string, results.Len())
	for i := range texts {
		texts[i] = plainText(results, i)
	}
	return texts
}

// plainText writes a value without an exponent: a string and a number such as 20240319 are compared as doubles.
func plainText(values arrow.Array, i int) string {
	if doubles, ok := values.(*array.Float64); ok && doubles.IsValid(i) {
		return strconv.FormatFloat(doubles.Value(i), 'f', -1, 64)
	}
	return datatype.Text(values, i)
}

// onKeys points the columns of x at the fields of keys. It reports whether x has columns, and only those.
func onKeys(x expr.Expr, keys *arrow.Schema) (_ expr.Expr, ok bool) {
	ok = len(expr.Columns(x)) > 0
	x = expr.Rewrite(x, func(x expr.Expr) expr.Expr {
		column, isColumn := x.(*expr.Column)
		if !isColumn {
			return x
		}
		moved := *column
		moved.Index = slices.IndexFunc(keys.Fields(), func(f arrow.Field) bool {
			return f.Name == column.Name && f.Type.ID() == column.T.ID()
		})
		ok = ok && moved.Index >= 0
		return &moved
	})
	return x, ok
}

var (
	beginsWithDigit = lazyregexp.New(`^\d`)
	shortNumber     = lazyregexp.New(`^\d\d?$`)
	// otherDate matches 03-05-2024, 24-05-03 and its cast 0024-05-03, but not the placeholder 0001-01-01.
	otherDate = lazyregexp.New(`^(\d\d?|00[1-9]\d)[-/._]\d\d?[-/._]\d`)
	// falseCutoff matches what a script leaves in place of a year-first date: a missing value, quoted SQL, a
	// template that was not filled, an age, or a date such as 21-Mar-2024, 24/03/19 or 21032024. Other words can be
	// meant as bounds, as in day < 'latest'.
	falseCutoff = lazyregexp.New(`(?i)^(none|null|nil|undefined|current_date)\b|\{\{|^\d+ ?(hour|day|week|month|year)` +
		`|^\d\d?[-/._ ][[:alnum:]]+[-/._ ]\d|^[0-3]\d[0-3]\d20\d\d$`)
	// yearFirst matches a month or a day with any usual separator, and otherwise without one.
	yearFirst = lazyregexp.New(
		`^(?:([1-9]\d{3})[-/._](\d\d?)(?:[-/._](\d\d?))?|((?:19|20)\d\d)(0[1-9]|1[0-2])([0-3]\d)?)`)
)

// dateParts returns the year, the month and perhaps the day with which text begins, or nil.
func dateParts(text string) (parts []int) {
	for i, group := range yearFirst().FindStringSubmatch(text) {
		if n, err := strconv.Atoi(group); err == nil && i > 0 {
			parts = append(parts, n)
		}
	}
	return parts
}

func isDate(text string) bool { return dateParts(text) != nil }

// compareDates orders two dates by the parts that both have. It returns 0 for other text.
func compareDates(a, b string) int {
	first, second := dateParts(a), dateParts(b)
	shared := min(len(first), len(second))
	return slices.Compare(first[:shared], second[:shared])
}
