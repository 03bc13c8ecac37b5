package join

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/values/hashtable"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// search enumerates the candidate pairs that one index yields for one left batch. It returns them incrementally.
type search struct {
	index  *index
	spans  []span  // the candidates that have not been listed
	at     int     // the next span
	kept   int     // how many of the spans before it have candidates left for the next round
	quota  int32   // how many candidates of a span a round lists
	floors []int64 // per left row: the limit of the second value of the range index; empty: there is none

	source  sourceNumbers
	hash    hashtable.Keys
	ids     []int32
	limits  []int64
	lastRow []int32
}

// span is a range of candidate right rows for one left row. from and to are positions in keyIndex.order.
type span struct{ row, from, to int32 }

// findKeys sets ids to the key number of each row of rec.
func (s *search) findKeys(env *op.Env, keys keyPairs, x *keyIndex, rec arrow.Record) error {
	if s.findInSource(keys, x, rec) {
		return nil
	}
	values, err := op.EvalAll(env, keys.left, rec)
	if err != nil {
		return err
	}
	defer vec.ReleaseAll(values)
	s.ids = vec.Sized(s.ids, int(rec.NumRows()))
	x.find(values, keys.nullSafe, &s.hash, s.ids)
	return nil
}

// begin starts a search by finding the candidates for the rows of rec in x, which is the index for lookup l. See search.list for the meaning of decided.
func (s *search) begin(env *op.Env, l *lookup, x *index, rec arrow.Record, decided []uint8) error {
	s.index, s.spans, s.floors, s.at, s.kept, s.quota = x, s.spans[:0], s.floors[:0], 0, 0, 1
	if x.keys == nil {
		return nil
	}
	if len(l.leftOnly) == 0 && !slices.Contains(decided, rowMatched) {
		return s.findSpans(env, l, rec)
	}
	var rows []int32
	var err error
	if len(l.leftOnly) > 0 {
		rows, err = expr.EvalBool(env.Funcs, expr.All(l.leftOnly), rec)
	} else {
		rows = sequence(len(decided))
	}
	if decided != nil {
		rows = slices.DeleteFunc(rows, func(row int32) bool { return decided[row] != 0 })
	}
	if err != nil || len(rows) == 0 {
		return err
	}
	some := vec.Select(env.Mem, rec, rows)
	defer some.Release()
	if err := s.findSpans(env, l, some); err != nil {
		return err
	}
	for i := range s.spans {
		s.spans[i].row = rows[s.spans[i].row]
	}
	if len(s.floors) > 0 {
		all := vec.Sized(s.limits, int(rec.NumRows()))
		for i, row := range rows {
			all[row] = s.floors[i]
		}
		s.floors, s.limits = all, s.floors
	}
	return nil
}

// findGroups sets s.spans to the right rows that have the keys of each row of rec, or a part of its string.
func (s *search) findGroups(env *op.Env, l *lookup, rec arrow.Record) error {
	x := s.index
	if x.literals != nil {
		texts, err := expr.EvalArray(env.Funcs, l.substring.text, rec)
		if err != nil {
			return err
		}
		defer texts.Release()
		s.lastRow = vec.Zeroed(s.lastRow, len(x.literals.literals))
		s.spans = x.literals.find(s.spans, texts.(*array.String), s.lastRow)
		return nil
	}
	if l.listSide != leftSide && s.findInSource(l.keys, x.keys, rec) {
		s.spans = x.keys.spans(s.spans, s.ids)
		return nil
	}
	keys, err := op.EvalAll(env, l.keys.left, rec)
	if err != nil {
		return err
	}
	defer vec.ReleaseAll(keys)
	n := int(rec.NumRows())
	var owners []int32
	if l.listSide == leftSide {
		if owners, err = unnest(env, keys, l.listKey); err != nil || len(owners) == 0 {
			return err
		}
		n = len(owners)
	}
	s.ids = vec.Sized(s.ids, n)
	x.keys.find(keys, l.keys.nullSafe, &s.hash, s.ids)
	s.spans = x.keys.spans(s.spans, s.ids)
	for i := 0; owners != nil && i < len(s.spans); i++ {
		s.spans[i].row = owners[s.spans[i].row]
	}
	return nil
}

func (s *search) findSpans(env *op.Env, l *lookup, rec arrow.Record) error {
	x := s.index
	if err := s.findGroups(env, l, rec); err != nil || x.ranges == nil {
		return err
	}
	first, second := splitBounds(l.bounds)
	for _, b := range first {
		if err := s.findLimits(env, x.ranges.first, b, rec); err != nil {
			return err
		}
		x.ranges.narrow(s.spans, b.lower, s.limits)
	}
	if second == nil {
		return nil
	}
	if err := s.findLimits(env, x.ranges.second, *second, rec); err != nil {
		return err
	}
	if s.floors, s.limits = s.limits, s.floors; !second.lower {
		negate(s.floors)
	}
	x.ranges.skipShort(s.spans, s.floors)
	return nil
}

