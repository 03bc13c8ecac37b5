package trash

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/warning"
)

// A statement moves the files that it has replaced before it ends. If a query still reads them, they move when that
// query ends: local files at once, and others in the background.

// entriesAtOnce is how many sets of replaced files move in the background at a time.
const entriesAtOnce = 8

// Background runs the moves that no statement waits for.
type Background struct {
	ctx    context.Context
	cancel context.CancelFunc
	slots  chan struct{}

	mu      sync.Mutex
	ended   sync.Cond
	running map[uint64]bool // by Discarded.Number
	failed  error           // of the last failed move, until it is reported
}

// NewBackground returns a Background. It has no goroutine while nothing moves.
func NewBackground() *Background {
	b := &Background{slots: make(chan struct{}, entriesAtOnce), running: map[uint64]bool{}}
	b.ctx, b.cancel = context.WithCancel(context.Background())
	b.ended.L = &b.mu
	return b
}

func (b *Background) start(number uint64, move func(context.Context) error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.running[number] || b.ctx.Err() != nil {
		return
	}
	b.running[number] = true
	go func() {
		b.slots <- struct{}{}
		err := move(b.ctx)
		<-b.slots
		b.mu.Lock()
		defer b.mu.Unlock()
		b.failed = cmp.Or(err, b.failed)
		delete(b.running, number)
		b.ended.Broadcast()
	}()
}

// fail keeps an error for Failure. b may be nil.
func (b *Background) fail(err error) {
	if b == nil {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.failed = err
}

// Failure returns the error of the last failed move, once.
func (b *Background) Failure() (err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	err, b.failed = b.failed, nil
	return err
}

// Wait returns when nothing moves.
func (b *Background) Wait() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for len(b.running) > 0 {
		b.ended.Wait()
	}
}

// Stop interrupts the moves for good. The next process that uses the warehouse finishes them.
func (b *Background) Stop() {
	b.cancel()
	b.Wait()
}

// Postpone implements catalog.Keeper.
func (t *Trash) Postpone(d *catalog.Discarded) bool {
	if t.Background == nil || !slices.ContainsFunc(d.Folders, isRemote) {
		return false
	}
	t.Background.start(d.Number, func(ctx context.Context) error {
		_, err := t.Source.Discard(ctx, t, func(other *catalog.Discarded) bool { return other.Number == d.Number })
		return err
	})
	return true
}

// Tidy cleans up what no statement needs any more, without waiting for copies.
func (t *Trash) Tidy(ctx context.Context) error { return t.Source.Tidy(ctx, t) }

// tidyAll is like Tidy, but waits for the copies of this process.
func (t *Trash) tidyAll(ctx context.Context) error {
	if t.Background != nil {
		t.Background.Wait()
	}
	direct := *t
	direct.Background = nil
	return direct.Tidy(ctx)
}

// Clear moves the files that a committed write has replaced, and warns of those that other engines can still find.
func (t *Trash) Clear(ctx context.Context, w *catalog.Write, warn warning.Func) error {
	all, err := t.Source.Discard(ctx, t, func(d *catalog.Discarded) bool { return d.Write == w.Name })
	if err != nil {
		return err
	}
	isShared := func(f catalog.Folder) bool { return len(f.Files) > 0 && !t.InWarehouse(f.Path) }
	for _, d := range all {
		i := slices.IndexFunc(d.Folders, isShared)
		if i < 0 {
			continue
		}
		root := catalog.Canonical(d.Folders[i].RootFolder())
		tell := func(format string) { warn(warning.OldFiles.Newf(format, root).InFile(root)) }
		switch {
		case d.Waits():
			tell("the old files remain in %s until the statements that may read them have ended: " +
				"other programs still see them")
		case d.Stays:
			tell("old files remain in %s until you run winnow vacuum, because they are archived or may not be moved: " +
				"other programs still see them")
		case slices.ContainsFunc(d.Trash, func(p string) bool { return connectors.Below(p, root) }):
			tell("the old files are in a hidden folder of %s until you run winnow vacuum, because " + OutsideFolder +
				" cannot be written beside it: programs that read all files below it (**) still see them")
		}
	}
	return nil
}
