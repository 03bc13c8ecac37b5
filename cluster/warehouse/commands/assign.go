package commands

import (
	"context"
	"slices"

	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
)

// typeSource says who has chosen the types of the columns that a statement writes.
type typeSource uint8

const (
	declaredTypes typeSource = iota // the user
	derivedTypes                    // the statement, from those of its query
)

// assign returns e converted for column c of t. Values that do not fit are reported; see funcs.Assign.
func (s *Statement) assign(e expr.Expr, t *catalog.Table, c catalog.Column, types typeSource) (expr.Expr, error) {
	if !funcs.NeedsAssign(e.Type(), c.Type, s.Session) {
		return expr.NewCast(e, c.Type, e.Span())
	}
	args := []expr.Expr{e}
	for _, text := range []string{datatype.Name(c.Type), t.FullName(), c.Name, dialect.Of(s.Session.Settings).Name} {
		args = append(args, expr.String(text))
	}
	if types == declaredTypes {
		args = append(args, expr.String(funcs.ForInsert))
	}
	return expr.NewCall(funcs.Assign, args, e.Span())
}

// assignAll converts the rows of an INSERT for the data columns and the dynamic partition columns of its target.
func (s *Statement) assignAll(plan logical.Node, to target, types typeSource) (logical.Node, error) {
	columns := slices.Concat(to.table.Columns, to.table.Partition[len(to.static):])
	fits := func(f logical.Field, c catalog.Column) bool { return datatype.Equal(f.T, c.Type) }
	if slices.EqualFunc(plan.Fields(), columns, fits) {
		return plan, nil
	}
	p := &logical.Project{Input: plan}
	for i, f := range plan.Fields() {
		e, err := s.assign(f.Column(diag.Span{}), to.table, columns[i], types)
		if err != nil {
			return nil, err
		}
		if !fits(f, columns[i]) {
			f.ID, f.T = castIDs+f.ID, e.Type()
		}
		p.Exprs, p.Out = append(p.Exprs, e), append(p.Out, f)
	}
	return p, nil
}

// checkStatic reports the values of a PARTITION clause that are read back differently, such as 1.5 for an int.
func (s *Statement) checkStatic(ctx context.Context, to target) error {
	c := &funcs.Ctx{Context: ctx, Mem: memory.DefaultAllocator, Session: s.Session, Warn: s.Warn}
	for i, v := range to.static {
		if v.Null {
			continue
		}
		e, err := s.assign(expr.String(v.Text), to.table, to.table.Partition[i], declaredTypes)
		if err != nil {
			return err
		}
		value, err := expr.EvalConst(c, e)
		if err != nil {
			return err
		}
		value.Release()
	}
	return nil
}
