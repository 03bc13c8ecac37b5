package coord

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/discover"
	"github.com/winnowdb/winnow/cluster/inspect"
	"github.com/winnowdb/winnow/cluster/splits"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/listing"
	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Stored describes the files of a partition, or of a table without partitions.
type Stored struct {
	Partition string    `json:"partition"` // such as year=2011/month=12; "" for the table
	Location  string    `json:"location"`
	Files     int       `json:"files"`
	Bytes     int64     `json:"bytes"`
	Changed   time.Time `json:"changed"` // when the newest file was written; zero without files
}

// mostStored is the most partitions that are listed. They are the last ones, which for logs are the latest.
const mostStored = 24 * 92

// withFiles returns a snapshot and a table of it; nil if the table has no files of its own or the user may not see all of it.
func (n *Conn) withFiles(ctx context.Context, database, table string) (*catalog.Snapshot, *catalog.Table, error) {
	snap, err := n.Snapshot(ctx)
	if err != nil {
		return nil, nil, err
	}
	t := snap.Table(database, table)
	if t == nil {
		return nil, nil, diag.Errorf(diag.NotFound, "no table %s.%s", database, table)
	}
	if r := n.rights(snap); t.Kind == catalog.View || t.Handler != "" || t.Location == "" || r != nil && !r.SeesAll(t) {
		return snap, nil, nil
	}
	return snap, t, nil
}

// Estimate is roughly what is stored of a table, or of its partitions in one folder.
type Estimate struct {
	Bytes   int64    `json:"bytes"`
	Sampled bool     `json:"sampled"` // some of the partitions were listed, and stand for all
	More    bool     `json:"more"`    // there are more bytes: the listing was stopped
	Folders []Folder `json:"folders"` // directly below: the last ones
	Total   int      `json:"total"`   // number of all folders directly below
}

// Folder has the partitions that begin with the same values.
type Folder struct {
	Name  string `json:"name"`            // its own, such as month=12
	Bytes *int64 `json:"bytes,omitempty"` // nil: not known
}

// Limits of an Estimate, which is made for each table in sight: a bucket of any size answers it with a few dozen requests.
const (
	mostWeighed    = 64    // partitions that are all listed
	sampleWeighed  = 16    // partitions that are listed if there are more
	mostWalked     = 8     // folders of a level that are listed to find partitions
	mostCounted    = 20000 // files, then the listing stops
	mostFolders    = 100
	estimateStands = 5 * time.Minute
	mostEstimates  = 10000
)

// estimates are the last ones, by table and folder. Each holds for a while, unless the catalog changes.
type estimates struct {
	mu  sync.Mutex
	all map[string]estimated
}

type estimated struct {
	*Estimate
	version uint64 // of the catalog
	at      time.Time
}

// Estimate estimates the size of a table or, with a folder such as year=2011, of its partitions there. It is nil for what has no files or may not be
// seen in whole.
func (n *Conn) Estimate(ctx context.Context, database, table, folder string) (*Estimate, error) {
	snap, t, err := n.withFiles(ctx, database, table)
	if err != nil || t == nil {
		return nil, err
	}
	known, now, key := &n.coord.estimates, n.coord.cfg.Machine.Now(), t.FullName()+"/"+folder
	known.mu.Lock()
	e := known.all[key]
	known.mu.Unlock()
	if e.Estimate != nil && e.version == snap.Version && now.Sub(e.at) < estimateStands {
		return e.Estimate, nil
	}
	out, err := n.estimate(ctx, snap, t, folder)
	if err != nil {
		return nil, err
	}
	known.mu.Lock()
	defer known.mu.Unlock()
	if known.all == nil || len(known.all) >= mostEstimates {
		known.all = map[string]estimated{}
	}
	known.all[key] = estimated{out, snap.Version, now}
	return out, nil
}

// walked is a choice of folders of a table whose partitions are its folders: each folder that is listed costs a request.
type walked struct {
	t      *catalog.Table
	within []catalog.Value
	most   int     // folders of each level that are listed, but of the last one
	latest bool    // the last ones are, else some that stand for all
	scale  float64 // how many partitions one stands for
	next   *Estimate
}

