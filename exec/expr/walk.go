package expr

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/winnowdb/winnow/exec/values/datatype"
)

// Walk traverses e from the top down and calls f for each expression. If f returns false, Walk skips the children of that expression.
func Walk(e Expr, f func(Expr) bool) {
	if !f(e) {
		return
	}
	for _, c := range Children(e) {
		Walk(c, f)
	}
}

// Children returns the direct subexpressions of e. For a Call, these are its arguments. For a Case, they are the condition and value of each branch,
// followed by Else.
func Children(e Expr) []Expr {
	switch e := e.(type) {
	case *Call:
		return e.Args
	case *Case:
		list := make([]Expr, 0, 2*len(e.Whens)+1)
		for _, w := range e.Whens {
			list = append(list, w.Cond, w.Then)
		}
		return append(list, e.Else)
	}
	return nil
}

// Rewrite returns e with f applied to every expression, from the bottom up. f must not change the type. Unchanged parts are shared with e.
// A tentative condition remains tentative.
func Rewrite(e Expr, f func(Expr) Expr) Expr {
	out := f(MapChildren(e, func(x Expr) Expr { return Rewrite(x, f) }))
	if IsTentative(e) {
		return Tentative(out)
	}
	return out
}

// MapChildren returns e with f applied to its children.
func MapChildren(e Expr, f func(Expr) Expr) Expr {
	switch x := e.(type) {
	case *Call:
		if args, changed := mapAll(x.Args, f); changed {
			c := *x
			c.Args = args
			e = &c
		}
	case *Case:
		if parts, changed := mapAll(Children(x), f); changed {
			c := *x
			c.Whens = make([]When, len(x.Whens))
			for i := range c.Whens {
				c.Whens[i] = When{Cond: parts[2*i], Then: parts[2*i+1]}
			}
			c.Else = parts[len(parts)-1]
			e = &c
		}
	}
	return e
}

func mapAll(list []Expr, f func(Expr) Expr) ([]Expr, bool) {
	out := make([]Expr, len(list))
	changed := false
	for i, x := range list {
		out[i] = f(x)
		changed = changed || out[i] != x
	}
	return out, changed
}

// Columns returns the IDs of the columns that e reads, ascending, each once.
func Columns(e Expr) []uint32 {
	var ids []uint32
	Walk(e, func(x Expr) bool {
		if c, ok := x.(*Column); ok {
			ids = append(ids, c.ID)
		}
		return true
	})
	slices.Sort(ids)
	return slices.Compact(ids)
}

// IsVolatile reports whether e can have a different value on each evaluation, because it contains rand(), uuid() or similar functions.
func IsVolatile(e Expr) bool {
	found := false
	Walk(e, func(x Expr) bool {
		if c, ok := x.(*Call); ok && c.Volatile {
			found = true
		}
		return !found
	})
	return found
}

// Equal reports whether a and b are structurally equal, ignoring their spans. Columns are compared by ID. Volatile calls are not treated specially, so
// rand() equals rand(). A tentative condition equals its original.
func Equal(a, b Expr) bool {
	if a, b = unlabelled(a), unlabelled(b); a == b {
		return true
	}
	switch a := a.(type) {
	case *Column:
		b, ok := b.(*Column)
		return ok && a.ID == b.ID
	case *Literal:
		b, ok := b.(*Literal)
		return ok && datatype.Equal(a.Type(), b.Type()) && proto.Equal(ToProto(a), ToProto(b))
	case *Call:
		b, ok := b.(*Call)
		return ok && a.Name == b.Name && datatype.Equal(a.T, b.T) && slices.EqualFunc(a.Args, b.Args, Equal) &&
			slices.EqualFunc(a.Lambdas, b.Lambdas, equalLambdas)
	case *Case:
		b, ok := b.(*Case)
		return ok && datatype.Equal(a.T, b.T) && slices.EqualFunc(Children(a), Children(b), Equal)
	}
	return false
}

// unlabelled returns e without the casts to and from datatype.Extracted, so that j ->> '$.a' equals the call for which
// it stands.
func unlabelled(e Expr) Expr {
	c, ok := e.(*Call)
	if !ok || c.Name != CastName {
		return e
	}
	_, to := c.T.(*datatype.Extracted)
	_, from := c.Args[0].Type().(*datatype.Extracted)
	if (to || from) && datatype.Equal(c.T, c.Args[0].Type()) {
		return unlabelled(c.Args[0])
	}
	return e
}
