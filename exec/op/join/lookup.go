package join

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// lookup is a strategy for finding candidate pairs of left and right rows without testing every pair. Its keys, bounds and other parts are derived from
// the join condition. They only reduce the number of candidates; the residual condition decides whether a candidate is a match.
type lookup struct {
	keys keyPairs
	// maybe holds keys that must be equal unless one of them is NULL, as NOT IN compares rows.
	maybe               keyPairs
	leftOnly, rightOnly []expr.Expr // conditions on the rows of one side
	bounds              []bound
	substring           *substring
	residual            expr.Expr // over the left and the right columns; nil: all candidates match
	sets                uint8     // the state that a match gives its left row

	// On the side listSide, key number listKey is an array, any element of which may match. 0: no key is.
	listSide, listKey int
	// within and differences are the bounds that a funcs.Range and funcs.Linear imply. chooseBounds picks from them.
	within, differences []bound
	bySubstring         *lookup // replaces this lookup if many rows have equal keys; may be nil
	written             *lookup // has only the comparisons, for when an implied part fails; may be nil
}

// keyPairs holds expressions over the left rows, and the expressions over the right rows that they must equal.
type keyPairs struct {
	left, right []expr.Expr
	nullSafe    []bool
}

// with returns k extended by one pair.
func (k keyPairs) with(left, right expr.Expr, nullSafe bool) keyPairs {
	return keyPairs{append(slices.Clip(k.left), left), append(slices.Clip(k.right), right), append(slices.Clip(k.nullSafe), nullSafe)}
}

// without returns k without pair i.
func (k keyPairs) without(i int) (rest keyPairs) {
	for at := range k.left {
		if at != i {
			rest = rest.with(k.left[at], k.right[at], k.nullSafe[at])
		}
	}
	return rest
}

// bound is a condition that a value of the right row is above or below a value of the left row.
type bound struct {
	left, right   expr.Expr
	lower, strict bool // lower: right is at least left
}

// maxMaybe is the maximum number of keys in lookup.maybe. The limit is needed because each combination of NULL keys that occurs needs its own index.
const maxMaybe = 5

// analyzer derives lookups from join conditions.
type analyzer struct {
	lefts int // the number of left columns
	keys  int // the number of keys of the base lookup
	// repeats means that a pair may be found more than once, because the join only needs to know whether a row has a match.
	repeats bool
}

// lookups returns lookups that find the same matches as base but produce fewer candidates, or nil if there are none. base must have a residual
// condition.
func (a analyzer) lookups(base lookup) []*lookup {
	if expr.IsVolatile(base.residual) {
		return nil
	}
	conds := expr.Conjuncts(base.residual)
	all := a.narrowed(base, conds)
	if len(all.maybe.left) == 0 && len(all.bounds) < 2 {
		for i, c := range conds {
			if branches := a.branches(all, conds, i); branches != nil && a.side(c) == bothSides {
				return branches
			}
		}
	}
	if all.parts() == base.parts() {
		return nil
	}
	return []*lookup{a.finished(all)}
}

// finished returns l, which has all its conditions, with its bounds chosen and its alternatives set.
func (a analyzer) finished(l lookup) *lookup {
	written := l
	written.substring, written.listSide, written.within, written.differences = nil, 0, nil, nil
	if l.listSide != 0 {
		written.keys = l.keys.without(l.listKey)
	}
	hasComparisons := len(written.bounds) > 0 || len(written.keys.left) > a.keys
	if hasComparisons && written.parts() < l.parts() {
		l.written = &written
	}
	l.chooseBounds()
	l.bySubstring = a.withoutKeys(l)
	return &l
}

// chooseBounds adds the implied bounds to l.bounds. An index uses only two values of the right rows, so it keeps the
// first two bounds that are the ends of one range, if there are any.
func (l *lookup) chooseBounds() {
	if len(l.within)+len(l.differences) == 0 {
		return
	}
	sameColumns := func(x, y expr.Expr) bool {
		return slices.Equal(expr.Columns(shifted(x, 0)), expr.Columns(shifted(y, 0)))
	}
	l.bounds = slices.Concat(l.within, l.bounds, l.differences)
	for i, b := range l.bounds {
		for _, earlier := range l.bounds[:i] {
			if b.lower != earlier.lower && (sameColumns(b.left, earlier.left) || sameColumns(b.right, earlier.right)) {
				l.bounds = []bound{earlier, b}
				return
			}
		}
	}
}

