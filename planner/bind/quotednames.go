package bind

import (
	"slices"
	"strings"

	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/warning"
)

// In Hive, "status" is a string. This file warns where it may be meant as a column. It is a mistake, which strict mode
// refuses, where it makes a constant of something that is useless as one: a condition, a key or an aggregate.

var (
	// keyFirst lists the functions whose first argument is usually a constant key, which may well match a column name.
	keyFirst = []string{"map", "named_struct", "array", "struct", "json_object"}
	// unitFirst lists the functions that take a unit first and a time last.
	unitFirst = []string{"date_trunc", "date_diff", "time_bucket"}
	logLevels = []string{"trace", "debug", "info", "warn", "warning", "error"}
)

// quotedOperands appends the strings in double quotes from which e is computed.
func quotedOperands(list []*ast.Literal, e ast.Expr) []*ast.Literal {
	switch e := e.(type) {
	case *ast.Literal:
		if e.Quoted != "" {
			return append(list, e)
		}
	case *ast.Call:
		switch name := e.Name.Name(); {
		case len(e.Args) == 0 || slices.Contains(keyFirst, name):
		case slices.Contains(unitFirst, name), name == "date_add" && len(e.Args) == 3:
			return quotedOperands(list, e.Args[len(e.Args)-1])
		default:
			return quotedOperands(list, e.Args[0])
		}
	case *ast.Cast:
		return quotedOperands(list, e.X)
	case *ast.Extract:
		return quotedOperands(list, e.X)
	case *ast.Trim:
		return quotedOperands(list, e.X)
	case *ast.Unary:
		return quotedOperands(list, e.X)
	case *ast.Binary:
		if comparedIn(e) == nil {
			return quotedOperands(quotedOperands(list, e.L), e.R)
		}
	}
	return list
}

// warnQuotedName checks e, which is useless as a constant.
func (p *exprContext) warnQuotedName(e ast.Expr) {
	p.warnQuoted(e, func() bool { return !readsColumn(e) })
}

// warnQuotedArgument checks the call of an aggregate or window function.
func (p *exprContext) warnQuotedArgument(e *ast.Call) {
	p.warnQuoted(e, func() bool { return !slices.ContainsFunc(e.Args, readsColumn) })
}

// warnQuoted warns of the quotedOperands of e that name a column, and reports whether there are any.
func (p *exprContext) warnQuoted(e ast.Expr, isUseless func() bool) (warned bool) {
	if !p.b.ownText() {
		return false
	}
	for _, lit := range quotedOperands(nil, e) {
		name := p.columnSpelled(lit)
		if name == nil {
			continue
		}
		isMistake := isUseless()
		if isExact := len(name) == 1 && strings.EqualFold(name[0].Name, lit.Text); !isExact && !isMistake {
			continue
		}
		var parts []string
		for _, part := range name {
			parts = append(parts, ast.HiveName(part.Name))
		}
		w := warning.SuspiciousSQL.Newf("%s is a string, not the column: "+
			"write %s for the column or %s for the string, or set winnow.dialect=athena",
			lit.Quoted, strings.Join(parts, "."), ast.Quote(lit.Text))
		if isMistake {
			w = w.AsMistake()
		}
		p.b.warn(w)
		warned = true
	}
	return warned
}

// columnSpelled returns the name of the column, alias or field for which lit may stand, or nil.
func (p *exprContext) columnSpelled(lit *ast.Literal) []ast.Ident {
	nameOf := func(parts ...string) (name []ast.Ident) {
		for _, part := range parts {
			name = append(name, ast.Ident{Pos: lit.Pos, Name: part})
		}
		return name
	}
	typed := strings.ToLower(lit.Text)
	if typed == "" {
		return nil
	}
	spellings := [][]ast.Ident{
		nameOf(typed), nameOf(strings.ReplaceAll(typed, " ", "_")), nameOf(strings.Split(typed, ".")...),
	}
	if isLabel := strings.TrimRight(typed, ":= ") != typed; !isLabel { // synonyms ignore punctuation
		spellings = append(spellings, p.b.ownName(p.scope.cols, nameOf(typed)...))
	}
	for _, name := range spellings {
		col, fields, found, ambiguous := p.scope.resolve(name)
		if ambiguous != nil || found && (len(fields) == 0 || hasField(col.Type(), fields[0].Name)) {
			return name
		}
	}
	if p.aliases != nil && p.aliases(typed) != nil {
		return nameOf(typed)
	}
	return nil
}

