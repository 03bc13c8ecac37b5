package expr

import (
	"errors"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
)

// Eval computes e for the rows of b. Column.Index refers to the columns of b. A constant is returned as one value with Const set. The caller
// releases the array.
func Eval(c *funcs.Ctx, e Expr, b arrow.Record) (funcs.Vec, error) {
	var common Common
	defer common.Done()
	return common.Eval(c, e, b)
}

// EvalAll calls EvalArray for each of es. Common subexpressions are computed once if es comes from a single call of AllFromProto.
func EvalAll(c *funcs.Ctx, es []Expr, b arrow.Record) ([]arrow.Array, error) {
	var common Common
	defer common.Done()
	return common.EvalAll(c, es, b)
}

// evalPortions evaluates e for all rows of b, in smaller portions if memory requires it. whole is the input that covers all of b.
func evalPortions(c *funcs.Ctx, e Expr, b arrow.Record, whole *input) (funcs.Vec, error) {
	var parts []funcs.Vec
	defer func() {
		for _, v := range parts {
			v.Release()
		}
	}()
	err := inPortions(c, b, func(some arrow.Record, _ int) error {
		in := whole
		if some != b {
			whole.release() // it takes memory, which is short
			in = wholeBatch(some)
			defer in.release()
		}
		v, err := evalAndWarn(c, e, in)
		if err == nil {
			parts = append(parts, v)
		}
		return err
	})
	if err != nil {
		return funcs.Vec{}, err
	}
	if len(parts) == 1 || parts[0].Const {
		parts[0].Retain()
		return parts[0], nil
	}
	arrays := make([]arrow.Array, len(parts))
	for i, v := range parts {
		arrays[i] = v.Array
	}
	return funcs.Vec{Array: vec.Concat(c.Mem, arrays)}, nil
}

// inPortions calls f with consecutive slices of b and the row offset of each. It passes the whole batch if the results of f fit in memory, and smaller
// slices otherwise.
func inPortions(c *funcs.Ctx, b arrow.Record, f func(some arrow.Record, at int) error) error {
	n := b.NumRows()
	for at, step := int64(0), n; ; {
		to, some := min(at+step, n), b
		if step < n {
			some = b.NewSlice(at, to)
		}
		err := c.Quota.Within(int(to-at), func() error { return f(some, int(at)) })
		if some != b {
			some.Release()
		}
		if to-at > 1 && errors.Is(err, vec.ErrOutgrown) {
			step = (to - at) / 2
			continue
		}
		if at = to; err != nil || at == n {
			return err
		}
	}
}

// EvalArray is Eval, but repeats a constant for each row of b.
func EvalArray(c *funcs.Ctx, e Expr, b arrow.Record) (arrow.Array, error) {
	arrays, err := EvalAll(c, []Expr{e}, b)
	if err != nil {
		return nil, err
	}
	return arrays[0], nil
}

// Expand returns v as an Arrow array of n values, repeating the value if v is constant. The caller must release both the result and v.
func Expand(c *funcs.Ctx, v funcs.Vec, n int) (arrow.Array, error) {
	if !v.Const || n == 1 {
		v.Retain()
		return v.Array, nil
	}
	return vec.Take(c.Mem, v.Array, make([]int32, n)), nil
}

// EvalConst evaluates an expression that reads no columns, such as a folded LIMIT or a VALUES cell. It returns an array of one value, which the caller
// releases.
func EvalConst(c *funcs.Ctx, e Expr) (arrow.Array, error) {
	var v funcs.Vec
	err := c.Quota.Within(1, func() (err error) {
		in := &input{batch: columnList{}, n: 1}
		defer in.release()
		v, err = eval(c, e, in)
		return err
	})
	return v.Array, err
}

// EvalBool returns the rows of b for which e, a boolean, is true: neither false nor NULL. The parts of an AND are evaluated one after the other, each
// only for the rows that the earlier parts accepted.
func EvalBool(c *funcs.Ctx, e Expr, b arrow.Record) ([]int32, error) {
	return EvalBoolInto(c, e, b, nil)
}