// Searchable counts the conjuncts of cond by which a join can find candidates. The columns of the left input have an
// Index below lefts. anyMatch says that the join only asks whether a row has a match.
func Searchable(cond expr.Expr, lefts int, anyMatch bool) (n int) {
	if expr.IsVolatile(cond) {
		return 0
	}
	a := analyzer{lefts: lefts, repeats: anyMatch}
	relates := func(c expr.Expr) bool {
		l := a.narrowed(lookup{}, expr.Conjuncts(c))
		return l.parts() > len(l.leftOnly)+len(l.rightOnly)
	}
	needsAllPairs := func(branch expr.Expr) bool { return a.side(branch) == bothSides && !relates(branch) }
	for _, c := range expr.Conjuncts(cond) {
		if a.side(c) == bothSides && !slices.ContainsFunc(expr.Disjuncts(c), needsAllPairs) {
			n++
		}
	}
	return n
}

// branches returns one lookup for each branch of the OR condition conds[at]. It returns nil if that condition is not an OR, or if some branch adds no
// condition that an index can use. A pair of rows that satisfies several branches is matched by the first of them.
func (a analyzer) branches(common lookup, conds []expr.Expr, at int) (out []*lookup) {
	branches := expr.Disjuncts(conds[at])
	if len(branches) < 2 {
		return nil
	}
	var m expr.Builder
	var earlier []expr.Expr
	for _, b := range branches {
		l := a.narrowed(common, expr.Conjuncts(b))
		if l.parts() == common.parts() {
			return nil
		}
		l.residual = m.All(slices.Concat(conds[:at], earlier, []expr.Expr{b}, conds[at+1:]))
		earlier = append(earlier, m.Call("isnottrue", b))
		if m.Err != nil {
			return nil
		}
		out = append(out, a.finished(l))
	}
	return out
}

// parts returns the number of conditions that l uses to find candidates.
func (l *lookup) parts() int {
	n := len(l.keys.left) + len(l.maybe.left) + len(l.leftOnly) + len(l.rightOnly) + len(l.bounds)
	n += len(l.within) + len(l.differences)
	if l.substring != nil {
		n++
	}
	return n
}

// narrowed returns l extended by those conditions in conds that an index can use.
func (a analyzer) narrowed(l lookup, conds []expr.Expr) lookup {
	for _, c := range conds {
		call, _ := c.(*expr.Call)
		left, right, name, compares := a.comparison(c)
		switch side := a.side(c); {
		case side == leftSide:
			l.leftOnly = append(slices.Clip(l.leftOnly), c)
		case side == rightSide:
			l.rightOnly = append(slices.Clip(l.rightOnly), a.overRight(c))
		case compares && (name == "=" || name == "<=>"):
			l.keys = l.keys.with(left, right, name == "<=>")
		case compares:
			l.bounds = append(slices.Clip(l.bounds), bound{left, right, name[0] == '<', len(name) == 1})
		case call != nil && call.Name == "isnotfalse" && a.repeats:
			for _, part := range expr.Conjuncts(call.Args[0]) {
				if left, right, name, ok := a.comparison(part); ok && name == "=" && len(l.maybe.left) < maxMaybe {
					l.maybe = l.maybe.with(left, right, false)
				}
			}
		case call != nil:
			a.addImplied(&l, call)
		}
	}
	return l
}

// mirrored maps each comparison that an index can use to the equivalent comparison with swapped arguments.
var mirrored = map[string]string{"=": "=", "<=>": "<=>", "<": ">", "<=": ">=", ">": "<", ">=": "<="}

// comparison decomposes c if it compares a value of the left input with a value of the right input. It returns the two operands and the name of the
// operator, mirrored if necessary so that the left input's operand comes first. Column indexes in the right operand are relative to the right input.
func (a analyzer) comparison(c expr.Expr) (left, right expr.Expr, name string, ok bool) {
	call, isCall := c.(*expr.Call)
	if !isCall || mirrored[call.Operator()] == "" || len(call.Args) != 2 {
		return nil, nil, "", false
	}
	left, right, name = call.Args[0], call.Args[1], call.Operator()
	if a.side(left) == rightSide {
		left, right, name = right, left, mirrored[name]
	}
	if a.side(left) != leftSide || a.side(right) != rightSide || !comparedAsStored(left.Type(), right.Type()) {
		return nil, nil, "", false
	}
	return left, a.overRight(right), name, true
}

