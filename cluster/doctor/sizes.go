package doctor

import (
	"context"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/discover"
	"github.com/winnowdb/winnow/cluster/files/splits"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/listing"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// PartitionSize describes the files of a partition, or of a table without partitions.
type PartitionSize struct {
	Partition string    `json:"partition"` // such as year=2011/month=12; "" for the table
	Location  string    `json:"location"`
	Files     int       `json:"files"`
	Bytes     int64     `json:"bytes"`
	Changed   time.Time `json:"changed"` // when the newest file was written; zero without files
}

// maxListedPartitions is the maximum number of partitions whose files are listed. The last partitions in sort order are chosen; in a log table, those
// are the most recent.
const maxListedPartitions = 24 * 92

// PartitionSizes returns the file statistics of the last partitions of a table. It covers at most limit partitions, or maxListedPartitions if limit is
// 0. The result is empty for views and for tables with a storage handler.
func (b Browser) PartitionSizes(ctx context.Context, database, table string, limit int64) ([]PartitionSize, error) {
	snap, t, err := b.withFiles(ctx, database, table)
	out := []PartitionSize{}
	if err != nil || t == nil {
		return out, err
	}
	set := listing.Once(ctx, visibility.Unguarded(b.Set)) // as in estimate, whose sums these must match
	src := &winnowpb.ScanSource{Table: t.FullName(), Partitions: []*winnowpb.PartitionDir{{Location: t.Location}}, Recursive: true}
	if t.IsPartitioned() {
		if limit <= 0 || limit > maxListedPartitions {
			limit = maxListedPartitions
		}
		rec, err := b.partitions(ctx, set, t, &folderWalk{t: t, limit: int(limit)/24 + 1, latest: true})
		if err != nil {
			return nil, err
		}
		defer rec.Release()
		last := rec.NewSlice(max(0, rec.NumRows()-limit), rec.NumRows())
		defer last.Release()
		src.Partitions, src.Recursive = nil, false
		for _, p := range catalog.Specs(t, last) {
			src.Partitions = append(src.Partitions, &winnowpb.PartitionDir{Location: p.Location, Name: t.PartitionName(p.Values)})
		}
	}
	f, err := splits.Find(ctx, set, src, b.Splits(snap))
	if err != nil {
		return nil, err
	}
	for _, dir := range src.Partitions {
		p := PartitionSize{Partition: dir.Name, Location: dir.Location, Changed: f.Changed(dir.Location)}
		p.Files, p.Bytes = f.Stored(dir.Location)
		out = append(out, p)
	}
	return out, nil
}

// SizeEstimate is the approximate stored size of a table, or of its partitions in one folder.
type SizeEstimate struct {
	Bytes   int64    `json:"bytes"`
	Sampled bool     `json:"sampled"` // some of the partitions were listed, and stand for all
	More    bool     `json:"more"`    // there are more bytes: the listing was stopped
	Folders []Folder `json:"folders"` // directly below: the last ones
	Total   int      `json:"total"`   // number of all folders directly below
}

// Folder represents the partitions that share the same leading partition values.
type Folder struct {
	Name  string `json:"name"`            // its own, such as month=12
	Bytes *int64 `json:"bytes,omitempty"` // nil: not known
}

// Limits on the work spent on a SizeEstimate, which is computed for each table that the web UI shows. They keep an estimate to a few dozen requests,
// however large the bucket is.
const (
	maxUnsampled     = 64    // partitions that are all listed
	samplePartitions = 16    // partitions that are listed if there are more
	maxWalked        = 8     // folders of a level that are listed to find partitions
	maxCounted       = 20000 // files, then the listing stops
	maxFolders       = 100
	estimateLifetime = 5 * time.Minute
	maxEstimates     = 10000
)

// SizeCache caches the latest size estimates by table and folder. An entry is valid for estimateLifetime, or until the catalog changes. The zero value
// is ready for use.
type SizeCache struct {
	mu  sync.Mutex
	all map[string]cachedEstimate
}

type cachedEstimate struct {
	*SizeEstimate
	version uint64 // of the catalog
	at      time.Time
}

// EstimateSize estimates the size of a table. If a folder such as year=2011 is given, it covers only the partitions in that folder. The result is nil if
// the table has no files or the user may see only part of it.
func (b Browser) EstimateSize(ctx context.Context, database, table, folder string) (*SizeEstimate, error) {
	snap, t, err := b.withFiles(ctx, database, table)
	if err != nil || t == nil {
		return nil, err
	}
	cache, now, key := b.Cache, b.Now(), t.FullName()+"/"+folder
	cache.mu.Lock()
	e := cache.all[key]
	cache.mu.Unlock()
	if e.SizeEstimate != nil && e.version == snap.Version && now.Sub(e.at) < estimateLifetime {
		return e.SizeEstimate, nil
	}
	out, err := b.estimate(ctx, snap, t, folder)
	if err != nil {
		return nil, err
	}
	cache.mu.Lock()
	defer cache.mu.Unlock()
	if cache.all == nil || len(cache.all) >= maxEstimates {
		cache.all = map[string]cachedEstimate{}
	}
	cache.all[key] = cachedEstimate{out, snap.Version, now}
	return out, nil
}

func (b Browser) estimate(ctx context.Context, snap *catalog.Snapshot, t *catalog.Table, folder string) (*SizeEstimate, error) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	set := listing.Once(ctx, visibility.Unguarded(b.Set)) // all users share the estimates
	w := &folderWalk{t: t, within: catalog.ParsePartitionName(folder), limit: maxWalked, scale: 1}
	out := &SizeEstimate{Folders: []Folder{}}
	var starts []int // the first partition of each folder
	src := &winnowpb.ScanSource{Table: t.FullName(), Partitions: []*winnowpb.PartitionDir{{Location: t.Location}}, Recursive: true, Links: t.Format.Links()}
	parts := 1
	if t.IsPartitioned() {
		rec, err := b.partitions(ctx, set, t, w)
		if err != nil {
			return nil, err
		}
		defer rec.Release()
		parts = int(rec.NumRows())
		src.Partitions, src.Recursive = nil, false
		for _, i := range sampled(parts) {
			one := rec.NewSlice(int64(i), int64(i)+1)
			src.Partitions = append(src.Partitions, &winnowpb.PartitionDir{Location: catalog.Specs(t, one)[0].Location})
			one.Release()
		}
		if level := len(w.within); w.scale > 1 && w.next != nil {
			out = w.next
		} else if level < len(t.Partition) {
			starts = catalog.PartitionFolders(rec, level)
			out.Total = len(starts)
			starts = starts[max(0, len(starts)-maxFolders):]
			for _, i := range starts {
				out.Folders = append(out.Folders, Folder{Name: t.FolderName(rec, i, level)})
			}
		}
	}
	cut := b.Splits(snap)
	var files, bytes atomic.Int64
	cut.Visible.Listed = func(o connectors.Object) {
		bytes.Add(o.Size)
		if files.Add(1) == maxCounted {
			stop()
		}
	}
	f, err := splits.Find(ctx, set, src, cut)
	if files.Load() >= maxCounted {
		out.Bytes, out.More = bytes.Load(), true
		return out, nil
	}
	if err != nil {
		return nil, err
	}
	_, out.Bytes = f.Total(src)
	if len(src.Partitions) == parts {
		for i, from := range starts {
			to := parts
			if i+1 < len(starts) {
				to = starts[i+1]
			}
			_, sum := f.Total(&winnowpb.ScanSource{Partitions: src.Partitions[from:to]})
			out.Folders[i].Bytes = &sum
		}
	}
	if k := len(src.Partitions); k < parts || w.scale > 1 {
		out.Bytes, out.Sampled = int64(float64(out.Bytes)/float64(max(k, 1))*float64(parts)*w.scale), true
	}
	return out, nil
}

