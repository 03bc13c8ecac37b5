package expr

import (
	"context"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/warning"
)

// Fold performs constant folding: it replaces calls on literals with their values, and CASE expressions with literal conditions with the chosen branch.
// Volatile calls are not folded. Neither are calls that fail, because the error must only be raised if a row reaches the call.
// The same holds for calls that warn that their value is changed.
func Fold(e Expr, s *funcs.Session) Expr { return FoldAndWarn(e, s, nil) }

// FoldAndWarn is like Fold, but if warn is not nil, it also folds the calls that warn, and passes their warnings on.
func FoldAndWarn(e Expr, s *funcs.Session, warn warning.Func) Expr {
	return new(Folder).Fold(context.Background(), e, s, warn)
}

// Folder folds the expressions of one statement, and bounds the size of all their values.
type Folder struct {
	Bytes int // of the large values so far
}

// Once the values above smallFolded have allFolded bytes together, a Folder computes only small ones.
const (
	smallFolded = 8 << 10
	allFolded   = 16 << 20
)

// Fold is FoldAndWarn that gives up when ctx ends.
func (f *Folder) Fold(ctx context.Context, e Expr, s *funcs.Session, warn warning.Func) Expr {
	return Rewrite(e, func(x Expr) Expr {
		switch x := x.(type) {
		case *Call:
			if isConstant(x) && ctx.Err() == nil {
				return f.call(ctx, x, s, warn)
			}
		case *Case:
			return foldCase(x)
		}
		return x
	})
}

func (f *Folder) call(ctx context.Context, x *Call, s *funcs.Session, warn warning.Func) Expr {
	c := sessionCtx(s)
	c.Context = ctx
	if f.Bytes > allFolded {
		c.Quota = vec.NewQuota(memory.DefaultAllocator, smallFolded, smallFolded)
		c.Mem = c.Quota
	}
	folded := foldCall(x, c, warn)
	if value, ok := folded.(*Literal); ok && value.Bytes() > smallFolded {
		f.Bytes += value.Bytes()
	}
	return folded
}

// Bytes returns the size of the buffers of the value.
func (e *Literal) Bytes() int { return dataBytes(e.Value.Data()) }

func dataBytes(data arrow.ArrayData) (n int) {
	for _, b := range data.Buffers() {
		if b != nil {
			n += b.Len()
		}
	}
	for _, child := range data.Children() {
		n += dataBytes(child)
	}
	return n
}

// isConstant reports whether x has the same value in all rows, and only literals as arguments.
func isConstant(x *Call) bool {
	for _, a := range x.Args {
		if _, ok := a.(*Literal); !ok {
			return false
		}
	}
	return !x.Volatile
}

// mostFolded is the maximum number of bytes that folding a constant may use. Larger constants are left to the tasks, which can use their query's memory.
const mostFolded = 1 << 20

func sessionCtx(s *funcs.Session) *funcs.Ctx {
	quota := vec.NewQuota(memory.DefaultAllocator, mostFolded, mostFolded)
	return &funcs.Ctx{Context: context.Background(), Mem: quota, Quota: quota, Session: s, Warn: warning.Discard}
}

// timeless returns a context for calls whose result does not depend on the session.
func timeless() *funcs.Ctx { return sessionCtx(&funcs.Session{Zone: time.UTC}) }

func foldCall(x *Call, c *funcs.Ctx, warn warning.Func) Expr {
	if !isConstant(x) {
		return x
	}
	var all warning.List
	c.Warn = all.Add
	a, err := EvalConst(c, x)
	if err != nil {
		return x
	}
	aboutValue := func(w warning.Warning) bool {
		return w.AffectsResult() || w.Code == warning.TwoDigitYear || x.countsRows()
	}
	for _, w := range all.Where(aboutValue) {
		if warn == nil || x.countsRows() {
			a.Release()
			return x
		}
		warn(w)
	}
	if datatype.HasMeaning(a.DataType()) { // the kernel may have been bound before the meanings were erased
		defer a.Release()
		return &Literal{Value: datatype.Relabel(a, x.T), At: x.At}
	}
	return &Literal{Value: a, At: x.At}
}

func foldCase(x *Case) Expr {
	out := &Case{Else: x.Else, T: x.T, At: x.At}
	for _, w := range x.Whens {
		if IsTrue(w.Cond) {
			out.Else = w.Then
			break
		}
		if !IsFalse(w.Cond) && !IsNull(w.Cond) {
			out.Whens = append(out.Whens, w)
		}
	}
	switch len(out.Whens) {
	case len(x.Whens):
		return x
	case 0:
		return out.Else
	}
	return out
}
