package scan

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/colbuf"
)

// This file tells which records the scan of an inferred table must decode, because they may correct the table.

// mayGainKeys reports whether a key in any record may add a column or a field to the result.
func (s *scan) mayGainKeys() bool {
	if !s.spec.Guessed || !s.table.HasKeys() {
		return false
	}
	for i, column := range s.columns.need.Columns {
		if hasWholeStruct(s.table.Types[column], s.columns.need.Fields[i]) {
			return true
		}
	}
	return readsAllColumns(s.spec)
}

// hasWholeStruct reports whether the given fields of a type, as in serde.Need, include all of some struct.
func hasWholeStruct(t arrow.DataType, fields []string) bool {
	switch t := t.(type) {
	case *arrow.MapType:
		return hasWholeStruct(t.ItemType(), nil)
	case *arrow.ListType:
		return hasWholeStruct(t.Elem(), nil)
	case *arrow.StructType:
		return len(fields) == 0 || slices.ContainsFunc(t.Fields(), func(f arrow.Field) bool {
			below, wanted := colbuf.FieldsBelow(fields, f.Name)
			return wanted && hasWholeStruct(f.Type, below)
		})
	}
	return false
}

// mayWiden reports whether a value of the needed column i may give it another type.
func (s *scan) mayWiden(i int) bool {
	column := s.columns.need.Columns[i]
	if s.awaitsValues(column) {
		return true
	}
	return s.spec.Guessed && !s.table.IsStated(column) && isTyped(s.table.Types[column], s.columns.need.Fields[i])
}

// mayWidenBesides reports whether mayWiden holds for any but the given columns of the table.
func (s *scan) mayWidenBesides(columns ...int) bool {
	for i, column := range s.columns.need.Columns {
		if s.mayWiden(i) && !slices.Contains(columns, column) {
			return true
		}
	}
	return false
}

// isTyped reports whether the given fields of a type, as in serde.Need, hold anything but strings.
func isTyped(t arrow.DataType, fields []string) bool {
	switch t := t.(type) {
	case *arrow.MapType:
		return len(fields) == 0 || isTyped(t.ItemType(), nil)
	case *arrow.StructType:
		return len(fields) == 0 || slices.ContainsFunc(t.Fields(), func(f arrow.Field) bool {
			below, wanted := colbuf.FieldsBelow(fields, f.Name)
			return wanted && isTyped(f.Type, below)
		})
	}
	return t.ID() != arrow.STRING
}

// beforeTypes returns those of the conditions that the decoder checks before it reads a value that may widen a type.
// Skipping by them hides nothing that the decoder would see.
func (s *scan) beforeTypes(conditions []expr.Expr) []expr.Expr {
	need := s.columns.need
	testsTyped := func(p colbuf.Predicate) bool { return s.mayWiden(slices.Index(need.Columns, p.Column)) }
	if slices.ContainsFunc(need.Where, testsTyped) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(conditions), func(e expr.Expr) bool { return slices.Contains(s.filters, e) })
}
