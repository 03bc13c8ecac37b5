package main

import (
	"context"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/winnowdb/winnow/proto/diag"
)

// stage holds the data that the fault tests have in common, such as the test files and the expected query results.
type stage struct {
	out  *fence
	dir  string
	rows []row
	want [][]string
	r    result
}

func newStage(out *fence, dir string) *stage {
	st := &stage{out: out, dir: dir}
	all, err := archive(dir)
	if err == nil {
		var w *world
		if w, err = newWorld(out, dir, settings{splitSize: 4 << 10}); err == nil {
			err = w.do(ddl(dir))
			w.close()
		}
	}
	if err != nil {
		st.r.Failed++
		st.r.say("set up: %v", err)
		return st
	}
	st.rows, st.want = all, expectedResults(all)
	return st
}

// judge compares the result of knownQueries[i] with the expected rows, and records the outcome in st.r. allowed reports whether an error is acceptable.
func (st *stage) judge(i int, got []string, err error, seed uint64, allowed func(error) bool) {
	st.compare(knownQueries[i].sql, st.want[i], got, err, seed, allowed)
}

// compare is like judge, but for an arbitrary query with the expected rows want. The argument what identifies the query in messages.
func (st *stage) compare(what string, want, got []string, err error, seed uint64, allowed func(error) bool) {
	st.r.Runs++
	switch {
	case errors.Is(err, errHung):
		st.r.Hung++
		st.r.say("seed %d: %s: hung", seed, what)
	case err != nil && !allowed(err):
		st.r.Failed++
		st.r.say("seed %d: %s: %v", seed, what, err)
	case err == nil && !slices.Equal(got, want):
		st.r.Wrong++
		st.r.say("seed %d: %s: %d rows, want %d: %.300v", seed, what, len(got), len(want), got)
	}
}

func never(error) bool  { return false }
func always(error) bool { return true }

func pick[T any](r *rand.Rand, of ...T) T { return of[r.IntN(len(of))] }

// sameResult runs every query with settings that depend on the seed.
func sameResult(out *fence, dir string, first, seeds uint64) result {
	st := newStage(out, dir)
	for seed := first; st.want != nil && seed < first+seeds; seed++ {
		r := rand.New(rand.NewPCG(seed, 1))
		w, err := newWorld(out, dir, settings{
			workers: pick(r, 0, 1, 3), splitSize: pick[int64](r, 1<<10, 3<<10, 64<<10, 64<<20),
			batchRows: pick[int64](r, 1, 7, 100, 65536), memory: pick[int64](r, 0, 1, 64<<10, 64<<20),
		})
		if err != nil {
			st.r.Failed++
			st.r.say("seed %d: %v", seed, err)
			continue
		}
		for i, q := range knownQueries {
			got, err := w.ask(context.Background(), q.sql)
			st.judge(i, got, err, seed, never)
		}
		w.close()
	}
	return st.r
}

// killedWorkers runs a query on three or five workers and kills one of them. The kill happens at a fault point chosen by the seed, so it always falls
// within the query. The test is then repeated with task retries disabled, in which case the query must fail.
func killedWorkers(out *fence, dir string, first, seeds uint64) result {
	st := newStage(out, dir)
	broken, kills := 0, 0
	for seed := first; st.want != nil && seed < first+seeds; seed++ {
		for _, control := range []bool{false, true} {
			r := rand.New(rand.NewPCG(seed, 3))
			i, workers := r.IntN(len(knownQueries)), pick(r, 3, 5)
			victim, at := 1+r.IntN(workers), int64(1+r.IntN(6))
			var calls atomic.Int64
			var w *world
			w, err := newWorld(out, dir, settings{workers: workers, splitSize: 1 << 10, fault: func(number int, _ string) error {
				if number == victim && calls.Add(1) == at {
					w.workers[victim-1].kill()
				}
				return nil
			}})
			if err == nil && control {
				err = w.do("set winnow.task.attempts=1")
			}
			if err != nil {
				st.r.Failed++
				st.r.say("seed %d: %v", seed, err)
				continue
			}
			begun := time.Now()
			got, err := w.ask(context.Background(), knownQueries[i].sql)
			switch hit := calls.Load() >= at; {
			case !control:
				st.r.took = append(st.r.took, time.Since(begun))
				st.judge(i, got, err, seed, never)
			case hit:
				kills++
				if err != nil {
					broken++
				}
			}
			w.close()
		}
	}
	st.r.control(broken, kills)
	return st.r
}

