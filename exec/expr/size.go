package expr

import (
	"slices"

	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/proto/diag"
)

// An expression that uses a part twice doubles with each level of nesting, because planner and messages treat it as a
// tree. This file bounds that growth.

// Size returns the number of parts of e, including those in lambdas. It stops counting above most.
func Size(e Expr, most int) int {
	size := 0
	Walk(e, func(x Expr) bool {
		size++
		if call, ok := x.(*Call); ok {
			for _, l := range call.Lambdas {
				size += Size(l.Body, most-size)
			}
		}
		return size <= most
	})
	return size
}

// maxInlined is the size up to which Inline repeats values.
const maxInlined = 5000

// Inline returns e with each column replaced by its value. It returns false if a value is nil, or if the result would
// be large and repeat a computed value.
func Inline(e Expr, value func(*Column) Expr) (Expr, bool) {
	uses := map[Expr]int{}
	complete, repeats := true, false
	e = Rewrite(e, func(x Expr) Expr {
		column, ok := x.(*Column)
		if !ok {
			return x
		}
		v := value(column)
		if v == nil {
			complete = false
			return x
		}
		uses[v]++
		repeats = repeats || uses[v] > 1 && !isLeaf(v)
		return v
	})
	tooLarge := repeats && Size(e, maxInlined) > maxInlined
	return e, complete && !tooLarge
}

const (
	// maxRepeated is the size up to which Share leaves a part in each of its places, where the optimizer can see it.
	maxRepeated = 256
	// maxGuarded is the largest size of a repeated part that cannot be computed in advance.
	maxGuarded = 100_000
)

// Share returns e with the parts computed once that it refers to several times, as a simple CASE does to its operand,
// if they are large or volatile. newID returns an unused column ID.
//
// checked, which may be nil, holds parts of e whose own parts need not be searched, because other calls see to them.
func Share(e Expr, newID func() uint32, checked map[Expr]bool) (Expr, error) {
	for _, part := range repeatedParts(e, checked) {
		switch {
		case !needsSharing(part):
		case alwaysComputes(e, part) || !CanFail(part):
			return let(part, e, newID)
		case Size(part, maxGuarded) > maxGuarded:
			return nil, diag.At(e.Span(), diag.Limit, "the expression repeats a part of more than %d terms", maxGuarded).
				WithReason(diag.TooLarge).WithHint("compute that part in a subquery")
		}
	}
	return e, nil
}

func needsSharing(e Expr) bool { return Size(e, maxRepeated) > maxRepeated || IsVolatile(e) }

// repeatedParts returns the computed parts to which e refers more than once, each before its own parts.
func repeatedParts(e Expr, checked map[Expr]bool) []Expr {
	var all []Expr
	uses := map[Expr]int{}
	Walk(e, func(x Expr) bool {
		if isLeaf(x) {
			return false
		}
		uses[x]++
		if uses[x] == 1 {
			all = append(all, x)
		}
		return uses[x] == 1 && !checked[x]
	})
	return slices.DeleteFunc(all, func(x Expr) bool { return uses[x] == 1 })
}

// alwaysComputes reports whether e computes part for every row.
func alwaysComputes(e, part Expr) bool {
	children := Children(e)
	if len(children) > 0 && guards(e) {
		children = children[:1]
	}
	return e == part || slices.ContainsFunc(children, func(x Expr) bool { return alwaysComputes(x, part) })
}

// let returns a call that computes part first, and then e with that value in its place.
func let(part, e Expr, newID func() uint32) (Expr, error) {
	body := func(params []*Column) (Expr, error) {
		params[0].ID = newID()
		done := map[Expr]Expr{part: params[0]} // so that other repeated parts remain recognizable
		var replace func(Expr) Expr
		replace = func(x Expr) Expr {
			if done[x] == nil {
				done[x] = MapChildren(x, replace)
			}
			return done[x]
		}
		return Share(replace(e), newID, nil)
	}
	return NewLambdaCall(funcs.Let, []Expr{part}, []LambdaSource{{Params: []string{"value"}, Body: body}}, e.Span())
}
