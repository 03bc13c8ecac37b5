package trash

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
)

const (
	// copyBatch is how many files are copied before they are deleted. A kill loses that much work.
	copyBatch = 5000
	// deleteBatch is how many files one request deletes.
	deleteBatch = 1000
)

// relocator is an object store, which moves files by copying and deleting them.
type relocator interface {
	CopyVersions(ctx context.Context, from []connectors.Object, to []string) (copied []connectors.Object, err error)
	RemoveVersions(ctx context.Context, objects []connectors.Object) error
}

// relocate moves the files of the parts to their destinations of the given rank. complete is false if any was left
// out, because it has changed, is gone, or cannot go anywhere.
func (m *move) relocate(ctx context.Context, store relocator, parts []*part, rank int) (complete bool, err error) {
	var from []connectors.Object
	var to []string
	for _, p := range parts {
		if err := m.mayDelete(ctx, p.destination(rank).entry); err != nil {
			return false, err
		}
		from = append(from, p.files...)
		for _, o := range p.files {
			to = append(to, p.destination(rank).pathOf(p.Folder, o))
		}
	}
	complete = true
	for batch := range slices.Chunk(from, copyBatch) {
		copied, err := store.CopyVersions(ctx, batch, to[:len(batch)])
		if err != nil {
			return false, err
		}
		to = to[len(batch):]
		removed, err := m.removeUnchanged(ctx, store, copied)
		if err != nil {
			return false, err
		}
		complete = complete && removed == len(batch)
	}
	return complete, nil
}

var errAllFound = errors.New("the listing has returned all wanted files")

// removeUnchanged deletes those of the files that a new listing shows unchanged, since a producer may have rewritten
// a key after it was copied, and many servers ignore the condition of a delete. It deletes while it lists, to keep
// the time between the two short.
func (m *move) removeUnchanged(ctx context.Context, store relocator, files []connectors.Object) (removed int, _ error) {
	wanted, folders := map[string]connectors.Object{}, visibility.Folders{}
	for _, o := range files {
		wanted[o.Path] = o
		folders.Add(o.Path)
	}
	var batch []connectors.Object
	flush := func() error {
		err := store.RemoveVersions(ctx, batch)
		if err == nil {
			removed += len(batch)
		}
		batch = batch[:0]
		if diag.KindOf(err) == diag.Denied { // protected objects stay behind their tombstones
			return nil
		}
		return err
	}
	err := folders.List(ctx, m.Set, func(o connectors.Object) error {
		was, copied := wanted[o.Path]
		delete(wanted, o.Path)
		if copied && was.ETag == o.ETag && was.Size == o.Size && was.ModTime.Equal(o.ModTime) {
			batch = append(batch, o)
		}
		switch {
		case len(wanted) == 0:
			return errAllFound
		case len(batch) == deleteBatch:
			return flush()
		}
		return nil
	})
	if err == nil || errors.Is(err, errAllFound) {
		err = flush()
	}
	return removed, err
}

// mayDelete returns an error if vacuum could not delete the copies in an entry.
func (m *move) mayDelete(ctx context.Context, entry string) error {
	m.mu.Lock()
	if m.deletes[entry] == nil {
		m.deletes[entry] = sync.OnceValue(func() error { return m.Set.Remove(ctx, entry+"/.absent") })
	}
	try := m.deletes[entry]
	m.mu.Unlock()
	return try()
}
