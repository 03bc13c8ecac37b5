package store

import (
	"context"
	"time"

	"github.com/winnowdb/winnow/proto/diag"
)

// An earlier version cannot read the catalog once a change has upgraded its format. So while Store.Earlier names a node that still uses the
// catalog, the changes of statements wait, Tidy does nothing, and other changes are refused.

// earlierPause is the interval at which Store.Earlier is polled.
const earlierPause = 50 * time.Millisecond

// heldBack returns an error if a catalog in format f must not be upgraded yet, because a node with an earlier winnow version is still running.
func (s *Store) heldBack(f byte) error {
	if f == 0 || f == format || s.Earlier == nil {
		return nil
	}
	node := s.Earlier()
	if node == "" {
		return nil
	}
	return diag.Errorf(diag.Unavailable, "this change would upgrade the catalog to format %d, but node %s runs an earlier version that may not be able to read it", format, node).
		WithHint("stop or upgrade that node first")
}

// awaitUpgrade waits until no node with an earlier winnow version blocks a necessary upgrade of the catalog format. It reports whether it had to wait.
// Read-only statements continue meanwhile.
func (s *Store) awaitUpgrade(ctx context.Context) (waited bool, err error) {
	for ; ; waited = true {
		s.mu.Lock()
		if waited { // another process may have upgraded it
			err = s.refresh(nil)
		}
		f := s.state.format
		s.mu.Unlock()
		if err != nil || s.heldBack(f) == nil {
			return waited, err
		}
		select {
		case <-ctx.Done():
			return true, context.Cause(ctx)
		case <-time.After(earlierPause):
		}
	}
}
