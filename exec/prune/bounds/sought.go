package bounds

import (
	"unicode/utf8"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/text/words"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// This file finds the strings and numbers that a predicate seeks in a column.

// Search is a predicate that is true only for rows whose Column has what is sought.
type Search struct {
	Column *expr.Column
	words.Sought
}

// searchOf returns nil if e is no such predicate.
func searchOf(e *expr.Call) *Search {
	x, sought := soughtBy(e)
	if len(sought.AnyOf) == 0 {
		return nil
	}
	for {
		if col := plainColumn(x); col != nil {
			return &Search{col, sought}
		}
		call, ok := x.(*expr.Call)
		if !ok {
			return nil
		}
		if keepsValue(call) {
			x = call.Args[0]
			continue
		}
		step := stepOf(call)
		changesEscapes := step == words.Cased && sought.Steps&words.Parsed != 0 // \N is not \n
		if step == 0 || changesEscapes {
			return nil
		}
		sought.Steps |= step
		x = call.Args[0]
	}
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
	if find := positionIn(e); find != nil {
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

// positionIn returns the call whose result e requires to be other than 0, as instr(s, 'a') > 0 does, or nil.
func positionIn(e *expr.Call) *expr.Call {
	if len(e.Args) != 2 {
		return nil
	}
	find, ok := e.Args[0].(*expr.Call)
	if ok && keepsValue(find) {
		find, ok = find.Args[0].(*expr.Call)
	}
	n, isInteger := expr.IntOf(e.Args[1])
	if !ok || !isInteger || find.Traits().Implies == nil {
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
		if s := searchOf(call); s != nil && s.Column.Index == 0 {
			s.Steps |= words.Selected
			return s.Sought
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
	if t.memo == nil {
		return out
	}
	s := t.memo.SearchOf(e)
	if s == nil {
		return out
	}
	c := t.column(s.Column)
	if c == nil || c.Value != nil || c.HasWords == nil {
		return out
	}
	for i, o := range out {
		if o&isTrue != 0 && !c.HasWords(i, &s.Sought) {
			out[i] = o.mapped(isFalse, isFalse, isNull)
		}
	}
	return out
}
