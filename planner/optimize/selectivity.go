package optimize

import (
	"slices"
	"strconv"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/logical"
)

// Default selectivities for conditions on columns without statistics.
const (
	equalSelectivity = 0.05
	rangeSelectivity = 0.35
	otherSelectivity = 0.25
)

// filter estimates how many of the rows of n meet conds. all is their number before.
func (s *estimator) filter(all estimate, n logical.Node, conds []expr.Expr) estimate {
	share, unseen := s.sampledShare(n, conds)
	seen := slices.DeleteFunc(expr.Conjuncts(conds...), expr.SetOf(unseen).Has)
	all.rows *= corrected(s.selectivity(n, seen...), share)
	if len(unseen) > 0 {
		all.rows = max(all.rows*s.selectivity(n, unseen...), min(all.rows, s.leastGuess(n)))
	}
	all.rows = atLeastOne(all.rows)
	return all
}

// leastGuess returns the number of rows below which guesses do not take n. It keeps a log on the left of a far smaller
// table: that costs little if the log's conditions keep few rows, whereas the opposite mistake loads it into memory.
func (s *estimator) leastGuess(n logical.Node) float64 {
	const margin = 4 // the rows of the smaller table may be wider
	switch n := n.(type) {
	case *logical.Scan:
		switch stats := s.statistics(n); {
		case stats == nil:
		case stats.Dominant:
			return fewRows
		case stats.Smaller != nil:
			return margin * s.of(stats.Smaller).rows
		}
	case *logical.Filter, *logical.Project, *logical.Shared, *logical.Window, *logical.Generate:
		return s.leastGuess(n.Inputs()[0])
	}
	return 0
}

// selectivity estimates the fraction of the rows of n for which all conds are true. Lower and upper bounds on the same column are combined into one
// range.
func (s *estimator) selectivity(n logical.Node, conds ...expr.Expr) float64 {
	share := 1.0
	type interval struct{ from, to float64 } // as shares of the column's range
	var ids []uint32
	bounded := map[uint32]interval{}
	for _, c := range expr.Conjuncts(conds...) {
		id, at, lower, ok := s.position(n, c)
		if !ok {
			share *= s.selectivityOf(n, c)
			continue
		}
		i, seen := bounded[id]
		if !seen {
			i, ids = interval{0, 1}, append(ids, id)
		}
		if lower {
			i.from = max(i.from, at)
		} else {
			i.to = min(i.to, at)
		}
		bounded[id] = i
	}
	for _, id := range ids {
		share *= max(bounded[id].to-bounded[id].from, leastShare)
	}
	return share
}

// leastShare is the minimum selectivity of a range, because values are seldom spread evenly.
const leastShare = 1e-4

// position analyses c, a comparison of a column with a constant by <, <=, > or >=. It returns the column's ID and the relative position of the constant
// between the column's minimum (0) and maximum (1). lower is true if the constant is a lower bound.
func (s *estimator) position(n logical.Node, c expr.Expr) (id uint32, at float64, lower, ok bool) {
	call, _ := c.(*expr.Call)
	if call == nil || !isBound(call) {
		return 0, 0, false, false
	}
	col, isColumn := call.Args[0].(*expr.Column)
	limit, isLiteral := call.Args[1].(*expr.Literal)
	if !isColumn || !isLiteral {
		return 0, 0, false, false
	}
	o := s.origin(n, col)
	v, isNumber := number(limit.Value)
	if !isNumber || o.lo >= o.hi {
		return 0, 0, false, false
	}
	if o.whole && (call.Operator() == "<=" || call.Operator() == ">") {
		v++
	}
	return col.ID, min(max((v-o.lo)/(o.hi-o.lo), 0), 1), call.Operator()[0] == '>', true
}

func isBound(call *expr.Call) bool {
	return slices.Contains([]string{"<", "<=", ">", ">="}, call.Operator())
}

// number returns the single value of the Arrow array a as a float64. It returns false unless the value is a finite number or a date.
func number(a arrow.Array) (float64, bool) {
	if a == nil || a.IsNull(0) {
		return 0, false
	}
	if d, ok := a.(*array.Date32); ok {
		return float64(d.Value(0)), true
	}
	if datatype.IsText(a.DataType()) {
		return 0, false
	}
	v, err := strconv.ParseFloat(datatype.Text(a, 0), 64)
	return v, err == nil && v-v == 0
}

func (s *estimator) selectivityOf(n logical.Node, e expr.Expr) float64 {
	call, ok := e.(*expr.Call)
	if !ok {
		return otherSelectivity
	}
	switch call.Operator() {
	case "=", "<=>":
		return s.oneValue(n, call.Args[0])
	case "<", "<=", ">", ">=":
		return rangeSelectivity
	case "in":
		return s.unlessRare(n, e, min(s.oneValue(n, call.Args[0])*float64(len(call.Args)-1), 0.5))
	case "or":
		share := 0.0
		for _, b := range call.Args {
			share += s.selectivity(n, b)
		}
		return min(share, 1)
	case "not":
		return max(1-s.selectivity(n, call.Args[0]), equalSelectivity)
	case "<>", "!=", "isnotnull":
		return 0.9
	}
	return s.unlessRare(n, e, otherSelectivity)
}

// oneValue estimates the fraction of the rows of n in which e equals a particular value.
func (s *estimator) oneValue(n logical.Node, e expr.Expr) float64 {
	if o := s.origin(n, e); o.measured {
		return 1 / o.values
	}
	return equalSelectivity
}
