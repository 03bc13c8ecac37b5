package skipping

import (
	"fmt"
	"slices"

	"github.com/winnowdb/winnow/cluster/files/sharedindex"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/op/scan"
	"github.com/winnowdb/winnow/exec/prune/bounds"
	"github.com/winnowdb/winnow/exec/text/words"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file keeps the faults of each file in the shared index; see scan.FaultsColumn. A scan with the trust ifFaultless
// skips a file by its values only if that entry has no fault in the scan's columns. The entries are blocks without
// terms, whose notes are the faults. They hold for one definition of the table, and versions up to 0.4.0 wrote none.

// soundness is what the index knows about the faults of a file range in the columns of the scan.
type soundness uint8

const (
	unchecked soundness = iota
	faulty
	faultless
)

// addFaults prepares the kind of those entries, if the scan reads or writes them.
func (s *Scan) addFaults(id scan.Identity, a *Analysis) {
	asks := func(c *column) bool { return c.decides && c.used != 0 && (s.spec.Strict || !c.isTimeRange(c.used)) }
	reads := s.trusted == ifFaultless && slices.ContainsFunc(s.columns, asks)
	writes := s.fillsIndex() && a.HasValues() && s.trusted != noStatistics
	if writes || (reads && !s.analyze) {
		s.faults = textColumn(fmt.Sprintf("faults %s %s", id.Whole(), decoders), words.Newest)
	}
}

// soundness returns that of file range i. A block has that of its listed range, because the warnings about a range
// can depend on all its records.
func (z *zones) soundness(i int) soundness {
	s := z.s
	if known, ok := z.sound[i]; ok || s.faults == nil {
		return known
	}
	if z.assumed != nil { // a file with any fault is not covered
		if _, isChecked := z.assumed.find(s.faults, bounds.Words); isChecked {
			return faultless
		}
		return unchecked
	}
	listed, _ := s.partOf(z.files[i])
	found, ok := s.termsOf(s.faults.kind(bounds.Words), listed, sharedindex.Part{})
	faults, header := z.parseNotes(found.Data)
	switch {
	case !ok && z.has(s.faults, bounds.Words, i): // its blocks have different faults
		z.sound[i] = faulty
	case !ok:
		z.sound[i] = unchecked
	case slices.ContainsFunc(faults, func(f flaw) bool { return scan.IsConcerned(s.spec, f.column) }):
		z.sound[i] = faulty
	default:
		z.sound[i] = faultless
	}
	if header != nil { // it may contradict that of another file
		z.headers[i] = header
	}
	return z.sound[i]
}

// mayUse reports whether a summary of file range i may exclude it. The ranges of event times need no entry of faults,
// so that the cache and older indexes serve strict scans too.
func (z *zones) mayUse(c *column, need bounds.Need, i int) bool {
	return z.s.trusted != ifFaultless || c.isTimeRange(need) || z.soundness(i) == faultless
}

func (c *column) isTimeRange(need bounds.Need) bool { return c.ofTime && need == bounds.Range }

// requestFaults asks for the faults of all ranges that ANALYZE reads, and reports whether it must read file range i for
// them. It does not read text files again for entries that only strict sessions use, unless it runs in one.
func (z *zones) requestFaults(i int, caching *winnowpb.Caching) bool {
	s := z.s
	if !s.analyze || s.faults == nil || z.files[i].Pack == 0 {
		return false
	}
	(&column{output: scan.FaultsColumn}).request(bounds.Words, caching)
	return !z.has(s.faults, bounds.Words, i) && (s.spec.Strict || !serde.HasRecords(s.spec.Format))
}
