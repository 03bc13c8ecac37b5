package aggregate

import (
	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/values/hashtable"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// distinctArgs holds the distinct argument values of a DISTINCT aggregate call for each group. The values are added to the aggregate's state only at the
// end; otherwise a value that is spilled would be counted twice.
type distinctArgs struct {
	*groupMemory // its keys are the arguments
	env          *op.Env
	types        []arrow.DataType // of the arguments
	grouped      bool             // there are keys, and each row of the set has its group after the arguments

	// For the two phases of an aggregation.
	sends      bool             // another phase follows
	passed     []arrow.Array    // if each row is a group: the arguments, which then need no set
	stateBytes int64            // at least the size of the partial state
	shards     []*hashtable.Set // without keys, the last has the arguments here
}

func newDistinctArgs(env *op.Env, spec *aggSpec, call int) *distinctArgs {
	s := &distinctArgs{env: env, grouped: len(spec.keys) > 0, sends: spec.partialOutput}
	s.groupMemory = acquireMemory(env, groupMemoryKey{distinctCall: call + 1})
	args := spec.calls[call].args
	if spec.partialInput {
		for _, f := range elemOf(elemOf(args[0].Type())).(*arrow.StructType).Fields() {
			s.types = append(s.types, f.Type)
		}
		return s
	}
	for _, e := range args {
		s.types = append(s.types, e.Type())
	}
	return s
}

// add adds a batch of argument values, where row i belongs to group ids[i]. NULLs are included; the aggregate's state may ignore them later.
// onePerGroup says that these are the only arguments of a partial state, and that row i is group i.
func (s *distinctArgs) add(ids []uint32, args []funcs.Vec, onePerGroup bool) error {
	cols := make([]arrow.Array, 0, len(args)+1)
	defer func() { vec.ReleaseAll(cols) }()
	for _, v := range args {
		a, err := expr.Expand(&funcs.Ctx{Mem: s.env.Mem}, v, len(ids))
		if err != nil {
			return err
		}
		cols = append(cols, a)
	}
	if onePerGroup {
		s.passed = vec.RetainAll(cols)
		return nil
	}
	s.insert(ids, cols)
	return nil
}

// insert adds the arguments that are new to their groups.
func (s *distinctArgs) insert(ids []uint32, args []arrow.Array) {
	cols := args
	if s.grouped {
		groups := vec.IDColumn(ids)
		defer groups.Release()
		cols = append(cols, groups)
	}
	s.ids = vec.Sized(s.ids, len(ids))
	if fresh := s.keys.Add(cols, s.ids); s.sends {
		s.assignShards(ids, args, fresh)
	}
}

// each calls f with batches of the distinct arguments and their groups. With onlyNulls, strings are not copied,
// and their arrays only tell which are NULL.
func (s *distinctArgs) each(onlyNulls bool, f func(ids []uint32, args []arrow.Array) error) error {
	for _, set := range s.shards {
		if err := s.eachOf(set, onlyNulls, f); err != nil {
			return err
		}
	}
	return s.eachOf(&s.keys, onlyNulls, f)
}

func (s *distinctArgs) eachOf(
	set *hashtable.Set, onlyNulls bool, f func(ids []uint32, args []arrow.Array) error,
) error {
	var ids []uint32
	total := set.Len()
	for at, most := 0, s.env.RowsPerBatch(int64(total), set.Size()); at < total; at += most {
		s.ids = inSequence(s.ids, at, min(most, total-at))
		if ids = vec.Zeroed(ids, len(s.ids)); s.grouped {
			groups := set.Column(s.env.Mem, len(s.types), arrow.PrimitiveTypes.Int32, s.ids)
			copy(ids, arrow.GetValues[uint32](groups.Data(), 1))
			groups.Release()
		}
		args := make([]arrow.Array, len(s.types))
		for c, t := range s.types {
			if onlyNulls && t.ID() == arrow.STRING {
				args[c] = set.Nulls(s.env.Mem, c, s.ids)
			} else {
				args[c] = set.Column(s.env.Mem, c, t, s.ids)
			}
		}
		err := f(ids, args)
		vec.ReleaseAll(args)
		if err != nil {
			return err
		}
	}
	return nil
}

func vecsOf(cols []arrow.Array) []funcs.Vec {
	out := make([]funcs.Vec, len(cols))
	for i, c := range cols {
		out[i].Array = c
	}
	return out
}

func (s *distinctArgs) size() int64 {
	n := s.keys.Size() + 4*int64(cap(s.partitionOf)) + s.stateBytes
	for _, set := range s.shards {
		n += set.Size()
	}
	return n
}
