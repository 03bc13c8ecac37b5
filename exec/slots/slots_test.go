package slots

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

const ms = time.Millisecond

// world runs tasks on a pool, with the fake clock of synctest. A task computes by sleeping with its slot.
type world struct {
	*Pool
	ctx   context.Context
	tasks sync.WaitGroup
}

// simulate calls f, then cancels the tasks that are left and checks that they leave nothing behind.
func simulate(t *testing.T, size int, f func(t *testing.T, w *world)) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		w := &world{Pool: NewPool(size), ctx: ctx}
		f(t, w)
		cancel()
		w.tasks.Wait()
		if busy, waiting := w.Load(); busy != 0 || waiting != 0 || w.demand.Load() != 0 || w.users.active != 0 || len(w.users.queue) != 0 {
			t.Errorf("at the end %d slots are busy, %d tasks wait and %d users are active", busy, waiting, w.users.active)
		}
	})
}

// run runs a task, and returns how long it took.
func (w *world) run(user, query string, task func(*Slot)) time.Duration {
	start, s := time.Now(), w.Slot(user, query)
	if s.Acquire(w.ctx) == nil {
		task(s)
	}
	s.Release()
	return time.Since(start)
}

func (w *world) start(user, query string, task func(*Slot)) {
	w.tasks.Go(func() { w.run(user, query, task) })
	synctest.Wait()
}

// compute returns a task that works for d, in batches of 5 ms, and adds its time to done.
func (w *world) compute(d time.Duration, done *atomic.Int64) func(*Slot) {
	return func(s *Slot) {
		for left := d; left > 0 && w.ctx.Err() == nil; left -= 5 * ms {
			time.Sleep(5 * ms)
			done.Add(int64(5 * ms))
			s.Yield()
		}
	}
}

// endless starts n tasks of a query that do not end, and returns their work so far.
func (w *world) endless(user, query string, n int) *atomic.Int64 {
	done := new(atomic.Int64)
	for range n {
		w.start(user, query, w.compute(time.Hour, done))
	}
	return done
}

// shares returns the work that each counter gains in d.
func shares(d time.Duration, counters ...*atomic.Int64) (out []time.Duration) {
	for _, c := range counters {
		c.Store(0)
	}
	time.Sleep(d)
	for _, c := range counters {
		out = append(out, time.Duration(c.Load()))
	}
	return out
}

func near(got, want time.Duration) bool { return (got - want).Abs() <= 4*quantum }

func TestShortQueriesOvertake(t *testing.T) {
	for _, user := range []string{"ann", "bob"} {
		simulate(t, 2, func(t *testing.T, w *world) {
			for i := range 5 {
				w.endless("ann", fmt.Sprint(i), 2)
			}
			time.Sleep(10 * time.Second)
			if took := w.run(user, "short", w.compute(200*ms, new(atomic.Int64))); took > 205*ms {
				t.Errorf("200 ms of work by %s took %v", user, took)
			}
		})
	}
}

func TestUsersThenQueriesShareEqually(t *testing.T) {
	simulate(t, 2, func(t *testing.T, w *world) {
		got := shares(6*time.Second, w.endless("ann", "a", 4), w.endless("ann", "b", 2), w.endless("ann", "c", 2), w.endless("bob", "d", 2))
		for i, seconds := range []time.Duration{2, 2, 2, 6} {
			if !near(got[i], seconds*time.Second) {
				t.Errorf("query %d had %v, want %d s", i, got[i], seconds)
			}
		}
	})
}

// TestThePastIsForgotten checks that a newcomer gets only its head start, however much the others have had, and however unequally.
func TestThePastIsForgotten(t *testing.T) {
	simulate(t, 3, func(t *testing.T, w *world) {
		w.run("cat", "early", func(*Slot) {})
		ann, bob := w.endless("ann", "a", 3), w.endless("bob", "b", 1)
		time.Sleep(20 * time.Second)
		cat := w.endless("cat", "c", 3)
		time.Sleep(3 * headStart)
		for i, got := range shares(3*time.Second, ann, bob, cat) {
			if !near(got, 3*time.Second) {
				t.Errorf("user %d had %v of 9 s", i, got)
			}
		}
	})
}

