package optimize

import (
	"cmp"
	"context"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file is the part of deriveKeys that turns the conditions of a join and the rows of one side into a filter.

// keyRows holds the columns of a source that conditions read. Like literals, they are left to the garbage collector.
type keyRows struct {
	fields  []logical.Field
	columns []arrow.Array
	count   int
	// parts has the values of the largest parts of the conditions that read only those columns.
	parts map[expr.Expr]arrow.Array
}

func rowsOf(v *logical.Values, conds []expr.Expr) *keyRows {
	r := &keyRows{count: len(v.Rows)}
	read := set{}.add(conds...)
	for i, f := range v.Out {
		if !read[f.ID] || r.count == 0 {
			continue
		}
		cells := make([]arrow.Array, r.count)
		for k, row := range v.Rows {
			cells[k] = row[i].(*expr.Literal).Value
		}
		r.fields = append(r.fields, f)
		r.columns = append(r.columns, vec.Concat(memory.DefaultAllocator, cells))
	}
	return r
}

// mapParts returns cond with f applied to its largest parts that read columns, and only the given ones.
func mapParts(cond expr.Expr, columns logical.Schema, f func(expr.Expr) expr.Expr) expr.Expr {
	if columns.Covers(cond) && len(expr.Columns(cond)) > 0 {
		return f(cond)
	}
	return expr.MapChildren(cond, func(e expr.Expr) expr.Expr { return mapParts(e, columns, f) })
}

// The most rows that get a branch of an OR each, if it is tested for each partition or for each row.
const (
	branchesPerPartition = 128
	branchesPerRow       = 16
)

// imply returns conditions that hold wherever all of those of l hold for one of the rows.
func (r *keyRows) imply(ctx context.Context, s *funcs.Session, l *lead) (implied []expr.Expr) {
	if r.count == 0 {
		return []expr.Expr{expr.Bool(false)}
	}
	r.parts = map[expr.Expr]arrow.Array{}
	conds := slices.DeleteFunc(slices.Clone(l.over), func(cond expr.Expr) bool { return r.compute(ctx, s, cond) != nil })
	rows := r.distinct(conds)
	switch {
	case len(conds) == 0:
		return nil
	case len(rows) == 0:
		return []expr.Expr{expr.Bool(false)}
	case len(rows) > 1:
		implied = r.hulls(conds, rows)
	}
	isExact := len(conds) == 1 && len(implied) == 1 && flipped[operatorOf(conds[0])] != ""
	staysAboveShared := len(findShared(l.target()).order) > 0
	mostBranches := branchesPerPartition
	if l.skips != skipsPartitions || (staysAboveShared && len(implied) > 0) {
		mostBranches = branchesPerRow
	}
	if !isExact && len(rows) <= mostBranches {
		implied = append(implied, r.branches(conds, rows)...)
	}
	return logical.MapList(implied, unobtrusive)
}

// unobtrusive returns a form of cond that neither fails nor warns. It keeps the rows for which cond would, so that the
// join reports them if they get that far.
func unobtrusive(cond expr.Expr) expr.Expr {
	if !expr.ChecksCasts(cond) {
		return expr.Tentative(cond)
	}
	quiet, err := expr.NewCall("isnotfalse", []expr.Expr{expr.Unchecked(cond)}, cond.Span())
	if err != nil {
		return expr.Bool(true)
	}
	return expr.Tentative(quiet)
}

// compute adds the parts of cond to r.parts. Their errors and warnings are for the join to report.
func (r *keyRows) compute(ctx context.Context, s *funcs.Session, cond expr.Expr) (err error) {
	fields, placed := make([]arrow.Field, len(r.fields)), make([]expr.Expr, len(r.fields))
	for i, f := range r.fields {
		fields[i] = arrow.Field{Type: r.columns[i].DataType(), Nullable: true}
		placed[i] = &expr.Column{ID: f.ID, Index: i, T: f.T}
	}
	rec := array.NewRecord(arrow.NewSchema(fields, nil), r.columns, int64(r.count))
	quota := vec.NewQuota(memory.DefaultAllocator, smallFilteredBytes, smallBytes)
	c := &funcs.Ctx{Context: ctx, Mem: quota, Quota: quota, Session: s, Warn: warning.Discard}
	mapParts(cond, logical.SchemaOf(r.fields), func(part expr.Expr) expr.Expr {
		var values arrow.Array
		if err == nil {
			values, err = expr.EvalArray(c, substitute(part, r.fields, placed), rec)
		}
		if err == nil {
			r.parts[part] = values
		}
		return part
	})
	return err
}

// distinct returns a row for each combination of the parts, unless it makes one of conds compare with NULL.
func (r *keyRows) distinct(conds []expr.Expr) (rows []int) {
	var compared []arrow.Array
	for _, cond := range conds {
		if _, op, values := r.comparison(cond); values != nil && op != "<=>" {
			compared = append(compared, values)
		}
	}
	texts := make([]string, r.count) // unlike a sort key, text tells apart equal instants in two zones, and 0 from -0
	for _, values := range r.parts {
		for row := range texts {
			texts[row] += string(vec.AppendKey(nil, values, row)) + datatype.Text(values, row) + "\x00"
		}
	}
	seen := map[string]bool{}
	for row, text := range texts {
		if !seen[text] && !slices.ContainsFunc(compared, func(a arrow.Array) bool { return vec.IsNull(a, row) }) {
			rows = append(rows, row)
		}
		seen[text] = true
	}
	return rows
}

// branches returns the conjuncts of an OR that has conds with the values of each row. It returns none if a function
// refuses a value as a constant, such as an invalid pattern, or would then have another type: workers bind it again.
func (r *keyRows) branches(conds []expr.Expr, rows []int) []expr.Expr {
	var all []expr.Expr
	for _, row := range rows {
		value := func(part expr.Expr) expr.Expr { return LiteralAt(r.parts[part], row) }
		withValues := func(cond expr.Expr) expr.Expr { return mapParts(cond, logical.SchemaOf(r.fields), value) }
		all = append(all, expr.All(logical.MapList(conds, withValues)))
	}
	if _, err := expr.FromProto(expr.ToPlan(expr.Any(all))); err != nil {
		return nil
	}
	return expr.Conjuncts(expr.Any(all))
}

// comparison reads cond as "x op values", where x reads no column of r. values is nil if cond has another form.
func (r *keyRows) comparison(cond expr.Expr) (x expr.Expr, op string, values arrow.Array) {
	op, args := operatorOf(cond), expr.Children(cond)
	if compares := op == "<=>" || flipped[op] != ""; !compares || op == "in" {
		return nil, "", nil
	}
	x, values = args[0], r.parts[args[1]]
	if values == nil {
		x, values = args[1], r.parts[args[0]]
		op = cmp.Or(flipped[op], op)
	}
	if r.isReadBy(x) {
		return nil, "", nil
	}
	return x, op, values
}

func (r *keyRows) isReadBy(e expr.Expr) bool { return len(set{}.add(e).keep(r.fields)) > 0 }

func (r *keyRows) hulls(conds []expr.Expr, rows []int) []expr.Expr {
	all := logical.MapList(conds, func(cond expr.Expr) expr.Expr { return r.hull(cond, rows) })
	return slices.DeleteFunc(all, func(e expr.Expr) bool { return e == nil })
}

// hull returns a condition that holds if cond does for one of the rows, and that is as cheap to test for many rows as
// for few: a list of values, or the outermost bound. It returns nil if there is none.
func (r *keyRows) hull(cond expr.Expr, rows []int) expr.Expr {
	if !r.isReadBy(cond) {
		return cond
	}
	if truths, ok := r.parts[cond].(*array.Boolean); ok {
		return expr.Bool(slices.ContainsFunc(rows, func(row int) bool { return truths.IsValid(row) && truths.Value(row) }))
	}
	switch args := expr.Children(cond); operatorOf(cond) {
	case "and":
		if some := r.hulls(args, rows); len(some) > 0 {
			return expr.All(some)
		}
	case "or":
		if all := r.hulls(args, rows); len(all) == len(args) {
			return expr.Any(all)
		}
	}
	x, op, values := r.comparison(cond)
	if values == nil || !datatype.Equal(x.Type(), values.DataType()) || datatype.IsNested(x.Type()) {
		return nil
	}
	return compareWithAny(x, op, values, rows)
}

// compareWithAny returns the condition that x op v holds for the value v in one of the rows, or nil.
func compareWithAny(x expr.Expr, op string, values arrow.Array, rows []int) expr.Expr {
	sorted := slices.DeleteFunc(slices.Clone(rows), func(row int) bool { return vec.IsNull(values, row) })
	matchesNull := op == "<=>" && len(sorted) < len(rows)
	compare := vec.Comparator(values, values)
	slices.SortFunc(sorted, compare)
	sorted = slices.CompactFunc(sorted, func(a, b int) bool { return compare(a, b) == 0 })
	b := expr.Builder{At: x.Span()}
	var cond expr.Expr
	switch {
	case len(sorted) == 0:
		cond = expr.Bool(false)
	case op == ">", op == ">=":
		cond = b.Call(op, x, LiteralAt(values, sorted[0]))
	case op == "<", op == "<=":
		cond = b.Call(op, x, LiteralAt(values, sorted[len(sorted)-1]))
	case len(sorted) > mostKeys:
		return nil
	default:
		args := []expr.Expr{x}
		for _, row := range sorted {
			args = append(args, LiteralAt(values, row))
		}
		cond = b.Call("in", args...)
	}
	if matchesNull {
		cond = b.Call("or", cond, b.Call("isnull", x))
	}
	return cond // nil after an error of b, for a type without that operator
}

func operatorOf(e expr.Expr) string {
	if call, ok := e.(*expr.Call); ok {
		return call.Operator()
	}
	return ""
}
