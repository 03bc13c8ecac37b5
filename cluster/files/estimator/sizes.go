package estimator

import (
	"context"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/cluster/files/splits"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/listing"
	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/optimize"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// sizeProbe is how many partitions are listed to estimate the size of a scan.
const sizeProbe = 8

// sizeKey identifies a scan, which has another size once its partitions are pruned.
type sizeKey struct {
	scan   uint32
	pruned bool
}

// sizeOf estimates the size of a scan from some of its partitions and caches the estimate. It returns nil if the files
// cannot be listed; that error is reported when the query runs.
func (l *Lister) sizeOf(ctx context.Context, scan *logical.Scan) *filesource.Size {
	key, parts := sizeKey{scan.ID, scan.Pruned != nil && scan.Table.IsPartitioned()}, 1
	if size, ok := l.sizes[key]; ok {
		return size
	}
	l.sizes[key] = nil
	if scan.Pruned != nil {
		parts = len(scan.Pruned.Partitions)
	}
	for n := sizeProbe; ; n *= sizeProbe {
		size, err := l.sizeOfFolders(ctx, l.source(scan), probed(scan, n))
		if err != nil {
			return nil
		}
		// A partition projection may have files in only a few of its partitions.
		if size.Bytes == 0 && n < parts && n*sizeProbe <= maxSized {
			continue
		}
		if n < parts {
			size.Bytes = size.Bytes * int64(parts) / int64(n)
		}
		l.sizes[key] = &size
		return &size
	}
}

// probed returns the locations of up to n partitions of a scan, at even intervals from the first to the last.
func probed(scan *logical.Scan, n int) (locations []string) {
	if scan.Pruned == nil {
		return []string{scan.Table.Location}
	}
	for _, p := range filesource.Spread(scan.Pruned.Partitions, n) {
		locations = append(locations, p.Location)
	}
	return locations
}

// source returns the files of a scan for estimates, which cause no warnings.
func (l *Lister) source(scan *logical.Scan) *filesource.Source {
	whole := *scan
	whole.Recursive = scan.Recursive || scan.Pruned == nil
	return l.config().For(&whole).Unconfirmed().Source(l.stores, &winnowpb.ScanSource{ScanId: scan.ID}, warning.Discard)
}

// Size implements optimize.Env.Size.
func (l *Lister) Size(ctx context.Context, scan *logical.Scan) (int64, bool) {
	if size := l.sizeOf(ctx, scan); size != nil {
		return size.Bytes, true
	}
	return 0, false
}

// IsSheet implements optimize.Env.IsSheet.
func (l *Lister) IsSheet(scan *logical.Scan) bool {
	handler, _ := l.stores.Handler(scan.Table.Handler) // the scan reports an unknown one
	_, isSheet := handler.(connectors.Documents)
	return isSheet
}

// Statistics implements optimize.Env.Statistics using the footer of the largest columnar file. The file's row count is scaled to the size of the scan.
// Its column statistics are taken to represent the other files only if it holds most of the scan's bytes.
// For text it returns what Compare and Sample have found.
func (l *Lister) Statistics(ctx context.Context, scan *logical.Scan) *optimize.Statistics {
	format := serde.Columnar(scan.Table.Format.Reader())
	if format == nil && scan.Table.Version == nil {
		return l.text[scan.ID]
	}
	size := l.sizeOf(ctx, scan)
	if size == nil || size.Largest.Size == 0 {
		return nil
	}
	o := size.Largest
	if o.Listed != nil {
		format = serde.Columnar(o.Listed.Format)
	}
	f := l.footer(ctx, format, o)
	if f != nil && o.Listed != nil {
		f = byFieldIDs(scan.Table, o.Path, f)
	}
	if f == nil {
		return nil
	}
	rows := int64(float64(f.Rows()) * float64(size.Bytes) / float64(o.Size))
	if scan.Pruned != nil && scan.Pruned.Listed != nil {
		rows = scan.Pruned.Listed.Rows
	}
	t := scan.Table
	matching := format.Matching(t.Properties(), catalog.ColumnNames(t.Columns), catalog.ColumnNames(t.Partition))
	return &optimize.Statistics{
		Rows: rows,
		Column: func(index int) (least, largest arrow.Array, distinct int64) {
			c := scan.Table.Columns[index]
			if matching.ByPosition(f) { // the footer has other names
				return nil, nil, 0
			}
			column := columnar.Column{Name: strings.ToLower(c.Name), Type: c.Type}
			least, largest = columnar.Extremes(f, column, funcs.CastStored)
			distinct = f.Distinct(column)
			if o.Size < size.Bytes/2 {
				return nil, nil, distinct
			}
			return least, largest, distinct
		},
	}
}

// byFieldIDs returns f with the names that its columns have in the version of t. It returns nil if they do not match;
// that error is reported when the query runs.
func byFieldIDs(t *catalog.Table, path string, f columnar.File) columnar.File {
	spec := &winnowpb.Scan{}
	t.Version.Prepare(spec)
	schema := columnar.Schema{IDs: spec.FieldIds, Mapping: spec.NameMapping}
	for _, c := range t.Columns {
		schema.Columns = append(schema.Columns, columnar.Column{Name: c.Name, Type: c.Type})
	}
	view, err := schema.View(path, f, nil)
	if err != nil {
		return nil
	}
	return view
}

// footer reads the footer of a columnar file. It returns nil if the file cannot be read; that error is reported when the query runs.
func (l *Lister) footer(ctx context.Context, format *columnar.Format, o connectors.Object) columnar.File {
	f, ok := l.footers[o.Path]
	if ok {
		return f
	}
	store, err := l.stores.Store(o.Path)
	if err == nil {
		f, err = format.OpenObject(ctx, store, o)
	}
	if err != nil {
		f = nil
	}
	l.footers[o.Path] = f
	return f
}

// maxSized is the maximum number of partitions that PartitionSizes lists during planning. It is limited because no file can be read until the listing is
// complete.
const maxSized = 1024

// PartitionSizes returns the size in bytes of each partition of a scan, unless it has too many files. The listing is reused when the query runs.
func (l *Lister) PartitionSizes(ctx context.Context, scan *logical.Scan) ([]int64, bool) {
	if len(scan.Pruned.Partitions) > maxSized {
		return nil, false
	}
	src := &winnowpb.ScanSource{ScanId: scan.ID}
	for _, p := range scan.Pruned.Partitions {
		src.Partitions = append(src.Partitions, &winnowpb.PartitionDir{Location: p.Location, Name: p.Name})
	}
	f, err := splits.FindAtMost(ctx, l.stores, src, l.config().For(scan), listing.KeptFiles)
	if err != nil {
		return nil, false // the run reports the error if it needs the listing
	}
	l.found[scan.ID] = f
	bytes := make([]int64, len(src.Partitions))
	for i, dir := range src.Partitions {
		_, bytes[i] = f.Stored(dir.Location)
	}
	return bytes, true
}
