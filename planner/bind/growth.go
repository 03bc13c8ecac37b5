package bind

import (
	"context"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/decorrelate"
	"github.com/winnowdb/winnow/planner/effort"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
)

// A short statement can multiply these with each level of nesting.
const (
	maxItems     = 50_000  // columns of a select list
	maxTypeParts = 100_000 // fields of a computed value, at all levels
	maxRebound   = 4000    // times that the lambdas within one lambda are bound again, with wider types
)

// growth is what the binder needs to bound its time and memory.
type growth struct {
	stop         context.Context
	memory       *budget.Budget
	meter        *effort.Meter
	metered      int // the columns and constants that meter has counted, in terms
	folder       expr.Folder
	checked      map[expr.Expr]bool   // see expr.Share
	lambdas      map[*ast.Lambda]bool // those that have been bound
	inLambdas    int                  // the depth of the lambda that is being bound
	rebound      int
	exprDepth    int
	deepest      int // the highest exprDepth so far
	uncorrelated decorrelate.Closed
}

func newGrowth(ctx context.Context) growth {
	if ctx == nil {
		ctx = context.Background()
	}
	memory := budget.FromContext(ctx).Part(0)
	return growth{stop: ctx, memory: memory, meter: effort.New(ctx, memory),
		checked: map[expr.Expr]bool{}, lambdas: map[*ast.Lambda]bool{}, uncorrelated: decorrelate.Closed{}}
}

// grow counts the given terms, and the columns and constants that were created since the last call.
func (b *binder) grow(terms int) error {
	before := b.metered
	const perColumn = 2 // it is in its node and in a scope
	b.metered = perColumn*int(b.last) + b.folder.Bytes/effort.TermBytes
	return b.meter.Add(terms + b.metered - before)
}

// descend counts the stack that binding an operand takes. The caller calls ascend in any case.
func (b *binder) descend() error {
	const levelBytes = 6000 // a stack exists three times over while it doubles
	b.exprDepth++
	if b.exprDepth <= b.deepest {
		return nil
	}
	b.deepest = b.exprDepth
	return b.grow(levelBytes / effort.TermBytes)
}

func (b *binder) ascend() { b.exprDepth-- }

// growItems counts the columns that a select list has got since it had the given number.
func (s *block) growItems(before int) error {
	if len(s.items) > maxItems {
		return diag.At(s.sel.Span(), diag.Limit, "the select list has more than %d columns", maxItems)
	}
	return s.grow(len(s.items) - before)
}

// growLambda is called before the body of l is bound.
func (b *binder) growLambda(l *ast.Lambda) error {
	if b.inLambdas == 0 {
		b.rebound = 0
	} else if b.lambdas[l] {
		b.rebound++
	}
	b.lambdas[l] = true
	if b.rebound > maxRebound {
		return diag.At(l.Span(), diag.Limit, "the types of the nested lambdas are not found in %d attempts", maxRebound).
			WithHint("cast each initial value to the type of the result")
	}
	return nil
}

// bounded counts x, which has just been bound, and returns it with its large repeated parts computed once.
func (p *exprContext) bounded(x expr.Expr) (expr.Expr, error) {
	b := p.b
	if err := b.grow(1); err != nil || !isComputed(x) {
		return x, err
	}
	if typeParts(x.Type(), maxTypeParts) > maxTypeParts {
		return nil, diag.At(x.Span(), diag.Limit, "the type of the expression has more than %d fields", maxTypeParts)
	}
	checked := b.checked
	if p.params != nil || p.aliases != nil { // their values can occur in several operands
		checked = map[expr.Expr]bool{}
		for _, value := range p.params {
			checked[value] = true
		}
	}
	x, err := expr.Share(x, b.id, checked)
	b.checked[x] = true
	return x, err
}

// typeParts returns the number of fields of t at all levels. It stops counting above most.
func typeParts(t arrow.DataType, most int) (n int) {
	switch t := t.(type) {
	case arrow.ListLikeType:
		return typeParts(t.Elem(), most)
	case *arrow.StructType:
		for i := 0; i < t.NumFields() && n <= most; i++ {
			n += 1 + typeParts(t.Field(i).Type, most-n)
		}
	}
	return n
}

// fold computes the constant parts of x.
func (b *binder) fold(x expr.Expr) expr.Expr { return b.folder.Fold(b.stop, x, b.env.Session, b.warn) }
