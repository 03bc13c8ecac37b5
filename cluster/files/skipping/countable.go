package skipping

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/winnowdb/winnow/cluster/files/sharedindex"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/op/scan"
	"github.com/winnowdb/winnow/exec/prune/bounds"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file keeps in the shared index the summaries that can replace a scan: the number of rows of a file range, and
// copies of the ranges of its times. They have kinds of their own, because the flaws of an ordinary range leave out
// advice and notes. A file range whose scan would warn has none, so ANALYZE reads no file only to get them.

// countableKind returns the kind of the countable ranges of c. A nil column stands for the number of rows.
func (s *Scan) countableKind(c *column) sharedindex.Kind {
	of := s.identity.OfValues().UpTo(0)
	if c != nil {
		of = c.sums[bounds.Range]
	}
	sum := sha256.Sum256(fmt.Appendf(of[:], " countable %s", decoders))
	return sharedindex.Kind(sum[:])
}

// countable returns the summary of f that has such a kind.
func (s *Scan) countable(kind sharedindex.Kind, f *winnowpb.FileRange) (found stored, ok bool) {
	if f.Pack == 0 {
		return found, false
	}
	return storedOf(s.index.Find(kind, indexKey(f, scan.Member(f))))
}

// shareCountable adds a task's summary of f to the index, if it is countable.
func (s *Scan) shareCountable(f *winnowpb.FileRange, sum *winnowpb.FileSummary) {
	if !sum.Countable || !s.fillsIndex() || f.Pack == 0 {
		return
	}
	c, _ := s.requested(sum)
	if c == nil && sum.Of.GetColumn() != scan.RowsColumn {
		return
	}
	notes := &winnowpb.FileSummary{Header: sum.Header}
	if sum.Converted {
		notes.Flaws = []*winnowpb.Warning{{Code: string(warning.ConvertedToUTC)}}
	}
	data := slices.Concat(notesOf(notes), endOfNotes, sum.Data)
	s.index.Add(s.countableKind(c), indexKey(f, scan.Member(f)), data)
}

// keepCountable makes ANALYZE look up the countable summaries of files, since it drops the entries that it has not
// found. The files that it reads anyway get new ones, even if the ranges of their times came from the cache.
func (s *Scan) keepCountable(files, read []*winnowpb.FileRange, caching *winnowpb.Caching) {
	if !s.fillsIndex() || !serde.HasRecords(s.spec.Format) {
		return
	}
	kinds := []sharedindex.Kind{s.countableKind(nil)}
	for _, c := range s.columns {
		if c.ofTime {
			kinds = append(kinds, s.countableKind(c))
			c.request(bounds.Range, caching)
		}
	}
	for _, kind := range kinds {
		for _, f := range files {
			s.countable(kind, f)
		}
	}
	for _, f := range read { // Apply has copied them
		f.Summarize = true
	}
}
