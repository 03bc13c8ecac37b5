package bind

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/warning"
)

// In Trino a quotient of decimals has the larger scale of its operands, so errors * 1.0 / total is 0.0 for 1 of 25.
// This file warns of that.

func hasTenths(t arrow.DataType) bool {
	d, ok := t.(*arrow.Decimal128Type)
	return ok && d.Scale == 1
}

// inTenths reports whether x has one digit after the point because of a literal such as 1.0.
func (b *binder) inTenths(x expr.Expr) bool {
	if !hasTenths(x.Type()) {
		return false
	}
	switch x := x.(type) {
	case *expr.Literal:
		return b.fractions.tenths[x.At]
	case *expr.Column:
		return x.Tenths
	case *expr.Call:
		if isChosen := x.Name == b.own("cast") || x.Name == b.own("try_cast"); isChosen {
			return false
		}
	}
	return slices.ContainsFunc(expr.Children(x), b.inTenths)
}

// resultField returns a new field for a value of the type t that is computed from sources.
func (b *binder) resultField(name string, t arrow.DataType, sources ...expr.Expr) logical.Field {
	f := b.field("", name, t)
	f.Tenths = slices.ContainsFunc(sources, b.inTenths)
	if !datatype.IsNumeric(t) { // a number may be a count or a sum
		f.Places = b.numbered(b.placesAmong(t, sources))
	}
	return f
}

// warnRoundedQuotient warns if x is such a quotient.
func (b *binder) warnRoundedQuotient(x expr.Expr) {
	call, ok := x.(*expr.Call)
	if ok && call.Name == dialect.Athena.Functions+"/" && b.inTenths(x) && !b.dividesExactly(call) {
		b.warnTenths()
	}
}

// warnRoundedAverage is warnRoundedQuotient for an aggregate.
func (b *binder) warnRoundedAverage(name string, args []expr.Expr) {
	if name == dialect.Athena.Functions+"avg" && b.inTenths(args[0]) {
		b.warnTenths()
	}
}

func (b *binder) warnTenths() {
	b.warn(warning.RoundedQuotient.New("a quotient is rounded to one digit after the point, " +
		"because a literal such as 1.0 is a decimal here: write 1e0 for a double, or more zeros for more digits"))
}

// dividesExactly reports whether a quotient is never rounded, like 9.0 / 3 or n / 2.0.
func (b *binder) dividesExactly(quotient *expr.Call) bool {
	x, y := quotient.Args[0], quotient.Args[1]
	if isAnyInteger := !hasTenths(x.Type()) && len(expr.Columns(x)) > 0; isAnyInteger {
		x = expr.Int(1)
	}
	m := build(quotient.At)
	same := m.Call("=", m.Call("*", m.Call(quotient.Name, x, y), y), x)
	return m.Err == nil && expr.IsTrue(expr.Fold(same, b.env.Session))
}

// warnUnroundedQuotient warns of a division that would be one of integers if a column had no words. It keeps its
// fraction, since a sample cannot tell that all numbers are integers, and stored views rely on that.
func (b *binder) warnUnroundedQuotient(name string, args []expr.Expr) {
	if name != dialect.Athena.Functions+"/" || !b.ownText() {
		return
	}
	column := ""
	for _, x := range args {
		t := x.Type()
		if m, ok := t.(*datatype.Mixed); ok {
			t, column = m.Value, m.Column
		}
		if !datatype.IsInteger(t) {
			return
		}
	}
	if column != "" {
		b.warn(warning.SuspiciousSQL.Newf("%s has words among its integers, so / keeps the fraction: "+
			"cast it to bigint or double to choose", column))
	}
}
