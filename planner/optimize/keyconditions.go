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
	// mostListed limits the values of an implied IN.
	mostListed int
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
	rows := r.candidates(conds)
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
	// If there are too many rows, each value of the first conditions gets a branch, as each month does with its days.
	for first := len(conds); first > 0 && !isExact; first-- {
		if groups := r.groups(conds[:first], rows); len(groups) <= mostBranches {
			implied = append(implied, r.branches(conds[:first], conds[first:], groups)...)
			break
		}
	}
	return logical.MapList(implied, unobtrusive)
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

// candidates returns a row for each combination of the parts of conds, unless a NULL among them rules out a match.
func (r *keyRows) candidates(conds []expr.Expr) (rows []int) {
	standsFor := map[expr.Expr]arrow.Array{}
	needed := neededBy(r.mapParts(conds, func(values arrow.Array) expr.Expr {
		column := &expr.Column{T: values.DataType()}
		standsFor[column] = values
		return column
	}))
	var complete []int
	for row := range r.count {
		isNull := func(column expr.Expr) bool { return standsFor[column] != nil && vec.IsNull(standsFor[column], row) }
		if !slices.ContainsFunc(needed, isNull) {
			complete = append(complete, row)
		}
	}
	for _, group := range r.groups(conds, complete) {
		rows = append(rows, group[0])
	}
	return rows
}

// mapParts returns conds with each of their parts replaced by what f makes of its values.
func (r *keyRows) mapParts(conds []expr.Expr, f func(values arrow.Array) expr.Expr) []expr.Expr {
	return logical.MapList(conds, func(cond expr.Expr) expr.Expr {
		return mapParts(cond, logical.SchemaOf(r.fields), func(part expr.Expr) expr.Expr { return f(r.parts[part]) })
	})
}

// groups divides rows by the values of the parts of conds.
func (r *keyRows) groups(conds []expr.Expr, rows []int) (groups [][]int) {
	keys := make([][]byte, len(rows))
	r.mapParts(conds, func(values arrow.Array) expr.Expr {
		for i, row := range rows { // only the text tells apart equal instants in two zones, and 0 from -0
			keys[i] = datatype.AppendText(vec.AppendKey(keys[i], values, row), values, row)
		}
		return expr.Null(values.DataType())
	})
	numbers := map[string]int{}
	for i, row := range rows {
		number := remembered(numbers, string(keys[i]), func(string) int { return len(groups) })
		if number == len(groups) {
			groups = append(groups, nil)
		}
		groups[number] = append(groups[number], row)
	}
	return groups
}

// branches returns the conjuncts of an OR with a branch for each group: the first conditions with its values, and the
// hulls of the rest. It returns none if a function refuses a value as a constant, such as an invalid pattern, or would
// then have another type, since workers bind it again.
func (r *keyRows) branches(first, rest []expr.Expr, groups [][]int) []expr.Expr {
	var all []expr.Expr
	for _, rows := range groups {
		known := r.mapParts(first, func(values arrow.Array) expr.Expr { return LiteralAt(values, rows[0]) })
		all = append(all, expr.All(append(known, r.hulls(rest, rows)...)))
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
	return r.compareWithAny(x, op, values, rows)
}

// compareWithAny returns the condition that x op v holds for the value v in one of the rows, or nil.
func (r *keyRows) compareWithAny(x expr.Expr, op string, values arrow.Array, rows []int) expr.Expr {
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
	case len(sorted) > r.mostListed:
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
