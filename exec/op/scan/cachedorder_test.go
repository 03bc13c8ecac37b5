package scan

import (
	"slices"
	"testing"

	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// pieces is a colbuf.Sink and Source in memory.
type pieces []byte

func (p *pieces) Block(b []byte)                         { *p = append(*p, b...) }
func (p *pieces) Offset() int64                          { return int64(len(*p)) }
func (p *pieces) Between(from, to int64) ([]byte, error) { return (*p)[from:to], nil }
func (p *pieces) ReadInto(buf []byte, from int64) ([]byte, error) {
	return buf[:copy(buf, (*p)[from:])], nil
}
func (p *pieces) Last(n int) ([]byte, int64, error) { return (*p)[len(*p)-n:], int64(len(*p) - n), nil }

// twoBlocks returns the rows (0, 0), (1e12, 1), … (99e12, 99) in the cache.
func twoBlocks(t *testing.T, oddities []colbuf.Oddity) *unfiltered {
	u := &unfiltered{parts: make([]columnPart, 2)}
	for i, step := range []int64{1e12, 1} {
		c := colbuf.NewColumn(datatype.BigInt, memory.DefaultAllocator)
		for row := range int64(100) {
			c.AppendInt(row * step)
		}
		var w colbuf.Writer
		var stored pieces
		w.Begin(new(colbuf.Encoder), &stored)
		w.Add(c, 0, c.N, oddities)
		w.End()
		if err := u.parts[i].reader.Open(&stored, c, 100); err != nil {
			t.Fatal(err)
		}
	}
	return u
}

func TestOrderOfCachedConditions(t *testing.T) {
	for name, c := range map[string]struct {
		below    int64    // the bound on the second column
		passing  passRate // of the second column
		oddities []colbuf.Oddity
		want     []int // the tested columns; nil: the rows are skipped
	}{
		"the narrow column is cheaper": {below: 50, want: []int{1, 0}},
		"it has rejected little":       {below: 50, passing: passRate{100, 99}, want: []int{0, 1}},
		"all its rows match":           {below: 100, want: []int{0}},
		"none matches":                 {below: 0},
		"odd values are counted":       {below: 0, oddities: []colbuf.Oddity{{}}, want: []int{0, 1}},
	} {
		u := twoBlocks(t, c.oddities)
		u.parts[1].passing = c.passing
		conditions := colbuf.NewConditions([]int{0, 1}, []colbuf.Predicate{
			{Column: 0, Op: colbuf.Greater, Values: expr.BigInt(5).Value},
			{Column: 1, Op: colbuf.Less, Values: expr.BigInt(c.below).Value},
		})
		mayMatch := u.orderForBlocks(conditions)
		isInOrder := slices.EqualFunc(u.order, c.want, func(cond *colbuf.Condition, i int) bool { return cond.Output == i })
		if mayMatch != (c.want != nil) || (mayMatch && !isInOrder) {
			t.Errorf("%s: rows may match: %t, conditions are in order: %t", name, mayMatch, isInOrder)
		}
	}
}

func TestIdleJoinFilterStillSkipsBlocks(t *testing.T) {
	keys := colbuf.NewKeySet(nil, expr.BigInt(100).Value)
	conditions := colbuf.NewConditions([]int{0, 1}, []colbuf.Predicate{{Column: 1, Op: colbuf.InKeySet, Keys: keys}})
	conditions[0].Tests[0].Idle = true
	if twoBlocks(t, nil).orderForBlocks(conditions) {
		t.Error("a block without the key is read")
	}
}
