// Package splits turns the pruned partitions of a scan into splits: byte ranges of listed object versions. Their size makes a task neither too
// small to be worth its start nor too large to run again. Small files share a split, and large plain files are cut; a compressed file is never cut.
// The partitions of one group are in one split.
//
// Read List first.
package splits

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/cluster/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/serde"
	"github.com/winnowdb/winnow/exec/textfile"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Config sizes the splits.
type Config struct {
	TargetBytes int64 // of a split
	MaxFiles    int   // in a split
	Listings    int   // LIST calls under way at once
	// Visible decides which files are read; nil: those that count for a catalog without writes.
	Visible *visibility.Filter
}

// DefaultConfig is the configuration of a coordinator that has no other one.
var DefaultConfig = Config{TargetBytes: 32 << 20, MaxFiles: 512, Listings: 16}

// tailFactor: a rest of up to this part of the target joins the split before it.
const tailFactor = 1.25

// List lists src and sends splits to out as they are found, in the order of partitions and paths. It closes out when all are sent or ctx ends. It
// calls warn for folders that do not exist.
func List(ctx context.Context, set *connectors.Set, src *winnowpb.ScanSource, scan *winnowpb.Scan, cfg Config, warn func(string), out chan<- *winnowpb.Split) error {
	defer close(out)
	return pack(src, scan, cfg, warn, func(each eachDir) error {
		return list(ctx, set, src, cfg, warn, each)
	}, func(s *winnowpb.Split) error {
		select {
		case out <- s:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	})
}

// eachDir is called with the data files of each partition.
type eachDir func(*winnowpb.PartitionDir, []connectors.Object) error

// pack cuts the files that listed finds into splits and passes them to emit.
func pack(src *winnowpb.ScanSource, scan *winnowpb.Scan, cfg Config, warn func(string), listed func(eachDir) error, emit func(*winnowpb.Split) error) error {
	sent := int64(0)
	p := &packer{src: src, scan: scan, cfg: cfg, emit: func(s *winnowpb.Split) error {
		if src.SampleBytes > 0 && sent >= src.SampleBytes {
			return errEnough
		}
		for _, f := range s.Files {
			sent += f.Length
		}
		return emit(s)
	}}
	err := listed(func(dir *winnowpb.PartitionDir, objects []connectors.Object) error {
		if len(objects) == 0 && dir.Name != "" {
			warn(fmt.Sprintf("partition %s of %s has no files at %s", dir.Name, src.Table, dir.Location))
		}
		if err := p.begin(dir); err != nil {
			return err
		}
		for _, o := range objects {
			if err := p.add(dir, o); err != nil {
				return err
			}
		}
		return nil
	})
	if err == nil {
		err = p.flush()
	}
	if errors.Is(err, errEnough) {
		return nil
	}
	return err
}

// errEnough ends the listing of a sample that has its bytes.
var errEnough = errors.New("the sample is full")

// list lists the data files of every partition of src, several partitions at a time, and passes them to each in the order of src.Partitions. It
// calls warn, from several goroutines, for files that look like data but are skipped.
func list(ctx context.Context, set *connectors.Set, src *winnowpb.ScanSource, cfg Config, warn func(string), each eachDir) error {
	gather(set, src)
	if cfg.Visible == nil {
		cfg.Visible = &visibility.Filter{}
	}
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(max(1, cfg.Listings) + 1)
	results := make([]chan []connectors.Object, len(src.Partitions))
	for i := range results {
		results[i] = make(chan []connectors.Object, 1)
	}
	g.Go(func() error { // hands over in order; ends with the last partition or with ctx
		for i, dir := range src.Partitions {
			select {
			case objects := <-results[i]:
				if err := each(dir, objects); err != nil {
					return err
				}
			case <-ctx.Done():
				return ctx.Err()
			}
		}
		return nil
	})
	for i, dir := range src.Partitions {
		if ctx.Err() != nil {
			break
		}
		g.Go(func() error {
			objects, err := files(ctx, set, src, dir.Location, cfg.Visible, warn)
			if err == nil && src.Links {
				objects, err = linked(ctx, set, objects)
			}
			results[i] <- objects
			return err
		})
	}
	return g.Wait()
}

// gather announces the folders to a store that can list many folders with few requests.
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

// files lists the data files below location.
func files(ctx context.Context, set *connectors.Set, src *winnowpb.ScanSource, location string, visible *visibility.Filter, warn func(string)) ([]connectors.Object, error) {
	var out []connectors.Object
	folder, matches := connectors.Glob(location)
	base := strings.TrimSuffix(folder, "/")
	objects, err := visible.List(ctx, set, visible.Table(src.Table), base, warn)
	if err != nil {
		return nil, err
	}
	below, archived, first := 0, 0, ""
	for _, o := range objects {
		rest := strings.TrimPrefix(strings.TrimPrefix(o.Path, base), "/")
		switch {
		case matches != nil && !matches(o.Path):
		case !src.Recursive && matches == nil && strings.Contains(rest, "/"):
			below++
		case o.Archived:
			if archived++; archived == 1 {
				first = o.Path
			}
		case o.Size > 0:
			out = append(out, o)
		case textfile.HasCompressedName(o.Path):
			warn(fmt.Sprintf("%s is empty, though its name says that it is compressed", o.Path))
		}
	}
	if archived > 0 {
		warn(fmt.Sprintf("%d archived objects are left out, the first is %s", archived, first))
	}
	if below > 0 {
		warn(fmt.Sprintf("%d files in folders below %s are not read: the table property 'recursive'='true' reads them", below, location))
	}
	return out, nil
}

// packer fills splits.
type packer struct {
	src   *winnowpb.ScanSource
	scan  *winnowpb.Scan
	cfg   Config
	emit  func(*winnowpb.Split) error
	cur   *winnowpb.Split
	size  int64
	group uint32 // of the partition at hand
}

// begin continues with dir.
func (p *packer) begin(dir *winnowpb.PartitionDir) error {
	last := p.group
	p.group = dir.Group
	if p.cur != nil && p.group != last && (p.group == 0 || last == 0 || p.full()) {
		return p.flush()
	}
	return nil
}

func (p *packer) full() bool {
	return p.size >= p.cfg.TargetBytes || len(p.cur.Files) >= p.cfg.MaxFiles
}

func (p *packer) add(dir *winnowpb.PartitionDir, o connectors.Object) error {
	if p.group > 0 {
		p.put(dir, o, 0, o.Size)
		return nil
	}
	if o.Size > int64(float64(p.cfg.TargetBytes)*tailFactor) && serde.Splittable(p.scan.Format, p.scan.Properties, o.Path) {
		return p.cut(dir, o)
	}
	if p.cur != nil && (p.size+o.Size > p.cfg.TargetBytes || len(p.cur.Files) >= p.cfg.MaxFiles) {
		if err := p.flush(); err != nil {
			return err
		}
	}
	p.put(dir, o, 0, o.Size)
	return nil
}

// cut divides one large file into splits of nearly equal size.
func (p *packer) cut(dir *winnowpb.PartitionDir, o connectors.Object) error {
	n := (o.Size + p.cfg.TargetBytes - 1) / p.cfg.TargetBytes
	for i := range n {
		if err := p.flush(); err != nil {
			return err
		}
		start, end := o.Size/n*i, o.Size/n*(i+1)
		if i == n-1 {
			end = o.Size
		}
		p.put(dir, o, start, end-start)
	}
	return p.flush()
}

func (p *packer) put(dir *winnowpb.PartitionDir, o connectors.Object, offset, length int64) {
	if p.cur == nil {
		p.cur = &winnowpb.Split{ScanId: p.src.ScanId}
	}
	p.cur.Files = append(p.cur.Files, &winnowpb.FileRange{
		Path: o.Path, Size: o.Size, Etag: o.ETag, ModTimeUnixNanos: o.ModTime.UnixNano(),
		Offset: offset, Length: length, Values: dir.Values, Partition: dir.Name,
	})
	p.size += length
}

func (p *packer) flush() error {
	if p.cur == nil {
		return nil
	}
	s := p.cur
	p.cur, p.size = nil, 0
	return p.emit(s)
}

// Missing returns a NOT_FOUND error if nothing is at location: no object and, on stores with real
// folders, no folder either.
func Missing(ctx context.Context, set *connectors.Set, table, location string) error {
	folder, _ := connectors.Glob(location)
	store, err := set.Store(folder)
	if err != nil {
		return err
	}
	for _, err := range store.List(ctx, folder) {
		return err
	}
	base := strings.TrimSuffix(folder, "/")
	if _, folders := store.(connectors.DirMaker); folders {
		lister, ok := store.(connectors.DirLister)
		if !ok {
			return nil
		}
		for o, err := range lister.ListDir(ctx, base[:strings.LastIndexByte(base, '/')+1]) {
			if err != nil {
				return err
			}
			if strings.TrimSuffix(o.Path, "/") == base {
				return nil
			}
		}
	}
	return diag.Errorf(diag.NotFound, "nothing is at %s, the location of table %s", location, table).
		WithHint("check the LOCATION; in an object store a folder exists only while it has a file")
}
