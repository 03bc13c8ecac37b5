package scan

import (
	"cmp"
	"context"
	"sync"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// deleteRequests holds the delete files that have been requested and not yet read. The tasks of a query share it,
// because the first that needs a file reads it for all.
type deleteRequests struct {
	mu    sync.Mutex
	parts map[deleteKey]connectors.Part
}

type deleteRequestsKey struct{}

// deleteRequests returns nil if the scan shares nothing.
func (p *columnarScan) deleteRequests() *deleteRequests {
	if p.env.Shared == nil {
		return nil
	}
	value, _ := p.env.Shared.Do(p.env.Slot, deleteRequestsKey{}, func() (any, error) { // cannot fail
		d := &deleteRequests{parts: map[deleteKey]connectors.Part{}}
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
		key, size := deleteKeyOf(f), cmp.Or(f.VectorSize, f.Size)
		small := 0 < size && size <= columnar.LargestRequest
		if !remote || !small || d.parts[key] != nil || p.env.Shared.Has(key) {
			continue
		}
		if part := store.Fetch(ctx, connectors.Range{Object: object(wholeRange(f)), Off: f.VectorOffset, Len: size}); part != nil {
			d.parts[key] = part
		}
	}
}

// deleteInput returns the input of a delete file, with what has been requested of it. The caller closes it.
func (p *columnarScan) deleteInput(ctx context.Context, file *winnowpb.DeleteFile) (*columnar.Input, error) {
	src, err := p.newInput(ctx, wholeRange(file))
	if err != nil {
		return nil, err
	}
	if requested := p.deleteRequests().take(deleteKeyOf(file)); requested != nil {
		src.Adopt(requested)
	}
	return src, nil
}

// take hands over the request for a file, or returns nil.
func (d *deleteRequests) take(key deleteKey) connectors.Part {
	if d == nil {
		return nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	part := d.parts[key]
	delete(d.parts, key)
	return part
}

// Close ends the requests that no task has needed.
func (d *deleteRequests) Close() error {
	for _, part := range d.parts {
		part.Release()
	}
	return nil
}
