package skipping

import (
	"slices"
	"sync"

	"github.com/winnowdb/winnow/cluster/files/sharedindex"
	"github.com/winnowdb/winnow/connectors/stores/listing"
	"github.com/winnowdb/winnow/exec/op/scan"
	"github.com/winnowdb/winnow/exec/prune/bounds"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Lookahead holds splits back until their statistics have been examined together. Apply can then skip the file ranges
// that an ORDER BY with a LIMIT does not need, and asks all segments of a shared index at once. A long listing is
// examined in parts.
type Lookahead struct {
	s     *Scan
	emit  func(*winnowpb.Split) error
	held  []*winnowpb.Split
	files int // in those splits
	ready int // the number of those that belong to the next part

	kinds    []sharedindex.Kind // see kindsOfTerms
	hasTerms func() bool        // the index has one of those
}

// Lookahead returns a Lookahead that passes splits on to emit.
func (s *Scan) Lookahead(emit func(*winnowpb.Split) error) *Lookahead {
	l := &Lookahead{s: s, emit: emit, kinds: s.kindsOfTerms()}
	l.hasTerms = sync.OnceValue(func() bool { return slices.ContainsFunc(l.kinds, s.index.HasTerms) })
	if len(l.kinds) > 0 {
		go l.hasTerms() // lists the index while the table is listed
	}
	return l
}

// Add takes the next split of the scan.
func (l *Lookahead) Add(split *winnowpb.Split) error {
	if l.s.first == nil && !l.hasTerms() {
		return l.emit(split)
	}
	l.held, l.files = append(l.held, split), l.files+len(split.Files)
	if l.files <= listing.KeptFiles {
		l.ready = len(l.held)
	}
	if l.files > listing.KeptFiles+overlapFiles {
		return l.passOn(max(1, l.ready))
	}
	return nil
}

// overlapFiles is the number of files after a part that the shared index is told with it. It would otherwise have to
// read the page of its list of files in which the part ends.
const overlapFiles = 4096

// Flush passes on the held splits. It must be called after the last one.
func (l *Lookahead) Flush() error { return l.passOn(len(l.held)) }

// passOn passes on the first count of the held splits.
func (l *Lookahead) passOn(count int) error {
	if l.hasTerms() {
		l.announce(count)
	}
	part := l.held[:count]
	l.held = slices.Clone(l.held[count:])
	l.ready = len(l.held)
	l.s.foresee(part)
	for _, split := range part {
		l.files -= len(split.Files)
		if err := l.emit(split); err != nil {
			return err
		}
	}
	return nil
}

// kindsOfTerms returns the kinds under which the scan looks for terms in the shared index.
func (s *Scan) kindsOfTerms() (all []sharedindex.Kind) {
	for _, c := range slices.Concat(s.texts, s.columns) {
		for _, need := range []bounds.Need{bounds.Values, bounds.Words} {
			if s.asksIndex(c, need) {
				all = append(all, c.kind(need))
			}
		}
	}
	for _, c := range []*column{s.supplement, s.faults} {
		if c != nil && s.asksIndex(c, bounds.Words) {
			all = append(all, c.kind(bounds.Words))
		}
	}
	return all
}

// announce tells the shared index that the files of the first count splits will be looked up.
func (l *Lookahead) announce(count int) {
	files := make([]sharedindex.Listed, 0, l.files)
	for i, split := range l.held {
		for _, f := range split.Files {
			listed := sharedindex.Listed{Key: indexKey(f, scan.Member(f))}
			if i < count {
				listed.Bytes = max(1, f.Length)
			}
			if f.Pack != 0 {
				files = append(files, listed)
			}
		}
	}
	l.s.index.Announce(l.kinds, files)
}
