package funcs

import (
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file adds a warning to Hive's arithmetic, in which integers wrap around and decimals become NULL on overflow.
// The warning has no count, because an expression is not always computed once for each row.

func warnOverflow(c *Ctx, op string, t arrow.DataType) {
	effect, wider := "wrapped around", "bigint"
	switch {
	case datatype.IsDecimal(t):
		effect, wider = "became NULL", "double"
	case t.ID() == arrow.INT64:
		wider = "decimal(38,0)"
	}
	c.Warn(warning.Overflow.Newf("results of %s did not fit in %s and %s: cast an operand to %s",
		op, datatype.Name(t), effect, wider))
}

// addsNulls reports whether out has a NULL in a row in which no argument is NULL.
func addsNulls(c *Ctx, out arrow.Array, args []Vec) bool {
	if out.NullN() == 0 {
		return false
	}
	valid := strictValidity(c.Mem, out.Len(), args...)
	bitmap, nulls := valid.finish()
	if bitmap != nil {
		bitmap.Release()
	}
	return out.NullN() > nulls
}

// nullOnOverflow adds the warning to k, which returns NULL for a result that does not fit in t.
func nullOnOverflow(op string, t arrow.DataType, k Kernel) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		out, err := k(c, args, n)
		if err == nil && addsNulls(c, out, args) {
			warnOverflow(c, op, t)
		}
		return out, err
	}
}

// wrapping returns the kernel of +, - or * for integers. Only a batch with an overflow is computed twice.
func wrapping[T integer](op string, t arrow.DataType) Kernel {
	exact, wrapped := checked[T](op, t), loopKernel[T](op, t)
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		out, err := exact(c, args, n)
		if err != nil || !addsNulls(c, out, args) {
			return out, err
		}
		out.Release()
		warnOverflow(c, op, t)
		return wrapped(c, args, n)
	}
}

// signChange returns the kernel of negation or abs. The least integer of a type has no positive counterpart.
func signChange[T integer](op string, t arrow.DataType, f func(T) T) Kernel {
	least := T(1) << (8*unsafe.Sizeof(T(0)) - 1)
	k := mapFixed(t, f)
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		for i, v := range operand[T](args[0]) {
			if v == least && args[0].IsValid(i) {
				warnOverflow(c, op, t)
				break
			}
		}
		return k(c, args, n)
	}
}
