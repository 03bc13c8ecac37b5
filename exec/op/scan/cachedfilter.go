package scan

import (
	"math"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// cachedFilters drops rows from the cache before their columns are decoded, by conditions that decoders of text do not
// check. Those count the odd values of such rows, so blocks with odd values are left alone.
type cachedFilters struct {
	fields []fieldCondition // the first filters of the scan
	passed int              // rows of the batch that are known to meet them
}

// fieldCondition is a condition on a column, a field of a struct or a key of a map.
type fieldCondition struct {
	colbuf.Condition
	path []int // of children, from the decoded column
}

// findFieldConditions sets s.early.fields. It stops at the first other filter, which must still see its rows.
func (s *scan) findFieldConditions() error {
	for _, f := range s.filters {
		if whole, ok := s.overIntegers(f); ok {
			s.early.fields = append(s.early.fields, fieldCondition{Condition: whole})
			continue
		}
		p, operand, err := comparison(f)
		if operand == nil || p.Op == colbuf.IsNull || f.(*expr.Call).IsIEEE() {
			return err
		}
		if p.Values != nil && (p.Values.NullN() > 0 || !datatype.Equal(p.Values.DataType(), operand.Type())) {
			return nil
		}
		test, ok := colbuf.NewTest(p)
		decoded, path := s.pathOf(operand)
		if !ok || decoded < 0 || len(path) == 0 {
			return nil
		}
		s.early.fields = append(s.early.fields, fieldCondition{colbuf.Condition{Output: decoded, Tests: []colbuf.Test{test}}, path})
	}
	return nil
}

// overIntegers returns f as a condition on an integer column, if f compares the column as a double with a whole number.
// That is the meaning of id = '5'.
func (s *scan) overIntegers(f expr.Expr) (cond colbuf.Condition, ok bool) {
	const leastRounded = 1 << 53   // an integer from here on can become the same double as its neighbour
	p, operand, _ := comparison(f) // the caller gets the same error
	cast, isCall := operand.(*expr.Call)
	constant, isDouble := p.Values.(*array.Float64)
	if !isCall || !isDouble || p.Op >= colbuf.In || constant.IsNull(0) {
		return cond, false
	}
	castsInteger := cast.Name == expr.CastName && cast.T.ID() == arrow.FLOAT64 && datatype.IsInteger(cast.Args[0].Type())
	x := constant.Value(0)
	if !castsInteger || expr.MayComplain(f) || x != math.Trunc(x) || math.Abs(x) >= leastRounded {
		return cond, false
	}
	decoded, path := s.pathOf(cast.Args[0])
	p.Values = expr.BigInt(int64(x)).Value
	test, ok := colbuf.NewTest(p)
	return colbuf.Condition{Output: decoded, Tests: []colbuf.Test{test}}, ok && decoded >= 0 && path == nil
}

// pathOf returns the decoded column that e is a part of, or -1, and the children that lead to that part.
func (s *scan) pathOf(e expr.Expr) (decoded int, path []int) {
	if column, ok := e.(*expr.Column); ok {
		from := s.columns.from[column.Index]
		if from.mapKey >= 0 {
			path = []int{from.mapKey}
		}
		return from.decoded, path
	}
	of, k := expr.StructField(e)
	if of == nil {
		return -1, nil
	}
	decoded, path = s.pathOf(of)
	return decoded, append(path, k)
}

// narrowed returns those of the next rows from the cache that may reach the result. ok is false if a block is damaged.
func (s *scan) narrowed(rows []uint32) (kept []uint32, ok bool) {
	u, early := &s.unfiltered, &s.early
	if len(early.fields) == 0 || u.hasOddities() {
		return rows, true
	}
	u.enumerated = 0
	for i := 0; i < len(early.fields) && len(rows) > 0; i++ {
		f := &early.fields[i]
		if f.path == nil && u.parts[f.Output].reader.Judge(&f.Condition) == colbuf.NoRows {
			return nil, true
		}
		if !u.parts[f.Output].load() {
			return nil, false
		}
		var tested bool
		if rows, tested = u.parts[f.Output].reader.Keep(&f.Condition, rows, f.path...); !tested {
			return rows, true
		}
	}
	early.passed += len(rows)
	return rows, true
}

// remainingFilters returns the filters that a finished batch with so many rows still needs.
func (s *scan) remainingFilters(rows int) []expr.Expr {
	allPassed := s.early.passed == rows
	if s.early.passed = 0; allPassed {
		return s.filters[len(s.early.fields):]
	}
	return s.filters
}
