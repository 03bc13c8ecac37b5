package coord

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/cluster/dispatch"
	"github.com/winnowdb/winnow/cluster/splits"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/parquet"
	"github.com/winnowdb/winnow/exec/serde"
	"github.com/winnowdb/winnow/planner"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/optimize"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// sizeProbe is how many partitions are listed to estimate the size of a scan.
const sizeProbe = 8

// scanSizes estimates the sizes of the scans of a statement from their first partitions. It lists each scan once.
type scanSizes struct {
	*statement
	known   map[uint32]*scanSize
	footers map[string]*parquet.File // by path; nil: the file has none
}

// scanSize is the estimated bytes of a scan, and its first files.
type scanSize struct {
	bytes int64
	files []connectors.Object
}

func (s *statement) scanSizes() *scanSizes {
	return &scanSizes{s, map[uint32]*scanSize{}, map[string]*parquet.File{}}
}

// of returns nil if the files cannot be listed. The run reports that.
func (s *scanSizes) of(ctx context.Context, scan *logical.Scan) *scanSize {
	if size, ok := s.known[scan.ID]; ok {
		return size
	}
	s.known[scan.ID] = nil
	src := &winnowpb.ScanSource{Table: scan.Table.FullName()}
	parts := 1
	if scan.Pruned != nil {
		parts = len(scan.Pruned.Partitions)
		for _, p := range scan.Pruned.Partitions[:min(sizeProbe, parts)] {
			src.Partitions = append(src.Partitions, &winnowpb.PartitionDir{Location: p.Location})
		}
	} else {
		src.Partitions = []*winnowpb.PartitionDir{{Location: scan.Table.Location}}
		src.Recursive = true
	}
	f, err := s.find(ctx, src)
	if err != nil {
		return nil
	}
	size := &scanSize{}
	if _, size.bytes = stored(f, src); parts > sizeProbe {
		size.bytes = size.bytes * int64(parts) / sizeProbe
	}
	for _, dir := range src.Partitions {
		size.files = append(size.files, f.Files(dir.Location)...)
	}
	s.known[scan.ID] = size
	return size
}

// bytes implements optimize.Env.Size.
func (s *scanSizes) bytes(ctx context.Context, scan *logical.Scan) (int64, bool) {
	if size := s.of(ctx, scan); size != nil {
		return size.bytes, true
	}
	return 0, false
}

// statistics implements optimize.Env.Statistics by the footer of the largest Parquet file. Its rows are scaled to the bytes of the scan. Its
// values stand for the others only if it has most of those bytes.
func (s *scanSizes) statistics(ctx context.Context, scan *logical.Scan) *optimize.Statistics {
	if !serde.IsParquet(scan.Table.Format.Reader()) {
		return nil
	}
	size := s.of(ctx, scan)
	if size == nil || len(size.files) == 0 {
		return nil
	}
	o := slices.MaxFunc(size.files, func(a, b connectors.Object) int { return cmp.Compare(a.Size, b.Size) })
	f := s.footer(ctx, o)
	if f == nil {
		return nil
	}
	return &optimize.Statistics{
		Rows: int64(float64(f.Rows()) * float64(size.bytes) / float64(o.Size)),
		Column: func(index int) (least, largest arrow.Array, distinct int64) {
			c := scan.Table.Columns[index]
			if parquet.ByPosition(scan.Table.Properties()) { // the footer has other names
				return nil, nil, 0
			}
			if least, largest, distinct = f.Summary(parquet.Column{Name: strings.ToLower(c.Name), Type: c.Type}); o.Size < size.bytes/2 {
				return nil, nil, distinct
			}
			return least, largest, distinct
		},
	}
}

// footer returns nil if the file cannot be read. The run reports that.
func (s *scanSizes) footer(ctx context.Context, o connectors.Object) *parquet.File {
	f, ok := s.footers[o.Path]
	if ok {
		return f
	}
	store, err := s.stores.Store(o.Path)
	if err == nil {
		f, err = parquet.Open(o.Path, parquet.Object(ctx, store, o), o.Size)
	}
	if err != nil {
		f = nil
	}
	s.footers[o.Path] = f
	return f
}

// mostSized is the most partitions that are listed to plan by their sizes, because no file is read before the listing has ended.
const mostSized = 1024

// sizes returns the bytes of each partition of a scan. The run uses the listing again.
func (s *statement) sizes(ctx context.Context, scan *logical.Scan) ([]int64, bool) {
	if len(scan.Pruned.Partitions) > mostSized {
		return nil, false
	}
	src := &winnowpb.ScanSource{Table: scan.Table.FullName(), Recursive: scan.Recursive}
	for _, p := range scan.Pruned.Partitions {
		src.Partitions = append(src.Partitions, &winnowpb.PartitionDir{Location: p.Location, Name: p.Name})
	}
	f, err := s.find(ctx, src)
	if err != nil {
		return nil, false // the run reports the error if it needs the listing
	}
	s.found[scan.ID] = f
	bytes := make([]int64, len(src.Partitions))
	for i, dir := range src.Partitions {
		_, bytes[i] = f.Stored(dir.Location)
	}
	return bytes, true
}

// find lists the files of src.
func (s *statement) find(ctx context.Context, src *winnowpb.ScanSource) (*splits.Found, error) {
	return splits.Find(ctx, s.stores, src, s.cut())
}

// findAll lists the scans of p that planning has not listed.
func (s *statement) findAll(ctx context.Context, p *planner.Planned) (err error) {
	for _, stage := range p.Plan.Stages {
		for _, src := range stage.Scans {
			if s.found[src.ScanId] == nil {
				if s.found[src.ScanId], err = s.find(ctx, src); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// stored returns the number and the bytes of the files that f found in the partitions of src.
func stored(f *splits.Found, src *winnowpb.ScanSource) (files int, bytes int64) {
	for _, dir := range src.Partitions {
		n, b := f.Stored(dir.Location)
		files, bytes = files+n, bytes+b
	}
	return files, bytes
}

// packed returns the splits of the scans of p whose files were listed during planning.
func (s *statement) packed(p *winnowpb.Plan) (map[uint32]*splits.Listing, error) {
	listed := map[uint32]*splits.Listing{}
	scans := dispatch.ScanNodes(p)
	for _, stage := range p.Stages {
		for _, src := range stage.Scans {
			f := s.found[src.ScanId]
			if f == nil {
				continue
			}
			l, err := f.Pack(src, scans[src.ScanId], s.cut())
			if err != nil {
				return nil, err
			}
			listed[src.ScanId] = l
		}
	}
	return listed, nil
}