// prune is a catalog.Pruner. It notes the folders directly below.
func (w *walked) prune(ctx context.Context, keys arrow.Record) ([]bool, error) {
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
		w.next = &Estimate{Total: len(rows)}
		for _, i := range rows[max(0, len(rows)-mostFolders):] {
			w.next.Folders = append(w.next.Folders, Folder{Name: w.t.FolderName(keys, i, level-1)})
		}
	}
	if level == len(w.t.Partition) || len(rows) <= w.most {
		return keep, nil
	}
	clear(keep)
	if w.latest {
		for _, i := range rows[len(rows)-w.most:] {
			keep[i] = true
		}
		return keep, nil
	}
	w.scale *= float64(len(rows)) / float64(w.most)
	for _, i := range spread(len(rows), w.most) {
		keep[rows[i]] = true
	}
	return keep, nil
}

// partitions returns partitions of t that begin with w.within: those that w chooses if they have to be found in folders, else all.
func (n *Conn) partitions(ctx context.Context, set *connectors.Set, t *catalog.Table, w *walked) (arrow.Record, error) {
	if t.PathPartitioned() && t.Properties()[property.Template.Key] == "" {
		found, err := discover.Walk(ctx, set, t, w.prune)
		if err != nil {
			return nil, err
		}
		return catalog.PartitionRecord(t, found.Partitions), nil
	}
	rec, _, err := n.source.Partitions(ctx, t, catalog.Within(w.within))
	if err != nil {
		return nil, err
	}
	defer rec.Release()
	return catalog.PartitionsWithin(rec, w.within), nil
}

func (n *Conn) estimate(ctx context.Context, snap *catalog.Snapshot, t *catalog.Table, folder string) (*Estimate, error) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	set := listing.Once(ctx, n.coord.cfg.Set)
	w := &walked{t: t, within: catalog.ParsePartitionName(folder), most: mostWalked, scale: 1}
	out := &Estimate{Folders: []Folder{}}
	var starts []int // the first partition of each folder
	src := &winnowpb.ScanSource{Table: t.FullName(), Partitions: []*winnowpb.PartitionDir{{Location: t.Location}}, Recursive: true, Links: t.Format.Links()}
	parts := 1
	if t.IsPartitioned() {
		rec, err := n.partitions(ctx, set, t, w)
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
			starts = starts[max(0, len(starts)-mostFolders):]
			for _, i := range starts {
				out.Folders = append(out.Folders, Folder{Name: t.FolderName(rec, i, level)})
			}
		}
	}
	s := &statement{c: n.coord, conn: n, session: n.session(), snap: snap}
	cut := s.cut()
	var files, bytes atomic.Int64
	cut.Visible.Listed = func(o connectors.Object) {
		bytes.Add(o.Size)
		if files.Add(1) == mostCounted {
			stop()
		}
	}
	f, err := splits.Find(ctx, set, src, cut)
	if files.Load() >= mostCounted {
		out.Bytes, out.More = bytes.Load(), true
		return out, nil
	}
	if err != nil {
		return nil, err
	}
	_, out.Bytes = stored(f, src)
	if len(src.Partitions) == parts {
		for i, from := range starts {
			to := parts
			if i+1 < len(starts) {
				to = starts[i+1]
			}
			_, sum := stored(f, &winnowpb.ScanSource{Partitions: src.Partitions[from:to]})
			out.Folders[i].Bytes = &sum
		}
	}
	if k := len(src.Partitions); k < parts || w.scale > 1 {
		out.Bytes, out.Sampled = int64(float64(out.Bytes)/float64(max(k, 1))*float64(parts)*w.scale), true
	}
	return out, nil
}

// sampled returns which of n partitions are listed.
func sampled(n int) []int {
	if n <= mostWeighed {
		return spread(n, n)
	}
	return spread(n, sampleWeighed)
}

// spread returns k of the numbers below n. Their distances differ, because hours and weekdays do.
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

