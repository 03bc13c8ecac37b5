package dispatch

import (
	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/cluster/node/worker"
	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// answer forwards the result batches of the root stage until a damaged file is found.
//
// It drops later batches, because the rows would be incomplete and aggregates could be wrong. The query then continues only to find more damaged files,
// and fails with an error that lists them. A task's damaged files are recorded before its output is committed, so a row that depends on a whole stage
// arrives only after all damage in that stage is known.
type answer struct {
	damage *damage
	emit   worker.Emit
	// held are the first batches of a union of aggregates. Its first rows can be complete before a file of the other inputs has been read.
	held    []arrow.Record
	bytes   int64
	holding bool
}

// mostHeld limits how many result bytes are buffered before the result of a UNION of aggregates is sent to the client. A larger result is assumed to
// contain detail rows, not totals, and users want to see those as soon as possible.
const mostHeld = 1 << 20

func newAnswer(plan *winnowpb.Plan, damage *damage, emit worker.Emit) *answer {
	union, aggregate := false, false
	for _, s := range plan.Stages {
		wire.EachNode(s.Root, func(n *winnowpb.Node) {
			union = union || n.GetUnion() != nil
			aggregate = aggregate || n.GetAggregate() != nil
		})
	}
	return &answer{damage: damage, emit: emit, holding: union && aggregate}
}

// add receives a result batch from the root stage, and forwards it, holds it back or drops it.
func (a *answer) add(_ uint32, rec arrow.Record) error {
	if a.damage.met() {
		return nil
	}
	if a.holding {
		rec.Retain()
		a.held = append(a.held, rec)
		if a.bytes += vec.Size(rec); a.bytes <= mostHeld {
			return nil
		}
		return a.end()
	}
	return a.emit(0, rec)
}

// end stops holding batches back and forwards the batches held so far. It is called when mostHeld is exceeded and after the last row.
func (a *answer) end() error {
	a.holding = false
	defer a.release()
	for _, rec := range a.held {
		if err := a.add(0, rec); err != nil {
			return err
		}
	}
	return nil
}

// release drops the rows that were held back.
func (a *answer) release() {
	for _, rec := range a.held {
		rec.Release()
	}
	a.held = nil
}
