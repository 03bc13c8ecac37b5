package meaning

import (
	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// WordRule says whether it deserves a warning that an expression reads a word as NULL.
type WordRule bool

// The two rules.
const WarnOfWords, AllowWords WordRule = true, false

// parse reads x, which is written as m says, as the type t.
func (b *builder) parse(x expr.Expr, m *datatype.Mixed, t arrow.DataType, rule WordRule) expr.Expr {
	point, patterns, column := "", m.WrittenIn(), ""
	if datatype.IsNumeric(m.Value) {
		point, patterns = m.WrittenIn(), ""
	}
	if rule == WarnOfWords {
		column = m.Column
	}
	return b.call(funcs.WrittenValue, x, expr.String(datatype.Name(t)),
		expr.String(point), expr.String(patterns), expr.String(column))
}

// values returns x as it would be if its columns had no words.
func (b *builder) values(x expr.Expr) expr.Expr {
	return b.mapMixed(x, func(x expr.Expr, m *datatype.Mixed) expr.Expr {
		return b.parse(x, m, m.Value, WarnOfWords)
	})
}

// integers is like values, but reads numbers as integers, with a warning if they have fractions.
func (b *builder) integers(x expr.Expr) expr.Expr {
	if m := asMixed(x.Type()); m != nil && datatype.IsNumeric(m.Value) {
		return b.parse(x, m, datatype.BigInt, WarnOfWords)
	}
	return b.values(x)
}

// orderType returns the type in which values are compared. Integers may be IDs, which have more digits than a double,
// and a later file may have fractions.
func orderType(m *datatype.Mixed) arrow.DataType {
	if datatype.IsInteger(m.Value) {
		return datatype.MixedDecimal
	}
	return m.Value
}

// comparable is like values, but returns the orderType.
func (b *builder) comparable(x expr.Expr, rule WordRule) expr.Expr {
	return b.mapMixed(x, func(x expr.Expr, m *datatype.Mixed) expr.Expr {
		return b.parse(x, m, orderType(m), rule)
	})
}

// present returns x with NULL for the words that stand for it.
func (b *builder) present(x expr.Expr) expr.Expr {
	m := asMixed(x.Type())
	if m == nil || !m.Blanks {
		return x
	}
	t := *m
	t.Blanks = false
	return b.labelled(b.cast(b.call(funcs.UnlessBlank, x), datatype.WithoutMeaning(m)), &t)
}

// canonicalText returns one text for all spellings of a value.
func (b *builder) canonicalText(x expr.Expr, m *datatype.Mixed) expr.Expr {
	if m.Canonical {
		return x
	}
	t := m.Value
	if datatype.IsNumeric(t) {
		t = datatype.Double
	}
	return b.call(funcs.CanonicalText, x, expr.String(datatype.Name(t)), expr.String(m.Notation))
}

// CanonicalType returns t for strings that are equal exactly if their values are.
func CanonicalType(t arrow.DataType) arrow.DataType {
	if !datatype.HasMeaning(t) {
		return t
	}
	return datatype.MapLeaves(t, func(leaf arrow.DataType) arrow.DataType {
		if m := asMixed(leaf); m != nil {
			m = new(*m)
			m.Canonical, m.Text = true, nil // the text may be longer
			return m
		}
		return leaf
	})
}

// rewritten returns x, which is no container, as the strings of the type to.
func (b *builder) rewritten(x expr.Expr, to *datatype.Mixed) expr.Expr {
	from := asMixed(x.Type())
	if isTyped(x) {
		from = &datatype.Mixed{Value: to.Value}
	} else if from == nil {
		from = &datatype.Mixed{Value: to.Value, Notation: to.Notation}
	}
	x = b.cast(x, datatype.String)
	if to.Canonical {
		isDone := from.Canonical && from.Value == to.Value
		return b.canonicalText(x, &datatype.Mixed{Value: to.Value, Notation: from.WrittenIn(), Canonical: isDone})
	}
	// Every notation can read the values of SQL, except for a decimal comma.
	if isReadable := from.WrittenIn() == to.Notation || (from.WrittenIn() == "" && to.Notation != ","); isReadable {
		return x
	}
	if to.Notation == "," {
		withComma := b.call("replace", b.canonicalText(x, from), expr.String("."), expr.String(","))
		return b.call("if", b.call("isnull", b.parse(x, from, orderType(from), AllowWords)), x, withComma)
	}
	if from.Value != datatype.Double {
		return b.canonicalText(x, from)
	}
	// Doubles are written as the typed ones beside them are, like 7.0.
	return b.call("coalesce", b.cast(b.parse(x, from, from.Value, AllowWords), datatype.String), x)
}

// operand returns what to cast in the place of x to get the type t.
func (b *builder) operand(x expr.Expr, t arrow.DataType, rule WordRule) expr.Expr {
	if keepsText := !HasMixed(x) && datatype.Equal(x.Type(), t); (keepsText || !Has(x)) && !hasMixed(t) {
		return x
	}
	if datatype.IsNested(x.Type()) {
		parts := partTypes(t)
		if hasShape := t.ID() == x.Type().ID() && len(parts) == len(partTypes(x.Type())); !hasShape {
			return x
		}
		return b.mapParts(x, func(part expr.Expr, i int) expr.Expr { return b.operand(part, parts[i], rule) })
	}
	if datatype.IsUntyped(t) {
		return x
	}
	x = b.like(x, t)
	m := asMixed(x.Type())
	switch {
	case asMixed(t) != nil:
		return b.rewritten(x, asMixed(t))
	case isOrdered(x) && datatype.IsMoment(t):
		return b.parsable(x, rule)
	case m == nil, datatype.IsText(t), datatype.Equal(t, datatype.Binary):
		return x
	case datatype.IsNumeric(m.Value) && datatype.IsInteger(t): // the cast or the writer decides about fractions
		return b.parse(x, m, datatype.MixedDecimal, rule)
	case datatype.IsNumeric(m.Value) && datatype.IsNumeric(t): // a double in between would lose digits
		return b.parse(x, m, t, rule)
	}
	if _, err := funcs.CastKernel(m.Value, t); err != nil {
		return x
	}
	return b.parse(x, m, m.Value, rule)
}

// convert returns x as the type t, with its meanings.
func (b *builder) convert(x expr.Expr, t arrow.DataType) expr.Expr {
	return b.labelled(b.cast(b.operand(x, t, WarnOfWords), datatype.WithoutMeaning(t)), t)
}

// Operand returns what to cast or store in the place of x to get the type t. It has no meanings any more.
func Operand(x expr.Expr, t arrow.DataType, rule WordRule) (expr.Expr, error) {
	var b builder
	x = b.plain(b.operand(x, t, rule))
	return x, b.err
}

// Present returns x for an operator that skips NULLs.
func Present(x expr.Expr) (expr.Expr, error) {
	var b builder
	x = b.present(x)
	return x, b.err
}

// Values returns x as it would be if its columns had no words. They become NULL, with a warning.
func Values(x expr.Expr) (expr.Expr, error) {
	var b builder
	x = b.values(x)
	return x, b.err
}

// Canonical returns x for an aggregate with DISTINCT.
func Canonical(x expr.Expr) (expr.Expr, error) {
	if !HasMixed(x) {
		return x, nil
	}
	return NewCast(x, CanonicalType(x.Type()), x.Span())
}
