package dispatch

import (
	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/cluster/cache/fragmentstore"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file commits the rows that the shared index has counted as the output of tasks that never run.

// countsPerTask is the number of splits whose counts form one output.
const countsPerTask = 256

// addCounts takes the skipping.Skipped.Counts of a split, which may be nil.
func (m *taskMaker) addCounts(rows arrow.Record) error {
	if rows != nil {
		m.counts = append(m.counts, rows)
	}
	if len(m.counts) < countsPerTask {
		return nil
	}
	return m.commitCounts()
}

func (m *taskMaker) commitCounts() error {
	if len(m.counts) == 0 {
		return nil
	}
	rows := vec.ConcatRecords(memory.DefaultAllocator, m.counts)
	defer rows.Release()
	m.counts = nil
	it := &taskState{stage: m.stage, index: m.index, order: &sequence{first: m.index}}
	m.index++
	batches := []fragmentstore.Batch{{Partition: fragmentstore.Mixed, Rows: rows}}
	ok, err := m.q.commitFragment(it, &fragmentstore.Fragment{Batches: batches, Stats: &winnowpb.Stats{}})
	if !ok && err == nil {
		return diag.Errorf(diag.Internal, "stage %d has no inputs, but is revoked", m.stage.Id)
	}
	return err
}