// folderWalk chooses which folders to list in a table whose partitions are discovered from its folders, because each listing costs a request.
type folderWalk struct {
	t      *catalog.Table
	within []catalog.Value
	limit  int     // folders of each level that are listed, but of the last one
	latest bool    // list the last folders; otherwise a representative sample
	scale  float64 // how many partitions each listed one represents
	next   *SizeEstimate
}

// prune is a catalog.Pruner that selects the folders to list at each level. It also records in w.next the immediate subfolders of w.within.
func (w *folderWalk) prune(ctx context.Context, keys arrow.Record) ([]bool, error) {
	keep, err := catalog.Within(w.within)(ctx, keys)
	if err != nil {
		return nil, err
	}
	var rows []int
	for i, is := range keep {
		if is {
			rows = append(rows, i)
		}
	}
	level := int(keys.NumCols())
	if level == len(w.within)+1 {
		w.next = &SizeEstimate{Total: len(rows)}
		for _, i := range rows[max(0, len(rows)-maxFolders):] {
			w.next.Folders = append(w.next.Folders, Folder{Name: w.t.FolderName(keys, i, level-1)})
		}
	}
	if level == len(w.t.Partition) || len(rows) <= w.limit {
		return keep, nil
	}
	clear(keep)
	if w.latest {
		for _, i := range rows[len(rows)-w.limit:] {
			keep[i] = true
		}
		return keep, nil
	}
	w.scale *= float64(len(rows)) / float64(w.limit)
	for _, i := range spread(len(rows), w.limit) {
		keep[rows[i]] = true
	}
	return keep, nil
}

// partitions returns the partitions of t whose leading values are w.within. If the partitions have to be discovered by listing folders, it returns only
// those that w selects.
func (b Browser) partitions(ctx context.Context, set *connectors.Set, t *catalog.Table, w *folderWalk) (arrow.Record, error) {
	if t.PathPartitioned() && t.Properties()[property.Template.Key] == "" {
		found, err := discover.Walk(ctx, set, t, w.prune)
		if err != nil {
			return nil, err
		}
		return catalog.PartitionRecord(t, found.Partitions), nil
	}
	rec, _, err := b.Source.Partitions(ctx, t, catalog.Within(w.within))
	if err != nil {
		return nil, err
	}
	defer rec.Release()
	return catalog.PartitionsWithin(rec, w.within), nil
}

// sampled returns the indexes of the partitions to list out of n partitions.
func sampled(n int) []int {
	if n <= maxUnsampled {
		return spread(n, n)
	}
	return spread(n, samplePartitions)
}

// spread returns k indexes spread over the range [0, n). They are unevenly spaced, because data volume varies by hour and weekday.
func spread(n, k int) []int {
	out := make([]int, k)
	for i := range out {
		_, shift := math.Modf(float64(i) * math.Phi)
		if n == k {
			shift = 0
		}
		out[i] = int((float64(i) + shift) * float64(n) / float64(k))
	}
	return out
}
