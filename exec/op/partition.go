package op

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/hashtable"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// PartitionBy splits rec by the hash of keys into the given number of partitions. shift is the number of low hash bits to ignore, so that a partition
// can be split again by other bits. If the rows are already ordered by partition, the results share the memory of rec.
// The result is nil for a partition without rows. The caller releases the batches.
func PartitionBy(env *Env, keys []expr.Expr, rec arrow.Record, parts uint64, shift uint) ([]arrow.Record, error) {
	cols, err := EvalAll(env, keys, rec)
	if err != nil {
		return nil, err
	}
	defer vec.ReleaseAll(cols)
	m, out := acquirePartitionMemory(env), make([]arrow.Record, parts)
	defer m.release(env)
	return out, m.split(env, rec, m.keys.Hash(cols, int(rec.NumRows())), parts, shift, func(p uint32, part arrow.Record) error {
		part.Retain()
		out[p] = part
		return nil
	})
}

// partitionMemory passes from one batch to the next, and between tasks.
type partitionMemory struct {
	keys hashtable.Keys
	rows []int32
}

type partitionMemoryKey struct{}

func acquirePartitionMemory(env *Env) *partitionMemory {
	if m, ok := env.Shared.Pool(partitionMemoryKey{}).Get().(*partitionMemory); ok {
		return m
	}
	return new(partitionMemory)
}

func (m *partitionMemory) release(env *Env) { env.Shared.Pool(partitionMemoryKey{}).Put(m) }

// split lends emit the rows of each partition that has any. It overwrites hashes, which are those of the rows of rec.
func (m *partitionMemory) split(env *Env, rec arrow.Record, hashes []uint64, parts uint64, shift uint, emit func(uint32, arrow.Record) error) error {
	of, ends := hashes, make([]int32, parts+1)
	for i, v := range of {
		p := PartitionOfHash(v>>shift, parts)
		of[i] = p
		ends[p+1]++
	}
	ordered := slices.IsSorted(of)
	for p := range parts {
		ends[p+1] += ends[p]
	}
	var rows []int32
	if !ordered {
		m.rows = vec.Sized(m.rows, len(of))
		rows = m.rows
		next := append([]int32{}, ends...)
		for i, p := range of {
			at := next[p]
			rows[at], next[p] = int32(i), at+1
		}
	}
	for p := range uint32(parts) {
		var part arrow.Record
		switch from, to := ends[p], ends[p+1]; {
		case from == to:
			continue
		case ordered:
			part = rec.NewSlice(int64(from), int64(to))
		default:
			part = vec.TakeRecord(env.Mem, rec, rows[from:to])
		}
		err := emit(p, part)
		part.Release()
		if err != nil {
			return err
		}
	}
	return nil
}

// PartitionOfHash returns hash % parts. It avoids the division where it can, which is slower than the hashing.
func PartitionOfHash(hash, parts uint64) uint64 {
	if parts&(parts-1) == 0 {
		return hash & (parts - 1)
	}
	return hash % parts
}
