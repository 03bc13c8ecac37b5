package scan

import (
	"context"
	"time"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// fileQueue returns the file ranges of a scan in order. It skips files that dynamic filters exclude.
type fileQueue struct {
	ranges       []*winnowpb.FileRange
	at           int // the next range
	filters      []fileFilter
	stopPrefetch context.CancelFunc // nil before prefetch
}

// next returns the next range with rows to read, or nil at the end.
func (q *fileQueue) next() (*winnowpb.FileRange, error) {
	for q.at < len(q.ranges) {
		r := q.ranges[q.at]
		q.at++
		if r.Length == 0 && r.Size > 0 {
			continue
		}
		if ok, err := q.matches(r); ok || err != nil {
			return r, err
		}
	}
	return nil, nil
}

// matches reports whether f passes the filters.
func (q *fileQueue) matches(f *winnowpb.FileRange) (bool, error) {
	for _, filter := range q.filters {
		if ok, err := filter.matches(f); !ok {
			return false, err
		}
	}
	return true, nil
}

// prefetch tells the store which files will be read, so that it can read ahead. Only the first call has an effect. mayStop means that the scan may stop
// early.
func (q *fileQueue) prefetch(ctx context.Context, set *connectors.Set, cached *columnCache, mayStop bool) error {
	if q.stopPrefetch != nil {
		return nil
	}
	ctx, q.stopPrefetch = context.WithCancel(ctx)
	files := q.ranges
	if len(q.filters) > 0 {
		files = nil
		for _, f := range q.ranges {
			ok, err := q.matches(f)
			if err != nil {
				return err
			}
			if ok {
				files = append(files, f)
			}
		}
	}
	expect(ctx, set, cached, files, mayStop)
	return nil
}

// close stops prefetching and discards the remaining ranges.
func (q *fileQueue) close() {
	if q.stopPrefetch != nil {
		q.stopPrefetch()
	}
	q.at = len(q.ranges)
}

// rangeOverlap is the minimum number of bytes that a scan reads before its range, to find the end of the preceding record. Ranges passed to the store
// for prefetching also end that much earlier, so that no byte is prefetched twice.
const rangeOverlap = 16

// Expect tells the store that a task in this process will soon read the files of split. n is the task's scan node. A store that supports prefetching
// reads ahead until ctx ends.
func Expect(ctx context.Context, set *connectors.Set, store *diskcache.Cache, n *winnowpb.Node, split *winnowpb.Split) {
	if spec := n.GetScan(); isListed(spec) || serde.Columnar(spec.Format) != nil {
		return // see PlansReads
	}
	if len(split.Files) == 0 || connectors.Scheme(split.Files[0].Path) == "" {
		return // local files are not prefetched, and the keys of a wide table are costly
	}
	schema, err := op.SchemaOf(n.Schema)
	if err != nil {
		return // the scan returns this error
	}
	memory := budget.NewBuffers(ctx, budget.Reading)
	defer memory.Release()
	var cached columnCache
	if columns, err := newColumnMap(n.GetScan(), schema); err == nil && split.Caching != nil {
		cached = newColumnCache(store, n.GetScan(), columns.need, memory, IdentityOf)
	}
	expect(ctx, set, &cached, split.Files, false)
}

// expect asks the store to prefetch, in order, each range that is not cached.
// few means that the reader may stop early.
func expect(ctx context.Context, set *connectors.Set, cached *columnCache, files []*winnowpb.FileRange, few bool) {
	if len(files) == 0 {
		return
	}
	store, err := set.Store(files[0].Path)
	if err != nil {
		return // the scan returns this error
	}
	ahead, ok := store.(connectors.Expecter)
	if !ok {
		return
	}
	scheme := connectors.Scheme(files[0].Path)
	ranges := make([]connectors.Range, 0, len(files))
	for _, f := range cached.missing(files) {
		if connectors.Scheme(f.Path) == scheme && f.BlockBytes == 0 { // the head may be all that a layout needs
			off, end := fullRange(f)
			ranges = append(ranges, connectors.Range{Object: object(f), Off: off, Len: end - off})
		}
	}
	ahead.Expect(ctx, ranges, few)
}

func fullRange(f *winnowpb.FileRange) (off, end int64) {
	if isCompressedBlock(f) {
		return storedBlock(f)
	}
	if end = f.Offset + f.Length; end < f.Size {
		end -= rangeOverlap
	}
	return max(0, f.Offset-rangeOverlap), end
}

func object(f *winnowpb.FileRange) connectors.Object {
	if f.Listed != nil {
		commit := f.Listed.Commit
		return connectors.Object{Path: f.Path, Size: f.Size, Edition: uint32(commit ^ commit>>32)}
	}
	return connectors.Object{Path: f.Path, Size: f.Size, ETag: f.Etag, ModTime: time.Unix(0, f.ModTimeUnixNanos)}
}