// Sizes describes the files in the last partitions of a table, at most most; 0: as many as it can. The result is empty for views and for tables with a handler.
func (n *Conn) Sizes(ctx context.Context, database, table string, most int64) ([]Stored, error) {
	snap, t, err := n.withFiles(ctx, database, table)
	out := []Stored{}
	if err != nil || t == nil {
		return out, err
	}
	set := listing.Once(ctx, n.coord.cfg.Set)
	src := &winnowpb.ScanSource{Table: t.FullName(), Partitions: []*winnowpb.PartitionDir{{Location: t.Location}}, Recursive: true}
	if t.IsPartitioned() {
		if most <= 0 || most > mostStored {
			most = mostStored
		}
		rec, err := n.partitions(ctx, set, t, &walked{t: t, most: int(most)/24 + 1, latest: true})
		if err != nil {
			return nil, err
		}
		defer rec.Release()
		last := rec.NewSlice(max(0, rec.NumRows()-most), rec.NumRows())
		defer last.Release()
		src.Partitions, src.Recursive = nil, false
		for _, p := range catalog.Specs(t, last) {
			src.Partitions = append(src.Partitions, &winnowpb.PartitionDir{Location: p.Location, Name: t.PartitionName(p.Values)})
		}
	}
	s := &statement{c: n.coord, conn: n, session: n.session(), snap: snap, stores: set}
	f, err := s.find(ctx, src)
	if err != nil {
		return nil, err
	}
	for _, dir := range src.Partitions {
		p := Stored{Partition: dir.Name, Location: dir.Location, Changed: f.Changed(dir.Location)}
		p.Files, p.Bytes = f.Stored(dir.Location)
		out = append(out, p)
	}
	return out, nil
}

// Faults returns the first unreadable records and values of a file of a table, at most most. It refuses users who may not see the whole table, and
// files that are not the table's.
func (n *Conn) Faults(ctx context.Context, database, table, path string, most int) (out []inspect.Fault, err error) {
	snap, err := n.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	t := snap.Table(database, table)
	if t == nil {
		return nil, diag.Errorf(diag.NotFound, "no table %s.%s", database, table)
	}
	if r := n.rights(snap); r != nil && !r.SeesAll(t) {
		return nil, diag.Errorf(diag.Denied, "%s may not see all of %s", n.user, t.FullName())
	}
	within, err := n.isFileOf(ctx, t, path)
	if err != nil || !within {
		return nil, cmp.Or(err, error(diag.Errorf(diag.NotFound, "%s has no file %s", t.FullName(), path)))
	}
	s := &statement{c: n.coord, conn: n, session: n.session()}
	store, err := n.coord.cfg.Set.Store(path)
	if err != nil {
		return nil, err
	}
	for o, err := range store.List(ctx, path) {
		if err != nil {
			return nil, err
		}
		if o.Path != path {
			continue
		}
		err = s.inspected(t).FaultsOf(ctx, o, func(f inspect.Fault) bool {
			out = append(out, f)
			return len(out) < most
		})
		return out, err
	}
	return nil, diag.Errorf(diag.NotFound, "no file %s", path)
}

// Doctor checks a table and its files.
func (n *Conn) Doctor(ctx context.Context, table string) ([]inspect.Finding, error) {
	s := &statement{c: n.coord, conn: n, session: n.session()}
	env, err := s.ddlEnv(ctx)
	if err != nil {
		return nil, err
	}
	list, err := parseOne(dialect.Hive, "describe "+table)
	if err != nil {
		return nil, diag.Errorf(diag.Syntax, "%q is not the name of a table", table)
	}
	t, err := env.Table(list.(*ast.Describe).Name)
	if err != nil {
		return nil, err
	}
	return s.inspected(t).Doctor(ctx)
}

// inspected returns t with everything that is needed to read its files.
func (s *statement) inspected(t *catalog.Table) inspect.Table {
	return inspect.Table{Table: t, Set: s.c.cfg.Set, Source: s.conn.source, Splits: s.cut()}
}

// isFileOf reports whether a path is below the folder of a table, or of one of its partitions.
func (n *Conn) isFileOf(ctx context.Context, t *catalog.Table, file string) (bool, error) {
	if t.Kind == catalog.View || slices.Contains(strings.Split(file, "/"), "..") {
		return false, nil
	}
	if connectors.Below(file, t.Location) || !t.IsPartitioned() {
		return connectors.Below(file, t.Location), nil
	}
	rec, _, err := n.source.Partitions(catalog.ForNames(ctx), t, nil)
	if err != nil {
		return false, err
	}
	defer rec.Release()
	return slices.ContainsFunc(catalog.Specs(t, rec), func(p catalog.PartitionSpec) bool { return connectors.Below(file, p.Location) }), nil
}
