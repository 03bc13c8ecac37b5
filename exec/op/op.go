// Package op contains the common parts of all operators: the interface Operator, the environment of a task, memory reservations, spilling and statistics.
// The operators are in the packages below it; package exec connects them.
//
// The operators of a task form a tree. One goroutine pulls arrow.Record batches from its root. Tasks run in parallel.
// An operator does so only on idle cores, or in a step that other tasks wait for; see Spread and Each of slots.Slot.
//
// Read Operator first.
package op

import (
	"context"
	"io"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/slots"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Operator returns the rows of a part of a plan in batches. One goroutine uses it at a time.
type Operator interface {
	// Schema returns the schema of all batches. Its types are those of exec/values/datatype.
	Schema() *arrow.Schema
	// Next returns the next batch, which has at least one row, or io.EOF at the end. The caller releases the batch.
	Next(ctx context.Context) (arrow.Record, error)
	// Close frees the operator and its inputs. It can be called at any time, and more than once.
	Close() error
}

// EOF is the error that Next returns when there are no more rows.
var EOF = io.EOF

// Inputs opens the outputs of earlier stages.
type Inputs interface {
	// Open returns the rows that the committed tasks of stage have for partition, in the types of schema. If whole is true, it waits for all tasks and
	// returns one operator per task, so that sorted outputs can be merged. Otherwise it may return one operator immediately, which returns the outputs
	// as tasks are committed.
	Open(ctx context.Context, stage, partition uint32, schema *arrow.Schema, whole bool) ([]Operator, error)
}

// Env is the environment of the operators of one task.
type Env struct {
	Mem      memory.Allocator
	Machine  *sys.Machine
	Set      *connectors.Set
	Cache    *diskcache.Cache // for decoded columns; nil: none
	Inputs   Inputs
	Task     *winnowpb.Task
	Funcs    *funcs.Ctx
	Budget   *budget.Budget
	Memory   *budget.Process // of all queries in this process; nil: no limit
	Counters *Counters
	// Shared holds the data that the tasks of the query share in this process, such as the hash table of a broadcast join.
	Shared *Shared
	// Top is set if the root of the task is its only sort, and other tasks compete for the same first rows.
	Top *BoundShare
	// Slots is the pool of this process. If it is nil, tasks need no slot, and no scan decompresses ahead.
	Slots *slots.Pool
	// Slot is the task's claim on Slots. Operators yield it in long loops, and release it while they wait.
	Slot *slots.Slot
	// Refusal applies strict mode to the warnings of the whole statement. It is set only in the root task, which asks
	// before it commits rows outside the transaction.
	Refusal func() error
	// BatchRows is the number of rows that a batch should have.
	BatchRows int
	// AllowTransform lists the commands that TRANSFORM may run. "*" allows any, nil none.
	AllowTransform []string
	// Plain is for tests that compare fast paths with plain ones. Operators pass on no selections, aggregates and joins hash all keys, and
	// Columnar scans decode all rows before they filter them. Windows sort all their rows, and compute every frame with the states of its aggregate.
	Plain bool
}
