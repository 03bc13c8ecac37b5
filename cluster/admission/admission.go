// Package admission limits how many statements run at the same time, and shares the slots fairly between users. Read Queue first.
package admission

import (
	"context"
	"slices"
	"sync"

	"github.com/winnowdb/winnow/proto/diag"
)

// Defaults of New.
const (
	DefaultRunning = 64
	DefaultQueued  = 1000
)

// One in reservedPart slots is reserved for users who run few statements.
const reservedPart = 8

// Queue limits how many statements run at the same time, and lets the others wait. Three rules keep a user with many statements from holding up
// the rest:
//
//   - A user who runs n statements leaves n slots free, or all reserved slots if those are fewer.
//   - The next slot goes to the waiting user who runs the fewest statements. Users who run equally many take turns.
//   - If no more statements can wait, the user who has the most statements loses the newest one.
type Queue struct {
	mu    sync.Mutex
	limit int
	free  int              // free slots
	room  int              // how many more statements may wait
	users map[string]*user // users with running or waiting statements
	turns []*user          // waiting users, in the order in which they last had a slot or arrived
}

// user holds the running and waiting statements of one user.
type user struct {
	name    string
	running int
	waiting []chan error // in the order of arrival; each gets nil with its slot, or the error that refuses it
}

func (u *user) statements() int { return u.running + len(u.waiting) }

// New returns a queue that allows up to running statements to run and up to queued more to wait.
func New(running, queued int) *Queue {
	return &Queue{limit: running, free: running, room: queued, users: map[string]*user{}}
}

// Enter waits for a slot. It returns an error if too many statements wait, and when ctx ends.
func (q *Queue) Enter(ctx context.Context, name string) error {
	turn, err := q.ask(name)
	if turn == nil {
		return err
	}
	select {
	case err := <-turn:
		return err
	case <-ctx.Done():
	}
	if !q.giveUp(name, turn) && <-turn == nil {
		q.Leave(name) // the slot came in the meantime
	}
	return context.Cause(ctx)
}

// Leave frees a slot that a user has got from Enter.
func (q *Queue) Leave(name string) {
	q.mu.Lock()
	defer q.mu.Unlock()
	left := q.users[name]
	left.running--
	q.free++
	q.forgetIdle(left)
	for len(q.turns) > 0 {
		u := slices.MinFunc(q.turns, func(a, b *user) int { return a.running - b.running })
		if !q.take(u) {
			return
		}
		q.dequeue(u, 0) <- nil
		if i := slices.Index(q.turns, u); i >= 0 {
			q.turns = append(slices.Delete(q.turns, i, i+1), u)
		}
	}
}

// ask requests a slot. If the slot is granted or refused immediately, turn is nil. Otherwise the statement waits on turn.
func (q *Queue) ask(name string) (turn chan error, err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	u := q.users[name]
	if u == nil {
		u = &user{name: name}
		q.users[name] = u
	}
	if q.take(u) { // Leave has served all waiting users who may take a slot, so this overtakes only users who run more.
		return nil, nil
	}
	if q.room == 0 && !q.makeRoom(u) {
		q.forgetIdle(u)
		return nil, q.fullError()
	}
	q.room--
	turn = make(chan error, 1)
	if u.waiting = append(u.waiting, turn); len(u.waiting) == 1 {
		q.turns = append(q.turns, u)
	}
	return turn, nil
}

// giveUp removes a waiting statement from the queue. It returns false if the decision has already been sent on turn.
func (q *Queue) giveUp(name string, turn chan error) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	u := q.users[name]
	if u == nil || !slices.Contains(u.waiting, turn) {
		return false
	}
	q.dequeue(u, slices.Index(u.waiting, turn))
	return true
}

// take gives u a slot if it may have one. q.mu is held, as for all methods below.
func (q *Queue) take(u *user) bool {
	if q.free <= min(u.running, q.limit/reservedPart) {
		return false
	}
	q.free--
	u.running++
	return true
}

// makeRoom rejects the newest statement of the waiting user who has the most statements, unless one more statement would give u as many.
func (q *Queue) makeRoom(u *user) bool {
	if len(q.turns) == 0 {
		return false
	}
	most := slices.MaxFunc(q.turns, func(a, b *user) int { return a.statements() - b.statements() })
	if most.statements() <= u.statements()+1 {
		return false
	}
	q.dequeue(most, len(most.waiting)-1) <- q.fullError()
	return true
}

// dequeue removes the i-th waiting statement of u, and returns its channel.
func (q *Queue) dequeue(u *user, i int) chan error {
	turn := u.waiting[i]
	q.room++
	if u.waiting = slices.Delete(u.waiting, i, i+1); len(u.waiting) == 0 {
		q.turns = slices.DeleteFunc(q.turns, func(other *user) bool { return other == u })
		q.forgetIdle(u)
	}
	return turn
}

func (q *Queue) forgetIdle(u *user) {
	if u.statements() == 0 {
		delete(q.users, u.name)
	}
}

func (q *Queue) fullError() error {
	return diag.Errorf(diag.Limit, "the server is busy: %d statements are running and the queue is full", q.limit-q.free).
		WithHint("try again later, or raise the server's --max-running or --max-queued")
}
