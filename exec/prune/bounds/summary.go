package bounds

import (
	"slices"
	"strings"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/warning"
)

// tester holds the state of one call of Test.
type tester struct {
	c      *funcs.Ctx
	zones  int
	column func(*expr.Column) *Column
	made   []arrow.Array // these are released at the end
	memo   *Memo         // may be nil

	locations map[string]*time.Location

	// See alternative. Bit k of choices is the answer to call k, and asked counts the calls.
	choices, asked int
}

func newTester(c *funcs.Ctx, zones int, column func(*expr.Column) *Column) *tester {
	quiet := *c
	quiet.Warn, quiet.Doubt = warning.Discard, nil // a bound is not a row
	return &tester{c: &quiet, zones: zones, column: column, locations: map[string]*time.Location{}}
}

func (t *tester) release() { vec.ReleaseAll(t.made) }

// keep registers a to be released together with t, and returns a.
func (t *tester) keep(a arrow.Array) arrow.Array {
	t.made = append(t.made, a)
	return a
}

// summary holds the known facts about the values of an expression in each zone. The zero value means that nothing is known.
type summary struct {
	least, largest funcs.Vec
	exact          bool // every row has the value in least, which may be NULL
	nulls          []Verdict
	iso            bool // as Column.ISOTime
	promised       bool // the values are the strings of a column with ISOTime, or their prefixes
	// anyZone is set if timestamps with time zone may have other zones than the one that both bounds have.
	anyZone bool
}

// null reports whether all, some or none of the rows of zone i are NULL.
func (s *summary) null(i int) Verdict {
	switch {
	case s.exact && has(s.least, i):
		return None
	case s.exact:
		return All
	case s.nulls == nil:
		return Some
	}
	return s.nulls[i]
}

// has reports whether v has a non-NULL value for zone i.
func has(v funcs.Vec, i int) bool { return v.Array != nil && !vec.IsNull(v.Array, v.At(i)) }

// summarize returns the summary of e.
func (t *tester) summarize(e expr.Expr) summary {
	if v, ok := t.evaluate(e); ok {
		return summary{least: v, largest: v, exact: true}
	}
	switch e := e.(type) {
	case *expr.Column:
		if c := t.column(e); c != nil && c.Value == nil {
			return summary{
				least: funcs.Vec{Array: c.Least}, largest: funcs.Vec{Array: c.Largest}, nulls: c.Nulls,
				iso: c.ISOTime, promised: c.ISOTime, anyZone: isTZ(e.T),
			}
		}
	case *expr.Call:
		return t.through(e)
	}
	return summary{}
}

// evaluate returns the value of e in each zone. ok is false unless e is the same for all rows of a zone and can be computed.
func (t *tester) evaluate(e expr.Expr) (v funcs.Vec, ok bool) {
	if l, is := e.(*expr.Literal); is {
		return funcs.Vec{Array: l.Value, Const: true}, true
	}
	ok = true
	expr.Walk(e, func(x expr.Expr) bool {
		switch x := x.(type) {
		case *expr.Column:
			c := t.column(x)
			ok = ok && c != nil && c.Value != nil
		case *expr.Call:
			ok = ok && !x.Volatile
		}
		return ok
	})
	if !ok {
		return v, false
	}
	var values []arrow.Array
	placed := expr.Rewrite(e, func(x expr.Expr) expr.Expr {
		col, is := x.(*expr.Column)
		if !is {
			return x
		}
		values = append(values, t.column(col).Value)
		return &expr.Column{ID: col.ID, Index: len(values) - 1, T: col.T}
	})
	v, err := t.eval(placed, values, t.zones)
	return v, err == nil
}

// recordOf returns an Arrow record of n rows that consists of the given columns.
func recordOf(columns []arrow.Array, n int) arrow.Record {
	fields := make([]arrow.Field, len(columns))
	for i, a := range columns {
		fields[i] = arrow.Field{Type: a.DataType(), Nullable: true}
	}
	return array.NewRecord(arrow.NewSchema(fields, nil), columns, int64(n))
}

// eval computes e for n rows of the columns.
func (t *tester) eval(e expr.Expr, columns []arrow.Array, n int) (funcs.Vec, error) {
	rec := recordOf(columns, n)
	defer rec.Release()
	v, err := expr.Eval(t.c, e, rec)
	if err == nil {
		t.keep(v.Array)
	}
	return v, err
}

// nameOf returns the name of the function without the prefix of its dialect.
func nameOf(e *expr.Call) string { return strings.TrimPrefix(e.Name, dialect.Athena.Functions) }

// isConstant reports whether e is the same for all rows of all zones.
func isConstant(e expr.Expr) bool { return len(expr.Columns(e)) == 0 && !expr.IsVolatile(e) }

func allConstant(es []expr.Expr) bool {
	return !slices.ContainsFunc(es, func(e expr.Expr) bool { return !isConstant(e) })
}

// textOf returns the value of a string literal that is not NULL.
func textOf(e expr.Expr) (string, bool) {
	if l, ok := e.(*expr.Literal); ok {
		if a, ok := l.Value.(*array.String); ok && a.IsValid(0) {
			return a.Value(0), true
		}
	}
	return "", false
}

// plainColumn returns e as a column reference. If e is a cast that cannot change any value, the cast is ignored. plainColumn returns nil for any other
// expression.
func plainColumn(e expr.Expr) *expr.Column {
	if call, ok := e.(*expr.Call); ok && keepsValue(call) {
		e = call.Args[0]
	}
	col, _ := e.(*expr.Column)
	return col
}

// keepsValue reports whether call is a cast that cannot change any value.
func keepsValue(call *expr.Call) bool {
	if call.Name != expr.CastName {
		return false
	}
	from := call.Args[0].Type()
	wider := datatype.IsInteger(from) && datatype.IsInteger(call.T) && bitsOf(from) <= bitsOf(call.T)
	return wider || datatype.IsText(from) && datatype.Equal(call.T, datatype.String)
}

// bitsOf returns the width of an integer type.
func bitsOf(t arrow.DataType) int { return t.(arrow.FixedWidthDataType).BitWidth() }
