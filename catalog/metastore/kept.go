package metastore

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"
)

const (
	// minAge is how old an answer may become before it is asked for again.
	minAge = 30 * time.Second
	// loadPart: an answer that took the metastore long is kept for loadPart times as long, so that asking never takes more of its time.
	loadPart = 20
	// patience is how long a statement waits for a new answer where there is an older one.
	patience = time.Second
	// hungPatience is how long a statement waits for a metastore that has hung before, if it may not need the answer.
	hungPatience = 200 * time.Millisecond
	// retryTime is how long a metastore that does not answer is left alone.
	retryTime = 5 * time.Second
)

// kept is an answer of the metastore that is kept in memory. In the second half of its time, whoever uses it has it asked for again in the
// background, so what is in use is always there. If the metastore does not answer, the last answer stays.
type kept[T any] struct {
	mu     sync.Mutex
	value  T
	at     time.Time     // when value was asked for; zero: there is none
	took   time.Duration // how long the metastore needed for it
	stale  bool          // this process has changed what it is about
	failed time.Time     // when the metastore last did not answer; zero: it has since
	hung   error         // why a call has failed that has taken longer than patience; nil: there was an answer since
	asking *asking[T]    // nil: nobody asks
}

// asking is a call under way.
type asking[T any] struct {
	done  chan struct{} // closed at the end
	value T
	err   error
	slow  bool // somebody has waited for patience
}

// age returns how old the value may become.
func (k *kept[T]) age() time.Duration { return max(minAge, loadPart*k.took) }

// get returns the answer, from memory if that is new enough, else by ask. The error is ErrNone if the metastore no longer has it.
func (k *kept[T]) get(ctx context.Context, now func() time.Time, ask func(context.Context) (T, error)) (T, error) {
	k.mu.Lock()
	age, known := now().Sub(k.at), !k.at.IsZero()
	failing := known && now().Sub(k.failed) < minAge // so nobody waits
	if known && !k.stale && age < k.age()/2 || failing && k.asking == nil && now().Sub(k.failed) < retryTime {
		defer k.mu.Unlock()
		return k.value, nil
	}
	a := k.begin(ctx, now, ask)
	if failing || known && !k.stale && (age < k.age() || a.slow) {
		defer k.mu.Unlock()
		return k.value, nil
	}
	var late <-chan time.Time
	if known && !k.stale {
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
	if !waited && (a.err == nil || errors.Is(a.err, ErrNone)) { // not k.value: another change may have kept the answer from being stored
		return a.value, a.err
	}
	if k.at.IsZero() {
		return k.value, a.err
	}
	return k.value, nil
}

// getUnlessHung is get for a caller that may not need the answer. Once the metastore has let a call wait in vain, only the caller that begins a new
// call waits for it, and only briefly. Until there is an answer again, the result is the last one, or the error of that call.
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

// begin returns the call under way, or starts one. The caller holds k.mu.
func (k *kept[T]) begin(ctx context.Context, now func() time.Time, ask func(context.Context) (T, error)) *asking[T] {
	if k.asking == nil {
		k.asking = &asking[T]{done: make(chan struct{})}
		go k.ask(context.WithoutCancel(ctx), k.asking, now, ask) // it ends with the call
	}
	return k.asking
}

func (k *kept[T]) ask(ctx context.Context, a *asking[T], now func() time.Time, ask func(context.Context) (T, error)) {
	begun := now()
	v, err := ask(ctx)
	k.mu.Lock()
	defer k.mu.Unlock()
	a.value, a.err = v, err
	defer close(a.done)
	if k.asking != a { // change was called meanwhile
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

// change says that this process has changed what the answer is about. The next statement waits for a new one, even if the metastore has failed
// shortly before: it was there for the change.
func (k *kept[T]) change() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.stale, k.asking, k.failed, k.hung = true, nil, time.Time{}, nil // a call under way may have read what was there before
}

// ready reports whether get has a value without waiting for long.
func (k *kept[T]) ready(now func() time.Time) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return !k.at.IsZero() && (!k.stale || now().Sub(k.failed) < minAge)
}

// last returns the last answer, and how old it is; ok is false if there is none.
func (k *kept[T]) last(now func() time.Time) (v T, age time.Duration, ok bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.value, now().Sub(k.at), !k.at.IsZero()
}

// set keeps an answer that came another way.
func (k *kept[T]) set(v T, at time.Time) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.value, k.at = v, at
}

// overdue returns the age of the answer if a newer one was asked for in vain, else 0.
func (k *kept[T]) overdue(now func() time.Time) time.Duration {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.at.IsZero() || k.failed.IsZero() && (k.asking == nil || !k.asking.slow) {
		return 0
	}
	return now().Sub(k.at)
}
