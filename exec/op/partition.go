package op

import (
	"context"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/hashtable"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Partition splits rec by the hash of out's keys. It returns one batch per partition, nil for those without rows. The caller releases the
// batches.
func Partition(_ context.Context, env *Env, out *winnowpb.Output, rec arrow.Record) ([]arrow.Record, error) {
	keys, err := expr.AllFromProto(out.Keys)
	if err != nil {
		return nil, err
	}
	cols, err := EvalAll(env, keys, rec)
	if err != nil {
		return nil, err
	}
	defer vec.ReleaseAll(cols)
	for i, col := range cols {
		// Only coordinators of protocol 11 send such keys, and their other workers hash the stored bytes.
		if t := col.DataType(); datatype.HasOwnZones(t) {
			cols[i] = datatype.Relabel(col, datatype.Plain(t))
			col.Release()
		}
	}
	return partitionByColumns(env, cols, rec, uint64(out.Partitions), 0), nil
}

// PartitionBy splits rec by the hash of keys into the given number of partitions. shift is the number of low hash bits to ignore, so that a partition
// can be split again by other bits. If the rows are already ordered by partition, the results share the memory of rec.
func PartitionBy(env *Env, keys []expr.Expr, rec arrow.Record, parts uint64, shift uint) ([]arrow.Record, error) {
	cols, err := EvalAll(env, keys, rec)
	if err != nil {
		return nil, err
	}
	defer vec.ReleaseAll(cols)
	return partitionByColumns(env, cols, rec, parts, shift), nil
}

// partitionMemory passes from one batch to the next, and between tasks.
type partitionMemory struct {
	keys hashtable.Keys
	rows []int32
}

type partitionMemoryKey struct{}

func partitionByColumns(env *Env, cols []arrow.Array, rec arrow.Record, parts uint64, shift uint) []arrow.Record {
	pool := env.Shared.Pool(partitionMemoryKey{})
	m, ok := pool.Get().(*partitionMemory)
	if !ok {
		m = new(partitionMemory)
	}
	defer pool.Put(m)
	of, ends, ordered := m.keys.Hash(cols, int(rec.NumRows())), make([]int32, parts+1), true
	for i, v := range of {
		of[i] = PartitionOfHash(v>>shift, parts)
		ends[of[i]+1]++
		ordered = ordered && (i == 0 || of[i-1] <= of[i])
	}
	for p := range parts {
		ends[p+1] += ends[p]
	}
	var rows []int32
	if !ordered {
		m.rows = vec.Sized(m.rows, len(of))
		rows = m.rows
		next := append([]int32{}, ends...)
		for i, p := range of {
			rows[next[p]] = int32(i)
			next[p]++
		}
	}
	out := make([]arrow.Record, parts)
	for p := range out {
		switch from, to := ends[p], ends[p+1]; {
		case from == to:
		case ordered:
			out[p] = rec.NewSlice(int64(from), int64(to))
		default:
			out[p] = vec.TakeRecord(env.Mem, rec, rows[from:to])
		}
	}
	return out
}

// PartitionOfHash returns hash % parts. It avoids the division where it can, which is slower than the hashing.
func PartitionOfHash(hash, parts uint64) uint64 {
	if parts&(parts-1) == 0 {
		return hash & (parts - 1)
	}
	return hash % parts
}
