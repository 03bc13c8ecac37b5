// Package splits turns the pruned partitions of a scan into splits, which are sets of byte ranges of specific object versions. Splits are sized so that
// a task is worth starting but still cheap to retry. Small files share a split and large uncompressed files are divided; a compressed file is never
// divided. Partitions that the plan puts in one group stay in one split. Queries that read the same files mostly get the same splits, whatever else they
// read, so that they can reuse cache entries.
//
// Read List first.
package splits

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"

	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/listing"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Config specifies which files are listed and how large the splits are.
type Config struct {
	TargetBytes int64 // of a split
	MaxFiles    int   // in a split
	Balanced    bool  // splits are halved where slots would otherwise be idle
	Listings    int   // concurrent LIST calls
	Following   bool  // the listing is for TAIL, which holds empty files open and reads a file with two names once
	// Visible decides which files are read. If it is nil, the files that are visible to a catalog without writes are read.
	Visible *visibility.Filter
	// Begun is a time before the listing. Only files that were settled by then belong to a pack; none does if it is zero.
	Begun time.Time
	// Requests holds the tables and filters of scans, by their IDs. Other scans read all of a table of the catalog.
	Requests map[uint32]filesource.Request
	// Rest replaces the listing of one scan. It may be nil.
	Rest *filesource.Rest
	// RangeObjects is the size of the key ranges that ANALYZE stores, or 0 for the usual one.
	RangeObjects int
}

// Source returns the source of the files of src.
func (c Config) Source(set *connectors.Set, src *winnowpb.ScanSource, warn warning.Func) *filesource.Source {
	visible := cmp.Or(c.Visible, &visibility.Filter{})
	r, ok := c.Requests[src.ScanId]
	if !ok {
		r = filesource.Request{Table: visible.Table(src.Table), Recursive: src.Recursive, Links: src.Links}
	}
	r.Following, r.Rest = c.Following, c.Rest
	return filesource.New(set, visible, r, warn)
}

// For returns c with the requests of the given scans.
func (c Config) For(scans ...*logical.Scan) Config {
	c.Requests = map[uint32]filesource.Request{}
	for _, scan := range scans {
		c.Requests[scan.ID] = filesource.RequestOf(scan)
	}
	return c
}

// View returns the view of the listings, or nil.
func (c Config) View() *visibility.View {
	if c.Visible == nil {
		return nil
	}
	return c.Visible.View
}

// Unconfirmed returns c for a listing that may overlap the writes of other warehouses; see visibility.View.
func (c Config) Unconfirmed() Config {
	if f := c.Visible; f != nil {
		c.Visible = &visibility.Filter{Snapshot: f.Snapshot, Pending: f.Pending, SkipsClosed: f.SkipsClosed}
	}
	return c
}

// DefaultConfig is the configuration of a coordinator that is given no other configuration.
var DefaultConfig = Config{TargetBytes: settings.SplitBytes.Get(nil), MaxFiles: 512, Listings: 16, Balanced: true}

// List lists src and passes splits to emit as they are found, in the order of partitions and paths. It reads only a
// bounded number of files ahead. It calls warn for folders that do not exist.
func List(
	ctx context.Context, set *connectors.Set, src *winnowpb.ScanSource, scan *winnowpb.Scan, cfg Config,
	warn warning.Func, emit func(*winnowpb.Split) error,
) error {
	warn = unlessClosed(nil, warn)
	return pack(set, src, scan, cfg, warn, func(each eachPart) error { return list(ctx, set, src, cfg, warn, each) }, emit)
}

// pack groups files into splits and passes each split to emit. The files come from the iterator function listed.
func pack(set *connectors.Set, src *winnowpb.ScanSource, scan *winnowpb.Scan, cfg Config, warn warning.Func, listed func(eachPart) error, emit func(*winnowpb.Split) error) error {
	sent := int64(0)
	p := &packer{set: set, src: src, scan: scan, cfg: cfg, emit: func(s *winnowpb.Split) error {
		if src.SampleBytes > 0 && sent >= src.SampleBytes {
			return errEnough
		}
		sent += StoredBytes(s)
		return emit(s)
	}}
	source := cfg.Source(set, src, warn)
	selective := source.Selective()
	var empty []*winnowpb.PartitionDir
	tellEmpty := func(filesFollow bool) {
		for _, dir := range empty {
			warn(emptyPartition(set, source.Table, src, dir, filesFollow))
		}
		empty = nil
	}
	err := listed(func(found part) error {
		dir := found.dir
		hasFiles := len(found.objects) > 0 || cfg.Rest.HasPassedOver(dir.Location)
		isEmpty := found.first && !hasFiles && dir.Name != ""
		if isEmpty && !selective {
			if err := listing.CheckEmpty(set, dir.Location); err != nil {
				return err
			}
			empty = append(empty, dir)
		} else if hasFiles {
			tellEmpty(true)
		}
		return p.add(found)
	})
	tellEmpty(false)
	if err == nil {
		err = p.flush()
	}
	if errors.Is(err, errEnough) {
		return nil
	}
	return err
}

// StoredBytes returns the total length in bytes of the file ranges in splits.
func StoredBytes(splits ...*winnowpb.Split) (n int64) {
	for _, split := range splits {
		for _, f := range split.Files {
			n += f.Length
		}
	}
	return n
}

// CountFiles returns the number of files that begin in splits.
func CountFiles(splits ...*winnowpb.Split) (n int) {
	for _, split := range splits {
		for _, f := range split.Files {
			if f.Offset == 0 {
				n++
			}
		}
	}
	return n
}

// errEnough ends the listing of a sample that has reached its size.
var errEnough = errors.New("the sample is full")

// Missing returns a NOT_FOUND error if location does not exist. A location exists if it has an object or, on stores with real folders, if the folder
// exists. With the exclusions of the table, it shares the listing of its scan. With skipsClosed, a location that
// may not be opened exists too.
func Missing(
	ctx context.Context, set *connectors.Set, table, location string, skipsClosed bool, exclude ...string,
) error {
	folder, _ := connectors.Glob(location)
	store, err := set.Store(folder)
	if err != nil {
		return err
	}
	if skipsClosed {
		store = connectors.WithClosed(store)
	}
	if checker, ok := store.(connectors.FolderChecker); ok && checker.HasFolder(folder) {
		return nil
	}
	excludes := len(exclude) > 0 && set.View == nil // a view would pin the whole table
	if folder != location || excludes {             // a match saves listing what is left out
		found := func(connectors.Object) error { return filesource.ErrStop }
		sel := filesource.Selection{Location: location, Exclude: exclude, All: true, Closed: true}
		err := filesource.Each(ctx, set, sel, found)
		if errors.Is(err, filesource.ErrStop) {
			return nil
		} else if err != nil {
			return err
		}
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
	} else if kept, err := visibility.HasEntries(ctx, store, base); kept || err != nil {
		return err
	}
	return diag.Errorf(diag.NotFound, "nothing exists at %s, the location of table %s", location, table).
		WithHint("check the LOCATION; in an object store a folder exists only while it contains a file")
}
