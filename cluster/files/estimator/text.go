package estimator

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/optimize"
)

const (
	usualCompression = 6        // is assumed without a sample
	farLarger        = 8        // is the ratio of two sizes that no guess about conditions may reverse
	leastSampled     = 4 << 10  // is the size below which a sample costs more than it can save
	tinyText         = 16 << 10 // is the size below which all ways to join a table are fast
	largeText        = 16 << 20 // is the size from which a second file is sampled
	mostHeads        = 32       // limits the files that one plan samples
	samplePatience   = 2 * time.Second
)

// textBytes estimates the size of a scan after decompression, from the listing alone.
func (l *Lister) textBytes(ctx context.Context, scan *logical.Scan) int64 {
	size := l.sizeOf(ctx, scan)
	if textfile.HasCompressedName(size.Largest.Path) {
		return size.Bytes * usualCompression
	}
	return size.Bytes
}

// Compare prepares the Statistics of the text among joined scans from their sizes. It returns the scans whose samples
// could change the plan. Only the first call for a plan does so.
func (l *Lister) Compare(ctx context.Context, scans []*logical.Scan, joins int) (unclear []*logical.Scan) {
	if len(l.text) > 0 {
		return nil
	}
	isOnePair := joins == 1 && len(scans) <= 2
	size := func(s *logical.Scan) int64 { return l.textBytes(ctx, s) }
	lacksSize := func(s *logical.Scan) bool { return s.Table.Handler != "" || l.sizeOf(ctx, s) == nil }
	scans = slices.DeleteFunc(scans, lacksSize)
	slices.SortStableFunc(scans, func(a, b *logical.Scan) int { return cmp.Compare(size(b), size(a)) })
	if len(scans) == 0 || size(scans[0]) < tinyText {
		return nil
	}
	smaller := slices.IndexFunc(scans, func(s *logical.Scan) bool { return size(s)*farLarger <= size(scans[0]) })
	othersAreTiny := len(scans) == 1 || (smaller == 1 && size(scans[1]) < tinyText)
	for i, scan := range scans {
		if scan.Table.Version != nil || !serde.HasRecords(scan.Table.Format.Reader()) {
			continue
		}
		stats := &optimize.Statistics{TextBytes: size(scan), Dominant: i == 0 && othersAreTiny}
		if i < smaller && size(scans[smaller])*farLarger <= size(scan) {
			stats.Smaller = scans[smaller]
		}
		l.text[scan.ID] = stats
		unclear = append(unclear, scan)
	}
	staysLarger := othersAreTiny || (smaller == 1 && len(scans[0].Filters) == 0)
	if isOnePair && staysLarger {
		return nil
	}
	return unclear
}

// Sample adds to the Statistics of scans from the starts of their files, which it fetches all at once. A file that
// cannot be read or decoded is left out; the query reports that if it needs the file. disk may be nil.
func (l *Lister) Sample(ctx context.Context, scans []*logical.Scan, disk *diskcache.Cache) {
	var heads []*head
	ofScan := map[*logical.Scan][]*head{}
	for _, scan := range scans {
		for _, o := range l.filesToSample(ctx, scan) {
			i := slices.IndexFunc(heads, func(h *head) bool { return h.table == scan.Table && h.file.Path == o.Path })
			if i < 0 && len(heads) < mostHeads {
				i = len(heads)
				heads = append(heads, &head{table: scan.Table, tableBytes: l.textBytes(ctx, scan), file: o})
			}
			if i >= 0 {
				ofScan[scan] = append(ofScan[scan], heads[i])
			}
		}
	}
	limited, cancel := context.WithTimeout(ctx, samplePatience)
	defer cancel()
	var fetching sync.WaitGroup
	for _, h := range heads {
		fetching.Go(func() { h.raw, h.err = h.fetch(limited, l.stores, disk) })
	}
	fetching.Wait()
	var files textfile.Opener
	for _, h := range heads {
		if h.err == nil {
			h.err = h.findRecords(&files)
		}
	}
	for scan, own := range ofScan {
		own = slices.DeleteFunc(own, func(h *head) bool { return h.err != nil || h.rows == 0 })
		stats := l.text[scan.ID]
		for _, h := range own {
			stats.Rows += int64(h.rowsPerByte*float64(l.sizeOf(ctx, scan).Bytes)) / int64(len(own))
		}
		if len(own) > 0 {
			stats.Sample = func(c logical.ScanColumn) arrow.Array { return sampledColumn(own, c) }
		}
	}
}

// filesToSample returns the largest listed file of a scan. If that is archived, or a small part of a large table, a
// file of the last partition that has any comes too.
func (l *Lister) filesToSample(ctx context.Context, scan *logical.Scan) (files []connectors.Object) {
	size := l.sizeOf(ctx, scan)
	if l.textBytes(ctx, scan) < leastSampled {
		return nil
	}
	if !size.Largest.IsArchived() {
		files = append(files, size.Largest)
		if size.Largest.Size > size.Bytes/2 || l.textBytes(ctx, scan) < largeText {
			return files
		}
	}
	for _, location := range slices.Backward(probed(scan, sizeProbe)) {
		err := l.source(scan).List(ctx, location, func(listed []connectors.Object) error {
			for _, o := range slices.Backward(listed) {
				if !o.IsArchived() && o.Path != size.Largest.Path {
					files = append(files, o)
					return filesource.ErrStop
				}
			}
			return nil
		})
		if err != nil { // a file was found, or the query will fail in the same listing
			break
		}
	}
	return files
}

// sampledColumn implements optimize.Statistics.Sample.
func sampledColumn(heads []*head, c logical.ScanColumn) arrow.Array {
	var parts []arrow.Array
	for _, h := range heads {
		values, err := h.column(c)
		if err != nil || values.Len() != h.rows || !datatype.Equal(values.DataType(), c.Field.T) {
			return nil
		}
		parts = append(parts, values)
	}
	return vec.Concat(memory.DefaultAllocator, parts)
}
