package parse

import (
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/planner/ast"
)

// Evidence says how clearly a statement in Hive's dialect was written with standard quotes.
type Evidence int

// The kinds of evidence.
const (
	NoEvidence      Evidence = iota
	PointlessString          // a double-quoted string is where a constant has no use
	QuotedTable              // a table's name has double quotes
)

// StandardQuotes returns the evidence in st, which was parsed from sql.
func StandardQuotes(sql string, st ast.Statement) Evidence {
	for _, name := range ast.TableNames(st) {
		if strings.HasSuffix(sql[name.Start:name.End], `"`) {
			return QuotedTable
		}
	}
	found := NoEvidence
	ast.Walk(st, func(n ast.Node) bool {
		if hasPointlessString(n) {
			found = PointlessString
		}
		return found == NoEvidence
	})
	return found
}

func hasPointlessString(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.Select:
		isOther := func(item ast.SelectItem) bool { return item.Alias.Given() || !isQuotedString(item.Expr) }
		selectsOnlyStrings := n.From != nil && len(n.Items) > 0 && !slices.ContainsFunc(n.Items, isOther)
		groupsByString := n.GroupBy != nil && slices.ContainsFunc(n.GroupBy.Exprs, isQuotedString)
		return selectsOnlyStrings || groupsByString
	case *ast.Call:
		aggregates := slices.Contains([]string{"count", "sum", "avg", "min", "max"}, n.Name.Name())
		return aggregates && slices.ContainsFunc(n.Args, isQuotedString)
	case *ast.Binary:
		return n.Op != ast.OpConcat && isQuotedString(n.L) && isValue(n.R)
	case *ast.Between:
		return isQuotedString(n.X) && isValue(n.Lo) && isValue(n.Hi)
	case *ast.InList:
		return isQuotedString(n.X) && areValues(n.List)
	case *ast.Like:
		return isQuotedString(n.X) && areValues(n.Patterns)
	case *ast.Is:
		return isQuotedString(n.X)
	}
	return false
}

func isQuotedString(e ast.Expr) bool {
	lit, ok := e.(*ast.Literal)
	return ok && lit.Kind == ast.LitString && lit.Quoted != ""
}

// isValue reports whether e is a constant by Hive's rules and by the standard's.
func isValue(e ast.Expr) bool {
	switch e.(type) {
	case *ast.Literal, *ast.Param:
		return !isQuotedString(e)
	}
	return false
}

func areValues(list []ast.Expr) bool {
	return !slices.ContainsFunc(list, func(e ast.Expr) bool { return !isValue(e) })
}

// FromStandardQuotes returns sql, the text of st, with Hive's quotes for what the standard's mean: backticks around
// names, and a backslash for the first of two single quotes. Double quotes stay where no column can be named.
func FromStandardQuotes(sql string, st ast.Statement) string {
	names := map[int]int{} // from start to end
	collect := func(n ast.Node) bool {
		if lit, ok := n.(*ast.Literal); ok && isQuotedString(lit) {
			names[lit.Start] = quotedEnd(sql, lit.Start)
		}
		_, isValues := n.(*ast.Values)
		return !isValues
	}
	ast.Walk(st, func(n ast.Node) bool {
		switch n.(type) {
		case *ast.Query, *ast.Delete:
			ast.Walk(n, collect)
			return false
		}
		return true
	})
	tokens, _ := lex(dialect.Hive, sql, true) // Parse has accepted it
	var out strings.Builder
	done := 0
	for _, t := range tokens {
		if t.kind != kString || t.start < done {
			continue
		}
		if end := names[t.start]; end >= t.end {
			name := strings.ReplaceAll(unquoteName(sql[t.start:end]), "`", "``")
			out.WriteString(sql[done:t.start] + "`" + name + "`")
			done = end
		} else if strings.HasPrefix(sql[t.end-1:], "''") {
			out.WriteString(sql[done:t.end-1] + `\`)
			done = t.end
		}
	}
	return out.String() + sql[done:]
}
