package resultcache

import (
	"context"

	"github.com/winnowdb/winnow/cluster/files/splits"
)

// Each plan has at most one leader: a Writer whose result other queries may wait for. They take that result from the
// cache like any other, so waiting decides no answer.

// mostWaits is how many leaders a query waits for. The second replaces one that was cancelled or had other files. If it
// leaves no result either, the cause is probably in the query.
const mostWaits = 2

// Lead makes k the leader of its plan before its files are known, unless there is one. It reports whether it did.
func (k *Writer) Lead() bool { return k.replace(nil) }

// Await returns the result for the listed files, and waits for a leader that may be computing it. If there is no result,
// the caller runs the plan, and k becomes the leader if the cache could take its result.
func (k *Writer) Await(ctx context.Context, listed map[uint32]*splits.Listing) (*Result, error) {
	k.files = FilesDigest(listed)
	for waits := 0; ; {
		leader := k.into.leader(k.plan) // first, because a leader stores its result before it leaves
		if a := k.into.Get(k.plan, k.files); a != nil {
			return a, nil
		}
		if leader != nil && waits < mostWaits && k.mayGetResult(leader, listed) {
			select {
			case <-leader.released:
				waits++
			case <-ctx.Done():
				return nil, context.Cause(ctx)
			}
		} else if !k.areSettled(listed, k.begun) || k.replace(leader) {
			return nil, nil
		}
	}
}

// mayGetResult reports whether leader can store a result for the files that k has listed.
func (k *Writer) mayGetResult(leader *Writer, listed map[uint32]*splits.Listing) bool {
	isUnknown := leader.files == Digest{}
	return (isUnknown || leader.files == k.files) && k.areSettled(listed, leader.begun)
}

func (k *Cache) leader(plan Digest) *Writer {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.leaders[plan]
}

// replace makes k the leader if that is still old, which may be nil. Those that wait for old go on waiting.
func (k *Writer) replace(old *Writer) bool {
	k.into.mu.Lock()
	defer k.into.mu.Unlock()
	if k.into.leaders[k.plan] != old {
		return false
	}
	k.into.leaders[k.plan], k.released, k.leads = k, make(chan struct{}), true
	return true
}

// Release lets the queries that wait for k go on. Any goroutine may call it.
func (k *Writer) Release() {
	k.into.mu.Lock()
	defer k.into.mu.Unlock()
	if k.into.leaders[k.plan] == k {
		delete(k.into.leaders, k.plan)
	}
	if k.leads {
		k.leads = false
		close(k.released)
	}
}
