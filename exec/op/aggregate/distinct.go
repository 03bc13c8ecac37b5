package aggregate

import (
	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/vec"
)

// distinctArgs holds the distinct argument values of a DISTINCT aggregate call for each group. The values are added to the aggregate's state only at the
// end; otherwise a value that is spilled would be counted twice.
type distinctArgs struct {
	*groupMemory // its keys are the arguments
	env          *op.Env
	types        []arrow.DataType // of the arguments
	grouped      bool             // there are keys, and each row of the set has its group after the arguments
}

func newDistinctArgs(env *op.Env, call int, c *boundCall, grouped bool) *distinctArgs {
	s := &distinctArgs{groupMemory: acquireMemory(env, groupMemoryKey{call + 1}), env: env, grouped: grouped}
	for _, e := range c.args {
		s.types = append(s.types, e.Type())
	}
	return s
}

// add adds a batch of argument values, where row i belongs to group ids[i]. NULLs are included; the aggregate's state may ignore them later.
func (s *distinctArgs) add(ids []uint32, args []funcs.Vec) error {
	cols := make([]arrow.Array, 0, len(args)+1)
	defer func() { vec.ReleaseAll(cols) }()
	for _, v := range args {
		a, err := expr.Expand(&funcs.Ctx{Mem: s.env.Mem}, v, len(ids))
		if err != nil {
			return err
		}
		cols = append(cols, a)
	}
	if s.grouped {
		cols = append(cols, vec.IDColumn(ids))
	}
	s.ids = vec.Sized(s.ids, len(ids))
	s.keys.Add(cols, s.ids)
	return nil
}

// each calls f with batches of the distinct arguments and their groups.
func (s *distinctArgs) each(f func(ids []uint32, args []arrow.Array) error) error {
	var ids []uint32
	total := s.keys.Len()
	for at, most := 0, s.env.RowsPerBatch(int64(total), s.size()); at < total; at += most {
		s.ids = inSequence(s.ids, at, min(most, total-at))
		if ids = vec.Zeroed(ids, len(s.ids)); s.grouped {
			groups := s.keys.Column(s.env.Mem, len(s.types), arrow.PrimitiveTypes.Int32, s.ids)
			copy(ids, arrow.GetValues[uint32](groups.Data(), 1))
			groups.Release()
		}
		args := s.keys.Columns(s.env.Mem, s.types, s.ids)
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

func (s *distinctArgs) size() int64 { return s.keys.Size() }
