package logical

import (
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// StoredField is a data column of a table, a field of a struct in it, or its $time_utc.
type StoredField struct {
	Table  *catalog.Table
	Column string
	Path   []string
}

// Lineage tells which stored fields the columns of a plan repeat.
type Lineage struct {
	stored map[uint32]StoredField // the columns of scans, by ID
	values map[uint32][]expr.Expr // the expressions from which each other column takes its values
}

// LineageOf returns the lineage of all columns in plan.
func LineageOf(plan Node) Lineage {
	l := Lineage{map[uint32]StoredField{}, map[uint32][]expr.Expr{}}
	add := func(out []Field, values []expr.Expr) {
		for i, f := range out {
			if same, ok := values[i].(*expr.Column); !ok || same.ID != f.ID {
				l.values[f.ID] = append(l.values[f.ID], values[i])
			}
		}
	}
	Walk(plan, func(n Node) bool {
		switch n := n.(type) {
		case *Scan:
			for _, c := range n.Columns {
				if c.Source == Data && c.Index < len(n.Table.Columns) {
					l.stored[c.Field.ID] = StoredField{Table: n.Table, Column: n.Table.Columns[c.Index].Name}
				} else if c.Source == EventTimeUTC {
					l.stored[c.Field.ID] = StoredField{Table: n.Table, Column: c.Field.Name}
				}
			}
		case *Project:
			add(n.Out, n.Exprs)
		case *Aggregate:
			add(n.Out, n.Keys)
			for _, call := range n.Calls {
				if funcs.AggregateTraits(call.Name).Extreme != 0 {
					add([]Field{call.Out}, call.Args)
				}
			}
		case *Union, *SetOp, *Shared:
			for _, in := range n.Inputs() {
				add(n.Fields(), Columns(in.Fields()))
			}
		}
		return true
	})
	return l
}

// Values returns the expressions from which a computed column takes its values.
func (l Lineage) Values(column uint32) []expr.Expr { return l.values[column] }

// Of returns the stored fields whose values the field at path in x has, or nil if some of its values are computed.
func (l Lineage) Of(x expr.Expr, path []string) (fields []StoredField) {
	seen := map[uint32]bool{}
	var follow func(x expr.Expr, path []string) bool
	follow = func(x expr.Expr, path []string) bool {
		switch x := x.(type) {
		case *expr.Column:
			if f, ok := l.stored[x.ID]; ok {
				fields = append(fields, StoredField{f.Table, f.Column, path})
				return true
			}
			if seen[x.ID] {
				return true
			}
			seen[x.ID] = true
			isComputed := func(value expr.Expr) bool { return !follow(value, path) }
			return l.values[x.ID] != nil && !slices.ContainsFunc(l.values[x.ID], isComputed)
		case *expr.Call:
			switch dialect.PlainName(x.Name) {
			case "getfield":
				name, _ := expr.LiteralText(x.Args[1])
				return follow(x.Args[0], append([]string{strings.ToLower(name)}, path...))
			case expr.CastName:
				onlyRounds := datatype.IsTimestamp(x.T) && datatype.IsTimestamp(x.Args[0].Type())
				return onlyRounds && follow(x.Args[0], path)
			}
		}
		return expr.IsNull(x)
	}
	if !follow(x, path) {
		return nil
	}
	return fields
}
