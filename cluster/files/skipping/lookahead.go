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
	files int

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
	if l.files > listing.KeptFiles {
		return l.Flush()
	}
	return nil
}

// Flush passes on the held splits. It must be called after the last one.
func (l *Lookahead) Flush() error {
	if l.hasTerms() {
		l.announce()
	}
	held := l.held
	l.held, l.files = nil, 0
	l.s.foresee(held)
	for _, split := range held {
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
	if s.supplement != nil && s.asksIndex(s.supplement, bounds.Words) {
		all = append(all, s.supplement.kind(bounds.Words))
	}
	return all
}

// announce tells the shared index which files will be looked up.
func (l *Lookahead) announce() {
	files := make([]sharedindex.Listed, 0, l.files)
	for _, split := range l.held {
		for _, f := range split.Files {
			if f.Pack != 0 {
				files = append(files, sharedindex.Listed{Key: indexKey(f, scan.Member(f)), Bytes: f.Length})
			}
		}
	}
	l.s.index.Announce(l.kinds, files)
}
