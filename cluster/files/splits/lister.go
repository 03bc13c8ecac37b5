package splits

import (
	"context"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// manyFiles is the file count at which a partition's listing starts to be delivered in several parts. The partition's first tasks can then start before
// the listing is complete. It is a little less than two batches of a listing, whose last files may wait for their twins.
const manyFiles = 960

// part is a chunk of the data files of one partition. The first part holds either all of the partition's files or at least manyFiles of them.
type part struct {
	dir         *winnowpb.PartitionDir
	objects     []connectors.Object
	first, last bool
}

// eachPart is a callback that receives the parts of a listing in order.
type eachPart func(part) error

// partitionsAhead is how many partitions may be listed ahead of the consumer. A larger Config.Listings overrides it.
const partitionsAhead = 128

// lister lists the partitions of one scan.
type lister struct {
	src   *winnowpb.ScanSource
	files *filesource.Source
	view  *visibility.View // may be nil

	mu    sync.Mutex
	next  int            // the first partition that nobody has taken
	taken chan chan part // the parts of each partition, in the order of src.Partitions
}

// list lists the data files of every partition of src, several partitions at a time, and passes them to the callback in the order of src.Partitions. It
// calls warn, from several goroutines, for files that look like data but are skipped.
func list(ctx context.Context, set *connectors.Set, src *winnowpb.ScanSource, cfg Config, warn warning.Func, each eachPart) error {
	l := &lister{src: src, files: cfg.Source(set, src, warn)}
	if cfg.Visible != nil {
		l.view = cfg.Visible.View
	}
	each = l.confirming(ctx, each)
	locations := make([]string, len(src.Partitions))
	for i, dir := range src.Partitions {
		locations[i] = dir.Location
	}
	if err := l.files.Expect(ctx, locations); err != nil {
		return err
	}
	if len(src.Partitions) == 1 {
		return l.partition(ctx, src.Partitions[0], each)
	}
	if l.files.Sequential() {
		cfg.Listings = 1
	}
	l.taken = make(chan chan part, max(partitionsAhead, cfg.Listings))
	g, ctx := errgroup.WithContext(ctx)
	for range min(max(1, cfg.Listings), len(src.Partitions)) {
		g.Go(func() error { return l.work(ctx) })
	}
	g.Go(func() error { return l.handOver(ctx, each) })
	return g.Wait()
}

// confirming returns a callback that confirms the listing before it passes on the last part, so that a small table can
// restart before any of its rows is out.
func (l *lister) confirming(ctx context.Context, each eachPart) eachPart {
	left := len(l.src.Partitions)
	return func(p part) error {
		if p.last {
			left--
		}
		if left == 0 {
			if err := l.view.Confirm(ctx); err != nil {
				return err
			}
		}
		return each(p)
	}
}

// work lists partitions until none is left.
func (l *lister) work(ctx context.Context) error {
	for {
		dir, parts, err := l.take(ctx)
		if dir == nil || err != nil {
			return err
		}
		if err := l.partition(ctx, dir, func(p part) error { return send(ctx, parts, p) }); err != nil {
			return err
		}
	}
}

// take returns the next partition to list and the channel for its parts. The partition is nil if none is left.
func (l *lister) take(ctx context.Context) (*winnowpb.PartitionDir, chan part, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.next == len(l.src.Partitions) {
		return nil, nil, nil
	}
	dir, parts := l.src.Partitions[l.next], make(chan part, 1)
	l.next++
	return dir, parts, send(ctx, l.taken, parts)
}

// handOver passes the parts of all partitions to the callback, in order.
func (l *lister) handOver(ctx context.Context, each eachPart) error {
	for range l.src.Partitions {
		parts, err := receive(ctx, l.taken)
		for p := (part{}); err == nil && !p.last; {
			if p, err = receive(ctx, parts); err == nil {
				err = each(p)
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func send[T any](ctx context.Context, to chan<- T, v T) error {
	select {
	case to <- v:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func receive[T any](ctx context.Context, from <-chan T) (v T, err error) {
	select {
	case v = <-from:
	case <-ctx.Done():
	}
	return v, ctx.Err()
}

// fileBytes is about what a listed file takes in its split, which is kept until the plan ends.
const fileBytes = 256

// partition lists the data files of dir.
func (l *lister) partition(ctx context.Context, dir *winnowpb.PartitionDir, each eachPart) error {
	next := part{dir: dir, first: true}
	err := l.files.List(ctx, dir.Location, func(objects []connectors.Object) (err error) {
		if err := budget.FromContext(ctx).Take(fileBytes * int64(len(objects))); err != nil {
			return err
		}
		if len(next.objects) >= manyFiles {
			err, next = each(next), part{dir: dir}
		}
		if next.objects == nil {
			next.objects = objects
		} else {
			next.objects = append(next.objects, objects...)
		}
		return err
	})
	if err != nil {
		return err
	}
	next.last = true
	return each(next)
}
