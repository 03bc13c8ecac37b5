package dispatch

import (
	"context"
	"errors"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/cluster/node/exchange"
	"github.com/winnowdb/winnow/cluster/node/exchange/exchangetest"
	"github.com/winnowdb/winnow/cluster/node/member"
	"github.com/winnowdb/winnow/cluster/node/worker"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
	_ "github.com/winnowdb/winnow/proto/scaletest" // for its setting of the garbage collector
	"github.com/winnowdb/winnow/proto/winnowpb"
)

func TestSlowRootKeepsItsPlace(t *testing.T) {
	var open atomic.Int64
	account := budget.New(0)
	k := exchange.NewStore(exchangetest.Machine(t, &open), account)
	x := newRootInputs(twoStages(1), k)
	in, err := x.Open(context.Background(), 0, 0, exchangetest.Numbers, false)
	if err != nil {
		t.Fatal(err)
	}
	var want []int64
	put := func(o *exchange.Output) {
		rec := exchangetest.Record(int64(len(want)))
		defer rec.Release()
		want = append(want, int64(len(want)))
		if err := o.Add(0, rec); err != nil {
			t.Fatal(err)
		}
	}
	commit := func(o *exchange.Output) {
		if err := x.commit(0, o); err != nil {
			t.Fatal(err)
		}
	}
	first, underWay := k.NewOutput(), k.NewOutput()
	for range 5 {
		put(first)
	}
	commit(first)
	rec, err := in[0].Next(context.Background())
	if err != nil {
		t.Fatal(err)
	}
	rec.Release()
	put(underWay)
	if err := x.slow(); err != nil {
		t.Fatal(err)
	}
	put(underWay)
	commit(underWay)
	if account.Used() != 0 {
		t.Errorf("%d bytes are in memory", account.Used())
	}
	x.finish(0)
	if got := exchangetest.Values(t, in[0]); !slices.Equal(got, want[1:]) {
		t.Errorf("got %v, want %v", got, want[1:])
	}
	if err := k.Close(); err != nil || open.Load() != 0 {
		t.Errorf("%v, %d files are left", err, open.Load())
	}
}

// script is a Runner: attempts of stage 0 do what run says, the root gives on what it reads.
type script struct {
	run func(ctx context.Context, t *winnowpb.Task, emit worker.Emit) error
}

func (s script) Run(ctx context.Context, t *winnowpb.Task, q *Local, emit worker.Emit) error {
	if t.Stage.Id == 0 {
		return s.run(ctx, t, emit)
	}
	in, err := q.Inputs.Open(ctx, 0, 0, exchangetest.Numbers, false)
	if err != nil {
		return err
	}
	for {
		rec, err := in[0].Next(ctx)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		err = emit(0, rec)
		rec.Release()
		if err != nil {
			return err
		}
	}
}

// twoStages returns a plan whose root reads a stage of that many tasks.
func twoStages(tasks uint32) *winnowpb.Plan {
	return &winnowpb.Plan{Stages: []*winnowpb.Stage{{Id: 0, Root: &winnowpb.Node{}, Tasks: tasks}, {Id: 1, Root: reading(0), Tasks: 1}}}
}

// reading returns a union of the outputs of stages.
func reading(stages ...uint32) *winnowpb.Node {
	n := &winnowpb.Node{Op: &winnowpb.Node_Union{Union: &winnowpb.Union{}}}
	for _, s := range stages {
		n.Inputs = append(n.Inputs, &winnowpb.Node{Op: &winnowpb.Node_Exchange{Exchange: &winnowpb.Exchange{Stage: s}}})
	}
	return n
}

func query(t *testing.T, tasks uint32, attempts uint32, workers int, memory int64, run func(context.Context, *winnowpb.Task, worker.Emit) error) *Query {
	var open atomic.Int64
	t.Cleanup(func() {
		if n := open.Load(); n != 0 {
			t.Errorf("%d spill files are left", n)
		}
	})
	var members member.Fixed
	for i := range workers {
		members = append(members, member.Worker{Name: string(rune('a' + i)), Slots: 1})
	}
	return New(twoStages(tasks), Config{
		Machine: exchangetest.Machine(t, &open), Members: members, Runner: script{run}, MaxAttempts: attempts, MemoryBytes: memory, NoWorkers: time.Minute,
	})
}

