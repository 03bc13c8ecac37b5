package join

import (
	"math"
	"slices"
	"sync"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/slots"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
)

// buildSide holds the rows of the right input and their indexes. Tasks can share it.
type buildSide struct {
	rec     arrow.Record // all rows; nil if there are none
	rows    int
	longest int64            // see vec.LongestRow
	base    *index           // by the keys of the join; nil if there are no rows
	keySets []*colbuf.KeySet // per key: its values for a dynamic filter; nil: none

	mu      sync.Mutex
	indexes map[indexID]*index // those of other lookups, each built when a task first needs it
	masks   map[int][]uint8    // the nullMasks of the rows, by the number of a lookup
	memory  op.Reservation
}

// indexID identifies an index of the build side across all tasks. It consists of the number of the lookup and the NULL masks that were passed to
// lookup.forNulls.
type indexID struct {
	lookup      int
	left, right uint8
	written     bool // the index is that of lookup.written
}

// index is an index of the build side for one lookup. It finds the right rows that may match a left row.
type index struct {
	keys     *keyIndex     // nil: no row can match
	ranges   *rangeIndex   // nil: all rows of a key are candidates
	literals *literalIndex // if it is set, the keys are its literals
}

// fewCandidates is the number of rows per key up to which testing each row is faster than searching.
const fewCandidates = 8

// build returns the build side that holds the rows of recs. It takes ownership of recs.
// held is the memory reserved for the build, which it frees.
func (j *join) build(recs []arrow.Record, held *op.Reservation) (*buildSide, error) {
	b := &buildSide{
		memory: op.NewReservation(j.env.Budget), keySets: make([]*colbuf.KeySet, len(j.base.keys.right)),
		indexes: map[indexID]*index{}, masks: map[int][]uint8{},
	}
	if len(recs) == 0 {
		return b, nil
	}
	b.rec = concat(j.env, recs)
	vec.ReleaseRecords(recs)
	if b.rec.NumRows() > math.MaxInt32 {
		b.release()
		return nil, diag.Errorf(diag.Limit, "the right side of a join exceeds the limit of %d rows", math.MaxInt32).
			WithReason(diag.TooLarge).WithHint("filter rows before the join")
	}
	j.env.Slot.Yield()
	b.rows = int(b.rec.NumRows())
	b.longest = vec.LongestRow(b.rec)
	keys, err := op.EvalAll(j.env, j.base.keys.right, b.rec)
	if err != nil {
		b.release()
		return nil, err
	}
	defer vec.ReleaseAll(keys)
	b.base = &index{keys: newKeyIndex(j.env, keys, j.base.keys.nullSafe, b.rows)}
	held.Free()
	b.memory.Set(vec.Size(b.rec) + b.base.keys.size())
	j.env.Slot.Yield()
	b.collectKeySets(j, keys)
	return b, nil
}

// concat is vec.ConcatRecords with a slot for each column.
func concat(env *op.Env, recs []arrow.Record) arrow.Record {
	parts, rows := make([][]arrow.Array, recs[0].NumCols()), int64(0)
	for _, rec := range recs {
		rows += rec.NumRows()
		for c, col := range rec.Columns() {
			parts[c] = append(parts[c], col)
		}
	}
	cols := make([]arrow.Array, len(parts))
	defer vec.ReleaseAll(cols)
	env.Slot.Each(len(cols), func(_ *slots.Slot, c int) { cols[c] = vec.Concat(env.Mem, parts[c]) })
	return array.NewRecord(recs[0].Schema(), cols, rows)
}

// indexOf returns the index for lookup l, building it if necessary. If an expression of l fails for some row, indexOf falls back to the base index on
// the join keys. This is because the query should fail only if the residual condition also evaluates that expression for the row.
func (b *buildSide) indexOf(env *op.Env, id indexID, l *lookup) (*index, error) {
	env.Slot.Without(b.mu.Lock)
	defer b.mu.Unlock()
	if x := b.indexes[id]; x != nil {
		return x, nil
	}
	building := op.NewReservation(env.Budget)
	defer building.Free()
	building.Set(searchBytes * int64(b.rows))
	if err := building.Err(); err != nil {
		return nil, err
	}
	x, err := newIndex(env, l, b.rec)
	building.Free()
	switch {
	case badValue(err):
		x = b.base
	case err != nil:
		return nil, err
	default:
		b.memory.Add(x.size())
	}
	b.indexes[id] = x
	return x, nil
}

