package funcs

import (
	"bytes"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
)

// severalBest implements max(x, n), min(x, n), max_by(x, y, n) and min_by(x, y, n) for a positive n. The result is an array of the x values
// from the n rows with the greatest (or least) non-NULL y, best first. It is NULL if there is no such row. If rows tie, the earlier row comes first.
var severalBest = []Aggregate{severalAggregate("several max", true), severalAggregate("several min", false)}

func severalAggregate(name string, greatest bool) Aggregate {
	written := name[strings.LastIndexByte(name, ' ')+1:]
	bind := func(args []Arg) (AggBound, error) {
		most, err := constInt(written, args, len(args)-1)
		if err != nil {
			return AggBound{}, err
		}
		if most < 1 {
			return AggBound{}, diag.Errorf(diag.BadValue, "%s takes a positive number as argument %d", written, len(args))
		}
		x, y := args[0].Type, args[len(args)-2].Type
		pair := datatype.Struct(arrow.Field{Name: "x", Type: x}, arrow.Field{Name: "y", Type: y})
		return AggBound{Type: datatype.Array(x), Partial: datatype.Array(pair), New: func(*Ctx) State {
			s := &severalState{ys: chunkedValues{t: y}, pair: pair, most: most, by: []vec.Order{{Desc: greatest}}}
			s.t = x
			return s
		}}, nil
	}
	return Aggregate{Name: name, Uses: extremeUse(greatest).beforeLast, UsesOrder: true, KeepsNulls: 1, Bind: func(args []Arg) (AggBound, error) {
		if err := wantArgs(written, args, 2, 3); err != nil {
			return AggBound{}, err
		}
		last := len(args) - 1
		if whole.cast(args[last].Type) == nil {
			return AggBound{}, badArg(written, last, whole.what, args[last].Type)
		}
		return perGroup(written, args, last, fixedArray(heap, datatype.BigInt, []int64{1}, nil), bind)
	}}
}

// severalState is the state of the top-n aggregates in severalBest. It collects candidate rows, and trims each group to its best n rows whenever the
// number of candidates has doubled. After that, most rows cost a single comparison with the worst row retained for their group.
type severalState struct {
	valuesByGroup               // the x of the candidates
	ys            chunkedValues // and their y
	pair          arrow.DataType
	most          int64
	by            []vec.Order

	kept     int           // candidates after the last cut
	keptKeys vec.KeyBuffer // the sort keys of their y
	worst    []int32       // per group: 1 + the number of its last kept candidate; 0: the group had room
	keys     vec.KeyBuffer
	idx      []int32
}

// fewCandidates is the number of candidates below which trimming is not worthwhile.
const fewCandidates = 256

func (s *severalState) Grow(n int) {
	s.valuesByGroup.Grow(n)
	s.worst = grow(s.worst, n)
}

func (s *severalState) Update(groups []uint32, args []Vec) error {
	s.offer(groups, args[0], args[len(args)-2])
	return nil
}

func (s *severalState) Merge(groups []uint32, partial arrow.Array) error {
	of, pairs := spread(groups, partial)
	defer pairs.Release()
	f := fieldsOf(pairs.Array)
	s.offer(of, f[0], f[1])
	return nil
}

// offer adds the rows that may be among the best of their groups.
func (s *severalState) offer(groups []uint32, x, y Vec) {
	if len(groups) == 0 {
		return
	}
	vec.AppendSortKeys([]arrow.Array{y.Array}, s.by, y.Len(), &s.keys)
	nulls := nullsOf(y)
	s.idx = s.idx[:0]
	for i, g := range groups {
		if w := int(s.worst[g]); !nulls.at(i) && (w == 0 || bytes.Compare(s.keys.Key(y.At(i)), s.keptKeys.Key(w-1)) < 0) {
			s.idx, s.of = append(s.idx, int32(i)), append(s.of, g)
		}
	}
	s.add(x, s.idx)
	s.ys.add(y, s.idx)
	if len(s.of) > 2*s.kept+fewCandidates {
		s.cut()
	}
}

// cut discards all but the best candidates of each group, and sorts the rest by group and y.
func (s *severalState) cut() {
	if len(s.of) == s.kept {
		return
	}
	groups := vec.IDColumn(s.of)
	defer groups.Release()
	best := vec.SortRows([][]arrow.Array{{groups, s.ys.array()}}, []vec.Order{{}, s.by[0]}, vec.First{Count: s.most, Per: 1}, nil)
	idx := make([]int32, len(best))
	for k, r := range best {
		idx[k] = r.Row
	}
	s.of, s.kept = vec.Pick(s.of, idx), len(idx)
	s.keep(idx)
	s.ys.keep(idx)
	vec.AppendSortKeys([]arrow.Array{s.ys.array()}, s.by, s.kept, &s.keptKeys)
	for k, g := range s.of {
		if first := int64(k) + 1 - s.most; first >= 0 && s.of[first] == g {
			s.worst[g] = int32(k + 1)
		}
	}
}

func (s *severalState) Partial(mem memory.Allocator) (arrow.Array, error) {
	s.cut()
	idx, ends := s.order()
	return listArray(mem, datatype.Array(s.pair), ends, nil, structArray(s.pair, len(idx), s.take(mem, idx), s.ys.take(mem, idx))), nil
}

func (s *severalState) Final(mem memory.Allocator) (arrow.Array, error) {
	s.cut()
	idx, ends := s.order()
	return listArray(mem, datatype.Array(s.t), ends, filled(ends), s.take(mem, idx)), nil
}

// Size returns the memory use of the state. It counts the y values twice to allow for their sort keys.
func (s *severalState) Size() int64 { return s.valuesByGroup.Size() + 2*s.ys.bytes + sizeOf(s.worst) }