// cancelledQueries cancels each query at a fault point chosen by the seed. The query must end within a second and must not leak goroutines.
func cancelledQueries(out *fence, dir string, first, seeds uint64) result {
	st := newStage(out, dir)
	for seed := first; st.want != nil && seed < first+seeds; seed++ {
		r := rand.New(rand.NewPCG(seed, 28))
		i, at := r.IntN(len(knownQueries)), int64(1+r.IntN(30))
		ctx, cancel := context.WithCancelCause(context.Background())
		var calls, when atomic.Int64
		w, err := newWorld(out, dir, settings{workers: pick(r, 0, 3), splitSize: 1 << 10, memory: pick[int64](r, 1, 0), fault: func(int, string) error {
			if calls.Add(1) == at {
				when.Store(time.Now().UnixNano())
				cancel(errGone)
			}
			return nil
		}})
		if err != nil {
			st.r.Failed++
			st.r.say("seed %d: %v", seed, err)
			continue
		}
		before := runtime.NumGoroutine()
		got, err := w.ask(ctx, knownQueries[i].sql)
		if began := when.Load(); began > 0 {
			st.r.took = append(st.r.took, time.Since(time.Unix(0, began)))
			if last := st.r.took[len(st.r.took)-1]; last > time.Second {
				st.r.Hung++
				st.r.say("seed %d: stopped after %s", seed, last)
			}
		}
		st.judge(i, got, err, seed, func(err error) bool { return errors.Is(err, errGone) || diag.KindOf(err) == diag.Cancelled })
		w.close()
		if n := settle(before); n > before {
			st.r.Hung++
			st.r.say("seed %d: %d goroutines are left", seed, n-before)
		}
		cancel(nil)
	}
	return st.r
}

// settle waits up to two seconds for the number of goroutines to drop to the given count or lower. It returns the final number.
func settle(before int) int {
	n := runtime.NumGoroutine()
	for end := time.Now().Add(2 * time.Second); n > before && time.Now().Before(end); n = runtime.NumGoroutine() {
		time.Sleep(5 * time.Millisecond)
	}
	return n
}

// faultPoints injects an error at each fault point, for one query per seed. It fails the n-th call of the point, for increasing n, until the query makes
// fewer than n calls. For each n it tries both failing only that call and failing all later calls too. The query may fail, but it must not return wrong
// rows, hang, or leave behind a spill file, goroutine or hidden file.
func faultPoints(out *fence, dir string, first, seeds uint64) result {
	st := newStage(out, dir)
	for seed := first; st.want != nil && seed < first+seeds; seed++ {
		i := int(seed) % len(knownQueries)
		for _, point := range st.points(i) {
			for _, forever := range []bool{false, true} {
				for n := int64(1); st.failAt(seed, i, point, n, forever); n += 1 + n/8 {
				}
			}
		}
	}
	return st.r
}

// points returns the fault points that query i reaches.
func (st *stage) points(i int) []string {
	var mu sync.Mutex
	var seen []string
	w, err := newWorld(st.out, st.dir, settings{splitSize: 3 << 10, memory: 16 << 10, fault: func(_ int, point string) error {
		mu.Lock()
		defer mu.Unlock()
		if !slices.Contains(seen, point) {
			seen = append(seen, point)
		}
		return nil
	}})
	if err != nil {
		st.r.Failed++
		st.r.say("%v", err)
		return nil
	}
	defer w.close()
	got, err := w.ask(context.Background(), knownQueries[i].sql)
	st.judge(i, got, err, 0, never)
	slices.Sort(seen)
	return seen
}

// failAt runs query i and makes the n-th call of the given fault point fail. If forever is set, all later calls fail too. It returns false if the query
// made fewer than n calls.
func (st *stage) failAt(seed uint64, i int, point string, n int64, forever bool) bool {
	injected := errors.New("injected fault")
	var calls atomic.Int64
	before := runtime.NumGoroutine()
	w, err := newWorld(st.out, st.dir, settings{splitSize: 3 << 10, memory: 16 << 10, fault: func(_ int, p string) error {
		if p != point {
			return nil
		}
		if c := calls.Add(1); c == n || forever && c > n {
			return injected
		}
		return nil
	}})
	if err != nil {
		st.r.Failed++
		st.r.say("%s: %v", point, err)
		return false
	}
	got, err := w.ask(context.Background(), knownQueries[i].sql)
	st.judge(i, got, err, seed, always)
	w.close()
	if left := settle(before); left > before {
		st.r.Hung++
		st.r.say("%s call %d: %d goroutines are left", point, n, left-before)
	}
	if left, err := os.ReadDir(w.spills); err != nil || len(left) > 0 {
		st.r.Hung++
		st.r.say("%s call %d: files are left: %v %v", point, n, left, err)
	}
	if left, err := filepath.Glob(filepath.Join(st.dir, "t", ".winnow-*")); err != nil || len(left) > 0 {
		st.r.Hung++
		st.r.say("%s call %d: files are left: %v %v", point, n, left, err)
	}
	return calls.Load() >= n
}
