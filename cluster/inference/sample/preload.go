package sample

import (
	"bytes"
	"context"
	"io"
	"slices"
	"sync"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/format/textfile"
)

// preloader is a remote store that requests the parts of samples all at once, before they are read. Inference reads
// them one after another, and some twice, so it would otherwise wait for a dozen round trips. What it reads does not
// depend on what is preloaded.
type preloader struct {
	connectors.Store
	ctx      context.Context // ends the requests
	cancel   context.CancelFunc
	requests sync.WaitGroup

	mu     sync.Mutex
	ranges map[connectors.Object][]*preloadedRange // nil after close
}

// preloadedRange is a part of a file. Its data and err are valid once done is closed.
type preloadedRange struct {
	offset int64
	data   []byte
	err    error
	done   chan struct{}
}

func newPreloader(ctx context.Context, store connectors.Store) *preloader {
	p := &preloader{Store: store, ranges: map[connectors.Object][]*preloadedRange{}}
	p.ctx, p.cancel = context.WithCancel(ctx)
	return p
}

// close ends the requests and drops their bytes. Later reads, such as those of a correction, go to the store.
func (p *preloader) close() {
	p.mu.Lock()
	p.ranges = nil
	p.mu.Unlock()
	p.cancel()
	p.requests.Wait()
}

// covering returns a range that includes n bytes of o from offset, or nil. The caller holds p.mu.
func (p *preloader) covering(o connectors.Object, offset, n int64) *preloadedRange {
	for _, r := range p.ranges[o] {
		if r.offset <= offset && offset+n <= r.offset+int64(len(r.data)) {
			return r
		}
	}
	return nil
}

// request begins to load up to n bytes of o from offset.
func (p *preloader) request(o connectors.Object, offset, n int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	n = min(n, o.Size-offset)
	if n <= 0 || p.ranges == nil || p.covering(o, offset, n) != nil {
		return
	}
	r := &preloadedRange{offset: offset, data: make([]byte, n), done: make(chan struct{})}
	p.ranges[o] = append(p.ranges[o], r)
	p.requests.Go(func() {
		defer close(r.done)
		_, r.err = (&objectAt{p.ctx, p.Store, o}).ReadAt(r.data, offset)
	})
}

// OpenRange implements connectors.Store.
func (p *preloader) OpenRange(ctx context.Context, o connectors.Object, offset, n int64) (io.ReadCloser, error) {
	p.mu.Lock()
	r := p.covering(o, offset, n)
	p.mu.Unlock()
	if r == nil {
		return p.Store.OpenRange(ctx, o, offset, n)
	}
	<-r.done
	switch {
	case r.err == nil:
		return io.NopCloser(bytes.NewReader(r.data[offset-r.offset:][:n])), nil
	case isPassing(r.err): // the store has used up its retries
		return nil, r.err
	}
	return p.Store.OpenRange(ctx, o, offset, n) // the bytes before the damage may be enough
}

// preloadSamples calls preload for each of the files that a table samples.
func preloadSamples(store connectors.Store, files []connectors.Object, e effort) {
	for _, o := range files {
		preload(store, o, e.extentOf(o, files))
	}
}

// preload requests what sampleFile is likely to read of o, if store is a preloader.
func preload(store connectors.Store, o connectors.Object, e extent) {
	p, ok := store.(*preloader)
	if !ok || o.IsArchived() {
		return
	}
	first := e.firstBytes()
	if textfile.HasCompressedName(o.Path) {
		// One request covers those steps of connectors.ReadInSteps that even well compressed text needs.
		likely := min(e.reach, quick.newest.reach) / (2 * compression)
		for step := 2 * first; first < likely; step *= 2 {
			first += step
		}
	} else if o.Size >= first {
		for _, offset := range e.laterOffsets(o.Size) {
			p.request(o, offset, e.later)
		}
	}
	p.request(o, 0, first)
}

// areNamedAsOneText reports whether the names of files suggest that all are text of one kind.
func areNamedAsOneText(files []connectors.Object) bool {
	if len(files) == 0 {
		return false
	}
	first, usual := files[0], extension(files[0].Path)
	hasTellingName := usual != "" || textfile.HasCompressedName(first.Path)
	isText := hasTellingName && serde.ColumnarOfPath(first.Path) == nil && !namedAsWorkbook(first)
	return isText && !slices.ContainsFunc(files, func(o connectors.Object) bool { return extension(o.Path) != usual })
}
