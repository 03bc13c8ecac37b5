package slots

import "time"

// keepIdle is how long an account is kept after its last task. It bridges the pauses between the tasks of a query, and between the queries of a
// user.
const keepIdle = 10 * time.Second

// account tracks the slot time of a user, or of one query of a user.
type account struct {
	used    time.Duration // on the scale of its group's floor
	open    int           // tasks between Acquire and Release
	waiting int           // those of them that wait for a slot
	closed  time.Duration // when its last task ended

	queries group         // of a user
	pinned  chan struct{} // of a user: has an element for each pinned task
	total   time.Duration // of a query: all its slot time
	tasks   []*Slot       // of a query: those that wait, in their order
}

// group holds the accounts that compete with each other: all users, or the queries of one user.
//
// No account counts as having used less than the floor, and a new account starts there, so being idle earns no credit. The floor trails the account with
// the highest usage by a fixed distance, so old usage is forgotten. It also rises whenever any account is charged, by half of an equal share, so a
// steady stream of new accounts cannot starve an old one.
type group struct {
	accounts map[string]*account
	floor    time.Duration
	active   int        // accounts with open tasks
	queue    []*account // accounts with waiting tasks, in the order of their arrival
}

// open registers a new task with the named account, creating the account if necessary, and returns the account.
func (g *group) open(name string, now time.Duration) *account {
	a := g.accounts[name]
	if a == nil || a.expired(now) {
		if g.accounts == nil {
			g.accounts = map[string]*account{}
		}
		a = &account{used: g.floor}
		g.accounts[name] = a
	}
	if a.open++; a.open == 1 {
		g.active++
	}
	return a
}

// close records that a task of account a has ended.
func (g *group) close(a *account, now time.Duration) {
	if a.open--; a.open == 0 {
		g.active--
		a.closed = now
	}
}

func (a *account) expired(now time.Duration) bool { return a.open == 0 && now-a.closed > keepIdle }

// sweep removes the expired accounts of g and of its nested groups.
func (g *group) sweep(now time.Duration) {
	for name, a := range g.accounts {
		if a.expired(now) {
			delete(g.accounts, name)
		} else {
			a.queries.sweep(now)
		}
	}
}

// charge adds the given slot time to account a and raises the group's floor. window is the maximum amount by which an account can exceed the floor.
func (g *group) charge(a *account, took, window time.Duration) {
	a.used = max(a.used, g.floor) + took
	g.floor = max(g.floor+took/time.Duration(2*g.active), a.used-window)
}

// lead returns how much more slot time account a has used than account b.
func (g *group) lead(a, b *account) time.Duration { return max(a.used, g.floor) - max(b.used, g.floor) }

// enqueue records that a task of account a has started to wait for a slot.
func (g *group) enqueue(a *account) {
	if a.waiting++; a.waiting == 1 {
		g.queue = append(g.queue, a)
	}
}

// dequeue records that a task of account a has stopped waiting for a slot.
func (g *group) dequeue(a *account) {
	if a.waiting--; a.waiting == 0 {
		g.queue = remove(g.queue, a)
	}
}

// least returns the waiting account with the lowest usage (the first one in a tie), or nil if no account is waiting.
func (g *group) least() (best *account) {
	for _, a := range g.queue {
		if best == nil || g.lead(best, a) > 0 {
			best = a
		}
	}
	return best
}