func TestLongQueriesDoNotStarve(t *testing.T) {
	for _, users := range []int{1, 1 << 20} {
		simulate(t, 1, func(t *testing.T, w *world) {
			long := w.endless("0", "long", 1)
			time.Sleep(time.Second)
			var serial atomic.Int64
			for range 2 { // so that a new query always waits
				w.tasks.Go(func() {
					for w.ctx.Err() == nil {
						n := int(serial.Add(1))
						w.run(fmt.Sprint(n%users), fmt.Sprint(n), func(*Slot) { time.Sleep(10 * ms) })
					}
				})
			}
			if got := shares(40*time.Second, long)[0]; got < 4*time.Second {
				t.Errorf("with %d users the long query had %v of 40 s", users, got)
			}
			w.mu.Lock()
			defer w.mu.Unlock()
			if n := len(w.users.accounts) + len(w.users.accounts["0"].queries.accounts); n > int(2*keepIdle/(10*ms)) {
				t.Errorf("%d accounts are left of %d queries", n, serial.Load())
			}
		})
	}
}

// TestEqualsTakeLongTurns also checks that a query goes on with the task that it has begun.
func TestEqualsTakeLongTurns(t *testing.T) {
	simulate(t, 1, func(t *testing.T, w *world) {
		var last, turns, begun atomic.Int64
		for task := range int64(6) {
			w.start("ann", fmt.Sprint(task%2), func(s *Slot) {
				for begun.Add(1); w.ctx.Err() == nil; s.Yield() {
					if time.Sleep(5 * ms); last.Swap(task) != task {
						turns.Add(1)
					}
				}
			})
		}
		if time.Sleep(40 * quantum); turns.Load() < 10 || turns.Load() > 21 || begun.Load() != 2 {
			t.Errorf("%d turns of %d tasks", turns.Load(), begun.Load())
		}
	})
}

// TestOnlyShortQueriesOvertakeAStep has tasks that do not yield for a minute.
func TestOnlyShortQueriesOvertakeAStep(t *testing.T) {
	simulate(t, 1, func(t *testing.T, w *world) {
		step := func(*Slot) { time.Sleep(time.Minute) }
		w.start("ann", "sort", step)
		time.Sleep(time.Second)
		long := w.endless("bob", "long", 1)
		if time.Sleep(time.Second); time.Duration(long.Load()) > quantum+5*ms {
			t.Errorf("a long query ran beside the step for %v", time.Duration(long.Load()))
		}
		if took := w.run("cat", "short", w.compute(20*ms, new(atomic.Int64))); took != 20*ms {
			t.Errorf("20 ms of work took %v", took)
		}
		w.start("dan", "second step", step)
		time.Sleep(time.Second)
		if took := w.run("eve", "short", func(*Slot) {}); took < 50*time.Second {
			t.Errorf("a third task ran on one slot after %v", took)
		}
	})
}

func TestWaitingTasksGiveTheirSlots(t *testing.T) {
	simulate(t, 1, func(t *testing.T, w *world) {
		var computing atomic.Int32
		var done atomic.Int64
		compute := func(s *Slot) {
			if computing.Add(1) > 1 {
				t.Error("two tasks compute with one slot")
			}
			w.compute(10*ms, &done)(s)
			computing.Add(-1)
		}
		hung, answer := io.Pipe()
		w.start("ann", "q", func(s *Slot) {
			r, err := s.Open(func() (io.ReadCloser, error) { return hung, nil })
			if err == nil {
				_, err = io.ReadAll(r)
			}
			compute(s)
			if held := s.Release(); err != nil || held != grace+10*ms {
				t.Errorf("held for %v, error %v", held, err)
			}
		})
		took := w.run("ann", "q", func(s *Slot) {
			answer.Close()
			compute(s)
		})
		if time.Sleep(time.Second); took != grace+10*ms || time.Duration(done.Load()) != 20*ms {
			t.Errorf("the second task took %v, and both worked for %v", took, time.Duration(done.Load()))
		}
	})
}

