package ddl

import (
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/compat"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/timezone"
)

// ctas sets the columns of t to the output columns of the query. The columns that PARTITIONED BY names become partition columns. A declared type
// overrides the type from the query.
func (e *Env) ctas(t *catalog.Table, st *ast.CreateTable, as []logical.Field) error {
	names := st.Columns
	if len(names) > 0 && len(names)+len(st.PartitionedBy) != len(as) && len(names) != len(as) {
		return diag.At(names[0].Span(), diag.Type, "%d column names are given, but the query returns %d columns", len(names), len(as))
	}
	keys := map[string]bool{}
	for _, k := range st.PartitionedBy {
		keys[strings.ToLower(k.Name.Name)] = true
	}
	for i, f := range as {
		c := catalog.Column{Name: f.Name, Type: columnType(f.T)}
		if i < len(names) {
			c.Name, c.Comment = strings.ToLower(names[i].Name.Name), names[i].Comment
		}
		keepsInstants := !keys[c.Name] && e.level().Has(compat.StoredInstants)
		if keepsInstants && timezone.ChangesClocks(e.Bind.Session.Zone) { // local times would be ambiguous
			c.Type = columnType(datatype.WithZonedAs(f.T, datatype.TimestampLTZ))
		}
		if declared := declaredType(st, i, c.Name); declared != nil {
			var err error
			if c.Type, err = Type(declared); err != nil {
				return err
			}
		}
		if datatype.HasTimeOfDay(c.Type) {
			return diag.At(st.Name.Span(), diag.Unsupported, "column %s is of type %s, which a table cannot store", c.Name, datatype.Name(c.Type)).
				WithHint("store CAST(x AS varchar), and read it with CAST(x AS time)")
		}
		if err := checkMapKeys(c, st.Name.Span()); err != nil {
			return err
		}
		if keys[c.Name] {
			t.Partition = append(t.Partition, c)
		} else {
			t.Columns = append(t.Columns, c)
		}
	}
	if len(t.Partition) != len(st.PartitionedBy) {
		return diag.At(st.PartitionedBy[0].Span(), diag.Unknown, "a partition column is not among the query's columns")
	}
	slices.SortStableFunc(t.Partition, func(a, b catalog.Column) int { return rank(st.PartitionedBy, a.Name) - rank(st.PartitionedBy, b.Name) })
	return nil
}

// declaredType returns the type that st declares for column i of its query, or nil.
func declaredType(st *ast.CreateTable, i int, name string) *ast.Type {
	if key := rank(st.PartitionedBy, name); key >= 0 && st.PartitionedBy[key].Type != nil {
		return st.PartitionedBy[key].Type
	}
	if i < len(st.Columns) {
		return st.Columns[i].Type
	}
	return nil
}

// columnType returns the column type in which a table stores values of type t. Tables do not support the NULL type, time zones or a declared time
// precision, even in nested types.
func columnType(t arrow.DataType) arrow.DataType {
	switch t := t.(type) {
	case *datatype.TimestampType, *datatype.TimestampTZType:
		return datatype.Timestamp
	case *arrow.MapType:
		return datatype.Map(columnType(t.KeyType()), columnType(t.ItemType()))
	case *arrow.ListType:
		return datatype.Array(columnType(t.Elem()))
	case *arrow.StructType:
		if datatype.HasUnion(t) {
			return t
		}
		fields := slices.Clone(t.Fields())
		for i := range fields {
			fields[i].Type = columnType(fields[i].Type)
		}
		return datatype.Struct(fields...)
	}
	return storable(t)
}

func rank(defs []ast.ColumnDef, name string) int {
	return slices.IndexFunc(defs, func(d ast.ColumnDef) bool { return strings.EqualFold(d.Name.Name, name) })
}