// comparedAsStored reports whether values of types a and b can be compared directly in their stored representation. That is not true of a bigint and a
// string, for example.
func comparedAsStored(a, b arrow.DataType) bool {
	return datatype.Equal(a, b) && a.ID() != arrow.NULL || datatype.IsText(a) && op.StoredAlike(a, b)
}

// These flags indicate whether an expression reads columns of the left input, the right input, or both.
const (
	leftSide = 1 << iota
	rightSide
	bothSides = leftSide | rightSide
)

func (a analyzer) side(e expr.Expr) (sides int) {
	expr.Walk(e, func(e expr.Expr) bool {
		switch c, ok := e.(*expr.Column); {
		case ok && c.Index < a.lefts:
			sides |= leftSide
		case ok:
			sides |= rightSide
		}
		return true
	})
	return sides
}

// overRight rewrites e, which refers to right columns by their position in a joined row, to refer to them by their position in the right input.
func (a analyzer) overRight(e expr.Expr) expr.Expr { return shifted(e, -a.lefts) }

// shifted returns e with its column indexes increased by the given offset. The columns also get IDs, which expr.Equal uses to distinguish them.
func shifted(e expr.Expr, by int) expr.Expr {
	return expr.Rewrite(e, func(e expr.Expr) expr.Expr {
		c, ok := e.(*expr.Column)
		if !ok {
			return e
		}
		moved := *c
		moved.Index += by
		moved.ID = uint32(moved.Index + 1)
		return &moved
	})
}

// unknown returns a lookup that finds the pairs of rows for which the whole join condition is true or NULL. IN needs it to distinguish a NULL result
// from false.
func (a analyzer) unknown(base lookup) (*lookup, error) {
	l := &lookup{sets: rowUnknown}
	var m expr.Builder
	var conds []expr.Expr
	for i, left := range base.keys.left {
		right := base.keys.right[i]
		if base.keys.nullSafe[i] {
			l.keys = l.keys.with(left, right, true)
			continue
		}
		if conds = append(conds, m.Call("=", left, shifted(right, a.lefts))); len(l.maybe.left) < maxMaybe {
			l.maybe = l.maybe.with(left, right, false)
		}
	}
	if base.residual != nil {
		conds = append(conds, base.residual)
	}
	l.residual = m.Call("isnotfalse", m.All(conds))
	return l, m.Err
}

// forNulls specializes l for one combination of NULLs in the keys of l.maybe. left and right are bit masks that say which of those keys are NULL in the
// left and in the right row. Keys that are NULL on neither side become equality keys.
func (l *lookup) forNulls(left, right uint8) (*lookup, error) {
	out := *l
	out.maybe = keyPairs{}
	var m expr.Builder
	test := [2]string{"isnotnull", "isnull"}
	for i := range l.maybe.left {
		out.leftOnly = append(slices.Clip(out.leftOnly), m.Call(test[left>>i&1], l.maybe.left[i]))
		out.rightOnly = append(slices.Clip(out.rightOnly), m.Call(test[right>>i&1], l.maybe.right[i]))
		if (left|right)>>i&1 == 0 {
			out.keys = out.keys.with(l.maybe.left[i], l.maybe.right[i], false)
		}
	}
	return &out, m.Err
}

// nullMasks returns the distinct combinations of NULL keys that occur in the rows of rec. Each combination is a bit mask in which bit i is set if key i
// is NULL.
func nullMasks(env *op.Env, keys []expr.Expr, rec arrow.Record) ([]uint8, error) {
	masks := make([]uint8, rec.NumRows())
	for i, key := range keys {
		a, err := expr.EvalArray(env.Funcs, key, rec)
		if err != nil {
			return nil, err
		}
		eachNull(a, func(row int) { masks[row] |= 1 << i })
		a.Release()
	}
	var seen [1 << maxMaybe]bool
	var out []uint8
	for _, m := range masks {
		if !seen[m] {
			seen[m], out = true, append(out, m)
		}
	}
	return out, nil
}
