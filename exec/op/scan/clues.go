package scan

import (
	"cmp"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/text/javaregex"
	"github.com/winnowdb/winnow/exec/text/textsearch"
	"github.com/winnowdb/winnow/exec/text/words"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file finds the texts that conditions require of a record.

// cluesOfAll returns clues that each hold for every record that meets all conditions.
func (s *scan) cluesOfAll(conditions []expr.Expr) (clues []serde.Clue) {
	for _, e := range conditions {
		clues = append(clues, s.cluesOf(e)...)
	}
	return slices.DeleteFunc(clues, isTooWide)
}

func isTooWide(c serde.Clue) bool {
	return max(len(c.Literals), len(c.Escapes)) > textsearch.MaxLiterals
}

func (s *scan) cluesOf(condition expr.Expr) []serde.Clue {
	call, ok := condition.(*expr.Call)
	if !ok || len(call.Args) < 2 {
		return nil
	}
	name, args := functionOf(call), call.Args
	switch name {
	case "and":
		return s.cluesOfAll(args)
	case "or":
		return cluesOfAny(args, s.cluesOf)
	case "in":
		return cluesOfAny(args[1:], func(v expr.Expr) []serde.Clue { return s.cluesOfTest("=", args[0], v) })
	case "likeany":
		return cluesOfAny(args[1:], func(v expr.Expr) []serde.Clue { return s.cluesOfTest("like", args[0], v) })
	case "like", "ilike":
		if len(args) == 2 {
			break
		}
		pattern, isText := textOf(args[1])
		if escape, ok := textOf(args[2]); ok && isText { // a wildcard in its place only lets more pass
			return s.cluesOfTest(name, args[0], expr.String(strings.ReplaceAll(pattern, escape, "%")))
		}
	case "=":
		return append(s.cluesOfTest(name, args[0], args[1]), s.cluesOfTest(name, args[1], args[0])...)
	case ">":
		find, isCall := args[0].(*expr.Call)
		isPosition := isCall && len(find.Args) == 2 && slices.Contains([]string{"instr", "strpos"}, functionOf(find))
		if n, isInt := expr.IntOf(args[1]); isPosition && isInt && n >= 0 {
			return s.cluesOfTest("contains", find.Args[0], find.Args[1])
		}
	}
	if len(args) > 2 {
		return nil
	}
	return s.cluesOfTest(name, args[0], args[1])
}

func functionOf(call *expr.Call) string {
	return strings.TrimPrefix(call.Name, dialect.Athena.Functions)
}

// cluesOfAny returns clues for the records that meet one of the alternatives.
func cluesOfAny[T any](alternatives []T, cluesOf func(T) []serde.Clue) []serde.Clue {
	if len(alternatives) == 1 {
		return cluesOf(alternatives[0])
	}
	var all serde.Clue
	for _, a := range alternatives {
		clues := cluesOf(a)
		if len(clues) == 0 || isTooWide(all) {
			return nil
		}
		all = all.Or(slices.MinFunc(clues, longerFirst))
	}
	return []serde.Clue{all}
}

// longerFirst orders clues by their shortest literals, as far as length makes a search faster.
func longerFirst(a, b serde.Clue) int {
	shortest := func(c serde.Clue) int {
		n := textsearch.MaxLength / 2
		for _, l := range c.Literals {
			n = min(n, l.Len())
		}
		return n
	}
	return cmp.Compare(shortest(b), shortest(a))
}

// cluesOfTest returns clues for the records for which function(value, constant) is true.
func (s *scan) cluesOfTest(function string, value, constant expr.Expr) (clues []serde.Clue) {
	text, isText := textOf(constant)
	sought, isStored := s.sourceOf(value)
	if !isText || !isStored || !datatype.Equal(value.Type(), datatype.String) {
		return nil
	}
	having := func(l textsearch.Literal) []serde.Clue {
		sought.Literal = l
		return s.table.Clues(sought)
	}
	havingOne := func(set *textsearch.Set) []serde.Clue {
		if set == nil {
			return nil
		}
		return cluesOfAny(set.Literals(), having)
	}
	switch function {
	case "=", "starts_with":
		sought.Leading = true
		return having(textsearch.Exact(text))
	case "contains", "ends_with":
		return having(textsearch.Exact(text))
	case "like", "ilike":
		sought.Cased = sought.Cased || function == "ilike"
		for i, piece := range strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(`%_\`, r) }) {
			sought.Leading = i == 0 && strings.HasPrefix(text, piece)
			clues = append(clues, having(textsearch.Exact(piece))...)
		}
	case "rlike", "regexp_like":
		return havingOne(requiredBy(text))
	case "search":
		all := words.Of(text)
		for _, word := range all[:min(len(all), mostClues)] {
			clues = append(clues, havingOne(words.NewQuery(word).Rarest(nil, false))...)
		}
	}
	return clues
}

func textOf(e expr.Expr) (string, bool) {
	if l, ok := e.(*expr.Literal); ok {
		if text, ok := l.Value.(*array.String); ok && text.IsValid(0) {
			return text.Value(0), true
		}
	}
	return "", false
}

// requiredBy returns literals of which each match of a pattern has one, or nil.
func requiredBy(pattern string) *textsearch.Set {
	re, err := javaregex.Compile(pattern, 0)
	if err == nil && !re.HasList() { // a list is too costly to compile again
		// The point makes it look for literals in an anchored pattern too.
		re, err = javaregex.Compile(`.?(?:`+pattern+`)`, 0)
	}
	if err != nil {
		return nil // the function reports it
	}
	set, _ := re.Required()
	return set
}

// sourceOf tells where in a record the value of e comes from. ok is false if it may be computed in any other way.
func (s *scan) sourceOf(e expr.Expr) (from serde.Sought, ok bool) {
	if column, ok := e.(*expr.Column); ok {
		c := s.spec.Columns[column.Index]
		if c.Source == winnowpb.ScanColumn_LINE {
			return serde.Sought{Column: serde.WholeRecord}, true
		}
		from.Column = int(c.Index)
		return from, c.Source == winnowpb.ScanColumn_DATA && !s.prunesBy(from.Column)
	}
	call, isCall := e.(*expr.Call)
	if !isCall || len(call.Args) == 0 {
		return from, false
	}
	from, ok = s.sourceOf(call.Args[0])
	ofString := datatype.Equal(call.Args[0].Type(), datatype.String)
	switch functionOf(call) {
	case "getfield", "index", "element_at":
		return from, ok && datatype.IsNested(call.Args[0].Type())
	case "lower", "upper":
		from.Cased = true
		return from, ok && ofString
	case "get_json_object", "json_extract_scalar", funcs.JSONAt, funcs.JSONTextArrow:
		from.AtPath = true
		return from, ok && ofString && !from.Cased
	}
	return from, false
}