// findLimits sets s.limits to the limit that the bound b imposes for each row of rec. It drops the spans of rows for which the limit is NULL.
func (s *search) findLimits(env *op.Env, numbers scale, b bound, rec arrow.Record) error {
	a, err := expr.EvalArray(env.Funcs, b.left, rec)
	if err != nil {
		return err
	}
	defer a.Release()
	s.limits = limits(numbers, b, a, s.limits)
	if a.NullN() > 0 {
		s.spans = slices.DeleteFunc(s.spans, func(sp span) bool { return a.IsNull(int(sp.row)) })
	}
	return nil
}

// done reports whether all candidates have been listed.
func (s *search) done() bool { return len(s.spans) == 0 }

// pairs holds candidate pairs: rows of the left batch and of the build side.
type pairs struct{ left, right []int32 }

// list appends candidate pairs to out. It stops when out reaches the requested number of pairs, or at the end of a round, which is one pass over all
// spans.
//
// If decided is not nil, one match per left row is enough, and a nonzero element of decided marks a row that already has a match. Each round then takes
// only a few candidates per row, more in each later round. If open is not nil, one match per right row is enough.
func (s *search) list(out *pairs, want int, decided []uint8, open *openRows) {
	if decided == nil && open == nil && len(s.floors) == 0 {
		s.listAll(out, want)
	}
	for s.at < len(s.spans) && len(out.left) < want {
		sp, room := &s.spans[s.at], int32(want-len(out.left))
		if decided == nil {
			if s.take(out, sp, room, open); sp.from >= sp.to {
				s.at++
			}
			continue
		}
		s.at++
		if decided[sp.row] != 0 {
			continue
		}
		if s.take(out, sp, min(room, s.quota), open); sp.from < sp.to {
			s.spans[s.kept] = *sp
			s.kept++
		}
	}
	if s.at == len(s.spans) {
		s.spans, s.at, s.kept, s.quota = s.spans[:s.kept], 0, 0, min(4*s.quota, int32(want))
	}
}

// listAll is list for a join that needs every candidate. It lists positions and then looks up their rows, so that cache
// misses overlap. Most spans are short, so it writes four pairs at a time, and the next span overwrites the excess.
func (s *search) listAll(out *pairs, want int) {
	const atOnce = 4
	first := len(out.left)
	if most := len(s.spans) * s.index.keys.longest; most < want-first { // a small join needs no buffers for a whole batch
		want = first + most
	}
	left, right := slices.Grow(out.left, want+atOnce)[:want+atOnce], slices.Grow(out.right, want+atOnce)[:want+atOnce]
	n := first
	for ; s.at < len(s.spans); s.at++ {
		sp := &s.spans[s.at]
		count := min(int(sp.to-sp.from), want-n)
		for i := 0; i < count; i += atOnce {
			l, r, at := (*[atOnce]int32)(left[n+i:]), (*[atOnce]int32)(right[n+i:]), sp.from+int32(i)
			l[0], l[1], l[2], l[3] = sp.row, sp.row, sp.row, sp.row
			r[0], r[1], r[2], r[3] = at, at+1, at+2, at+3
		}
		n += max(count, 0)
		if count < int(sp.to-sp.from) {
			sp.from += int32(count)
			break
		}
	}
	order := s.index.keys.order
	for i := first; i < n; i++ {
		right[i] = order[right[i]]
	}
	out.left, out.right = left[:n], right[:n]
}

// take moves up to n candidates from sp to out.
func (s *search) take(out *pairs, sp *span, n int32, open *openRows) {
	order := s.index.keys.order
	if len(s.floors) == 0 && open == nil {
		at, right := len(out.left), order[sp.from:sp.from+min(n, sp.to-sp.from)]
		out.left, out.right = slices.Grow(out.left, len(right))[:at+len(right)], slices.Grow(out.right, len(right))[:at+len(right)]
		lefts, rights, row := out.left[at:][:len(right)], out.right[at:][:len(right)], sp.row
		for i, r := range right {
			lefts[i], rights[i] = row, r
		}
		sp.from += int32(len(right))
		return
	}
	for n > 0 && sp.from < sp.to {
		at := sp.from
		if open != nil {
			at = open.next(order, at, sp.to)
		}
		if len(s.floors) > 0 && at < sp.to {
			at = s.index.ranges.tree.next(at, sp.to, s.floors[sp.row])
		}
		if at >= sp.to {
			sp.from = sp.to
			return
		}
		out.left, out.right = append(out.left, sp.row), append(out.right, order[at])
		sp.from = at + 1
		n--
	}
}

// openRows finds the positions in an index whose right rows have no match yet. It remembers runs of matched rows, so that it visits each of them only
// about once.
type openRows struct {
	matched []bool  // per right row
	skip    []int32 // per position: how many positions, starting there, are known to be matched
}

// next returns the first position in [from, to) whose row has no match. If there is none, the result is ≥ to.
func (o *openRows) next(order []int32, from, to int32) int32 {
	at := from
	for at < to && o.matched[order[at]] {
		at += max(1, o.skip[at])
	}
	for p := from; p < min(at, to); {
		next := p + max(1, o.skip[p])
		o.skip[p] = at - p
		p = next
	}
	return at
}
