package prefetch

import (
	"bytes"
	"context"
	"io"
	"slices"
	"strings"
	"sync"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/budget"
)

// Kept holds the downloads of a statement that may have to read its files again. It keeps the first ones that fit,
// because a restart begins with the same files. A nil *Kept keeps nothing.
type Kept struct {
	ctx    context.Context // the context of the statement, whose end cancels the requests that nobody reads
	limit  int64
	memory *budget.Budget

	mu        sync.Mutex
	folders   []string
	used      int64
	downloads map[version][]*download
}

// version identifies the bytes of an object.
type version struct {
	path, etag    string
	size, modTime int64
}

// download is a range of an object. Once done is closed, data has those of its n bytes that have arrived.
type download struct {
	off, n int64
	data   []byte
	done   chan struct{}
}

type keptKey struct{}

// KeptBytes returns the limit of a Kept for the memory limits of a query and of its process, of which 0 means none.
func KeptBytes(query, process int64) int64 {
	const ifAmple = 128 << 20
	return budget.Lower(ifAmple, budget.Lower(query/2, process/16))
}

// Keep returns a copy of ctx in which queues keep up to limit bytes of the folders that are added to the Kept.
func Keep(ctx context.Context, limit int64) (context.Context, *Kept) {
	k := &Kept{ctx: ctx, limit: limit, memory: budget.FromContext(ctx), downloads: map[version][]*download{}}
	return k.Context(ctx), k
}

// Context returns a copy of ctx in which queues use k.
func (k *Kept) Context(ctx context.Context) context.Context {
	return context.WithValue(ctx, keptKey{}, k)
}

// Add makes k keep the data files at or below folder.
func (k *Kept) Add(folder string) {
	if k == nil {
		return
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if !slices.Contains(k.folders, folder) {
		k.folders = append(k.folders, folder)
	}
}

// Reset drops the folders and their downloads.
func (k *Kept) Reset() {
	if k == nil {
		return
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.memory.Grow(-k.used)
	k.folders, k.used = nil, 0
	clear(k.downloads)
}

// keptFor returns the Kept of ctx if it keeps the file at path, and otherwise nil.
func keptFor(ctx context.Context, path string) *Kept {
	k, _ := ctx.Value(keptKey{}).(*Kept)
	if k == nil {
		return nil
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, folder := range k.folders {
		if connectors.Below(path, folder) && !slices.ContainsFunc(strings.Split(path[len(folder):], "/"), connectors.Hidden) {
			return k
		}
	}
	return nil
}

// find returns the download that includes a range, or nil if there is no room for it. The caller fills a new one.
func (k *Kept) find(o connectors.Object, off, n int64) (d *download, isNew bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	v := version{o.Path, o.ETag, o.Size, o.ModTime.UnixNano()}
	for _, d := range k.downloads[v] {
		if d.off <= off && off+n <= d.off+d.n {
			return d, false
		}
	}
	const overhead = 512 // bytes of a download besides its data
	if k.used+n+overhead > k.limit || !k.memory.TakeSpare(n+overhead) {
		return nil, false
	}
	d = &download{off: off, n: n, data: make([]byte, 0, n), done: make(chan struct{})}
	k.downloads[v], k.used = append(k.downloads[v], d), k.used+n+overhead
	return d, true
}

// openKept is q.open for a caller that reads the range to its end. The request for a range that is kept outlives ctx,
// because the next attempt of the statement would otherwise send it again.
func (q *Queue) openKept(ctx context.Context, o connectors.Object, off, n int64) (io.ReadCloser, error) {
	k := keptFor(ctx, o.Path)
	if k == nil {
		return q.open(ctx, o, off, n)
	}
	d, isNew := k.find(o, off, n)
	if d == nil {
		return q.open(ctx, o, off, n)
	}
	if !isNew {
		<-d.done
		if end := off + n - d.off; end <= int64(len(d.data)) {
			return io.NopCloser(bytes.NewReader(d.data[off-d.off : end])), nil
		}
		return q.open(ctx, o, off, n) // the first request has failed
	}
	request, cancel := context.WithCancel(context.WithoutCancel(ctx))
	// Another statement may have opened the part, so the request also lasts until the part is released.
	stop := context.AfterFunc(k.ctx, func() { context.AfterFunc(ctx, cancel) })
	end := func() {
		stop()
		cancel()
		close(d.done)
	}
	src, err := q.open(request, o, off, n)
	if err != nil {
		end()
		return nil, err
	}
	return keepingReader{src, d, end}, nil
}

// keepingReader copies the bytes of a response to a download.
type keepingReader struct {
	src io.ReadCloser
	to  *download
	end func()
}

// Read implements io.Reader.
func (r keepingReader) Read(b []byte) (int, error) {
	n, err := r.src.Read(b)
	r.to.data = append(r.to.data, b[:n]...)
	return n, err
}

// Close implements io.Closer.
func (r keepingReader) Close() error {
	defer r.end()
	return r.src.Close()
}
