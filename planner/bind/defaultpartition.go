package bind

import (
	"slices"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
)

// nullExtended clears the partition column mark from the columns that the outer join j fills with NULL in unmatched rows, because such a NULL does not
// denote a partition. cols is the output of j, and width is the number of columns on its left side.
func nullExtended(cols []column, width int, j *ast.Join) {
	switch {
	case j.Kind != ast.LeftJoin && j.Kind != ast.AsofLeftJoin && j.Kind != ast.RightJoin && j.Kind != ast.FullJoin:
		return
	case len(j.Using) > 0 || j.Kind == ast.FullJoin || width > len(cols): // USING changes the order of the columns
	case j.Kind == ast.RightJoin:
		cols = cols[:width]
	default:
		cols = cols[width:]
	}
	for i := range cols {
		cols[i].PartitionKey = false
	}
}

// defaultPartition rewrites a comparison of a partition column with '__HIVE_DEFAULT_PARTITION__', the name of the partition for NULL values, as a test
// for NULL. It returns other expressions unchanged.
func (p *exprContext) defaultPartition(e ast.Expr) ast.Expr {
	switch e := e.(type) {
	case *ast.Binary:
		not := e.Op == ast.OpNe || e.Op == ast.OpDistinct
		if !not && e.Op != ast.OpEq && e.Op != ast.OpNullEq && e.Op != ast.OpSame {
			break
		}
		for _, sides := range [][2]ast.Expr{{e.L, e.R}, {e.R, e.L}} {
			if namesDefault(sides[1]) && p.isPartitionKey(sides[0]) {
				return &ast.Is{Pos: e.Pos, X: sides[0], What: ast.IsNull, Not: not}
			}
		}
	case *ast.InList:
		if !slices.ContainsFunc(e.List, namesDefault) || !p.isPartitionKey(e.X) {
			break
		}
		null := &ast.Is{Pos: e.Pos, X: e.X, What: ast.IsNull, Not: e.Not}
		others := *e
		if others.List = slices.DeleteFunc(slices.Clone(e.List), namesDefault); len(others.List) == 0 {
			return null
		}
		both := &ast.Logical{Pos: e.Pos, Op: ast.OpOr, Args: []ast.Expr{null, &others}}
		if e.Not {
			both.Op = ast.OpAnd
		}
		return both
	}
	return e
}

func namesDefault(e ast.Expr) bool {
	l, ok := e.(*ast.Literal)
	return ok && l.Kind == ast.LitString && l.Text == datatype.DefaultPartition
}

func (p *exprContext) isPartitionKey(e ast.Expr) bool {
	name, ok := e.(*ast.Name)
	if !ok || p.groups != nil && p.groups.sets != nil { // a total has NULL for its keys
		return false
	}
	col, fields, found, err := p.scope.resolve(name.Parts)
	return found && err == nil && len(fields) == 0 && col.PartitionKey
}
