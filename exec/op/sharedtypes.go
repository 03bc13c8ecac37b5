package op

import (
	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// The name of an inferred struct can have 100 KB. This file lets the operators and tasks of a query parse it once.
// They then also have the same object, so that no batch needs its type compared or replaced field by field.

// typeKey is the key of a type in Env.Shared: its name.
type typeKey string

// ParseType is datatype.Parse, with one result for each long name.
func (e *Env) ParseType(name string) (arrow.DataType, error) {
	const longName = 128
	if e.Shared == nil || len(name) < longName {
		return datatype.Parse(name)
	}
	// The wait is short, so the task keeps its slot.
	t, err := e.Shared.Do(nil, typeKey(name), func() (any, error) { return datatype.Parse(name) })
	if err != nil {
		return nil, err
	}
	return t.(arrow.DataType), nil
}

// SchemaOf is like the function of that name, with types from ParseType.
func (e *Env) SchemaOf(fields []*winnowpb.Field) (*arrow.Schema, error) {
	return schemaOf(fields, e.ParseType)
}

// ExprsOf is expr.AllFromProto, with types from ParseType.
func (e *Env) ExprsOf(list []*winnowpb.Expr) ([]expr.Expr, error) {
	return expr.TypeParser(e.ParseType).AllFromProto(list)
}
