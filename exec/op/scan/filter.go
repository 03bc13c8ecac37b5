package scan

import (
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// pushFilters pushes down to the decoder the filters that it can evaluate. If every value must be checked, no filter is pushed down.
func (s *scan) pushFilters() error {
	if s.checksEveryValue() {
		return nil
	}
	var stay []expr.Expr
	for _, f := range s.filters {
		p, ok, err := s.predicate(f)
		if err != nil {
			return err
		}
		if ok && s.table.Pushes(p) && !s.prunesBy(p.Column) && !s.awaitsValues(p.Column) {
			s.columns.need.Where = append(s.columns.need.Where, p)
			if !f.(*expr.Call).IsIEEE() { // else the decoder also passes NaN, as the largest number
				continue
			}
		}
		stay = append(stay, f)
	}
	s.filters = stay
	return nil
}

// comparisons maps each SQL comparison operator to the decoder's predicate operator, and to the operator to use if the operands are swapped.
var comparisons = map[string]struct{ op, flipped colbuf.PredicateOp }{
	"=":  {colbuf.Equal, colbuf.Equal},
	"<>": {colbuf.NotEqual, colbuf.NotEqual},
	"<":  {colbuf.Less, colbuf.Greater},
	"<=": {colbuf.LessEqual, colbuf.GreaterEqual},
	">":  {colbuf.Greater, colbuf.Less},
	">=": {colbuf.GreaterEqual, colbuf.LessEqual},
}

// predicate returns filter f as a condition on one data column. ok is false if f has another form.
func (s *scan) predicate(f expr.Expr) (p colbuf.Predicate, ok bool, err error) {
	if call, isCall := f.(*expr.Call); isCall && call.Name == "or" && len(call.Args) == 2 {
		return s.timeOrNull(call.Args[0], call.Args[1])
	}
	p, operand, err := comparison(f)
	if column, isColumn := operand.(*expr.Column); isColumn {
		p.Column, ok = s.columns.wholeColumn(column.Index)
	}
	return p, ok, err
}

// comparison returns filter f as a predicate without a column, and what it tests. operand is nil if f has another form.
func comparison(f expr.Expr) (p colbuf.Predicate, operand expr.Expr, err error) {
	call, isCall := f.(*expr.Call)
	if !isCall || call.Volatile || call.IsWatched() || len(call.Args) == 0 {
		return p, nil, nil
	}
	args := call.Args
	cmp, compares := comparisons[call.Operator()]
	if call.IsIEEE() && call.Operator() == "<>" { // the decoder would drop NaN <> NaN
		return p, nil, nil
	}
	if compares && len(args) == 2 {
		p.Op = cmp.op
		if _, swap := args[0].(*expr.Literal); swap {
			args, p.Op = []expr.Expr{args[1], args[0]}, cmp.flipped
		}
	}
	args = unwidened(args)
	var values []arrow.Array
	for _, a := range args[1:] {
		l, isLiteral := a.(*expr.Literal)
		if !isLiteral {
			return p, nil, nil
		}
		values = append(values, l.Value)
	}
	ok := false
	switch {
	case compares && len(values) == 1:
		p.Values, ok = values[0], true
	case call.Name == "isnull":
		p.Op, ok = colbuf.IsNull, true
	case call.Name == "isnotnull":
		p.Op, ok = colbuf.IsNotNull, true
	case call.Name == "in":
		p.Op = colbuf.In
		p.Values, ok, err = knownValues(values)
		ok = ok && datatype.Equal(p.Values.DataType(), args[0].Type())
	case call.Name == "like" && !usesOwnEscape(args):
		p.Op, p.Values, ok = likeAffix(values[0])
	}
	if !ok {
		return p, nil, err
	}
	return p, args[0], nil
}

// unwidened returns the operands of a comparison in the type of an integer column, if that column is cast to the wider
// type of constants that also fit in its own. Otherwise it returns args.
func unwidened(args []expr.Expr) []expr.Expr {
	cast, ok := args[0].(*expr.Call)
	if !ok || cast.Name != expr.CastName || !datatype.IsInteger(cast.T) || !datatype.IsInteger(cast.Args[0].Type()) {
		return args
	}
	narrow := cast.Args[0].Type().(arrow.FixedWidthDataType)
	if narrow.BitWidth() > cast.T.(arrow.FixedWidthDataType).BitWidth() {
		return args
	}
	out, constant := []expr.Expr{cast.Args[0]}, colbuf.NewColumn(narrow, memory.DefaultAllocator)
	for _, a := range args[1:] {
		if v, ok := expr.IntOf(a); !ok || !constant.AppendInt(v) {
			return args
		}
		out = append(out, &expr.Literal{Value: constant.Finish()})
	}
	return out
}

// timeOrNull is predicate for "a OR b", if a compares a timestamp and b tests it for NULL.
func (s *scan) timeOrNull(a, b expr.Expr) (p colbuf.Predicate, ok bool, err error) {
	null, ok, err := s.predicate(b)
	if !ok || null.Op != colbuf.IsNull || !datatype.IsTimestamp(s.table.Types[null.Column]) {
		return p, false, err
	}
	p, ok, err = s.predicate(a)
	p.OrNull = true
	return p, ok && p.Column == null.Column && p.Op < colbuf.In, err
}

// usesOwnEscape reports whether the arguments of a LIKE have an ESCAPE that may matter. In Athena's dialect every LIKE
// has one.
func usesOwnEscape(args []expr.Expr) bool {
	if len(args) == 2 {
		return false
	}
	pattern, _ := textOf(args[1])
	escape, isText := textOf(args[2])
	return !isText || strings.ContainsAny(pattern, escape)
}

// knownValues returns the non-NULL values of an IN list as one Arrow array; NULLs never match. It returns false if the values have different types or a
// nested type, or are all NULL.
func knownValues(values []arrow.Array) (arrow.Array, bool, error) {
	var list []arrow.Array
	for _, v := range values {
		if !datatype.Equal(v.DataType(), values[0].DataType()) {
			return nil, false, nil
		}
		if v.NullN() == 0 {
			list = append(list, v)
		}
	}
	if len(list) == 0 || datatype.IsNested(list[0].DataType()) {
		return nil, false, nil
	}
	a, err := array.Concatenate(list, memory.DefaultAllocator)
	return a, err == nil, err
}

// likeAffix converts a LIKE pattern to a test for a prefix, a suffix, a substring or equality. ok is false if the pattern has any other form.
func likeAffix(pattern arrow.Array) (op colbuf.PredicateOp, text arrow.Array, ok bool) {
	p, isText := pattern.(*array.String)
	if !isText || p.IsNull(0) {
		return 0, nil, false
	}
	s := p.Value(0)
	trimmed := strings.TrimSuffix(s, "%")
	open := trimmed != s
	lit := strings.TrimPrefix(trimmed, "%")
	if strings.ContainsAny(lit, `%_\`) {
		return 0, nil, false
	}
	switch before := lit != trimmed; {
	case before && open:
		op = colbuf.Contains
	case before:
		op = colbuf.HasSuffix
	case open:
		op = colbuf.HasPrefix
	default:
		op = colbuf.Equal
	}
	b := array.NewStringBuilder(memory.DefaultAllocator)
	defer b.Release()
	b.Append(lit)
	return op, b.NewArray(), true
}
