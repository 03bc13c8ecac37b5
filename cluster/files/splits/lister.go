package splits

import (
	"context"
	"sync/atomic"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/semaphore"

	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/listing"
	"github.com/winnowdb/winnow/exec/slots"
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
	view  *visibility.View // may be nil
	usual atomic.Int64     // a moving average of the files in a partition

	turn  *semaphore.Weighted // guards the rest; its holder can wait for as long as the tasks take
	next  int                 // the first partition that nobody has taken
	taken chan chan part      // the parts of each partition, in the order of src.Partitions
	// The partitions before end have been announced to files, which lists through set.
	set     *connectors.Set
	files   *filesource.Source
	end     int
	streams bool // set is a listing.Window
}

// windowFiles is about how many files are listed ahead once the statement's cache of listings is full.
const windowFiles = 32_000

// list lists the data files of every partition of src, several partitions at a time, and passes them to the callback in the order of src.Partitions. It
// calls warn, from several goroutines, for files that look like data but are skipped.
func list(ctx context.Context, set *connectors.Set, src *winnowpb.ScanSource, cfg Config, warn warning.Func, each eachPart) error {
	l := &lister{src: src, view: cfg.View(), set: set, files: cfg.Source(set, src, warn)}
	l.usual.Store(manyFiles)
	each = l.confirming(ctx, each)
	if err := l.expect(ctx, len(src.Partitions)); err != nil {
		return err
	}
	if len(src.Partitions) == 1 {
		return l.partition(ctx, l.files, src.Partitions[0], each)
	}
	if l.files.Sequential() {
		cfg.Listings = 1
	}
	l.turn, l.taken = semaphore.NewWeighted(1), make(chan chan part, max(partitionsAhead, cfg.Listings))
	g, ctx := errgroup.WithContext(ctx)
	for range min(max(1, cfg.Listings), len(src.Partitions)) {
		g.Go(func() error { return l.work(ctx) })
	}
	g.Go(func() error { return l.handOver(ctx, each) })
	return g.Wait()
}

// expect announces the next n partitions.
func (l *lister) expect(ctx context.Context, n int) error {
	l.end = min(l.next+n, len(l.src.Partitions))
	var locations []string
	for _, dir := range l.src.Partitions[l.next:l.end] {
		locations = append(locations, dir.Location)
	}
	return l.files.Expect(ctx, locations)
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
	slots.GrowStack()
	for {
		j, err := l.take(ctx)
		if j == nil || err != nil {
			return err
		}
		if err := l.partition(ctx, j.files, j.dir, func(p part) error { return send(ctx, j.parts, p) }); err != nil {
			return err
		}
	}
}

// job is a partition to list, with the channel for its parts.
type job struct {
	dir   *winnowpb.PartitionDir
	files *filesource.Source
	parts chan part
}

// take returns the next job, or nil if none is left.
func (l *lister) take(ctx context.Context) (*job, error) {
	if err := l.turn.Acquire(ctx, 1); err != nil {
		return nil, err
	}
	defer l.turn.Release(1)
	if l.next == len(l.src.Partitions) {
		return nil, nil
	}
	const leastUsual = 8 // the average is rounded down by up to this
	dir, fitting := l.src.Partitions[l.next], 1+windowFiles/int(leastUsual+l.usual.Load())
	if l.next == l.end || listing.Overflows(l.set, dir.Location) {
		l.set, l.streams = listing.Window(ctx, l.set), true
		l.files = l.files.Through(l.set)
		if err := l.expect(ctx, fitting); err != nil {
			return nil, err
		}
	}
	buffered := 1
	if l.streams && len(l.taken) >= fitting { // its worker waits for the consumer
		buffered = 0
	}
	j := &job{dir, l.files, make(chan part, buffered)}
	l.next++
	return j, send(ctx, l.taken, j.parts)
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

// partition lists the data files of dir.
func (l *lister) partition(ctx context.Context, files *filesource.Source, dir *winnowpb.PartitionDir, each eachPart) error {
	next := part{dir: dir, first: true}
	count := 0
	err := files.List(ctx, dir.Location, func(objects []connectors.Object) (err error) {
		count += len(objects)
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
	l.usual.Store((7*l.usual.Load() + int64(count)) / 8)
	next.last = true
	return each(next)
}
