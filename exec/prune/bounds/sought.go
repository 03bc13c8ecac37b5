package bounds

import (
	"net/netip"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/text/words"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// This file finds the strings and numbers that a predicate seeks in a column.

// Search describes the rows whose Column has what is sought.
type Search struct {
	Column *expr.Column
	words.Sought
}

// searchesOf returns searches of which one finds each row for which e is true, or nil.
func searchesOf(e *expr.Call) []*Search {
	x, sought := soughtBy(e)
	operands := []expr.Expr{x}
	if isReversed := nameOf(e) == "in" && isConstant(x) && datatype.Equal(x.Type(), e.Args[1].Type()); isReversed {
		operands, sought = e.Args[1:], soughtValues(x)
	}
	if len(sought.AnyOf) == 0 {
		return nil
	}
	anyOf, _ := searchesInAny(operands, sought)
	return anyOf
}

func searchesInAny(operands []expr.Expr, sought words.Sought) (anyOf []*Search, ok bool) {
	for _, x := range operands {
		more, ok := searchesIn(x, sought)
		if !ok {
			return nil, false
		}
		anyOf = append(anyOf, more...)
	}
	return anyOf, true
}

// searchesIn follows x to the columns from which it can get what is sought. ok is false if there are other origins.
func searchesIn(x expr.Expr, sought words.Sought) (anyOf []*Search, ok bool) {
	switch x := x.(type) {
	case *expr.Column:
		return []*Search{{x, sought}}, true
	case *expr.Literal:
		isScalar := datatype.IsText(x.Type()) || datatype.IsInteger(x.Type())
		return nil, expr.IsNull(x) || (isScalar && !sought.MayComeFrom(datatype.Text(x.Value, 0)))
	case *expr.Case: // which is also the form of some calls of coalesce in Athena's dialect
		results := []expr.Expr{x.Else}
		for _, w := range x.Whens {
			results = append(results, w.Then)
		}
		return searchesInAny(results, sought)
	case *expr.Call:
		if nameOf(x) == "coalesce" {
			return searchesInAny(x.Args, sought)
		}
		step := stepOf(x)
		changesEscapes := step == words.Cased && sought.Steps&words.Parsed != 0 // \N is not \n
		if keepsValue(x) || (step != 0 && !changesEscapes) {
			sought.Steps |= step
			return searchesIn(x.Args[0], sought)
		}
	}
	return nil, false
}

func stepOf(call *expr.Call) words.Steps {
	keeps := call.Traits().Keeps
	if keeps == nil {
		return 0
	}
	if from := call.Args[0].Type(); !datatype.IsText(from) && !datatype.IsNested(from) {
		return 0
	}
	return keeps(call)
}

// soughtBy returns the operand that e tests, and what e seeks in it. That has no alternatives if e is no search.
func soughtBy(e *expr.Call) (expr.Expr, words.Sought) {
	if find := nonzeroIn(e); find != nil && find.Traits().Implies != nil {
		return soughtByTrait(find)
	}
	switch nameOf(e) {
	case "=", "<=>":
		x, y := e.Args[0], e.Args[1]
		if isConstant(x) {
			x, y = y, x
		}
		return x, soughtValues(y)
	case "in":
		return e.Args[0], soughtValues(e.Args[1:]...)
	case "any_match":
		return e.Args[0], soughtInElements(e.Lambdas[0].Body)
	case "like", "ilike", "starts_with", "ends_with", "search", "rlike", "regexp_like":
		return e.Args[0], soughtByPattern(e)
	}
	return soughtByTrait(e)
}

// nonzeroIn returns the call whose result e requires to be other than 0, as instr(s, 'a') > 0 does, or nil.
func nonzeroIn(e *expr.Call) *expr.Call {
	if len(e.Args) != 2 {
		return nil
	}
	find, ok := e.Args[0].(*expr.Call)
	if ok && keepsValue(find) {
		find, ok = find.Args[0].(*expr.Call)
	}
	n, isInteger := expr.IntOf(e.Args[1])
	if !ok || !isInteger {
		return nil
	}
	switch op := nameOf(e); {
	case op == ">" && n >= 0, op == ">=" && n > 0, op == "=" && n != 0, op == "<>" && n == 0:
		return find
	}
	return nil
}

// soughtByTrait is soughtBy for the functions that look for a substring or an element.
func soughtByTrait(e *expr.Call) (x expr.Expr, sought words.Sought) {
	implies := e.Traits().Implies
	if implies == nil {
		return nil, sought
	}
	switch claim := implies(e).(type) {
	case funcs.Substring:
		x = e.Args[claim.Text]
		text, ok := validText(e.Args[claim.Part])
		if isPlain := claim.OfText == nil && claim.OfPart == nil; ok && isPlain && datatype.IsText(x.Type()) {
			sought.AnyOf = []words.Pattern{{{Text: text}}}
		}
	case funcs.Element:
		if claim.Split == nil {
			x, sought = e.Args[claim.List], soughtValues(e.Args[claim.Value])
			sought.Steps |= words.Selected
		}
	}
	return x, sought
}

// soughtInElements returns what the body of a lambda seeks in its parameter.
func soughtInElements(body expr.Expr) words.Sought {
	if call, ok := body.(*expr.Call); ok {
		if anyOf := searchesOf(call); len(anyOf) == 1 && anyOf[0].Column.Index == 0 {
			anyOf[0].Steps |= words.Selected
			return anyOf[0].Sought
		}
	}
	return words.Sought{}
}

// soughtValues returns what a string or an integer has that equals one of the values.
func soughtValues(values ...expr.Expr) (sought words.Sought) {
	for _, e := range values {
		if text, ok := validText(e); ok {
			sought.AnyOf = append(sought.AnyOf, words.Equal(text))
		} else if n, ok := expr.IntOf(e); ok && datatype.IsInteger(e.Type()) {
			sought.AnyOf = append(sought.AnyOf, words.OfInteger(n))
			sought.Steps = words.Numeric
		} else if l, ok := e.(*expr.Literal); !ok || !vec.IsNull(l.Value, 0) {
			return words.Sought{}
		}
	}
	return sought
}

func validText(e expr.Expr) (string, bool) {
	text, ok := textOf(e)
	return text, ok && utf8.ValidString(text)
}

// withWords removes true from out, the truth values of e, in the zones that lack what e seeks.
func (t *tester) withWords(e *expr.Call, out []outcome) []outcome {
	if t.memo == nil || t.memo.SearchesOf(e) == nil {
		return out
	}
	found := make([]bool, len(out))
	for _, s := range t.memo.SearchesOf(e) {
		c := t.column(s.Column)
		if c == nil || c.Value != nil || c.HasWords == nil {
			return out
		}
		for i, o := range out {
			found[i] = found[i] || (o&isTrue != 0 && c.HasWords(i, &s.Sought))
		}
	}
	for i, o := range out {
		if !found[i] {
			out[i] = o.mapped(isFalse, isFalse, isNull)
		}
	}
	return out
}

// compactTime matches words such as 20240301 and 20240301t1030z.
var compactTime = lazyregexp.New(`^20\d\d(?:0[1-9]|1[0-2])[0-3]\d(?:t?(?:\d\d){1,3}z?)?$`)

// LooksLikeID guesses whether text has an ID or an address, which few records are likely to have.
func LooksLikeID(text string) bool {
	const shortestID = 8
	if words.HasAddress(text) {
		_, notNetwork := netip.ParsePrefix(text)
		return notNetwork != nil
	}
	return slices.ContainsFunc(words.Of(text), func(word string) bool {
		return len(word) >= shortestID && strings.ContainsAny(word, "0123456789") && !compactTime().MatchString(word)
	})
}

// SeemsToSeek guesses whether a condition with any functions looks for a constant that accept accepts. Constants that
// are excluded, that limit a range or that only help to compute an operand do not count. No result may rest on it.
func SeemsToSeek(cond expr.Expr, accept func(text string) bool) bool {
	e, ok := cond.(*expr.Call)
	if !ok {
		return false
	}
	if find := nonzeroIn(e); find != nil && find.Traits().Keeps == nil && SeemsToSeek(find, accept) {
		return true
	}
	seeks := func(x expr.Expr) bool { return SeemsToSeek(x, accept) }
	switch nameOf(e) {
	case "not", "<>", "<", "<=", ">", ">=", "none_match", "all_match", "%", "pmod", "&":
		return false
	case "and", "or", "coalesce", "istrue", "size", "cardinality":
		return slices.ContainsFunc(e.Args, seeks)
	}
	isAccepted := func(x expr.Expr) bool {
		l, ok := x.(*expr.Literal)
		isMeasure := datatype.IsFloating(x.Type()) || datatype.IsDecimal(x.Type())
		return ok && !isMeasure && !expr.IsNull(l) && accept(datatype.Text(l.Value, 0))
	}
	return slices.ContainsFunc(e.Args, isAccepted) || (len(e.Lambdas) > 0 && seeks(e.Lambdas[0].Body))
}
