package dispatch

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/winnowdb/winnow/cluster/member"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// play lets workers with two slots run 120 tasks, of which one is listed in each millisecond, on a clock of its own. took returns the time of a
// task on a worker. It returns the worker of each task, and the time of all.
func play(t *testing.T, workers []string, took func(worker string) time.Duration) (by []string, all time.Duration) {
	t.Helper()
	const tasks, slots = 120, 2
	start := time.Unix(1, 0)
	now := start
	q := newQueue(1, func() time.Time { return now }, func(uint32) bool { return false })
	var alive []member.Worker
	for _, name := range workers {
		alive = append(alive, member.Worker{Name: name, Slots: slots})
	}
	q.setWorkers(alive)
	running, ends := make([]*attempt, slots*len(workers)), make([]time.Time, slots*len(workers))
	by = make([]string, tasks)
	for i := uint32(0); i < tasks || !q.idle(); i, now = i+1, now.Add(time.Millisecond) {
		if i < tasks {
			files := []*winnowpb.FileRange{{Pack: uint64(i) + 1}}
			q.add(&taskState{stage: &winnowpb.Stage{}, index: i, reads: readsOf(&winnowpb.Split{Files: files})})
		}
		for slot, a := range running {
			if a != nil && ends[slot].After(now) {
				continue
			}
			if a != nil && q.win(a) {
				by[a.task.index] = a.worker
			}
			name := workers[slot/slots]
			running[slot], ends[slot] = q.take(name), now.Add(took(name))
		}
	}
	if i := slices.Index(by, ""); i >= 0 {
		t.Fatalf("task %d did not run", i)
	}
	return by, now.Sub(start)
}

func TestTasksGoWhereTheirFilesWereRead(t *testing.T) {
	rnd := rand.New(rand.NewPCG(1, 1))
	about := func(ms int64) func(string) time.Duration {
		return func(string) time.Duration { return time.Duration(ms/2+rnd.Int64N(ms)) * time.Millisecond }
	}
	first, _ := play(t, []string{"a", "b", "c"}, about(80))
	for _, c := range []struct {
		name    string
		workers []string
		ms      int64
		least   int // of 120 tasks; 40 by chance
	}{
		{"the same again", []string{"a", "b", "c"}, 80, 110},
		{"short tasks", []string{"a", "b", "c"}, 4, 110},
		{"a worker more", []string{"a", "b", "c", "d"}, 4, 80},
		{"a worker less", []string{"a", "c"}, 4, 70},
	} {
		again, _ := play(t, c.workers, about(c.ms))
		same := 0
		for i := range first {
			if again[i] == first[i] {
				same++
			}
		}
		if same < c.least {
			t.Errorf("%s: %d tasks came to the worker that had read their files, want at least %d", c.name, same, c.least)
		}
	}
}

func TestIdleWorkersHelpASlowOne(t *testing.T) {
	_, all := play(t, []string{"a", "b", "c"}, func(worker string) time.Duration {
		if worker == "c" {
			return 200 * time.Millisecond
		}
		return 20 * time.Millisecond
	})
	if all > 900*time.Millisecond { // c alone would need 4 s for its share
		t.Errorf("the tasks took %v", all)
	}
}

func TestTasksOfALostWorkerGoElsewhere(t *testing.T) {
	q := newQueue(1, func() time.Time { return time.Unix(1, 0) }, func(uint32) bool { return false })
	q.setWorkers([]member.Worker{{Name: "a", Slots: 4}, {Name: "b", Slots: 4}})
	it := &taskState{stage: &winnowpb.Stage{}, reads: 1}
	q.add(it)
	owner, other := "a", "b"
	if it.owner == q.workers[other] {
		owner, other = other, owner
	}
	if q.take(other) != nil {
		t.Fatal("a task was taken from an idle owner")
	}
	q.lose(q.take(owner), true)
	if q.take(other) == nil {
		t.Error("a task waits for a worker that is lost")
	}
}

// TestOneWorkerTakesTasksInOrder holds for reading ahead.
func TestOneWorkerTakesTasksInOrder(t *testing.T) {
	q := newQueue(1, time.Now, func(uint32) bool { return false })
	for i := range uint32(50) {
		q.add(&taskState{stage: &winnowpb.Stage{}, index: i, reads: uint64(i) + 1})
	}
	for i := range uint32(50) {
		if a := q.take("here"); a.task.index != i {
			t.Fatalf("task %d came for %d", a.task.index, i)
		}
	}
}
