package meaning

import (
	"slices"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/text/textvalue"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// How SQL writes numbers and times.
var (
	plainNumber = lazyregexp.New(`^-?\d+(\.\d+)?$`)
	plainTime   = lazyregexp.New(`^\d{4}-\d\d-\d\d`)
)

// Compared returns the operands of a comparison, whose use is funcs.Equated or funcs.Compared. Unless they are
// containers, they have no meanings any more.
func Compared(args []expr.Expr, use funcs.Use, rule WordRule) ([]expr.Expr, error) {
	var b builder
	args = b.compared(args, use, rule)
	return args, b.err
}

func isNested(x expr.Expr) bool { return datatype.IsNested(x.Type()) }

func isTyped(x expr.Expr) bool { return !datatype.IsText(x.Type()) && x.Type().ID() != arrow.NULL }

func (b *builder) compared(args []expr.Expr, use funcs.Use, rule WordRule) []expr.Expr {
	if slices.ContainsFunc(args, isNested) { // only the function knows which parts meet
		return args
	}
	if use == funcs.Compared && areUntyped(args) {
		return logical.MapList(args, func(x expr.Expr) expr.Expr { return b.plain(b.sortKey(x, false)) })
	}
	if use == funcs.Compared && AreOrderedTexts(args) {
		return b.comparedKeys(args)
	}
	if use == funcs.Equated {
		b.checkQuoted(args)
	}
	args = b.besideTimes(b.likeOthers(args), use)
	first := slices.IndexFunc(args, HasMixed)
	if first < 0 {
		return logical.MapList(args, b.plain)
	}
	m, words := asMixed(args[first].Type()), 0
	read := logical.MapList(args, func(x expr.Expr) expr.Expr {
		x, isWord := b.readLike(x, m)
		if isWord {
			words++
		}
		return x
	})
	if use == funcs.Equated && words > 0 && words == len(args)-1 {
		return logical.MapList(args, b.plain)
	}
	byValue := use != funcs.Equated || slices.ContainsFunc(args, isTyped)
	if byValue && words == 0 {
		return logical.MapList(read, func(x expr.Expr) expr.Expr { return folded(b.comparable(x, rule)) })
	}
	common := arrow.DataType(m)
	for _, x := range read {
		if x.Type().ID() != arrow.NULL {
			common = datatype.WithMeanings(datatype.String, common, x.Type())
		}
	}
	to := asMixed(CanonicalType(common))
	if to == nil {
		return logical.MapList(args, b.plain)
	}
	if !slices.ContainsFunc(args, mayNameBlank) {
		read = logical.MapList(read, b.present)
	}
	return logical.MapList(read, func(x expr.Expr) expr.Expr { return folded(b.plain(b.convert(x, to))) })
}

// mayNameBlank reports whether x is a plain string that may ask for a word such as n/a.
func mayNameBlank(x expr.Expr) bool {
	text, isConstant := expr.LiteralText(x)
	return datatype.IsText(x.Type()) && !HasMixed(x) && (!isConstant || textvalue.IsMissing([]byte(text)))
}

func (b *builder) plain(x expr.Expr) expr.Expr {
	return b.labelled(x, datatype.WithoutMeaning(x.Type()))
}

// readLike returns a plain string that is compared with m as a mixed string, unless it is a constant word.
func (b *builder) readLike(x expr.Expr, m *datatype.Mixed) (_ expr.Expr, isWord bool) {
	if !datatype.IsText(x.Type()) || HasMixed(x) {
		return x, false
	}
	like := &datatype.Mixed{Value: m.Value, Notation: m.Notation, Column: expr.Print(x)}
	text, isConstant := expr.LiteralText(x)
	inSQL := plainNumber
	if datatype.IsMoment(m.Value) {
		inSQL = plainTime
	}
	if inSQL().MatchString(text) {
		like.Notation = ""
	} else if isConstant && expr.IsNull(folded(b.parse(x, like, orderType(like), AllowWords))) {
		return x, true
	}
	return b.labelled(b.cast(x, datatype.String), like), false
}

// folded computes the conversion of a literal, so that a list of constants remains one.
func folded(x expr.Expr) expr.Expr {
	isConversion := true
	expr.Walk(x, func(part expr.Expr) bool {
		switch part := part.(type) {
		case *expr.Literal:
			isConversion = isConversion && datatype.IsText(part.Type())
		case *expr.Call:
			parses := part.Name == funcs.WrittenValue || part.Name == funcs.CanonicalText
			isConversion = isConversion && (parses || isLabel(part))
		default:
			isConversion = false
		}
		return isConversion
	})
	if !isConversion {
		return x
	}
	return expr.Fold(Erased(x), &funcs.Session{Zone: time.UTC})
}
