// Package scantimes carries the expressions of a scan's event time from the planner to those who record their range
// in each file: the coordinator, which asks for the ranges and skips files by them, and the task, which computes them.
//
// Read Attach first.
package scantimes

import (
	"encoding/base64"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"google.golang.org/protobuf/proto"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// key names the property of a scan that holds its times. A worker refuses a field that it does not know, but ignores
// such a property, and a missing range costs only speed.
const key = property.TimePrefix + "recorded"

// FileColumns are the columns that times may read even if the scan does not. They follow those of the scan.
var FileColumns = [...]winnowpb.ScanColumn_Source{winnowpb.ScanColumn_FILE_NAME, winnowpb.ScanColumn_FILE_MODIFIED}

// Attach sets the times of a scan, which are timestamps. The first is evaluated in UTC, so that its range serves all
// sessions, and the others in the zone of the session: the second is $time, and the third $time_utc.
func Attach(spec *winnowpb.Scan, times []*winnowpb.Expr) error {
	delete(spec.Properties, key)
	if len(times) == 0 {
		return nil
	}
	encoded, err := proto.MarshalOptions{Deterministic: true}.Marshal(&winnowpb.Project{Exprs: times})
	spec.Properties[key] = base64.StdEncoding.EncodeToString(encoded)
	return err
}

// Has reports whether a scan has times.
func Has(spec *winnowpb.Scan) bool { return spec.Properties[key] != "" }

// Of returns the times of a scan.
func Of(spec *winnowpb.Scan) ([]expr.Expr, error) {
	var times winnowpb.Project
	encoded, err := base64.StdEncoding.DecodeString(spec.Properties[key])
	if err == nil {
		err = proto.Unmarshal(encoded, &times)
	}
	if err != nil {
		return nil, diag.Errorf(diag.Internal, "plan: the times of the scan of %s: %w", spec.Table, err)
	}
	return expr.AllFromProto(times.Exprs)
}

// Columns returns the columns that the times of a scan refer to.
func Columns(spec *winnowpb.Scan) []*winnowpb.ScanColumn {
	all := slices.Clone(spec.Columns)
	for _, source := range FileColumns {
		all = append(all, &winnowpb.ScanColumn{Source: source})
	}
	return all
}

// SummaryColumn returns the number under which a task returns the summary of time i, unless that is a Field.
func SummaryColumn(spec *winnowpb.Scan, i int) int { return len(spec.Columns) + i }

// Field is a column of a scan, or a field in its structs.
type Field struct {
	Column int
	Path   []uint32 // the positions that lead to the field
}

// Equal reports whether f and other are the same field.
func (f Field) Equal(other Field) bool {
	return f.Column == other.Column && slices.Equal(f.Path, other.Path)
}

// FieldOf returns the field that e reads, if it does nothing else.
func FieldOf(e expr.Expr) (_ Field, ok bool) {
	if col, ok := e.(*expr.Column); ok {
		return Field{Column: col.Index}, true
	}
	call, ok := e.(*expr.Call)
	if !ok || call.Name != "getfield" {
		return Field{}, false
	}
	t, isStruct := call.Args[0].Type().(*arrow.StructType)
	literal, isLiteral := call.Args[1].(*expr.Literal)
	if !isStruct || !isLiteral {
		return Field{}, false
	}
	name, ok := literal.Value.(*array.String)
	if !ok {
		return Field{}, false
	}
	wanted := strings.ToLower(name.Value(0))
	at := slices.IndexFunc(t.Fields(), func(f arrow.Field) bool { return strings.ToLower(f.Name) == wanted })
	f, ok := FieldOf(call.Args[0])
	f.Path = append(f.Path, uint32(at))
	return f, ok && at >= 0
}

// MapInputs returns a time with each field that it reads replaced by the result of f.
func MapInputs(time expr.Expr, f func(Field, arrow.DataType) expr.Expr) expr.Expr {
	return expr.Rewrite(time, func(e expr.Expr) expr.Expr {
		if field, ok := FieldOf(e); ok && e.Type().ID() != arrow.STRUCT {
			return f(field, e.Type())
		}
		return e
	})
}

// Inputs returns the fields that a time reads.
func Inputs(time expr.Expr) (fields []Field) {
	expr.Walk(time, func(e expr.Expr) bool {
		field, ok := FieldOf(e)
		if ok && !slices.ContainsFunc(fields, field.Equal) {
			fields = append(fields, field)
		}
		return !ok
	})
	return fields
}
