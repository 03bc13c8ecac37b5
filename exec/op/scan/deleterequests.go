package scan

import (
	"context"
	"sync"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// deleteRequests holds the delete files that have been requested and not yet read. The tasks of a query share it,
// because the first that needs a file reads it for all.
type deleteRequests struct {
	mu     sync.Mutex
	byPath map[string]connectors.Part
}

type deleteRequestsKey struct{}

// deleteRequests returns nil if the scan shares nothing.
func (p *columnarScan) deleteRequests() *deleteRequests {
	if p.env.Shared == nil {
		return nil
	}
	value, _ := p.env.Shared.Do(p.env.Slot, deleteRequestsKey{}, func() (any, error) { // cannot fail
		d := &deleteRequests{byPath: map[string]connectors.Part{}}
		p.env.Shared.Own(d)
		return d, nil
	})
	return value.(*deleteRequests)
}

// requestDeleteFiles lets the store fetch small delete files concurrently. Each DELETE or MERGE leaves another one.
func (p *columnarScan) requestDeleteFiles(ctx context.Context, files []*winnowpb.DeleteFile) {
	if len(files) == 0 || p.env.Shared == nil {
		return
	}
	d := p.deleteRequests()
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, f := range files {
		store, remote := p.env.Set.Stores[connectors.Scheme(f.Path)].(connectors.Expecter)
		small := 0 < f.Size && f.Size <= columnar.LargestRequest
		if !remote || !small || d.byPath[f.Path] != nil || p.env.Shared.Has(deleteKey{f.Path}) {
			continue
		}
		if part := store.Fetch(ctx, connectors.Range{Object: object(wholeRange(f)), Len: f.Size}); part != nil {
			d.byPath[f.Path] = part
		}
	}
}

// take hands over the request for a file, or returns nil.
func (d *deleteRequests) take(path string) connectors.Part {
	if d == nil {
		return nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	part := d.byPath[path]
	delete(d.byPath, path)
	return part
}

// Close ends the requests that no task has needed.
func (d *deleteRequests) Close() error {
	for _, part := range d.byPath {
		part.Release()
	}
	return nil
}