// EvalBoolInto is EvalBool with its result in the memory of buffer, if that is large enough.
func EvalBoolInto(c *funcs.Ctx, e Expr, b arrow.Record, buffer []int32) ([]int32, error) {
	var rows []int32
	conds := Conjuncts(e)
	if n := notesOf(e); n != nil && n.connective {
		conds = []Expr{e}
	}
	err := inPortions(c, b, func(some arrow.Record, at int) error {
		in := wholeBatch(some)
		defer in.release()
		t, err := whereAll(c, conds, in, allTrue(in.n))
		if err == nil {
			err = warnOfLosses(c, e, in)
		}
		if err != nil {
			return err
		}
		if some == b {
			rows = t.rowsInto(buffer)
			return nil
		}
		for _, i := range t.rows() {
			rows = append(rows, i+int32(at))
		}
		return nil
	})
	return rows, err
}

func eval(c *funcs.Ctx, e Expr, in *input) (funcs.Vec, error) {
	n := notesOf(e)
	if n == nil {
		return compute(c, e, in)
	}
	if v, ok := in.known(c, e); ok {
		return v, nil
	}
	if n.paths != nil {
		return n.paths.eval(c, e, in)
	}
	v, err := computeDistinct(c, e, n, in)
	if err == nil && n.shared {
		v.Retain()
		in.keep(e, v)
	}
	return v, err
}

// compute evaluates e for every row of the input. Unlike eval, it neither reuses a cached value of e nor deduplicates the rows.
func compute(c *funcs.Ctx, e Expr, in *input) (funcs.Vec, error) {
	switch e := e.(type) {
	case *Column:
		a, err := in.column(c, e)
		return funcs.Vec{Array: a}, err
	case *Literal:
		e.Value.Retain()
		return funcs.Vec{Array: e.Value, Const: true}, nil
	case *Call:
		if e.tentative {
			return evalTentative(c, e, in)
		}
		if field, err := in.selectedField(c, e); field != nil || err != nil {
			return funcs.Vec{Array: field}, err
		}
		return computeCall(c, e, in)
	case *Case:
		return computeCase(c, e, in)
	}
	return funcs.Vec{}, diag.Errorf(diag.Internal, "expression of kind %T", e)
}

func computeCall(c *funcs.Ctx, e *Call, in *input) (funcs.Vec, error) {
	args := make([]funcs.Vec, 0, len(e.Args))
	defer func() {
		for _, a := range args {
			a.Release()
		}
	}()
	constant := !e.Volatile && !e.countsRows()
	for _, x := range e.Args {
		v, err := eval(c, x, in)
		if failsOnRow(err) && e.maySkip(len(args)) {
			v, err = evalUndecided(c, e, args, in)
		}
		if err != nil {
			return funcs.Vec{}, err
		}
		if decides := len(args) == 0 && e.Name == "coalesce" && !v.Const && v.NullN() == 0; decides {
			return v, nil
		}
		args = append(args, v)
		constant = constant && v.Const
	}
	n := in.n
	if constant {
		n = 1
	}
	c.Alive()
	scratch := c.Quota.Scratch()
	a, err := e.Kernel(c, args, n)
	c.Quota.SetScratch(scratch)
	if err != nil {
		return funcs.Vec{}, located(err, e.At)
	}
	if a.Len() != n {
		got := a.Len()
		a.Release()
		return funcs.Vec{}, diag.At(e.At, diag.Internal, "%s returned %d values for %d rows", e.Name, got, n)
	}
	if e.IsWatched() && c.Doubt != nil {
		e.judge(c.Doubt, args, a)
	}
	if e.check != noCheck {
		if err := in.noteLosses(c, e, args, a); err != nil {
			a.Release()
			return funcs.Vec{}, err
		}
	}
	return funcs.Vec{Array: a, Const: constant}, nil
}

// located returns err with the given span attached, if err is a *diag.Error that has no span yet. Otherwise it returns err unchanged.
func located(err error, at diag.Span) error {
	if d, ok := err.(*diag.Error); ok && d.Span == (diag.Span{}) {
		placed := *d
		placed.Span = at
		return &placed
	}
	return err
}
