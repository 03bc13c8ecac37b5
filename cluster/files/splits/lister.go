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

	set   *connectors.Set
	files *filesource.Source
	ahead *semaphore.Weighted // has the weights of the jobs that the consumer has not finished

	turn    *semaphore.Weighted // guards the rest; its holder can wait for as long as the tasks take
	next    int                 // the first partition that nobody has taken
	taken   chan *job           // in the order of src.Partitions
	windows []*window           // the window of each partition from next on; nil if it has not been announced
	passed  int                 // the number of windows that jobs have entered, without the statement's cache
	current *window             // the window of the last job
}

// window is a cache to which some consecutive partitions have been announced. The first is that of the statement, and
// the others are results of listing.Window.
type window struct {
	set   *connectors.Set
	files *filesource.Source // lists through set
	end   int                // the index after its last partition
}

// mostWindows is the number of windows that are listed ahead of the consumer. A scan begins with fewer, because it may
// stop early.
const mostWindows = 6

// list lists the data files of every partition of src, several partitions at a time, and passes them to the callback in the order of src.Partitions. It
// calls warn, from several goroutines, for files that look like data but are skipped.
func list(ctx context.Context, set *connectors.Set, src *winnowpb.ScanSource, cfg Config, warn warning.Func, each eachPart) error {
	l := &lister{src: src, view: cfg.View(), set: set, files: cfg.Source(set, src, warn)}
	l.usual.Store(manyFiles)
	each = l.confirming(ctx, each)
	l.windows, l.current = make([]*window, len(src.Partitions)), &window{set, l.files, len(src.Partitions)}
	if err := l.announce(ctx, l.current, 0); err != nil {
		return err
	}
	if len(src.Partitions) == 1 {
		return l.partition(ctx, l.files, src.Partitions[0], each)
	}
	if l.files.Sequential() {
		cfg.Listings = 1
	}
	l.turn, l.taken = semaphore.NewWeighted(1), make(chan *job, max(partitionsAhead, cfg.Listings))
	l.ahead = semaphore.NewWeighted(mostWindows * listing.WindowFiles)
	g, ctx := errgroup.WithContext(ctx)
	for range min(max(1, cfg.Listings), len(src.Partitions)) {
		g.Go(func() error { return l.work(ctx) })
	}
	g.Go(func() error { return l.handOver(ctx, each) })
	return g.Wait()
}

// announce announces the partitions of w, of which first is the first.
func (l *lister) announce(ctx context.Context, w *window, first int) error {
	var locations []string
	for i := first; i < w.end; i++ {
		l.windows[i], locations = w, append(locations, l.src.Partitions[i].Location)
	}
	return w.files.Expect(ctx, locations)
}

// openWindows announces the next partitions in windows, whose listings then run side by side.
func (l *lister) openWindows(ctx context.Context, usual int) error {
	fitting := 1 + listing.WindowFiles/usual
	files := min(mostWindows, 1+2*l.passed) * listing.WindowFiles
	horizon := min(len(l.windows), l.next+max(1, files/usual-len(l.taken)))
	l.passed++
	for i := l.next; i < horizon; i = l.windows[i].end {
		if l.windows[i] != nil {
			continue
		}
		w := &window{set: listing.Window(ctx, l.set, usual), end: i}
		w.files = l.files.Through(w.set)
		for w.end < min(i+fitting, len(l.windows)) && l.windows[w.end] == nil {
			w.end++
		}
		if err := l.announce(ctx, w, i); err != nil {
			return err
		}
	}
	return nil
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
		files := j.files
		j.files = nil // its window need not wait for the consumer
		if err := l.partition(ctx, files, j.dir, func(p part) error { return send(ctx, j.parts, p) }); err != nil {
			return err
		}
	}
}

// job is a partition to list, with the channel for its parts.
type job struct {
	dir    *winnowpb.PartitionDir
	files  *filesource.Source
	parts  chan part
	weight int64 // its expected files, if they are beyond the statement's cache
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
	usual := leastUsual + l.usual.Load()
	j := &job{dir: l.src.Partitions[l.next], parts: make(chan part, 1)}
	if w := l.windows[l.next]; w != nil && listing.Overflows(w.set, j.dir.Location) {
		clear(l.windows[l.next:w.end])
	}
	if l.passed > 0 {
		j.weight = min(usual, 2*listing.WindowFiles) // a window holds no more
		if err := l.ahead.Acquire(ctx, j.weight); err != nil {
			return nil, err
		}
	}
	if l.windows[l.next] != l.current {
		if err := l.openWindows(ctx, int(usual)); err != nil {
			return nil, err
		}
	}
	l.current, l.windows[l.next] = l.windows[l.next], nil
	j.files = l.current.files
	l.next++
	return j, send(ctx, l.taken, j)
}

// handOver passes the parts of all partitions to the callback, in order.
func (l *lister) handOver(ctx context.Context, each eachPart) error {
	for range l.src.Partitions {
		j, err := receive(ctx, l.taken)
		for p := (part{}); err == nil && !p.last; {
			if p, err = receive(ctx, j.parts); err == nil {
				err = each(p)
			}
		}
		if err != nil {
			return err
		}
		l.ahead.Release(j.weight)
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
