package join

import (
	"fmt"
	"math"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// inequality is what a comparison such as abs(a.t - b.t) < 5 implies: a sum of values that each read only one input is
// at most slack. That bounds the terms of the right row by those of the left row.
//
// It is computed in doubles, and always rounded towards more candidates. A row whose value could overflow in the
// comparison, or is NaN, becomes a candidate for all rows, so that its matches, errors and warnings remain.
type inequality struct {
	analyzer
	left, right []term // constants are among the left terms
	slack       float64
	rounding    float64 // the relative error of the terms
	absSign     float64 // abs(x) is at least x and at least -x, so each sign gives an inequality
	hasAbs      bool
}

// term is value times factor. The comparison cannot overflow while value is between least and most.
type term struct {
	value               expr.Expr
	factor, least, most float64
}

// differenceBounds returns the bounds that cond implies if it compares linear functions of both inputs.
func (a analyzer) differenceBounds(cond *expr.Call) (bounds []bound) {
	const far = 1e37
	operator := cond.Operator()
	for _, sign := range map[string][]float64{"<": {1}, "<=": {1}, ">": {-1}, ">=": {-1}, "=": {1, -1}}[operator] {
		x, y := cond.Args[0], cond.Args[1]
		for _, absSign := range []float64{1, -1} {
			q := inequality{analyzer: a, absSign: absSign, slack: 1 / far} // for results that underflow
			isLinear := q.add(term{x, sign, -far, far}) && q.add(term{y, -sign, -far, far})
			if !isLinear || !datatype.Equal(x.Type(), y.Type()) || len(q.left) == 0 || len(q.right) == 0 {
				break
			}
			q.slack *= 1 + q.rounding
			// The right value rises with its first term, so that the two ends of a range are a lower and an upper bound.
			turn := math.Copysign(1, q.right[0].factor)
			left, right := q.sum(q.left, -q.slack, -turn), q.sum(q.right, 0, turn)
			bounds = append(bounds, bound{left: left, right: a.overRight(right), lower: turn < 0})
			if !q.hasAbs {
				break
			}
		}
	}
	return bounds
}

// add splits t into terms of one input each, and adds them. It returns false if that is not possible.
func (q *inequality) add(t term) bool {
	measure := funcs.MeasureOf(t.value.Type())
	q.rounding += measure.Rounding
	switch side := q.side(t.value); {
	case measure.ToDouble == nil:
		return false
	case side != bothSides:
		var m expr.Builder
		if t.value = measured(&m, t.value, measure); side == rightSide {
			q.right = append(q.right, t)
		} else {
			q.left = append(q.left, t)
		}
		return m.Err == nil
	}
	room := min(t.most, -t.least, measure.Limit)
	call, implication := implicationOf(t.value)
	switch i := implication.(type) {
	case funcs.Absolute:
		q.hasAbs = true
		return t.factor > 0 && q.add(term{call.Args[0], t.factor * q.absSign, -room, room})
	case funcs.Linear:
		q.slack += math.Abs(t.factor) * i.Slack
		least, most := operandRange(i, room-i.Slack)
		for at, f := range i.Factors {
			if f != 0 && !q.add(term{call.Args[at], t.factor * f, least / math.Abs(f), most / math.Abs(f)}) {
				return false
			}
		}
		return true
	}
	return false
}

// measured returns e as a double. A string that e cannot convert gives NaN and no warning, because only the whole
// condition knows whether a pair needs that string.
func measured(m *expr.Builder, e expr.Expr, measure funcs.Measure) expr.Expr {
	value := derived("measure", measure.ToDouble, datatype.Double, expr.Unchecked(e))
	if !expr.ChecksCasts(e) {
		return value
	}
	var otherwise expr.Expr = expr.Null(datatype.Double)
	expr.Walk(e, func(part expr.Expr) bool {
		if _, isColumn := part.(*expr.Column); isColumn {
			hasValue := m.Call("isnotnull", part)
			if datatype.IsText(part.Type()) {
				hasValue = m.Call("<>", part, expr.String(""))
			}
			otherwise = m.When(hasValue, expr.Double(math.NaN()), otherwise)
		}
		return true
	})
	return m.Call("coalesce", value, otherwise)
}

// operandRange returns a range for the scaled operands of l within which the magnitude of the result is at most room.
func operandRange(l funcs.Linear, room float64) (least, most float64) {
	var operands, signs float64
	for _, f := range l.Factors {
		if f != 0 {
			operands++
			signs += math.Copysign(1, f)
		}
	}
	// Any range of that width suits a difference. This one has the seconds since 1970 in an INT.
	if isDifference := signs == 0; isDifference {
		return -room / 32, room * 31 / 32
	}
	return -room / operands, room / operands
}

// sum returns an expression for sign times the least value that start plus the terms can have.
func (q *inequality) sum(terms []term, start, sign float64) expr.Expr {
	args := make([]expr.Expr, len(terms))
	for k, t := range terms {
		args[k] = t.value
	}
	kernel := func(c *funcs.Ctx, args []funcs.Vec, n int) (arrow.Array, error) {
		out := array.NewFloat64Builder(c.Mem)
		defer out.Release()
		out.Reserve(n)
		for row := range n {
			sum := start
			for k, t := range terms {
				values, at := args[k].Array.(*array.Float64), args[k].At(row)
				switch v := values.Value(at); {
				case values.IsValid(at) && t.least <= v && v <= t.most:
					sum += v*t.factor - math.Abs(v*t.factor)*q.rounding
				case values.IsValid(at):
					sum += math.Inf(-1)
				default:
					sum = math.NaN() // stands for NULL
				}
			}
			if math.IsNaN(sum) {
				out.UnsafeAppendBoolToBitmap(false)
			} else {
				out.UnsafeAppend(sign * sum)
			}
		}
		return out.NewArray(), nil
	}
	// The address of the terms identifies the kernel.
	return derived(fmt.Sprintf("sum %p", &terms[0]), kernel, datatype.Double, args...)
}
