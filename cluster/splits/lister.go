package splits

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/textfile"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// manyFiles is the file count at which a partition's listing starts to be delivered in several parts. The partition's first tasks can then start before
// the listing is complete.
const manyFiles = 1024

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
	set       *connectors.Set
	src       *winnowpb.ScanSource
	visible   *visibility.Filter
	table     *catalog.Table // nil: the scan has none in the catalog
	following bool           // see Config.Following
	warn      func(string)

	mu    sync.Mutex
	next  int            // the first partition that nobody has taken
	taken chan chan part // the parts of each partition, in the order of src.Partitions
}

// list lists the data files of every partition of src, several partitions at a time, and passes them to the callback in the order of src.Partitions. It
// calls warn, from several goroutines, for files that look like data but are skipped.
func list(ctx context.Context, set *connectors.Set, src *winnowpb.ScanSource, cfg Config, warn func(string), each eachPart) error {
	gather(set, src)
	if cfg.Visible == nil {
		cfg.Visible = &visibility.Filter{}
	}
	l := &lister{set: set, src: src, visible: cfg.Visible, table: cfg.Visible.Table(src.Table), following: cfg.Following, warn: warn}
	if len(src.Partitions) == 1 {
		return l.partition(ctx, src.Partitions[0], each)
	}
	l.taken = make(chan chan part, max(partitionsAhead, cfg.Listings))
	g, ctx := errgroup.WithContext(ctx)
	for range min(max(1, cfg.Listings), len(src.Partitions)) {
		g.Go(func() error { return l.work(ctx) })
	}
	g.Go(func() error { return l.handOver(ctx, each) })
	return g.Wait()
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

// partition lists the data files of dir.
func (l *lister) partition(ctx context.Context, dir *winnowpb.PartitionDir, each eachPart) error {
	folder, matches := connectors.Glob(dir.Location)
	base := strings.TrimSuffix(folder, "/")
	next, below, archived := part{dir: dir, first: true}, 0, archived{table: l.table}
	err := l.visible.Stream(ctx, l.set, l.table, base, l.warn, func(objects []connectors.Object) (err error) {
		objects = slices.DeleteFunc(objects, func(o connectors.Object) bool {
			switch rest := strings.TrimPrefix(strings.TrimPrefix(o.Path, base), "/"); {
			case matches != nil && !matches(o.Path):
			case !l.src.Recursive && matches == nil && strings.Contains(rest, "/"):
				below++
			case o.Size > 0 || l.following && !strings.HasSuffix(o.Path, "/"):
				return archived.leavesOut(o)
			case textfile.HasCompressedName(o.Path):
				l.warn(fmt.Sprintf("%s is empty, though its name says that it is compressed", o.Path))
			}
			return true
		})
		if l.src.Links {
			if objects, err = linked(ctx, l.set, objects); err != nil {
				return err
			}
			objects = slices.DeleteFunc(objects, archived.leavesOut)
		}
		l.warnOfLinks(objects)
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
	archived.tell(l.warn)
	if below > 0 {
		l.warn(fmt.Sprintf("%d files in subfolders of %s are not read: set the table property 'recursive'='true' to read them", below, dir.Location))
	}
	next.last = true
	return each(next)
}

// warnOfLinks warns if two of the given objects are the same file, as happens with a link to the current log file.
func (l *lister) warnOfLinks(objects []connectors.Object) {
	if len(objects) < 2 || l.following || l.src.Links {
		return
	}
	store, err := l.set.Store(objects[0].Path)
	if _, hasLinks := store.(connectors.Holder); err != nil || !hasLinks {
		return
	}
	paths := make(map[string]string, len(objects)) // by version, which has the number of the file
	for _, o := range objects {
		if other, ok := paths[o.ETag]; ok && store.(connectors.Holder).FileID(o) != 0 {
			l.warn(fmt.Sprintf("%s and %s are the same file, so its rows are read twice: use a pattern in the location to exclude one", other, o.Path))
			return
		}
		paths[o.ETag] = o.Path
	}
}

// gather tells the store in advance which folders will be listed, if the store can list many folders with few requests (see connectors.Gatherer).
func gather(set *connectors.Set, src *winnowpb.ScanSource) {
	if len(src.Partitions) < 2 {
		return
	}
	first := src.Partitions[0].Location
	store, err := set.Store(first)
	many, ok := store.(connectors.Gatherer)
	if err != nil || !ok {
		return
	}
	var folders []string
	for _, dir := range src.Partitions {
		if connectors.Scheme(dir.Location) == connectors.Scheme(first) {
			folders = append(folders, dir.Location)
		}
	}
	many.Gather(folders)
}
