package meaning

import (
	"cmp"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// builder builds the forms of expressions. After an error its methods return an operand, so that callers need to check
// err only at the end.
type builder struct {
	err          error
	onlyArranges bool // the sort keys do not decide which values the result has
	sharesName   bool // several strings are ordered against each other, so one check must see them all
	inLambda     bool
	choice       *orderChoice // choice is nil if the caller cannot add a check to its function
}

func (b *builder) orElse(x expr.Expr) func(expr.Expr, error) expr.Expr {
	return func(made expr.Expr, err error) expr.Expr {
		if b.err = cmp.Or(b.err, err); err != nil {
			return x
		}
		return made
	}
}

func (b *builder) call(name string, args ...expr.Expr) expr.Expr {
	return b.orElse(args[0])(expr.NewCall(name, args, args[0].Span()))
}

func (b *builder) cast(x expr.Expr, t arrow.DataType) expr.Expr {
	return b.orElse(x)(expr.NewCast(x, t, x.Span()))
}

// labelled returns x as t, which differs from its type only in meanings. Erase removes the cast.
func (b *builder) labelled(x expr.Expr, t arrow.DataType) expr.Expr {
	if SameMeanings(x.Type(), t) {
		return x
	}
	kernel, err := funcs.CastKernel(t, t)
	return b.orElse(x)(&expr.Call{Name: expr.CastName, Args: []expr.Expr{x}, T: t, Kernel: kernel, At: x.Span()}, err)
}

// SameMeanings reports whether two types that are datatype.Equal also have the same meanings.
func SameMeanings(a, b arrow.DataType) bool {
	if datatype.IsNested(a) {
		return a == b || slices.EqualFunc(partTypes(a), partTypes(b), SameMeanings)
	}
	if m, o := asMixed(a), asMixed(b); m != nil && o != nil {
		return *m == *o
	}
	if o, p := asOrdered(a), asOrdered(b); o != nil && p != nil {
		return *o == *p
	}
	return a == b || !(datatype.HasMeaning(a) || datatype.HasMeaning(b))
}

// partTypes returns the types of the elements, the keys and values, or the fields of t.
func partTypes(t arrow.DataType) (parts []arrow.DataType) {
	if m, ok := t.(*arrow.MapType); ok {
		t = m.Elem()
	}
	if nested, ok := t.(arrow.NestedType); ok {
		for _, f := range nested.Fields() {
			parts = append(parts, f.Type)
		}
	}
	return parts
}

// mapParts returns the container x with f applied to its parts, which are numbered as in partTypes.
func (b *builder) mapParts(x expr.Expr, f func(part expr.Expr, i int) expr.Expr) expr.Expr {
	switch x.Type().ID() {
	case arrow.LIST:
		return b.lambda("transform", x, 0, f)
	case arrow.MAP:
		x = b.lambda("transform_values", x, 1, f)
		if b.lambda("transform_keys", x, 0, f) == x {
			return x
		}
		hasKey := func(key expr.Expr, i int) expr.Expr { return b.call("isnotnull", f(key, i)) }
		return b.lambda("transform_keys", b.lambda("map_filter", x, 0, hasKey), 0, f)
	}
	if datatype.IsUnion(x.Type().(*arrow.StructType)) {
		return x
	}
	fields, changed := b.fields(x), false
	for i, field := range fields {
		fields[i].value = f(field.value, i)
		changed = changed || fields[i].value != field.value
	}
	if !changed {
		return x
	}
	return b.structFor(x, fields...)
}

// lambda calls a higher-order function on the array or map x, with f of part i as the body. It returns x if f does.
func (b *builder) lambda(name string, x expr.Expr, i int, f func(part expr.Expr, i int) expr.Expr) expr.Expr {
	changed := false
	source := expr.LambdaSource{Params: []string{"x", "y"}[:len(partTypes(x.Type()))]}
	source.Body = func(params []*expr.Column) (expr.Expr, error) {
		params[i].ID = 1 // the body reads no other column
		outer := b.inLambda
		b.inLambda = true
		body := f(params[i], i)
		b.inLambda = outer
		changed = body != params[i]
		return body, nil
	}
	call := b.orElse(x)(expr.NewLambdaCall(name, []expr.Expr{x}, []expr.LambdaSource{source}, x.Span()))
	if !changed {
		return x
	}
	return call
}

type field struct {
	name  string
	value expr.Expr
}

func (b *builder) fields(x expr.Expr) (all []field) {
	for _, f := range x.Type().(*arrow.StructType).Fields() {
		all = append(all, field{f.Name, b.call("getfield", x, expr.String(f.Name))})
	}
	return all
}

// structFor returns a struct of the fields, which is NULL where x is.
func (b *builder) structFor(x expr.Expr, fields ...field) expr.Expr {
	var args []expr.Expr
	for _, f := range fields {
		args = append(args, expr.String(f.name), f.value)
	}
	return b.call("if", b.call("isnotnull", x), b.call("named_struct", args...), expr.Null(datatype.Void))
}

// mapMixed returns x with f applied to each mixed string in it.
func (b *builder) mapMixed(x expr.Expr, f func(expr.Expr, *datatype.Mixed) expr.Expr) expr.Expr {
	if !HasMixed(x) {
		return x
	}
	return b.mapMeanings(x, func(x expr.Expr) expr.Expr {
		if m := asMixed(x.Type()); m != nil {
			return f(x, m)
		}
		return x
	})
}

// mapMeanings returns x with f applied to each string with a meaning in it.
func (b *builder) mapMeanings(x expr.Expr, f func(expr.Expr) expr.Expr) expr.Expr {
	switch {
	case !Has(x):
		return x
	case !isNested(x):
		return f(x)
	}
	defer func(outer bool) { b.onlyArranges = outer }(b.onlyArranges)
	return b.mapParts(x, func(part expr.Expr, i int) expr.Expr {
		b.onlyArranges = b.onlyArranges || i > 0 // a later field only breaks ties
		return b.mapMeanings(part, f)
	})
}

func asMixed(t arrow.DataType) *datatype.Mixed {
	m, _ := t.(*datatype.Mixed)
	return m
}

// HasMixed reports whether x is or contains a mixed string.
func HasMixed(x expr.Expr) bool { return hasMixed(x.Type()) }

func hasMixed(t arrow.DataType) bool {
	return datatype.Contains(t, func(t arrow.DataType) bool { return asMixed(t) != nil })
}

// Has reports whether x is or contains a string with a meaning.
func Has(x expr.Expr) bool { return datatype.HasMeaning(x.Type()) }
