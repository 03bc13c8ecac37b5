package op

import "github.com/winnowdb/winnow/exec/expr"

// Detail is how much a consumer sees of a column. Each level includes the lower ones.
type Detail uint8

// The levels of detail.
const (
	Unseen   Detail = iota
	Nulls           // how many values are NULL
	Extremes        // the least and the largest value
	Values          // which row has which value
)

// Outline is all that an aggregation sees of its input. The input may replace rows by others with the same outline,
// which a scan can make from statistics.
type Outline struct {
	Columns map[int]Detail
	Counts  bool // the numbers of rows and of NULLs matter
	opaque  bool // no other rows will do
}

// See notes that e is computed, and how much is seen of its result.
func (o *Outline) See(e expr.Expr, d Detail) {
	if _, plain := e.(*expr.Column); !plain {
		d, o.Counts = Values, true // its warnings count rows
	}
	if o.Columns == nil {
		o.Columns = map[int]Detail{}
	}
	o.opaque = o.opaque || expr.IsVolatile(e)
	expr.Walk(e, func(x expr.Expr) bool {
		if c, ok := x.(*expr.Column); ok {
			o.Columns[c.Index] = max(o.Columns[c.Index], d)
		}
		return true
	})
}

// OutlineTarget is an operator that uses an Outline of its output, or passes it on, before the first call of Next.
type OutlineTarget interface{ PushOutline(Outline) }

// PushOutline passes o to in. Nothing happens if that is no OutlineTarget.
func PushOutline(in Operator, o Outline) {
	if t, ok := As[OutlineTarget](in); ok && !o.opaque {
		t.PushOutline(o)
	}
}
