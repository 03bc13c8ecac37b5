package exec

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// sumsBelow returns a search for (A | B)+ followed by the term last. A and B require that the rows of A add up to less
// than limit. The measures are that sum and the last variable.
func sumsBelow(r *rig, limit int64, last winnowpb.PatternTerm_Kind) *winnowpb.Node {
	type terms = []*winnowpb.PatternTerm
	n := col(0, "bigint")
	sum := &winnowpb.MatchValue{Columns: []int32{0}, Variables: []int32{0}, Call: wcall("sum", "bigint", nil, n)}
	pattern := &winnowpb.RowPattern{
		Inputs:   pbs(n),
		Measures: []*winnowpb.MatchValue{sum, {Columns: []int32{int32(winnowpb.MatchValue_CLASSIFIER)}}},
	}
	either := &winnowpb.PatternTerm{Kind: winnowpb.PatternTerm_ALTERNATION}
	for i, name := range []string{"A", "B"} {
		either.Terms = append(either.Terms, &winnowpb.PatternTerm{Kind: winnowpb.PatternTerm_VARIABLE, Variable: int32(i)})
		pattern.Variables = append(pattern.Variables, &winnowpb.RowPattern_Variable{
			Name: name, Dependent: true,
			Fixed: &winnowpb.RowPattern_Condition{Expr: pb(expr.Bool(true))},
			Whole: &winnowpb.RowPattern_Condition{Expr: pb(call("<", n, expr.BigInt(limit))), Operands: pattern.Measures[:1]},
		})
	}
	repeated := &winnowpb.PatternTerm{Kind: winnowpb.PatternTerm_REPETITION, Terms: terms{either}, Min: 1, Max: -1}
	pattern.Pattern = &winnowpb.PatternTerm{Terms: terms{repeated, {Kind: last}}}
	node := windowNode(r, "total bigint, variable string", nil, sortKeys(n))
	node.GetWindow().Pattern = pattern
	return node
}

// TestRowPatternFreesMemory relies on the rig, which checks the allocator and the budget.
func TestRowPatternFreesMemory(t *testing.T) {
	r := newRig(t, table{"n bigint", []string{"4", "2", "1", "3"}})
	r.want(sumsBelow(r, 7, winnowpb.PatternTerm_END), true, "1|6|B")
}

// expiring is a context that is cancelled after it has been asked a number of times.
type expiring struct {
	context.Context
	cancel func()
	left   int
}

func (c *expiring) Err() error {
	if c.left--; c.left == 0 {
		c.cancel()
	}
	return c.Context.Err()
}

func TestRowPatternCanBeCancelled(t *testing.T) {
	var rows []string
	for n := range 100 {
		rows = append(rows, fmt.Sprint(n))
	}
	r := newRig(t, table{"n bigint", rows})
	o, err := Build(r.open(), sumsBelow(r, 2000, winnowpb.PatternTerm_START)) // it tries all subsets of the rows
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	if _, err := readAll(&expiring{ctx, cancel, 200}, o); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want a cancellation", err)
	}
	if err := o.Close(); err != nil {
		t.Error(err)
	}
	r.mem.AssertSize(t, 0)
}
