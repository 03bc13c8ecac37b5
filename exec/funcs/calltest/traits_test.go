package calltest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/scaletest"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/warning"
)

const claimRows = 8

// The claims about errors, warnings and NULL hold for random arguments.
func TestDeclaredTraits(t *testing.T) {
	x := &caller{t: t, r: rand.New(rand.NewPCG(3, 4)), c: testCtx(t), mem: memory.DefaultAllocator}
	x.c.Mem = x.mem
	x.c.Session.Settings = map[string]string{settings.StrictTimestamps.Key: "false"}
	var pool []funcs.Vec
	for range 400 {
		pool = append(pool, x.value(claimRows))
	}
	for _, text := range []string{"col1", "<", "double", "string", "UTC", "$.a"} {
		pool = append(pool, slices.Repeat([]funcs.Vec{{Array: expr.String(text).Value, Const: true}}, 8)...)
	}
	wanted := scaletest.Count(t, 30)
	check := func(f *funcs.Scalar) {
		made := 0
		// Few arguments fit a function such as getfield, so the search for the first call lasts longer.
		mayTry := func(tries int) bool { return tries < 300*wanted || made == 0 && tries < 10_000*wanted }
		for tries := 0; made < wanted && mayTry(tries); tries++ {
			args := make([]funcs.Vec, 1+x.r.IntN(3))
			for i := range args {
				args[i] = oneOf(x.r, pool...)
			}
			if call := x.bindAndCast(f, args); call != nil {
				x.checkClaims(call, args)
				made++
			}
		}
		if made == 0 {
			t.Errorf("%s takes none of the random arguments", f.Name)
		}
	}
	for f := range allScalars(t) {
		canBeWrong := f.Traits.NeverFails != nil || f.Traits.Trivial != nil || f.Traits.OnlyCompares != nil
		if canBeWrong || f.Traits.Nulls != 0 {
			check(f)
		}
	}
	for _, kind := range argTypes[:len(argTypes)-1] {
		to, err := datatype.Parse(kind.name)
		if err != nil {
			t.Fatal(err)
		}
		check(&funcs.Scalar{Name: expr.CastName, Bind: func(args []funcs.Arg) (funcs.Bound, error) {
			k, err := funcs.CastKernel(args[0].Type, to)
			ofFirst := func(c *funcs.Ctx, args []funcs.Vec, n int) (arrow.Array, error) { return k(c, args[:1], n) }
			return funcs.Bound{Type: to, Kernel: ofFirst}, err
		}})
	}
}

func exprsOf(args []funcs.Vec) (out []expr.Expr) {
	for _, a := range args {
		if a.Const {
			out = append(out, &expr.Literal{Value: a.Array})
		} else {
			out = append(out, &expr.Column{ID: 1, T: a.DataType()})
		}
	}
	return out
}

// bindAndCast returns a call of f, and casts args in place. It returns nil if f does not take them.
func (x *caller) bindAndCast(f *funcs.Scalar, args []funcs.Vec) *expr.Call {
	known := expr.Args(exprsOf(args))
	if f.Params != nil && !f.Guards {
		params, err := f.Params(known, len(known), 1)
		if err != nil {
			return nil
		}
		known = append(known, firstParam(params, true))
	}
	bound, err := f.Bind(known)
	if err != nil {
		return nil
	}
	for i, to := range bound.Casts[:min(len(args), len(bound.Casts))] {
		if to == nil {
			continue
		}
		cast, err := funcs.CastKernel(args[i].DataType(), to)
		if err == nil {
			args[i].Array, err = cast(x.c, []funcs.Vec{{Array: args[i].Array}}, args[i].Len())
		}
		if err != nil {
			return nil
		}
	}
	return &expr.Call{Name: f.Name, Args: exprsOf(args), T: bound.Type, Kernel: bound.Kernel}
}

func (x *caller) checkClaims(call *expr.Call, args []funcs.Vec) {
	traits, c := call.Traits(), *x.c
	silent := traits.Trivial.Holds(call) || traits.OnlyCompares.Holds(call)
	warnings := map[string]bool{}
	c.Warn = func(w warning.Warning) { warnings[fmt.Sprint(w)] = true }
	isNull := func(v funcs.Vec) bool { return vec.IsNull(v.Array, 0) }
	var failure error
	hasValue := false
	for i := range claimRows {
		row := sliceAll(args, i, i+1)
		out, err := call.Kernel(&c, row, 1)
		if err != nil {
			if diag.KindOf(err) != diag.Limit {
				failure = err
			}
			continue
		}
		null := vec.IsNull(out, 0)
		hasValue = hasValue || !null
		switch {
		case traits.Nulls == funcs.NullIfAny && slices.ContainsFunc(row, isNull) && !null,
			traits.Nulls == funcs.NullIfFirst && isNull(row[0]) && !null,
			traits.Nulls == funcs.FalseIfNull && isNull(row[0]) && datatype.Text(out, 0) != "false":
			x.t.Errorf("%s is %s", describeCall(call.Name, row), datatype.Text(out, 0))
		}
	}
	// A comparison may have one warning for all values, which is about their types.
	if (silent && len(warnings) > 1) || (traits.Trivial.Holds(call) && len(warnings) > 0) {
		x.t.Errorf("%s warns: %v", describeCall(call.Name, args), warnings)
	}
	if failure != nil && (silent || (hasValue && traits.NeverFails.Holds(call))) {
		x.t.Errorf("%s fails: %v", describeCall(call.Name, args), failure)
	}
}

func TestMissingGroupsCanFail(t *testing.T) {
	var b expr.Builder
	s := &expr.Column{ID: 1, T: datatype.String}
	for pattern, want := range map[string]bool{"a": true, "(a)": false} {
		extract := b.Call("regexp_extract", s, expr.String(pattern))
		replace := b.Call("regexp_replace", s, expr.String(pattern), expr.String("$1"))
		if b.Err != nil || expr.CanFail(extract) != want || expr.CanFail(replace) != want {
			t.Errorf("with the pattern %s, CanFail must be %v (%v)", pattern, want, b.Err)
		}
	}
}
