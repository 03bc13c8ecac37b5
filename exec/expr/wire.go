package expr

import (
	"encoding/binary"
	"math"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// maxNesting is the maximum nesting depth of an expression in a message.
const maxNesting = 2000

// ToProto returns the form of e that is sent to workers. Columns are represented by Index, without IDs and spans.
func ToProto(e Expr) *winnowpb.Expr { return toProto(e, math.MaxInt) }

// ToPlan is ToProto for a plan. It stops at the level that FromProto refuses: a much deeper message could not even be
// decoded, and the user would not learn why.
func ToPlan(e Expr) *winnowpb.Expr { return toProto(e, maxNesting) }

func toProto(e Expr, levels int) *winnowpb.Expr {
	out := &winnowpb.Expr{Type: datatype.Name(e.Type())}
	if levels < 0 {
		return out
	}
	switch e := e.(type) {
	case *Column:
		out.Kind = &winnowpb.Expr_Column{Column: uint32(e.Index)}
		out.Name = e.Name
	case *Literal:
		out.Kind = &winnowpb.Expr_Literal{Literal: literalToProto(e.Value)}
	case *Call:
		call := &winnowpb.Call{Name: e.Name, Args: make([]*winnowpb.Expr, len(e.Args)), Tentative: e.tentative, Check: e.check}
		for i, a := range e.Args {
			call.Args[i] = toProto(a, levels-1)
		}
		lambdasToProto(e, call, levels-1)
		out.Kind = &winnowpb.Expr_Call{Call: call}
		out.Name = e.watch.subject
	case *Case:
		c := &winnowpb.Case{Whens: make([]*winnowpb.When, len(e.Whens)), Else: toProto(e.Else, levels-1)}
		for i, w := range e.Whens {
			c.Whens[i] = &winnowpb.When{Cond: toProto(w.Cond, levels-1), Then: toProto(w.Then, levels-1)}
		}
		out.Kind = &winnowpb.Expr_Case{Case: c}
	}
	return out
}

// FromProto decodes an expression from a message and rebinds its kernels from the argument types. It returns a *diag.Error with code Protocol if the
// message is not a possible output of ToProto in this version of winnow.
func FromProto(p *winnowpb.Expr) (Expr, error) {
	e, err := TypeParser(datatype.Parse).fromProto(p, 0)
	if err != nil {
		return nil, err
	}
	return prepared(e), nil
}

// AllFromProto is like FromProto for a list of expressions. The results share their common subexpressions.
func AllFromProto(list []*winnowpb.Expr) ([]Expr, error) {
	return TypeParser(datatype.Parse).AllFromProto(list)
}

// TypeParser is datatype.Parse, or a function that keeps its results.
type TypeParser func(name string) (arrow.DataType, error)

// AllFromProto is like the function of that name, with types from parse.
func (parse TypeParser) AllFromProto(list []*winnowpb.Expr) ([]Expr, error) {
	es, err := parse.allFromProto(list, 0)
	if err == nil {
		Prepare(es)
	}
	return es, err
}

func (parse TypeParser) allFromProto(list []*winnowpb.Expr, depth int) ([]Expr, error) {
	out := make([]Expr, len(list))
	for i, p := range list {
		var err error
		if out[i], err = parse.fromProto(p, depth); err != nil {
			return nil, err
		}
	}
	return out, nil
}

func (parse TypeParser) fromProto(p *winnowpb.Expr, depth int) (Expr, error) {
	if depth > maxNesting {
		return nil, diag.Errorf(diag.Limit, "the expression is nested more than %d levels deep", maxNesting)
	}
	t, err := parse(p.GetType())
	if err != nil {
		return nil, diag.Errorf(diag.Protocol, "expression of type %q: %w", p.GetType(), err)
	}
	switch k := p.GetKind().(type) {
	case *winnowpb.Expr_Column:
		return &Column{Index: int(k.Column), Name: p.GetName(), T: t}, nil
	case *winnowpb.Expr_Literal:
		v, err := literalFromProto(k.Literal, t)
		if err != nil {
			return nil, err
		}
		return &Literal{Value: v}, nil
	case *winnowpb.Expr_Call:
		e, err := parse.callFromProto(k.Call, t, depth)
		if err == nil {
			e.(*Call).watchAs(p.GetName())
		}
		return e, err
	case *winnowpb.Expr_Case:
		return parse.caseFromProto(k.Case, t, depth)
	}
	return nil, diag.Errorf(diag.Protocol, "invalid plan: an expression has no kind")
}

func (parse TypeParser) callFromProto(p *winnowpb.Call, t arrow.DataType, depth int) (Expr, error) {
	args, err := parse.allFromProto(p.GetArgs(), depth+1)
	if err != nil {
		return nil, err
	}
	call := &Call{Name: p.GetName(), Args: args, T: t, tentative: p.GetTentative() && t.ID() == arrow.BOOL}
	if call.Name == CastName {
		if len(args) != 1 {
			return nil, diag.Errorf(diag.Protocol, "invalid plan: a cast has %d arguments instead of one", len(args))
		}
		call.Kernel, err = funcs.CastKernel(args[0].Type(), t)
		call.mark(p.GetCheck())
		return call, err
	}
	f := funcs.FindScalar(call.Name)
	if f == nil {
		return nil, diag.Errorf(diag.Protocol, "no function %q: this worker may be running a different version of winnow", call.Name)
	}
	known, err := parse.lambdasFromProto(call, p, depth)
	if err != nil {
		return nil, err
	}
	bound, err := f.Bind(known)
	if err != nil {
		return nil, err
	}
	for i, want := range bound.Casts {
		if want != nil && i < len(args)-call.Captured && !datatype.Equal(want, args[i].Type()) {
			return nil, diag.Errorf(diag.Protocol, "argument %d of %s is %s and should be %s", i+1, call.Name, datatype.Name(args[i].Type()), datatype.Name(want))
		}
	}
	if !datatype.Equal(bound.Type, t) {
		return nil, diag.Errorf(diag.Protocol, "invalid plan: %s returns %s, but the plan expects %s", call.Name, datatype.Name(bound.Type), datatype.Name(t))
	}
	call.Kernel, call.json, call.Volatile = bound.Kernel, bound.JSON, f.Volatile || call.Volatile
	call.mark(p.GetCheck())
	return call, nil
}

func (parse TypeParser) caseFromProto(p *winnowpb.Case, t arrow.DataType, depth int) (Expr, error) {
	els, err := parse.fromProto(p.GetElse(), depth+1)
	if err != nil {
		return nil, err
	}
	out := &Case{Else: els, T: t, Whens: make([]When, len(p.GetWhens()))}
	values := []Expr{els}
	for i, w := range p.GetWhens() {
		if out.Whens[i].Cond, err = parse.fromProto(w.GetCond(), depth+1); err != nil {
			return nil, err
		}
		if out.Whens[i].Then, err = parse.fromProto(w.GetThen(), depth+1); err != nil {
			return nil, err
		}
		if c := out.Whens[i].Cond.Type(); c.ID() != arrow.BOOL {
			return nil, diag.Errorf(diag.Protocol, "invalid plan: a condition has type %s instead of boolean", datatype.Name(c))
		}
		values = append(values, out.Whens[i].Then)
	}
	for _, v := range values {
		if !datatype.Equal(v.Type(), t) {
			return nil, diag.Errorf(diag.Protocol, "invalid plan: a branch has type %s, but its CASE has type %s", datatype.Name(v.Type()), datatype.Name(t))
		}
	}
	return out, nil
}

func literalToProto(a arrow.Array) *winnowpb.Literal {
	if a.DataType().ID() == arrow.NULL || a.IsNull(0) {
		return &winnowpb.Literal{Value: &winnowpb.Literal_Null{Null: true}}
	}
	integer := func(v int64) *winnowpb.Literal {
		return &winnowpb.Literal{Value: &winnowpb.Literal_Integer{Integer: v}}
	}
	raw := func(b []byte) *winnowpb.Literal { return &winnowpb.Literal{Value: &winnowpb.Literal_Bytes{Bytes: b}} }
	switch a := a.(type) {
	case *array.Boolean:
		return &winnowpb.Literal{Value: &winnowpb.Literal_Boolean{Boolean: a.Value(0)}}
	case *array.Int8:
		return integer(int64(a.Value(0)))
	case *array.Int16:
		return integer(int64(a.Value(0)))
	case *array.Int32:
		return integer(int64(a.Value(0)))
	case *array.Int64:
		return integer(a.Value(0))
	case *array.Date32:
		return integer(int64(a.Value(0)))
	case *array.MonthInterval:
		return integer(int64(a.Value(0)))
	case *array.Float32:
		return &winnowpb.Literal{Value: &winnowpb.Literal_Floating{Floating: float64(a.Value(0))}}
	case *array.Float64:
		return &winnowpb.Literal{Value: &winnowpb.Literal_Floating{Floating: a.Value(0)}}
	case *array.String:
		return raw([]byte(a.Value(0)))
	case *array.Binary:
		return raw(a.Value(0))
	case *array.Decimal128:
		v := a.Value(0)
		b := binary.BigEndian.AppendUint64(make([]byte, 0, 16), uint64(v.HighBits()))
		return raw(binary.BigEndian.AppendUint64(b, v.LowBits()))
	}
	return &winnowpb.Literal{Value: &winnowpb.Literal_Ipc{Ipc: nestedToIPC(a)}}
}

func literalFromProto(p *winnowpb.Literal, t arrow.DataType) (arrow.Array, error) {
	var v any
	fits := false
	switch k := p.GetValue().(type) {
	case *winnowpb.Literal_Null:
		fits = true
	case *winnowpb.Literal_Boolean:
		v, fits = k.Boolean, true
	case *winnowpb.Literal_Integer:
		v, fits = integerAs(k.Integer, t)
	case *winnowpb.Literal_Floating:
		v, fits = k.Floating, true
		if t.ID() == arrow.FLOAT32 {
			v = float32(k.Floating)
		}
	case *winnowpb.Literal_Bytes:
		v, fits = bytesAs(k.Bytes, t)
	case *winnowpb.Literal_Ipc:
		return nestedFromIPC(k.Ipc, t)
	}
	if fits {
		if l, err := NewLiteral(v, t, diag.Span{}); err == nil {
			return l.Value, nil
		}
	}
	return nil, diag.Errorf(diag.Protocol, "invalid plan: a literal of type %s holds a value of another type", datatype.Name(t))
}

// integerAs converts v to the Go type that stores values of t. It returns false if v does not fit, or if t is not stored as an integer.
func integerAs(v int64, t arrow.DataType) (any, bool) {
	switch t.ID() {
	case arrow.INT8:
		return int8(v), int64(int8(v)) == v
	case arrow.INT16:
		return int16(v), int64(int16(v)) == v
	case arrow.INT32:
		return int32(v), int64(int32(v)) == v
	case arrow.DATE32:
		return arrow.Date32(v), int64(int32(v)) == v
	case arrow.INTERVAL_MONTHS:
		return arrow.MonthInterval(v), int64(int32(v)) == v
	}
	return v, t.ID() == arrow.INT64
}

func bytesAs(b []byte, t arrow.DataType) (any, bool) {
	switch t.ID() {
	case arrow.STRING:
		return string(b), true
	case arrow.DECIMAL128:
		if len(b) != 16 {
			return nil, false
		}
		return decimal128.New(int64(binary.BigEndian.Uint64(b)), binary.BigEndian.Uint64(b[8:])), true
	}
	return b, t.ID() == arrow.BINARY
}
