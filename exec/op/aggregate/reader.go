package aggregate

import (
	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// stateColumn converts the states of an aggregate call to an output column. It is either partialOf or finalOf.
type stateColumn func(*boundCall, funcs.State, memory.Allocator) (arrow.Array, error)

func partialOf(_ *boundCall, s funcs.State, mem memory.Allocator) (arrow.Array, error) {
	return s.Partial(mem)
}

func finalOf(c *boundCall, s funcs.State, mem memory.Allocator) (arrow.Array, error) {
	return c.bound.Result(s, mem)
}

// groupReader returns the groups of a group table in batches, with the key columns followed by the aggregate results. It never holds a second copy of
// all keys.
type groupReader struct {
	table      *groupTable
	schema     *arrow.Schema
	states     []arrow.Array
	scatterers []scatterer   // of states
	topKey     *topKeyFilter // excludes groups that a sort does not want; nil: none
	at         int
	batch      int // rows per batch

	// If the stage's output is partitioned by the keys, each batch has groups of one partition.
	partitions    int   // 0: the output is not partitioned by the keys
	cutAt         int   // the first group in the table's order
	partitionEnds []int // of the partitions in that order
	partition     int   // partition of the last batch
}

// read returns a reader that takes ownership of g. f converts the states of each aggregate call to its output column.
func (g *groupTable) read(schema *arrow.Schema, f stateColumn) (*groupReader, error) {
	o := &groupReader{table: g, schema: schema, batch: g.env.RowsPerBatch(int64(g.n), g.size()+g.decodedSize()), partitions: g.spec.outputParts}
	g.order = g.order[:0]
	if g.n == 0 {
		return o, nil
	}
	g.leaveStates()
	for i, s := range g.states {
		if d := g.distinct[i]; d != nil && d.sends {
			o.states, g.distinct[i] = append(o.states, d.partial(g.n)), nil
			releaseMemory(g.env, d.groupMemory)
			continue
		}
		a, err := f(g.spec.calls[i], s, g.env.Mem)
		if err != nil {
			o.release()
			return nil, err
		}
		o.states = append(o.states, a)
		g.states[i] = nil
	}
	g.states, g.inherited = nil, 0
	for _, a := range o.states {
		o.scatterers = append(o.scatterers, newScatterer(a))
	}
	return o, nil
}

// Beyond mostOwnPartitions, a table that is emitted early would make tiny batches. op.Partitioner gathers several.
const mostOwnPartitions = 64

// partitionsByKeys returns the number of partitions of out if out is hash-partitioned by its first n columns, as it is between the phases of an
// aggregation. Otherwise it returns 0. The group table hashes its keys anyway, so it can emit batches that each belong to one partition and need not be
// hashed or copied again.
func partitionsByKeys(out *winnowpb.Output, n int) int {
	if out.GetKind() != winnowpb.Output_HASH || len(out.Keys) != n || n == 0 || out.Partitions > mostOwnPartitions {
		return 0
	}
	for i, k := range out.Keys {
		if c, ok := k.Kind.(*winnowpb.Expr_Column); !ok || c.Column != uint32(i) {
			return 0
		}
		if t, err := datatype.Parse(k.Type); err != nil || datatype.HasOwnZones(t) { // see op.Partitioner
			return 0
		}
	}
	return int(out.Partitions)
}

// partitionRows is the average number of groups per partition that nextPartitions sorts at a time. Keys are stored in table order, so copying each
// partition passes over the same range of memory. With few groups at a time, that range is still in the CPU cache when the last partition is copied.
const partitionRows = 2 << 10

// nextPartitions sorts the next groups by partition.
func (o *groupReader) nextPartitions() {
	m := o.table.groupMemory
	n := min(o.table.n-o.at, partitionRows*o.partitions)
	of := m.partitionOf[o.at : o.at+n]
	o.partitionEnds = vec.Zeroed(o.partitionEnds, o.partitions+1)
	m.order = vec.Sized(m.order, n)
	ends, order, first := o.partitionEnds, m.order, o.at
	for _, part := range of {
		ends[part+1]++
	}
	for p := range o.partitions {
		ends[p+1] += ends[p]
	}
	for i, p := range of {
		at := ends[p]
		order[at], ends[p] = uint32(first+i), at+1
	}
	o.partitionEnds = o.partitionEnds[:o.partitions] // each end has moved to the start of the next partition
	o.partition, o.cutAt = 0, o.at
}

// inSequence returns the n numbers from, from+1, and so on. It reuses the memory of its first argument.
func inSequence(to []uint32, from, n int) []uint32 {
	to = vec.Sized(to, n)
	for i := range to {
		to[i] = uint32(from + i)
	}
	return to
}

// next returns the next batch, or nil at the end.
func (o *groupReader) next() (arrow.Record, error) {
	for o.at < o.table.n {
		n := min(o.table.n-o.at, o.batch)
		if o.topKey != nil {
			n = min(n, o.topKey.batchGroups())
		}
		var ids []uint32
		if o.partitions == 0 {
			o.table.ids = inSequence(o.table.ids, o.at, n)
			ids = o.table.ids
		} else {
			if o.at == o.cutAt+len(o.table.order) {
				o.nextPartitions()
			}
			at := o.at - o.cutAt
			for at == o.partitionEnds[o.partition] {
				o.partition++
			}
			n = min(n, o.partitionEnds[o.partition]-at)
			ids = o.table.order[at : at+n]
		}
		if o.topKey != nil {
			ids = o.topKey.candidates(o.states, o.at, ids)
		}
		from := o.at
		if o.at += n; len(ids) == 0 {
			continue
		}
		if g := o.table; g.passes && !g.spec.partialOutput && len(ids) == g.n {
			return o.passedGroups(), nil
		}
		cols := o.table.keysOf(ids)
		for i, s := range o.states {
			if len(ids) == n && o.partitions == 0 {
				cols = append(cols, array.NewSlice(s, int64(from), int64(o.at)))
			} else {
				cols = append(cols, o.scatterers[i].take(o.table.env.Mem, asRows(ids)))
			}
		}
		return op.NewRecord(o.schema, cols, len(ids))
	}
	return nil, nil
}

// passedGroups returns all groups of a table in which each row is a group, without copying their keys.
func (o *groupReader) passedGroups() arrow.Record {
	keys, out := o.table.passed, vec.NewSelection(o.table.env.Mem, o.schema, o.table.n)
	for c, col := range keys.cols {
		if keys.rows[c] != nil {
			out.AddRows(col, keys.rows[c])
			continue
		}
		col.Retain()
		out.AddArray(col)
	}
	for _, results := range vec.RetainAll(o.states) {
		out.AddArray(results)
	}
	return out
}

// size estimates the number of bytes that the reader holds until it has returned all groups.
func (o *groupReader) size() int64 {
	n := o.table.size()
	for _, s := range o.states {
		n += vec.ArraySize(s)
	}
	for _, s := range o.table.spare {
		if s != nil {
			n += s.Size()
		}
	}
	return n
}

func (o *groupReader) release() {
	for i := range o.scatterers {
		o.scatterers[i].release()
	}
	vec.ReleaseAll(o.states)
	o.states, o.at = nil, o.table.n
	o.table.release()
}

// OutputPartition returns the output partition of the last batch, or -1 if the batch may contain rows of several partitions.
func (a *aggregate) OutputPartition() int {
	if a.reader != nil && a.reader.partitions > 0 {
		return a.reader.partition
	}
	return -1
}