// TestPinnedTasksShareTheirSlots has a child process that writes often, and one that is silent.
func TestPinnedTasksShareTheirSlots(t *testing.T) {
	for read, want := range map[time.Duration]time.Duration{10 * ms: 10 * ms, time.Hour: pinnedGrace / 2} {
		simulate(t, 1, func(t *testing.T, w *world) {
			w.start("ann", "child", func(s *Slot) {
				s.Pin()
				defer s.Unpin()
				for ; w.ctx.Err() == nil; s.Yield() {
					s.Without(func() { time.Sleep(read) })
				}
			})
			time.Sleep(pinnedGrace / 2)
			if took := w.run("bob", "short", func(*Slot) {}); took != 0 {
				t.Errorf("beside reads of %v a short query waited for %v", read, took)
			}
			if waited := w.run("bob", "long", w.compute(100*ms, new(atomic.Int64))) - 100*ms; waited > want {
				t.Errorf("beside reads of %v a longer query waited for %v, want at most %v", read, waited, want)
			}
		})
	}
}

func TestPinnedTasksKeepTheirSlotsInShortWaits(t *testing.T) {
	simulate(t, 1, func(t *testing.T, w *world) {
		w.start("ann", "q", func(s *Slot) {
			s.Pin()
			defer s.Unpin()
			s.Without(func() { time.Sleep(time.Hour) })
		})
		if took := w.run("ann", "q", func(*Slot) {}); took != grace+pinnedGrace {
			t.Errorf("the next task of the query waited for %v", took)
		}
	})
}

// Silent commands lose their slots, but that does not let the same user start more of them.
func TestCommandsOfOneUserAreLimited(t *testing.T) {
	simulate(t, 2, func(t *testing.T, w *world) {
		var running, ended atomic.Int32
		command := func(s *Slot) {
			s.Pin()
			s.Pin() // a second command of the task waits for nobody
			if s.userName == "ann" && running.Add(1) > 2 {
				t.Error("ann runs more commands than there are slots")
			}
			s.Without(func() { time.Sleep(3 * pinnedGrace) })
			if s.userName == "ann" {
				running.Add(-1)
				ended.Add(1)
			}
			s.Unpin()
			s.Unpin()
		}
		for i := range 10 {
			w.start("ann", fmt.Sprint(i), command)
		}
		if took := w.run("bob", "command", command); took > 5*pinnedGrace {
			t.Errorf("the command of another user took %v", took)
		}
		if w.tasks.Wait(); ended.Load() != 10 {
			t.Errorf("%d of 10 commands have run", ended.Load())
		}
	})
}

// While a holder cannot yield, the many short queries of its user do not keep that of another user from overtaking it.
func TestUsersOvertakeFairly(t *testing.T) {
	simulate(t, 1, func(t *testing.T, w *world) {
		w.start("ann", "sort", func(*Slot) { time.Sleep(time.Minute) })
		time.Sleep(time.Second)
		for i := range 20 {
			w.start("ann", fmt.Sprint(i), func(*Slot) { time.Sleep(10 * ms) })
		}
		if took := w.run("bob", "short", func(*Slot) {}); took > 10*ms {
			t.Errorf("bob waited for %v", took)
		}
	})
}

func TestCancelledTasksLeaveTheQueue(t *testing.T) {
	simulate(t, 1, func(t *testing.T, w *world) {
		w.endless("ann", "q", 1)
		ctx, cancel := context.WithTimeout(w.ctx, time.Second)
		defer cancel()
		s := w.Slot("ann", "q")
		err := s.Acquire(ctx)
		if busy, waiting := w.Load(); !errors.Is(err, context.DeadlineExceeded) || s.Release() != 0 || busy != 1 || waiting != 0 {
			t.Errorf("error %v, %d busy, %d waiting", err, busy, waiting)
		}
	})
}

func TestOnlySpareCoresAreLent(t *testing.T) {
	simulate(t, 2, func(t *testing.T, w *world) {
		w.cores = 2
		w.endless("ann", "q", 1)
		if !w.Borrow() || w.Borrow() || w.Crowded() {
			t.Error("want exactly one spare core")
		}
		if w.endless("ann", "q", 1); !w.Crowded() {
			t.Error("a task does not get the borrowed core back")
		}
		if w.Return(); w.Borrow() || (*Pool)(nil).Borrow() {
			t.Error("a core is lent although none is spare")
		}
	})
}

func TestNothingIsAllocated(t *testing.T) {
	s := NewPool(1).Slot("ann", "q")
	if err := s.Acquire(t.Context()); err != nil {
		t.Fatal(err)
	}
	defer s.Release()
	calls := 0
	if n := testing.AllocsPerRun(10, func() { s.Yield(); s.Without(func() { calls++ }) }); n != 0 || calls != 11 {
		t.Errorf("%v allocations in each of %d calls", n, calls)
	}
}