func all(t *testing.T, q *Query) ([]int64, error) {
	t.Helper()
	var got []int64
	err := q.Run(context.Background(), func(_ uint32, rec arrow.Record) error {
		got = append(got, rec.Column(0).(*array.Int64).Int64Values()...)
		return nil
	})
	slices.Sort(got)
	return got, err
}

func put(emit worker.Emit, n int64) error {
	rec := exchangetest.Record(n)
	defer rec.Release()
	return emit(0, rec)
}

func TestLostAttemptsNeverDoubleRows(t *testing.T) {
	lostOnce := func(_ context.Context, task *winnowpb.Task, emit worker.Emit) error {
		if err := put(emit, int64(task.Index)); err != nil {
			return err
		}
		if task.Attempt == 0 && task.Index%10 == 0 {
			return diag.Errorf(diag.Lost, "the worker was killed")
		}
		return nil
	}
	for _, memory := range []int64{0, 1} {
		got, err := all(t, query(t, 20, 50, 2, memory, lostOnce))
		if err != nil {
			t.Fatal(err)
		}
		if len(got) != 20 || got[0] != 0 || got[19] != 19 || len(slices.Compact(got)) != 20 {
			t.Errorf("memory %d: got %v, want 0 to 19 once each", memory, got)
		}
	}
	// the control: without a second attempt the same faults end the query
	if _, err := all(t, query(t, 20, 1, 2, 0, lostOnce)); diag.KindOf(err) != diag.Lost {
		t.Errorf("with one attempt: got %v, want LOST", err)
	}
}

func TestTwoAttemptsOfOneTaskCountOnce(t *testing.T) {
	var slow sync.WaitGroup
	slow.Add(1)
	got, err := all(t, query(t, 4, 50, 2, 0, func(ctx context.Context, task *winnowpb.Task, emit worker.Emit) error {
		if err := put(emit, int64(task.Index)); err != nil {
			return err
		}
		if task.Index == 3 && task.Attempt == 0 {
			<-ctx.Done() // frozen: the copy must win, and its commit ends this one
			slow.Done()
			return context.Cause(ctx)
		}
		return nil
	}))
	slow.Wait()
	if err != nil || !slices.Equal(got, []int64{0, 1, 2, 3}) {
		t.Errorf("got %v, %v", got, err)
	}
}

func TestSlowReaderHoldsTheTasksBack(t *testing.T) {
	const tasks, rows = 40, 1 << 20 // 8 MiB a task
	var begun atomic.Int64
	big := exchangetest.Record(make([]int64, rows)...)
	defer big.Release()
	q := query(t, tasks, 1, 1, 64<<20, func(_ context.Context, _ *winnowpb.Task, emit worker.Emit) error {
		begun.Add(1)
		return emit(0, big)
	})
	read := 0
	err := q.Run(context.Background(), func(uint32, arrow.Record) error {
		read++
		if ahead := begun.Load() - int64(read); ahead > maxUnread/(8*rows)+4 {
			t.Errorf("%d tasks have run with %d batches read", begun.Load(), read)
		}
		time.Sleep(time.Millisecond)
		return nil
	})
	if err != nil || begun.Load() != tasks {
		t.Errorf("%d tasks, %v", begun.Load(), err)
	}
	if used := q.budget.Used(); used != 0 {
		t.Errorf("%d bytes are still taken", used)
	}
}

func TestRootThatHasEnoughStopsTheRest(t *testing.T) {
	var begun atomic.Int64
	enough := errors.New("enough")
	q := query(t, 10_000, 1, 1, 0, func(ctx context.Context, task *winnowpb.Task, emit worker.Emit) error {
		if begun.Add(1) > 100 { // the test hangs here if the rest is not stopped
			<-ctx.Done()
			return ctx.Err()
		}
		return put(emit, int64(task.Index))
	})
	err := q.Run(context.Background(), func(uint32, arrow.Record) error { return enough })
	if !errors.Is(err, enough) {
		t.Errorf("got %v", err)
	}
	if begun.Load() > 1000 {
		t.Errorf("%d of 10,000 tasks ran after the reader had enough", begun.Load())
	}
}
