package bind

import (
	"slices"
	"strconv"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/meaning"
	"github.com/winnowdb/winnow/proto/diag"
)

// A fraction is a literal with a point and neither exponent nor suffix, such as 1.5. It is a decimal in Hive and Trino,
// and a double in Athena. Even there it stays a decimal where a double would lose digits or be refused.

// fractions is what the binder knows about the fractions of a statement.
type fractions struct {
	exact    map[*ast.Literal]bool   // those that stay decimals; see keepDigits
	decimals map[expr.Expr]expr.Expr // for each that is bound by Athena's rule, its value as a decimal

	tenths map[diag.Span]bool // the decimals with one digit after the point
}

func newFractions() fractions {
	return fractions{
		exact: map[*ast.Literal]bool{}, decimals: map[expr.Expr]expr.Expr{},
		tenths: map[diag.Span]bool{},
	}
}

// doubleFractions reports whether Athena's rule applies. It never does to stored text, whose meaning must not depend on
// the session that reads it.
func (b *binder) doubleFractions() bool {
	isStored := !b.ownText() || b.macros > 0
	return !isStored && dialect.DoubleLiterals(b.env.Session.Settings)
}

// decimal binds a literal of the kind ast.LitDecimal.
func (b *binder) decimal(e *ast.Literal) (expr.Expr, error) {
	exact, err := decimalLiteral(e, b.d.ExactDecimals)
	if err != nil || e.Fraction == "" || !b.d.ExactDecimals {
		return exact, err
	}
	if !b.doubleFractions() || b.fractions.exact[e] {
		b.fractions.tenths[e.Span()] = hasTenths(exact.Type())
		return exact, nil
	}
	x := exact
	if v, fits := asDouble(e.Text); fits {
		if x, err = expr.NewLiteral(v, datatype.Double, e.Span()); err != nil {
			return nil, err
		}
	}
	b.fractions.decimals[x] = exact
	b.tellFraction(x)
	return x, nil
}

// asDouble parses a number. fits reports whether the double still has all its digits.
func asDouble(text string) (v float64, fits bool) {
	v, err := strconv.ParseFloat(text, 64)
	written, _, _ := decimalDigits(text, false)
	kept, _, _ := decimalDigits(strconv.FormatFloat(v, 'f', -1, 64), false)
	return v, err == nil && written == kept
}

// tellFraction passes the type of x, a bound fraction, to Env.Fraction.
func (b *binder) tellFraction(x expr.Expr) {
	if b.env.Fraction != nil {
		b.env.Fraction(x.Span().End, datatype.IsFloating(x.Type()))
	}
}

// unsigned returns x without its minus sign, if it has one.
func unsigned(x expr.Expr) expr.Expr {
	if call, ok := x.(*expr.Call); ok && call.Name == "negative" {
		return call.Args[0]
	}
	return x
}

// asDecimals returns args with the fractions among them as decimals.
func (b *binder) asDecimals(args []expr.Expr) []expr.Expr {
	args = slices.Clone(args)
	for i, x := range args {
		exact := b.fractions.decimals[unsigned(x)]
		if exact == nil {
			continue
		}
		b.tellFraction(exact)
		args[i] = exact
		if x != unsigned(x) {
			args[i] = build(x.Span()).Call("negative", exact)
		}
	}
	return args
}

// comparedFractions returns the operands of a comparison. A fraction does not turn a bigint or a decimal into a double,
// which would also match nearby values, nor a real, which would then not equal the number that it was read from.
func (b *binder) comparedFractions(args ...expr.Expr) []expr.Expr {
	isReal := func(x expr.Expr) bool { return x.Type().ID() == arrow.FLOAT32 }
	if slices.ContainsFunc(args, isExact) || slices.ContainsFunc(args, isReal) {
		return b.asDecimals(args)
	}
	return args
}

// alikeFractions returns values that will get a common type. If one is a fraction that is too long for a double, the
// others are decimals too.
func (b *binder) alikeFractions(values []expr.Expr) []expr.Expr {
	isLong := func(x expr.Expr) bool { return b.fractions.decimals[unsigned(x)] == unsigned(x) }
	if slices.ContainsFunc(values, isLong) {
		return b.asDecimals(values)
	}
	return values
}

// newCall is like expr.NewCall, but passes fractions as decimals to a function that refuses them as doubles.
func (b *binder) newCall(name string, args []expr.Expr, at diag.Span) (expr.Expr, error) {
	call, err := meaning.NewCall(name, b.alikeFractions(args), at)
	if err == nil {
		b.warnRoundedQuotient(call)
		b.warnUnroundedQuotient(name, args)
		return call, nil
	}
	if exact, again := meaning.NewCall(name, b.asDecimals(args), at); again == nil {
		return exact, nil
	}
	if narrow, again := meaning.NewCall(name, narrowParams(args), at); again == nil {
		return narrow, nil
	}
	return nil, err
}

// holders lists functions whose result consists of some of their arguments.
var holders = []string{"array", "map", "row", "struct", "named_struct", "coalesce", "nvl", "nullif", "if"}

// keepDigits notes that the fractions which become values of n without any computation stay decimals.
func (b *binder) keepDigits(n ast.Node) {
	var parts []ast.Expr
	switch n := n.(type) {
	case *ast.Literal:
		if n.Fraction != "" {
			b.fractions.exact[n] = true
		}
	case *ast.Unary:
		b.keepDigits(n.X)
	case *ast.Tuple:
		parts = n.Items
	case *ast.Call:
		if slices.Contains(holders, n.Name.Name()) {
			parts = n.Args
		}
	case *ast.Case:
		b.keepDigits(n.Else)
		for _, w := range n.Whens {
			b.keepDigits(w.Then)
		}
	case *ast.Query:
		b.keepDigits(n.Body)
	case *ast.SetOp:
		b.keepDigits(n.Left)
		b.keepDigits(n.Right)
	case *ast.Values:
		parts = slices.Concat(n.Rows...)
	case *ast.Select:
		for _, item := range n.Items {
			b.keepItemDigits(n, item.Expr)
		}
	}
	for _, part := range parts {
		b.keepDigits(part)
	}
}

// keepItemDigits is keepDigits for an item of sel, unless the item must match a key of GROUP BY that has a fraction.
func (b *binder) keepItemDigits(sel *ast.Select, item ast.Expr) {
	if sel.GroupBy == nil || !ast.HasFraction(sel.GroupBy) {
		b.keepDigits(item)
	}
}

// hasDecimal reports whether t is a decimal or contains one.
func hasDecimal(t arrow.DataType) (found bool) {
	datatype.MapLeaves(t, func(leaf arrow.DataType) arrow.DataType {
		found = found || datatype.IsDecimal(leaf)
		return leaf
	})
	return found
}

// newCase is like meaning.NewCase, with alikeFractions as branches.
func (b *binder) newCase(whens []expr.When, els expr.Expr, at diag.Span) (expr.Expr, error) {
	var branches []expr.Expr
	for _, w := range whens {
		branches = append(branches, w.Then)
	}
	if els != nil {
		branches = append(branches, els)
	}
	for i, x := range b.alikeFractions(branches) {
		if i < len(whens) {
			whens[i].Then = x
		} else {
			els = x
		}
	}
	return meaning.NewCase(whens, els, at)
}