func badValue(err error) bool { return err != nil && diag.KindOf(err) == diag.BadValue }

// masksOf returns the combinations of NULL keys that occur in the build side for lookup l, as computed by nullMasks. It caches the result.
func (b *buildSide) masksOf(env *op.Env, number int, l *lookup) (masks []uint8, err error) {
	env.Slot.Without(b.mu.Lock)
	defer b.mu.Unlock()
	if b.masks[number] == nil {
		b.masks[number], err = nullMasks(env, l.maybe.right, b.rec)
	}
	return b.masks[number], err
}

// newIndex builds the index of l over the rows of rec.
func newIndex(env *op.Env, l *lookup, rec arrow.Record) (*index, error) {
	values := slices.Clone(l.keys.right)
	var second *bound
	nullSafe := l.keys.nullSafe
	if l.searchesStrings() {
		values, nullSafe = []expr.Expr{l.substring.part}, []bool{false}
	}
	if len(l.bounds) > 0 {
		var first []bound
		first, second = splitBounds(l.bounds)
		if values = append(values, first[0].right); second != nil {
			values = append(values, second.right)
		}
	}
	// A row with NULL in a bound or a pattern matches nothing.
	m, conds := expr.Builder{}, slices.Clone(l.rightOnly)
	for _, e := range values[len(l.keys.right):] {
		conds = append(conds, m.Call("isnotnull", e))
	}
	if m.Err != nil {
		return nil, m.Err
	}
	rows, arrays, err := evalWhere(env, conds, values, rec)
	if err != nil || arrays == nil {
		return &index{}, err
	}
	defer vec.ReleaseAll(arrays)
	if l.listSide == rightSide {
		owners, err := unnest(env, arrays, l.listKey)
		if err != nil || len(owners) == 0 {
			return &index{}, err
		}
		if rows != nil {
			owners = vec.Pick(rows, owners)
		}
		rows = owners
	}
	n := int(rec.NumRows())
	if rows != nil {
		n = len(rows)
	}
	keys, rest := arrays[:len(nullSafe)], arrays[len(nullSafe):]
	x := &index{keys: newKeyIndex(env, keys, nullSafe, n)}
	if l.searchesStrings() {
		x.literals = newLiteralIndex(x.keys, keys[0].(*array.String))
	}
	if len(rest) > 0 && x.keys.longest > fewCandidates {
		x.ranges = newRangeIndex(x.keys, rest[0], append(slices.Clip(rest), nil)[1], second != nil && second.lower)
	}
	if rows != nil {
		x.keys.renumber(rows)
	}
	return x, nil
}

// searchesStrings reports whether l finds candidate rows by substring search. Equality keys take precedence if l has any.
func (l *lookup) searchesStrings() bool { return l.substring != nil && len(l.keys.left) == 0 }

// evalWhere evaluates the expressions in values for the rows of rec that satisfy conds. rows lists those rows, and is nil if all rows qualify. arrays is
// nil if no row qualifies. The caller releases the arrays.
func evalWhere(env *op.Env, conds, values []expr.Expr, rec arrow.Record) (rows []int32, arrays []arrow.Array, err error) {
	if len(conds) > 0 {
		if rows, err = expr.EvalBool(env.Funcs, expr.All(conds), rec); err != nil || len(rows) == 0 {
			return nil, nil, err
		}
		if len(rows) == int(rec.NumRows()) {
			rows = nil
		} else {
			rec = vec.Select(env.Mem, rec, rows)
			defer rec.Release()
		}
	}
	arrays, err = op.EvalAll(env, values, rec)
	if err == nil && arrays == nil {
		arrays = []arrow.Array{}
	}
	return rows, arrays, err
}

// size returns the memory of the index in bytes.
func (x *index) size() (n int64) {
	if x.keys != nil {
		n += x.keys.size()
	}
	if x.ranges != nil {
		n += x.ranges.size()
	}
	if x.literals != nil {
		n += x.literals.size()
	}
	return n
}

func (b *buildSide) release() {
	if b.rec != nil {
		b.rec.Release()
		b.rec = nil
	}
	for _, x := range b.indexes {
		if x.ranges != nil {
			x.ranges.release()
		}
	}
	b.indexes = nil
	b.memory.Free()
}
