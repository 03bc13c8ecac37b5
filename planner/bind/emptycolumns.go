package bind

import (
	"fmt"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/meaning"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// A column that was empty in the sample of a path is a string until a scan finds values. This file keeps it a string
// if the statement relies on that. It does the same for the text cells of a workbook.

func emptyColumnKey(t *catalog.Table, column string) string { return fmt.Sprintln(t.Location, column) }

// withStringsKept returns t with the type that such columns had before any correction, and their names.
func (b *binder) withStringsKept(t *catalog.Table) (_ *catalog.Table, kept []string) {
	if isCorrected := t.ByPath || t.Opened != nil; !isCorrected || len(b.env.Guesses.KeptStrings()) == 0 {
		return t, nil
	}
	t = t.Clone()
	for i, c := range t.Columns {
		isWrittenAsText := datatype.IsText(c.Type) || datatype.IsMoment(c.Type) || !serde.ReadsJSON(t.Format.Reader())
		if isWrittenAsText && b.env.Guesses.KeptStrings()[emptyColumnKey(t, c.Name)] {
			t.Columns[i].Type = datatype.String
			t.Props[property.Mostly.For(c.Name).Key] = property.AnyType
			kept = append(kept, c.Name)
		}
	}
	return t, kept
}

// scanWorkbook is scan for a path whose columns may have got their types from text cells. A first binding, which is
// discarded, treats those as empty columns to learn which are used as text.
func (b *binder) scanWorkbook(t *catalog.Table, alias string, at diag.Span) relation {
	var probed []string
	t = t.Clone()
	for i, c := range t.Columns {
		isParsed := !datatype.IsText(c.Type) && property.Notation.For(c.Name).Get(t.Props) != ""
		switch {
		case !isParsed || slices.Contains(property.Stated.Get(t.Props), property.StatedName(c.Name)):
		case b.env.Guesses.KeptStrings()[emptyColumnKey(t, c.Name)]:
			meaning.ReadAsText(t, i)
		case !b.hasProbedCells:
			t.Columns[i].Type = datatype.String
			t.Props[property.Mostly.For(c.Name).Key] = property.AnyType
			probed = append(probed, c.Name)
		}
	}
	if probed == nil {
		return b.scanAsDeclared(t, alias, at)
	}
	b.probesCells = true
	n, table := b.scanAsDeclared(t, alias, at).node.(*logical.Scan), &sampledTable{Table: t}
	for i, c := range n.Columns {
		if slices.Contains(probed, c.Field.Name) {
			n.Columns[i].Field.Places = b.numbered([]place{{table: table, steps: []string{c.Field.Name}}})
		}
	}
	return relation{node: n, cols: columnsOf(n, alias)}
}

// keepStrings notes the empty columns among the operands of e that it uses as text. bound is its result.
func (b *binder) keepStrings(e ast.Expr, bound expr.Expr, operands []expr.Expr) {
	b.watchEmptyFields(e, operands)
	for _, x := range operands {
		if x == nil || !datatype.IsUntyped(x.Type()) || !b.usesAsText(e, bound, x, operands) {
			continue
		}
		for _, p := range b.placesOf(x) {
			key := emptyColumnKey(p.table.Table, p.steps[0])
			isRetyped := p.table.Guessed || p.table.Handler != ""
			if isRetyped && len(p.steps) == 1 && !b.env.Guesses.KeptStrings()[key] {
				b.env.Guesses.KeptStrings()[key] = true
				b.bindAgain = true
			}
		}
	}
}

// nullTests are the functions whose result is wrong if an empty field among numbers counts as a value.
var nullTests = []string{
	"count", "approx_distinct", "approx_count_distinct", "isnull", "isnotnull", "coalesce", "nvl", "nvl2", "ifnull",
}

func isEmptyString(x expr.Expr) bool {
	text, isText := expr.LiteralText(x)
	return isText && text == ""
}

// watchEmptyFields makes the scan of a table that is not corrected report typed values in the empty columns that e
// tests for NULL. A statement that also compares the column with the empty string knows about its empty fields.
func (b *binder) watchEmptyFields(e ast.Expr, operands []expr.Expr) {
	_, testsNull := e.(*ast.Is)
	if call, ok := e.(*ast.Call); ok {
		testsNull = slices.Contains(nullTests, call.Name.Name())
	}
	for _, x := range operands {
		if x == nil || !datatype.IsUntyped(x.Type()) {
			continue
		}
		for _, p := range b.placesOf(x) {
			switch t, column := p.table, p.steps[0]; {
			case t.Guessed || t.hasJSON || t.Props[property.Mostly.For(column).Key] != property.AnyType:
			case slices.ContainsFunc(operands, isEmptyString):
				t.comparedWithEmpty = append(t.comparedWithEmpty, column)
				delete(t.Props, property.ClosedShape(column))
			case testsNull && !slices.Contains(t.comparedWithEmpty, column):
				t.Props[property.ClosedShape(column)] = "true"
			}
		}
	}
}

func (b *binder) usesAsText(e ast.Expr, bound, x expr.Expr, operands []expr.Expr) bool {
	switch e := e.(type) {
	case *ast.Like, *ast.Trim:
		return true
	case *ast.Cast:
		return datatype.IsText(bound.Type())
	case *ast.Between:
		return b.hasText(operands, true)
	case *ast.Binary:
		return datatype.IsText(bound.Type()) || b.hasText(operands, e.Op != ast.OpEq && e.Op != ast.OpNe)
	case *ast.InList, *ast.Case, *ast.Is:
		return b.hasText(operands, false)
	case *ast.Call:
		if slices.Contains(choosers, e.Name.Name()) {
			return b.hasText(operands, false)
		}
		return takesText(bound, x)
	}
	return false
}

// hasText reports whether one of the operands is a plain string. A constant is a value instead if it is a time, or a
// number in a test of order.
func (b *binder) hasText(operands []expr.Expr, areOrdered bool) bool {
	return slices.ContainsFunc(operands, func(x expr.Expr) bool {
		if x == nil || !datatype.IsText(x.Type()) || meaning.HasMixed(x) {
			return false
		}
		lit, isConstant := x.(*expr.Literal)
		fits := func(t arrow.DataType) bool { return isConstant && !b.castFails(lit, t) }
		if fits(datatype.Double) {
			return !areOrdered
		}
		return !fits(datatype.Timestamp)
	})
}

// takesText reports whether a function in bound computes with the characters of x.
func takesText(bound, x expr.Expr) (found bool) {
	x = meaning.Erased(x)
	expr.Walk(meaning.Erased(bound), func(e expr.Expr) bool {
		c, isCall := e.(*expr.Call)
		if !isCall || isCast(c) || c.Name == funcs.WrittenValue {
			return true
		}
		for i, arg := range c.Args {
			found = found || (expr.Equal(arg, x) && funcs.UsesOf(c.Name)(expr.Args(c.Args), i) == funcs.AsCast)
		}
		return !found
	})
	return found
}
