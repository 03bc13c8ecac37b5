package metastore

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/proto/diag"
)

const (
	// minAge is the minimum time for which a response is cached.
	minAge = 30 * time.Second
	// loadPart limits the load on the metastore: a slow response is cached for loadPart times its duration, so that refreshing it takes at most
	// 1/loadPart of the metastore's time.
	loadPart = 20
	// patience is how long a statement waits for a fresh response when an older one is cached.
	patience = time.Second
	// hungPatience is how long a statement waits for a metastore that has hung before, if it may not need the response.
	hungPatience = 200 * time.Millisecond
	// retryTime is the delay before an unresponsive metastore is tried again.
	retryTime = 5 * time.Second
)

// kept is a cached metastore response. An access in the second half of its lifetime triggers a background refresh, so entries in use do not expire. If
// the metastore does not respond, the last response is retained.
type kept[T any] struct {
	mu     sync.Mutex
	value  T
	at     time.Time     // when value was requested; zero: there is no value
	took   time.Duration // how long the call took
	stale  bool          // this process has changed the object
	failed time.Time     // when the metastore last failed to respond; zero: it has responded since
	hung   error         // error of a call that took longer than patience; nil: there has been a response since
	asking *asking[T]    // nil: no call is in progress
}

// asking is a metastore call in progress.
type asking[T any] struct {
	done  chan struct{} // closed at the end
	begun time.Time
	value T
	err   error
	slow  bool // a caller has already waited for the duration of patience
}

// age returns how long the cached value stays fresh. The longer the value took to fetch, the longer it is cached.
func (k *kept[T]) age() time.Duration { return max(minAge, loadPart*k.took) }

// outdated reports whether the cached response may lack a change that the caller must see. The caller holds k.mu.
func (k *kept[T]) outdated(ctx context.Context) bool {
	return k.stale || k.at.Before(catalog.Horizon(ctx))
}

// get returns the cached response if it is fresh enough, and otherwise calls ask. The error is ErrNone if the object no longer exists in the metastore.
func (k *kept[T]) get(ctx context.Context, now func() time.Time, ask func(context.Context) (T, error)) (T, error) {
	k.mu.Lock()
	age, known := now().Sub(k.at), !k.at.IsZero()
	failing := known && now().Sub(k.failed) < minAge
	usable := known && !k.outdated(ctx) // otherwise the caller waits, because the metastore may be back
	resting := failing && k.asking == nil && now().Sub(k.failed) < retryTime
	if usable && (age < k.age()/2 || resting) {
		defer k.mu.Unlock()
		return k.value, nil
	}
	a := k.begin(ctx, now, ask)
	impatient := usable || failing
	if usable && (failing || age < k.age()) || impatient && a.slow {
		defer k.mu.Unlock()
		return k.value, nil
	}
	var late <-chan time.Time
	if impatient {
		t := time.NewTimer(patience)
		defer t.Stop()
		late = t.C
	}
	k.mu.Unlock()
	waited := false
	select {
	case <-a.done:
	case <-late:
		waited = true
	case <-ctx.Done():
		var none T
		return none, context.Cause(ctx)
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	a.slow = a.slow || waited
	if !waited && (a.err == nil || errors.Is(a.err, ErrNone)) { // not k.value: another change may have prevented the response from being cached
		return a.value, a.err
	}
	if k.at.IsZero() {
		return k.value, a.err
	}
	return k.value, nil
}

// getUnlessHung is like get, but avoids blocking a caller that may not need the response.
//
// Once a call to the metastore has hung, only the caller that starts a new call waits for it, and only briefly. Until the metastore responds again,
// getUnlessHung returns the last response or, if there is none, the error of the hung call.
func (k *kept[T]) getUnlessHung(ctx context.Context, now func() time.Time, ask func(context.Context) (T, error)) (T, error) {
	k.mu.Lock()
	why := k.hung
	if why == nil {
		k.mu.Unlock()
		return k.get(ctx, now, ask)
	}
	defer k.mu.Unlock()
	if k.asking == nil && now().Sub(k.failed) >= retryTime {
		a := k.begin(ctx, now, ask)
		k.mu.Unlock()
		select {
		case <-a.done:
		case <-time.After(hungPatience):
		}
		k.mu.Lock()
	}
	if k.at.IsZero() {
		return k.value, cmp.Or(k.hung, why)
	}
	return k.value, nil
}

// isThrottled reports whether the last call was throttled for as long as it was retried.
func (k *kept[T]) isThrottled() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return diag.KindOf(k.hung) == diag.Throttled
}

// begin returns the call in progress, or starts one. The caller holds k.mu.
func (k *kept[T]) begin(ctx context.Context, now func() time.Time, ask func(context.Context) (T, error)) *asking[T] {
	if k.asking == nil || k.asking.begun.Before(catalog.Horizon(ctx)) {
		k.asking = &asking[T]{done: make(chan struct{}), begun: now()}
		go k.ask(context.WithoutCancel(ctx), k.asking, now, ask) // it ends with the call
	}
	return k.asking
}

func (k *kept[T]) ask(ctx context.Context, a *asking[T], now func() time.Time, ask func(context.Context) (T, error)) {
	begun := a.begun
	v, err := ask(ctx)
	k.mu.Lock()
	defer k.mu.Unlock()
	a.value, a.err = v, err
	defer close(a.done)
	if k.asking != a { // change was called meanwhile, or a later call has begun
		return
	}
	hung := k.hung != nil || now().Sub(begun) > patience
	k.asking, k.hung = nil, nil
	switch {
	case err == nil:
		k.value, k.at, k.took, k.stale, k.failed = v, begun, now().Sub(begun), false, time.Time{}
	case errors.Is(err, ErrNone):
		var none T
		k.value, k.at, k.stale, k.failed = none, time.Time{}, false, time.Time{}
	default:
		if k.failed = now(); hung {
			k.hung = err
		}
	}
}

// replace is like set, but also discards a call in progress, which may have read an older state.
func (k *kept[T]) replace(v T, at time.Time) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if at.Before(k.at) {
		return
	}
	k.value, k.at, k.asking = v, at, nil
}

// change invalidates the cached response after this process has changed the object. The next statement waits for a fresh response even if the metastore
// failed recently, because the change shows that the metastore is available again.
func (k *kept[T]) change() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.stale, k.asking, k.failed, k.hung = true, nil, time.Time{}, nil // a call in progress may have read the old state
}

// isStale reports whether this process has changed the object since the last response.
func (k *kept[T]) isStale() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.stale
}

// ready reports whether get can return a value without a long wait.
func (k *kept[T]) ready(ctx context.Context, now func() time.Time) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return !k.at.IsZero() && (!k.outdated(ctx) || now().Sub(k.failed) < minAge)
}

// last returns the last response and its age; ok is false if there is none.
func (k *kept[T]) last(now func() time.Time) (v T, age time.Duration, ok bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.value, now().Sub(k.at), !k.at.IsZero()
}

// set caches a response that was obtained by another call.
func (k *kept[T]) set(v T, at time.Time) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.value, k.at = v, at
}

// overdue returns the age of the cached response if an attempt to refresh it has failed, and 0 otherwise.
func (k *kept[T]) overdue(now func() time.Time) time.Duration {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.at.IsZero() || k.failed.IsZero() && (k.asking == nil || !k.asking.slow) {
		return 0
	}
	return now().Sub(k.at)
}