// readsColumn reports whether e names a column outside its subqueries.
func readsColumn(e ast.Expr) (found bool) {
	ast.Walk(e, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Query:
			return false
		case *ast.Name:
			found = found || !slices.Contains(plainCalls, n.Parts[0].Name)
		case *ast.Call:
			found = found || n.Star
		}
		return !found
	})
	return found
}

// comparesConstants reports whether the comparison e of values is the same for all rows, and does not look like a
// script's test of a variable, such as if("${key}" = "host", host, path).
func (b *binder) comparesConstants(e ast.Expr, values []ast.Expr) bool {
	if slices.ContainsFunc(values, readsColumn) {
		return false
	}
	_, isCase := e.(*ast.Case)
	chooses := isCase || b.exprDepth > 1 && b.conversions.precaution >= hasFallback
	return !slices.ContainsFunc(values[1:], func(other ast.Expr) bool {
		return ast.Equal(values[0], other) || chooses && isQuoted(other)
	})
}

func isQuoted(e ast.Expr) bool {
	lit, ok := e.(*ast.Literal)
	return ok && lit.Quoted != ""
}

// isLevelOf reports whether comparing x with value is like level = "error". Many logs also have a key of that name.
func isLevelOf(x, value ast.Expr) bool {
	lit, ok := value.(*ast.Literal)
	return ok && slices.Contains(logLevels, strings.ToLower(lit.Text)) && readsColumn(x)
}

// labelsItem reports whether e is a string beside the column that it names, as in select "status", status.
func (s *block) labelsItem(e ast.Expr) bool {
	lit, ok := e.(*ast.Literal)
	return ok && isQuoted(lit) && slices.ContainsFunc(s.items, func(other *item) bool {
		name, ok := other.e.(*ast.Name)
		return ok && len(name.Parts) == 1 && strings.EqualFold(name.Parts[0].Name, lit.Text)
	})
}

// isUselessItem reports whether it is constant, and no label as in select "status" as kind.
func (s *block) isUselessItem(it *item) bool {
	e := it.e
	if cast, ok := e.(*ast.Cast); ok && slices.Contains([]string{"string", "varchar"}, cast.Type.Name) {
		e = cast.X
	}
	if !isQuoted(e) {
		return !readsColumn(e)
	}
	isShown := s.ctx.top && s.env.Shown // the labels in a UNION or an INSERT need no alias
	isTotal := s.sel.GroupBy == nil && slices.ContainsFunc(s.items, func(other *item) bool {
		call, ok := other.e.(*ast.Call)
		return ok && s.aggregateNamed(call.Name.Name()) != nil
	})
	hasOnlyConstants := !slices.ContainsFunc(s.items, func(other *item) bool { return !isQuoted(other.e) })
	return it.alias == "" && (isShown && !isTotal || hasOnlyConstants)
}

// warnQuotedKey checks one of the keys of GROUP BY. Beside other keys, it may repeat a label of the select list.
func (s *block) warnQuotedKey(key ast.Expr, keys []ast.Expr) {
	isOnlyKey := len(keys) == 1
	if n, ok := literalInt(key); ok && isOnlyKey && 0 < n && n <= int64(len(s.items)) {
		key = s.items[n-1].e
	}
	isLabel := func(it *item) bool { return it.alias != "" && ast.Equal(it.e, key) }
	s.sourcePlace("GROUP BY").warnQuoted(key, func() bool {
		repeatsLabel := slices.ContainsFunc(s.items, isLabel) && slices.ContainsFunc(keys, readsColumn)
		return !readsColumn(key) && !repeatsLabel
	})
}
