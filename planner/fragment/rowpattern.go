package fragment

import (
	"slices"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// rowPattern returns the message for p. fields is the input of its window.
func (c *cutter) rowPattern(p *logical.RowPattern, fields []logical.Field) (pb *winnowpb.RowPattern, err error) {
	pb = &winnowpb.RowPattern{Pattern: p.Term, Output: p.Output, Skip: p.Skip, SkipTo: p.SkipTo, Seek: p.Seek}
	if pb.Inputs, err = c.toProtos(p.Inputs, logical.SchemaOf(fields)); err != nil {
		return nil, err
	}
	if p.Output == winnowpb.RowPattern_WINDOW {
		framed, err := c.windowCall(logical.WindowCall{Frame: p.Frame, Out: p.Number}, logical.SchemaOf(fields))
		if err != nil {
			return nil, err
		}
		pb.Frame = framed.Frame
	}
	for i, cond := range p.Defines {
		v := &winnowpb.RowPattern_Variable{Name: p.Variables[i], Dependent: dependsOnMatch(p, cond)}
		fixed := slices.DeleteFunc(expr.Conjuncts(cond), func(e expr.Expr) bool { return dependsOnMatch(p, e) })
		if len(fixed) == 0 {
			fixed = []expr.Expr{expr.Bool(true)}
		}
		if v.Fixed, err = c.patternCondition(p, expr.All(fixed)); err != nil {
			return nil, err
		}
		if v.Whole, err = c.patternCondition(p, cond); err != nil {
			return nil, err
		}
		pb.Variables = append(pb.Variables, v)
	}
	pb.Measures, err = c.matchValues(p, p.Measures)
	return pb, err
}

func operandsOf(p *logical.RowPattern, cond expr.Expr) []logical.MatchValue {
	ids := expr.Columns(cond)
	unread := func(v logical.MatchValue) bool { return !slices.Contains(ids, v.Out.ID) }
	return slices.DeleteFunc(slices.Clone(p.Operands), unread)
}

// dependsOnMatch reports whether cond reads anything but input columns at fixed distances from the tested row.
func dependsOnMatch(p *logical.RowPattern, cond expr.Expr) bool {
	return slices.ContainsFunc(operandsOf(p, cond), func(v logical.MatchValue) bool {
		fromTested := v.Name == "" && len(v.Variables) == 0 && !v.First && v.Skip == 0
		return !fromTested || v.Reads(p.Classifier) || v.Reads(p.Number)
	})
}

func (c *cutter) patternCondition(p *logical.RowPattern, cond expr.Expr) (pb *winnowpb.RowPattern_Condition, err error) {
	operands := operandsOf(p, cond)
	pb = &winnowpb.RowPattern_Condition{}
	if pb.Operands, err = c.matchValues(p, operands); err != nil {
		return nil, err
	}
	var fields []logical.Field
	for _, v := range operands {
		fields = append(fields, v.Out)
	}
	pb.Expr, err = c.toProto(cond, logical.SchemaOf(fields))
	return pb, err
}

func (c *cutter) matchValues(p *logical.RowPattern, values []logical.MatchValue) (out []*winnowpb.MatchValue, err error) {
	columns := append([]logical.Field{p.Number, p.Classifier}, p.Columns...)
	for _, v := range values {
		pb := &winnowpb.MatchValue{Variables: v.Variables, First: v.First, Final: v.Final, Skip: v.Skip, Shift: v.Shift}
		var fields []logical.Field
		for i, f := range columns {
			if v.Reads(f) {
				fields = append(fields, f)
				pb.Columns = append(pb.Columns, int32(winnowpb.MatchValue_NUMBER)+int32(i))
			}
		}
		if v.Name != "" {
			if pb.Call, err = c.windowCall(v.WindowCall, logical.SchemaOf(fields)); err != nil {
				return nil, err
			}
		}
		out = append(out, pb)
	}
	return out, nil
}
