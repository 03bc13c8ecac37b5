package expr

import (
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"google.golang.org/protobuf/proto"

	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// LambdaSource is a lambda that is not bound yet, because its parameters get their types from the function.
type LambdaSource struct {
	Params []string
	// Body binds the body. params are columns for the parameters, with the wanted types. Body sets their IDs.
	Body func(params []*Column) (Expr, error)
	At   diag.Span
}

// NewLambdaCall is like NewCall for a higher-order function, whose last arguments are lambdas. Columns that a lambda body reads, and subexpressions that
// depend only on such columns, are captured as additional arguments of the call.
func NewLambdaCall(name string, args []Expr, lambdas []LambdaSource, at diag.Span) (Expr, error) {
	f := funcs.FindScalar(name)
	if f == nil || f.Params == nil {
		return nil, diag.At(lambdas[0].At, diag.Type, "%s does not accept a lambda (->)", name).
			WithHint("these functions do: %s", strings.Join(lambdaFunctions(), ", "))
	}
	known := Args(args)
	var bound []Lambda
	var captures []Expr
	volatile := f.Volatile
	for _, src := range lambdas {
		l, err := bindLambda(f, known, src)
		if err != nil {
			return nil, err
		}
		if f.Guards {
			l.Body = Unchecked(l.Body)
		}
		l.Body = capture(l.Body, l.params, !f.Guards, &captures)
		volatile = volatile || IsVolatile(l.Body)
		bound = append(bound, l.Lambda)
		known = append(known, lambdaArg(l.Lambda))
	}
	b, err := f.Bind(known)
	if err != nil {
		return nil, located(err, at)
	}
	cast, err := CastArgs(args, b.Casts, at)
	if err != nil {
		return nil, err
	}
	return &Call{Name: f.Name, Args: append(slices.Clip(cast), captures...), T: b.Type, Kernel: b.Kernel, Volatile: volatile,
		At: at, Lambdas: bound, Captured: len(captures)}, nil
}

// MapOpened returns call with f applied to its arguments and to the bodies of its lambdas. f sees the captured values
// in their places, and the parameters as columns with IDs from newID.
func MapOpened(call *Call, newID func() uint32, f func(Expr) (Expr, error)) (Expr, error) {
	args := make([]Expr, len(call.Args)-call.Captured)
	for i := range args {
		var err error
		if args[i], err = f(call.Args[i]); err != nil {
			return nil, err
		}
	}
	sources := make([]LambdaSource, len(call.Lambdas))
	for i, l := range call.Lambdas {
		for _, p := range l.Params {
			sources[i].Params = append(sources[i].Params, p.Name)
		}
		sources[i].Body = func(params []*Column) (Expr, error) {
			var values []Expr
			for k, p := range params {
				p.ID, p.T = newID(), l.Params[k].T
				values = append(values, p)
			}
			values = append(values, call.Args[len(args):]...)
			return f(l.over(values))
		}
	}
	return NewLambdaCall(call.Name, args, sources, call.At)
}

// over returns the body with values in the places of the parameters and the captured values.
func (l Lambda) over(values []Expr) Expr {
	return Rewrite(l.Body, func(e Expr) Expr {
		if c, ok := e.(*Column); ok {
			return values[c.Index]
		}
		return e
	})
}

func lambdaFunctions() []string {
	var names []string
	for d := range funcs.Docs() {
		if f := funcs.FindScalar(d.Name); d.Kind == "scalar" && f != nil && f.Params != nil {
			names = append(names, d.Name)
		}
	}
	return names
}

// openLambda is a lambda whose body still refers to its parameters by ID.
type openLambda struct {
	Lambda
	params []*Column
}

func bindLambda(f *funcs.Scalar, args []funcs.Arg, src LambdaSource) (openLambda, error) {
	types, err := f.Params(args, len(args), len(src.Params))
	if err != nil {
		return openLambda{}, located(err, src.At)
	}
	for range maxWidenings {
		l, err := openWith(types, f.Name, src)
		if err != nil {
			return l, err
		}
		body := funcs.Arg{Type: l.Body.Type(), Lambda: &funcs.Lambda{}}
		wider, err := f.Params(append(slices.Clip(args), body), len(args), len(src.Params))
		if err != nil {
			return l, located(err, src.At)
		}
		if slices.EqualFunc(types, wider, datatype.Equal) {
			return l, nil
		}
		types = wider
	}
	return openLambda{}, diag.At(src.At, diag.Type, "the lambda of %s returns a wider type in each step", f.Name).
		WithHint("cast its result to the type of the initial value, or start with a double")
}

// maxWidenings is how often a lambda is bound until the types of its parameters can hold its results.
const maxWidenings = 8

func openWith(types []arrow.DataType, name string, src LambdaSource) (openLambda, error) {
	if len(types) != len(src.Params) {
		return openLambda{}, diag.At(src.At, diag.Type, "the lambda of %s has %d parameters, but must have %d", name, len(src.Params), len(types))
	}
	var l openLambda
	for i, t := range types {
		l.params = append(l.params, &Column{Index: i, Name: src.Params[i], T: t, At: src.At})
		l.Params = append(l.Params, Param{Name: src.Params[i], T: t})
	}
	var err error
	l.Body, err = src.Body(l.params)
	return l, err
}

// capture rewrites a lambda body so that it refers to its parameters by index, and moves the outer columns that it reads to captures. If ahead is set,
// it also moves subexpressions that do not depend on the parameters.
func capture(body Expr, params []*Column, ahead bool, captures *[]Expr) Expr {
	isParam := func(e Expr) bool {
		c, ok := e.(*Column)
		return ok && slices.ContainsFunc(params, func(p *Column) bool { return p.ID == c.ID })
	}
	outer := func(e Expr) bool {
		free, columns := true, false
		Walk(e, func(x Expr) bool {
			free = free && !isParam(x)
			_, column := x.(*Column)
			columns = columns || column
			return free
		})
		return free && columns && !IsVolatile(e)
	}
	var close func(e Expr, always bool) Expr
	close = func(e Expr, always bool) Expr {
		switch x := e.(type) {
		case *Column:
			if isParam(x) {
				c := *x
				c.ID = 0
				c.Index = slices.IndexFunc(params, func(p *Column) bool { return p.ID == x.ID })
				return &c
			}
			return captured(x, len(params), captures)
		case *Call:
			// A branch that may not be reached is computed in place, because its errors concern only the rows that reach it.
			if always && outer(x) {
				return captured(x, len(params), captures)
			}
			c := *x
			c.Args = make([]Expr, len(x.Args))
			for i, a := range x.Args {
				guarded := i > 0 && x.stopsEarly() && CanFail(a)
				c.Args[i] = close(a, always && !guarded)
			}
			return &c
		case *Case:
			c := *x
			c.Whens = make([]When, len(x.Whens))
			for i, w := range x.Whens {
				c.Whens[i] = When{Cond: close(w.Cond, always && i == 0), Then: close(w.Then, false)}
			}
			c.Else = close(x.Else, false)
			return &c
		}
		return e
	}
	return close(body, ahead)
}

// captured adds e to captures unless it is already there, and returns the column through which the lambda body reads it. params is the number of
// parameters of the lambda.
func captured(e Expr, params int, captures *[]Expr) Expr {
	at := slices.IndexFunc(*captures, func(x Expr) bool { return Equal(x, e) })
	if at < 0 {
		at = len(*captures)
		*captures = append(*captures, e)
	}
	return &Column{Index: params + at, Name: Print(e), T: e.Type(), At: e.Span()}
}

// lambdaArg describes a lambda to the Bind method of a function.
func lambdaArg(l Lambda) funcs.Arg {
	types := make([]arrow.DataType, len(l.Params))
	for i, p := range l.Params {
		types[i] = p.T
	}
	return funcs.Arg{Type: l.Body.Type(), Lambda: &funcs.Lambda{Params: types, Body: bodyKernel(l.Body)}}
}

// bodyKernel returns a kernel that evaluates body, using the kernel's arguments as the columns.
func bodyKernel(body Expr) funcs.Kernel {
	return func(c *funcs.Ctx, args []funcs.Vec, n int) (arrow.Array, error) {
		cols := make(columnList, len(args))
		for i, a := range args {
			var err error
			if cols[i], err = Expand(c, a, n); err != nil {
				return nil, err
			}
			defer cols[i].Release()
		}
		in := &input{batch: cols, n: n}
		defer in.release()
		v, err := evalAndWarn(c, body, in)
		if err != nil {
			return nil, err
		}
		defer v.Release()
		return Expand(c, v, n)
	}
}

func equalLambdas(a, b Lambda) bool {
	// The columns of a closed body are identified by Index, which Equal ignores.
	return len(a.Params) == len(b.Params) && proto.Equal(ToProto(a.Body), ToProto(b.Body))
}

// writeLambda appends l to b as SQL. captures are the values that the enclosing call captured.
func writeLambda(b *strings.Builder, l Lambda, captures []Expr) {
	names := make([]string, len(l.Params))
	for i, p := range l.Params {
		names[i] = p.Name
	}
	if len(names) == 1 {
		b.WriteString(names[0] + " -> ")
	} else {
		b.WriteString("(" + strings.Join(names, ", ") + ") -> ")
	}
	write(b, Rewrite(l.Body, func(e Expr) Expr {
		if c, ok := e.(*Column); ok && c.Index >= len(names) && c.Index-len(names) < len(captures) {
			return captures[c.Index-len(names)]
		}
		return e
	}), false)
}

func lambdasToProto(e *Call, out *winnowpb.Call, levels int) {
	out.Captured = uint32(e.Captured)
	for _, l := range e.Lambdas {
		p := &winnowpb.Lambda{Body: toProto(l.Body, levels)}
		for _, x := range l.Params {
			p.Params = append(p.Params, &winnowpb.Field{Name: x.Name, Type: datatype.Name(x.T)})
		}
		out.Lambdas = append(out.Lambdas, p)
	}
}

// lambdasFromProto parses the lambdas of call and returns their description for the Bind method of the function.
func (parse TypeParser) lambdasFromProto(call *Call, p *winnowpb.Call, depth int) ([]funcs.Arg, error) {
	call.Captured = int(p.GetCaptured())
	if call.Captured > len(call.Args) {
		return nil, diag.Errorf(diag.Protocol, "invalid plan: %s captures %d arguments, but has only %d", call.Name, call.Captured, len(call.Args))
	}
	known := Args(call.Args[:len(call.Args)-call.Captured])
	for _, l := range p.GetLambdas() {
		var lambda Lambda
		for _, x := range l.GetParams() {
			t, err := datatype.Parse(x.GetType())
			if err != nil {
				return nil, diag.Errorf(diag.Protocol, "parameter of type %q: %w", x.GetType(), err)
			}
			lambda.Params = append(lambda.Params, Param{Name: x.GetName(), T: t})
		}
		var err error
		if lambda.Body, err = parse.fromProto(l.GetBody(), depth+1); err != nil {
			return nil, err
		}
		lambda.Body = prepared(lambda.Body)
		call.Volatile = call.Volatile || IsVolatile(lambda.Body)
		call.Lambdas = append(call.Lambdas, lambda)
		known = append(known, lambdaArg(lambda))
	}
	return known, nil
}
