package expr

import (
	"context"
	"time"

	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/vec"
	"github.com/winnowdb/winnow/proto/warning"
)

// Fold performs constant folding: it replaces calls on literals with their values, and CASE expressions with literal conditions with the chosen branch.
// Volatile calls are not folded. Neither are calls that fail, because the error must only be raised if a row reaches the call.
// The same holds for calls that warn that their value is changed.
func Fold(e Expr, s *funcs.Session) Expr { return FoldAndWarn(e, s, nil) }

// FoldAndWarn is like Fold, but if warn is not nil, it also folds the calls that warn, and passes their warnings on.
func FoldAndWarn(e Expr, s *funcs.Session, warn warning.Func) Expr {
	c := sessionCtx(s)
	return Rewrite(e, func(x Expr) Expr {
		switch x := x.(type) {
		case *Call:
			return foldCall(x, c, warn)
		case *Case:
			return foldCase(x)
		}
		return x
	})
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
	if x.Volatile {
		return x
	}
	for _, a := range x.Args {
		if _, ok := a.(*Literal); !ok {
			return x
		}
	}
	var all warning.List
	c.Warn = all.Add
	a, err := EvalConst(c, x)
	if err != nil {
		return x
	}
	aboutValue := func(w warning.Warning) bool { return w.AffectsResult() || w.Code == warning.TwoDigitYear }
	for _, w := range all.Where(aboutValue) {
		if warn == nil || x.countsRows() {
			a.Release()
			return x
		}
		warn(w)
	}
	return &Literal{Value: a, At: x.At}
}

func foldCase(x *Case) Expr {
	for i, w := range x.Whens {
		switch {
		case IsTrue(w.Cond):
			if i == 0 {
				return w.Then
			}
			return &Case{Whens: x.Whens[:i], Else: w.Then, T: x.T, At: x.At}
		case IsFalse(w.Cond) || IsNull(w.Cond):
			rest := append(append([]When{}, x.Whens[:i]...), x.Whens[i+1:]...)
			if len(rest) == 0 {
				return x.Else
			}
			return foldCase(&Case{Whens: rest, Else: x.Else, T: x.T, At: x.At})
		}
	}
	return x
}
