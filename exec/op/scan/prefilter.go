package scan

import (
	"math"
	"slices"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// prefilter spares the decoder the records whose bytes show that they cannot meet the scan's conditions. The others
// are called candidates.
//
// Faults in skipped records go unnoticed. So that a table which does not fit its files still gets its warnings, the
// head of each file range is decoded, and so is every chunk with a fault among its candidates.
type prefilter struct {
	conditions []expr.Expr
	// searches is set if the conditions test the text of records and not their columns, as in grep. Faults in other
	// records then do not matter, and no cache would help.
	searches bool
	percent  int // of a chunk's records that may be candidates; with more, decoding all of it is faster

	sieves []*sieve // the one that has let least pass comes first
	forms  int      // Forms of the table when they were made
	stale  int      // chunks until the sieves are compared again
	pause  int      // chunks until the next attempt
	misses int      // attempts in a row that have not paid

	chunk    cutChunk
	skips    bool   // only the candidates of the current chunk are decoded
	head     int    // its leading records that are decoded in any case
	spans    []span // its candidates after them
	gathered []byte
	copied   []byte
	saved    colbuf.SavedCounts
}

// fileSkipping is what a prefilter knows about a file range.
type fileSkipping struct {
	began   bool // its head had no fault, and records were skipped
	checked bool // a search has checked the charset of its first chunk
	refused bool // all its records are decoded
}

const (
	mostClues     = 8
	headBytes     = 8 << 10
	compareEvery  = 128 // chunks
	mostDoublings = 6   // of the pause
)

// newPrefilter returns nil if the scan must decode every record.
func (s *scan) newPrefilter(conditions []expr.Expr) *prefilter {
	if s.mayWidenBesides() {
		conditions = s.beforeTypes(conditions)
	}
	countsAll := s.checksEveryValue() || !settings.Cache.Get(s.env.Task.GetSession().GetSettings())
	if len(conditions) == 0 || countsAll || s.env.Plain || s.mayGainKeys() {
		return nil
	}
	p := &prefilter{conditions: conditions, searches: !s.spec.Guessed && !s.testsData()}
	if s.makeSieves(p); len(p.sieves) == 0 {
		return nil
	}
	isDelimited := s.format.Name == "delimited" || s.format.Name == "csv"
	switch {
	case p.searches:
		p.percent = 100
	case isDelimited && s.records == nil && !slices.ContainsFunc(s.table.Types, datatype.IsNested):
		p.percent = 8
	case isDelimited:
		p.percent = 35
	default:
		p.percent = 50
	}
	return p
}

// testsData reports whether a condition of the scan reads a column of the files other than the declared time column.
func (s *scan) testsData() bool {
	tests := len(s.columns.need.Where) > 0
	for _, f := range s.filters {
		expr.Walk(f, func(e expr.Expr) bool {
			if col, ok := e.(*expr.Column); ok {
				c := s.spec.Columns[col.Index]
				tests = tests || c.Source == winnowpb.ScanColumn_DATA && !s.prunesBy(int(c.Index))
			}
			return true
		})
	}
	return tests
}

func (s *scan) makeSieves(p *prefilter) {
	clues := s.cluesOfAll(p.conditions)
	slices.SortStableFunc(clues, longerFirst)
	p.sieves, p.forms, p.stale = nil, s.table.Forms, 0
	for _, c := range clues[:min(len(clues), mostClues)] {
		p.sieves = append(p.sieves, newSieve(c))
	}
}

// isSkipping reports whether the prefilter has lately paid in the open file.
func (s *scan) isSkipping() bool { return s.file.skipping.began && s.prefilter.misses < mostDoublings }

// maySkip reports whether records of the open file's next chunk may be skipped.
func (s *scan) maySkip(c textfile.Chunk) bool {
	f := s.file
	if hasRecords := !c.Single && len(c.Data) > 0; !hasRecords || s.prefilter.searches {
		return hasRecords
	}
	if s.learning.on {
		isFirstLook := !s.caching.Again && !s.caching.Analyze && f.skip == 0
		learnsAtOnce := s.isLookup() && !isLocal(f.rng) // which saves a second download
		if !isFirstLook || learnsAtOnce || !MayDeferCaching(s.spec, f.rng) || s.mayWidenBesides() {
			return false
		}
	}
	if k, found := &f.skipping, f.found; !k.began { // earlier chunks are a part of the head
		k.refused = k.refused || s.faults()+found.BadRows+found.ExtraFields+found.FewFields+found.NoDelimiter > 0
	}
	return !f.skipping.refused && f.found.TextBytes+int64(len(c.Data)) >= tinyFile
}

// findCandidates decides whether only some records of a chunk are decoded. If so, the open file is not cached.
func (s *scan) findCandidates(c textfile.Chunk) {
	p := s.prefilter
	if p == nil {
		return
	}
	if p.forms != s.table.Forms {
		s.makeSieves(p)
	}
	if p.skips = false; len(p.sieves) == 0 || !s.maySkip(c) {
		return
	}
	if k := &s.file.skipping; p.searches && !k.checked {
		k.checked = true
		s.records.checkCharset(c.Data)
	}
	if p.pause > 0 {
		p.pause--
	} else {
		p.chunk.reset(s.table.Framing, c.Data)
		if p.head = 0; !p.searches && !s.file.skipping.began {
			p.head = p.chunk.recordAt(0, min(headBytes, len(c.Data)-1)) + 1
		}
		p.skips = p.sift()
	}
	switch {
	case !s.learning.on:
	case p.skips:
		s.settle()
		s.endLearning()
	default: // one lucky chunk must not waste what is cached by then
		s.file.skipping.refused = true
	}
}

// sift finds the candidates, and reports whether they are few enough.
func (p *prefilter) sift() bool {
	if p.stale--; p.stale < 0 && len(p.sieves) > 1 {
		p.compareSieves()
	}
	var n int
	p.spans, n = p.sieves[0].sift(p.spans[:0], &p.chunk, p.head)
	pays := n == 0 || 100*n <= p.percent*p.chunk.count()
	if !pays {
		p.backOff()
	}
	return pays
}

// compareSieves moves the sieve to the front that lets least of the chunk pass.
func (p *prefilter) compareSieves() {
	p.stale = compareEvery
	for i, least := 0, math.MaxInt; i < len(p.sieves) && least > 0; i++ {
		var n int
		if p.spans, n = p.sieves[i].sift(p.spans[:0], &p.chunk, 0); n < least {
			p.sieves[0], p.sieves[i] = p.sieves[i], p.sieves[0]
			least = n
		}
	}
}

// backOff lets more chunks go by after each attempt that has not paid.
func (p *prefilter) backOff() {
	p.pause, p.stale = 1<<min(p.misses, mostDoublings)-1, 0
	p.misses++
}
