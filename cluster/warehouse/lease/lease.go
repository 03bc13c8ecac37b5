package lease

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// ErrExpired is in the error of a write that was taken for dead, or whose markers were deleted.
var ErrExpired = errors.New("another warehouse has undone this write after it stalled, or its markers were deleted")

// Expired returns the error for a write to home that has lost its lease.
func Expired(home string) *diag.Error {
	return diag.Errorf(diag.Conflict, "write conflict in %s: %w", home, ErrExpired).WithHint(runAgain)
}

const runAgain = "nothing was written: run the statement again if you still need it"

// Lease is the presence of one write in one folder.
type Lease struct {
	Home string

	keeper *Keeper
	write  string
	warn   warning.Func
	atJoin map[string]visibility.Marks

	mu       sync.Mutex // held during a renewal, which must not arrive after the release
	renewals int
	timer    *time.Timer // nil before Join and after Stop
}

// Take creates the first markers of a write in home.
func (k *Keeper) Take(ctx context.Context, home, write string, warn warning.Func) (*Lease, error) {
	l := &Lease{Home: home, keeper: k, write: write, warn: warn}
	if err := k.note(ctx, l.path(visibility.Lease), l.content()); err != nil {
		return nil, err
	}
	return l, k.put(ctx, l.path(visibility.Pending), nil)
}

func (l *Lease) path(k visibility.Kind) string { return k.Path(l.Home, l.write) }

func (l *Lease) content() []byte { return fmt.Appendf(nil, "%s\n%d\n", thisProcess(), l.renewals) }

// Join starts the heartbeat, and returns when the folder has nothing of dead writes. The caller must call Stop.
func (l *Lease) Join(ctx context.Context) error {
	k := l.keeper
	all, err := l.look(ctx)
	if err != nil {
		return err
	}
	l.probe(ctx)
	l.mu.Lock()
	l.timer = time.AfterFunc(k.Beat, func() { l.renew(context.WithoutCancel(ctx)) })
	l.mu.Unlock()
	l.atJoin, err = k.settleDead(ctx, l.Home, all, l.warn, func() (map[string]visibility.Marks, error) {
		l.renew(ctx) // the others may be waiting for this write too
		return l.look(ctx)
	})
	k.held.Store(l.path(visibility.Lease), l)
	return err
}

// look lists the markers of the other writes. It fails if this one has expired.
func (l *Lease) look(ctx context.Context) (map[string]visibility.Marks, error) {
	all, err := visibility.MarksIn(ctx, l.keeper.set, l.Home)
	if err != nil {
		return nil, err
	}
	own := all[l.write]
	if intact := leased(own) && own.Unpublished() && !own.Aborted(); !intact {
		return nil, Expired(l.Home)
	}
	delete(all, l.write)
	return all, nil
}

// HasExpired reports whether the write is known to have lost its lease.
func (l *Lease) HasExpired(ctx context.Context) bool {
	_, err := l.look(ctx)
	return errors.Is(err, ErrExpired)
}

func (l *Lease) renew(ctx context.Context) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.timer == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second+l.keeper.Beat) // a hanging request must leave time for another
	defer cancel()
	l.renewals++
	_ = l.keeper.note(ctx, l.path(visibility.Lease), l.content()) // at worst the write expires, which it then reports
	l.timer.Reset(l.keeper.Beat)
}

// Stop ends the heartbeat.
func (l *Lease) Stop() {
	l.keeper.held.Delete(l.path(visibility.Lease))
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.timer != nil {
		l.timer.Stop()
		l.timer = nil
	}
}

// Release is like Keeper.Release, but does nothing if that has been called.
func (l *Lease) Release(ctx context.Context) error {
	if _, held := l.keeper.held.Load(l.path(visibility.Lease)); !held {
		return nil
	}
	return l.keeper.Release(ctx, l.Home, l.write)
}
