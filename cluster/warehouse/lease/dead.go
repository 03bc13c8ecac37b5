package lease

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"sync"
	"time"

	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

type health int

const (
	unclear health = iota
	alive
	dead
)

// sighting is what a process has seen of another write.
type sighting struct {
	markers     string
	since, last time.Time // the first and the last listing with these markers
	aliveAfter  time.Time
}

// healthOf judges a write by the markers that were just listed.
func (k *Keeper) healthOf(ctx context.Context, m visibility.Marks) health {
	lines, err := k.set.Lines(ctx, m[visibility.Lease]) // without them, only silence tells
	if err == nil && len(lines) > 0 && isGone(lines[0]) {
		return dead
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	now, key, markers := time.Now(), m[visibility.Lease].Path, fmt.Sprint(m)
	maps.DeleteFunc(k.seen, func(_ string, s *sighting) bool { return now.Sub(s.last) > time.Minute })
	if k.seen[key] == nil {
		k.seen[key] = &sighting{}
	}
	s := k.seen[key]
	if s.markers != markers {
		s.markers, s.since, s.aliveAfter = markers, now, s.last
	}
	silent := s.last.Sub(s.since) // not until now, since this process may have stalled after the listing
	s.last = now
	switch {
	case silent >= k.Silence:
		return dead
	case now.Sub(s.aliveAfter) < k.Silence:
		return alive
	}
	return unclear
}

// pause waits between two listings.
func (k *Keeper) pause(ctx context.Context) error {
	select {
	case <-time.After(k.Silence / 50):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// SettleDead undoes or finishes the dead writes of other warehouses in home. It returns the remaining markers.
func (k *Keeper) SettleDead(ctx context.Context, home string, warn warning.Func) (map[string]visibility.Marks, error) {
	list := func() (map[string]visibility.Marks, error) { return visibility.MarksIn(ctx, k.set, home) }
	all, err := list()
	if err != nil {
		return nil, err
	}
	return k.settleDead(ctx, home, all, warn, list)
}

// settleDead waits until each of the listed writes has ended, is alive or is settled. It returns the last listing.
func (k *Keeper) settleDead(
	ctx context.Context, home string, all map[string]visibility.Marks, warn warning.Func,
	list func() (map[string]visibility.Marks, error),
) (map[string]visibility.Marks, error) {
	watched, err := k.ofOthers(ctx, home, all, func(write string) bool { return leased(all[write]) })
	for len(watched) > 0 && err == nil {
		for write := range watched {
			state := alive
			if leased(all[write]) {
				state = k.healthOf(ctx, all[write])
			}
			if state == dead {
				k.settle(ctx, home, write, warn)
			}
			if state != unclear {
				delete(watched, write)
			}
		}
		if len(watched) > 0 {
			err = k.pause(ctx)
		}
		if err == nil {
			all, err = list()
		}
	}
	return all, err
}

// ofOthers returns the wanted writes that belong to other warehouses.
func (k *Keeper) ofOthers(
	ctx context.Context, home string, all map[string]visibility.Marks, wanted func(write string) bool,
) (map[string]visibility.Marks, error) {
	others := map[string]visibility.Marks{}
	for write, m := range all {
		if !wanted(write) {
			continue
		}
		own, err := k.knows(ctx, home, write)
		if err != nil {
			return nil, err
		}
		if !own {
			others[write] = m
		}
	}
	return others, nil
}

// knows remembers the answers of Warehouse.Knows for a beat, since each write of a busy server asks about all others.
func (k *Keeper) knows(ctx context.Context, home, write string) (bool, error) {
	k.mu.Lock()
	if time.Since(k.ownSince) > k.Beat {
		k.own, k.ownSince = &sync.Map{}, time.Now()
	}
	own := k.own
	k.mu.Unlock()
	key := [2]string{home, write}
	if _, known := own.Load(key); known {
		return true, nil
	}
	known, err := k.warehouse.Knows(ctx, home, write)
	if known && err == nil {
		own.Store(key, true)
	}
	return known, err
}

// settle only warns of an error, because the markers keep the rows right for winnow.
func (k *Keeper) settle(ctx context.Context, home, write string, warn warning.Func) {
	if err := k.Settle(ctx, home, write); err != nil {
		warn(warning.CleanUp.Newf("other programs may see the files of an interrupted write in %s: %v", home, err))
	}
}

// Settle aborts and undoes a write, or finishes it if it has committed.
func (k *Keeper) Settle(ctx context.Context, home, write string) error {
	marks, err := k.marksOf(ctx, home, write)
	if err == nil && !marks.Has(visibility.Outcome) { // a server without conditional writes would replace it
		marks, err = k.decide(ctx, home, write, false)
	}
	if err == nil && marks.Aborted() && !marks.Has(visibility.Void) {
		err = visibility.PutEntry(ctx, k.set, visibility.Void.Path(home, write))
	}
	if err != nil {
		return err
	}
	left := k.warehouse.CleanUp(ctx, home, write, !marks.Aborted())
	if mayWorkLater := left != nil && diag.KindOf(left) != diag.Denied; mayWorkLater {
		return left
	}
	if err := visibility.Publish(ctx, k.set, home, write); err != nil {
		return err
	}
	return errors.Join(left, k.Release(ctx, home, write))
}
