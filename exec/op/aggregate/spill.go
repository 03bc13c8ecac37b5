package aggregate

import (
	"context"
	"errors"
	"io"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/budget"
)

// spill writes the group table to disk. Partial states are partitioned by the hash of their keys. DISTINCT calls have no partial state, so their
// argument values are spilled instead, partitioned by the hash of the keys and arguments.
func (a *aggregate) spill() error {
	for i := range a.calls {
		if err := a.spillDistinct(i); err != nil {
			return err
		}
	}
	if len(a.keys) == 0 {
		a.memory.Set(a.table.size())
		return nil
	}
	full := a.table
	a.table = newGroupTable(a.Env, &a.aggSpec)
	defer a.memory.Free()
	defer a.workspace.Free()
	return a.spillTable(full)
}

// spillTable writes the partial states of table to disk and frees it.
func (a *aggregate) spillTable(table *groupTable) error {
	out, err := table.read(a.partial, partialOf)
	if err != nil {
		return err
	}
	defer out.release()
	wide := a.partial.NumFields() > out.batch // each part would get a row or two, and pay for every column
	statement, larger := budget.FromContext(a.Env.Funcs.Context), op.SkewFactor*op.BatchBytes(a.Env.Budget)
	if wide && statement.TakeSpare(larger) {
		defer statement.Grow(-larger)
		out.batch *= min(op.SkewFactor, a.partial.NumFields()/out.batch)
	}
	if a.spilled == nil {
		a.spilled = op.NewSpilledParts(a.Env, a.depth, a.openPart, a.partial)
	}
	for {
		rec, err := out.next()
		if rec == nil || err != nil {
			return err
		}
		err = a.spilled.Add(0, a.keyColumns(), rec)
		rec.Release()
		if err != nil {
			return err
		}
	}
}

// keyColumns returns references to the key columns in a.partial, the schema of the partial states.
func (a *aggregate) keyColumns() []expr.Expr { return columnsOf(a.partial)[:len(a.keys)] }

// columnsOf returns an expression for each column of a schema.
func columnsOf(s *arrow.Schema) []expr.Expr {
	out := make([]expr.Expr, s.NumFields())
	for i, f := range s.Fields() {
		out[i] = &expr.Column{Index: i, Name: f.Name, T: f.Type}
	}
	return out
}

// spillDistinct writes the argument values of DISTINCT call i to disk, as rows of keys and arguments. Later, an aggregation that only groups removes the
// duplicates from each spilled partition.
func (a *aggregate) spillDistinct(i int) error {
	set := a.table.distinct[i]
	if set == nil {
		return nil
	}
	if a.distinctArgs == nil {
		a.distinctArgs = make([]*op.SpilledParts, len(a.calls))
	}
	schema := op.SchemaOfTypes(slices.Concat(a.table.types, set.types))
	columns := columnsOf(schema)
	if a.distinctArgs[i] == nil {
		a.distinctArgs[i] = op.NewSpilledParts(a.Env, a.depth, func(inputs []op.Operator) op.Operator {
			return open(a.Env, schema, aggSpec{keys: columns, partialInput: true, partial: schema}, inputs[0], a.depth+1)
		}, schema)
	}
	a.table.distinct[i] = newDistinctArgs(a.Env, &a.aggSpec, i)
	return set.each(false, func(ids []uint32, args []arrow.Array) error {
		rec, err := op.NewRecord(schema, append(a.table.keysOf(ids), vec.RetainAll(args)...), len(ids))
		if err != nil {
			return err
		}
		defer rec.Release()
		return a.distinctArgs[i].Add(0, columns, rec)
	})
}

// finishSpilled handles the end of the input for an aggregation that has spilled. It spills the remaining groups and converts the spilled DISTINCT
// arguments to partial states. After that the spilled partitions can be merged.
func (a *aggregate) finishSpilled(ctx context.Context) error {
	if err := a.spill(); err != nil {
		return err
	}
	for i, s := range a.distinctArgs {
		if s == nil {
			continue
		}
		if err := a.countDistinct(ctx, i, s); err != nil {
			return err
		}
		a.distinctArgs[i] = nil
	}
	if len(a.keys) == 0 {
		return a.output(finalOf)
	}
	a.table.release()
	a.memory.Free()
	return nil
}

// countDistinct reads the deduplicated arguments of DISTINCT call i from parts and adds them to aggregate states. Without grouping keys, it updates the
// states of a.table. With grouping keys, it updates temporary group tables, which it then spills.
func (a *aggregate) countDistinct(ctx context.Context, i int, parts *op.SpilledParts) error {
	spec := a.aggSpec
	spec.keys = a.keyColumns()
	table := a.table
	if len(a.keys) > 0 {
		table = newGroupTable(a.Env, &spec)
		defer func() { table.release() }()
	}
	for {
		rec, err := parts.Next(ctx)
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return err
		}
		if err = table.assignGroups(rec); err == nil {
			err = table.states[i].Update(table.ids, vecsOf(rec.Columns()[len(a.keys):]))
		}
		if rec.Release(); err != nil {
			return err
		}
		switch a.memory.Set(table.size()); {
		case len(a.keys) == 0:
			err = a.memory.LimitError("an aggregate with DISTINCT")
		case a.memory.ShouldSpill():
			err = a.spillTable(table)
			table = newGroupTable(a.Env, &spec)
		}
		if err != nil {
			return err
		}
	}
	if err := parts.Close(); err != nil || len(a.keys) == 0 {
		return err
	}
	return a.spillTable(table)
}

// openPart returns the operator that merges the partial states of one spilled partition.
func (a *aggregate) openPart(inputs []op.Operator) op.Operator {
	spec := aggSpec{keys: a.keyColumns(), partialInput: true, partial: a.partial}
	for i, c := range a.calls {
		col := &expr.Column{Index: len(a.keys) + i, T: c.bound.Partial}
		spec.calls = append(spec.calls, &boundCall{bound: c.bound, args: []expr.Expr{col}, sharedState: i})
	}
	part := open(a.Env, a.OutSchema, spec, inputs[0], a.depth+1)
	part.topKey = a.topKey
	return part
}
