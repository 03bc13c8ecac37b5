package skipping

import (
	"slices"

	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/op/scan"
	"github.com/winnowdb/winnow/exec/prune/bounds"
	"github.com/winnowdb/winnow/exec/prune/summary"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// zones holds the known statistics (zone maps) of the file ranges of one split. Cache entries are opened and summaries are read lazily, only for ranges
// that are not yet excluded.
type zones struct {
	s          *Scan
	files      []*winnowpb.FileRange
	excluded   []bool
	readable   []bool // a summary was found, so the range was once read without an error
	onlyRanges bool   // Bloom filters are not read
	skipsCache bool   // see quota
	noUnions   bool   // the terms of blocks do not count as those of their listed range

	assumed *fileWithoutMatch // replaces the stored summaries; nil: they are used

	rows       rowKinds // the rows that derived ranges cover
	hasDerived bool     // some range was derived

	entries map[entryKey]*diskcache.Entry // nil: the cache has none
	flaws   map[int][]flaw                // of the summaries that were read, by file range
	headers map[int]*winnowpb.Header      // likewise
	decoded map[string]*winnowpb.Header   // by their stored text, which most files share
	known   map[*column]*bounds.Column
	sound   map[int]soundness // by file range
}

func (s *Scan) zones(files []*winnowpb.FileRange) *zones {
	return &zones{
		s: s, files: files, excluded: make([]bool, len(files)), readable: make([]bool, len(files)),
		entries: map[entryKey]*diskcache.Entry{}, known: map[*column]*bounds.Column{}, flaws: map[int][]flaw{},
		headers: map[int]*winnowpb.Header{}, decoded: map[string]*winnowpb.Header{}, sound: map[int]soundness{},
		skipsCache: !s.quota.isWorthLooking(),
	}
}

func (z *zones) close() {
	found := false
	for _, e := range z.entries {
		found = found || e != nil
		e.Close()
	}
	z.s.quota.note(found)
	for _, c := range z.known {
		if c != nil && c.Value != nil {
			c.Value.Release()
		}
	}
}

// exclude marks the file ranges that can be skipped, either because no row in them passes a filter or because all their rows fall beyond the LIMIT.
func (z *zones) exclude() error {
	z.excludeBeyondFirst()
	if err := z.excludeByFilters(); err != nil || !z.hasDerived {
		return err
	}
	return z.excludeByKinds()
}

func (z *zones) excludeByFilters() error {
	for _, f := range z.s.filters {
		if !slices.Contains(z.excluded, false) {
			break
		}
		if z.isBlind() && !f.listed {
			continue
		}
		verdicts, err := z.test(f.cond)
		if err != nil {
			return err
		}
		for i, v := range verdicts {
			// A condition such as "x not in (null)" needs no summary. It must not hide a damaged file that a scan without a cache reports.
			z.excluded[i] = z.excluded[i] || (v == bounds.None && (f.listed || z.vouchesFor(i)))
		}
	}
	return nil
}

// isBlind reports whether no summary can be found.
func (z *zones) isBlind() bool { return z.skipsCache && z.s.index == nil }

// vouchesFor reports whether the summaries of file range i may stand in for reading it. A strict scan reads a file
// with flaws or faults, to report the first.
func (z *zones) vouchesFor(i int) bool {
	if !z.readable[i] || !z.s.spec.Strict {
		return z.readable[i]
	}
	return len(z.flaws[i]) == 0 && z.soundness(i) != faulty
}

// test evaluates cond against the statistics. It returns one verdict per file range, which says whether rows in that range can satisfy cond.
func (z *zones) test(cond expr.Expr) (verdicts []bounds.Verdict, err error) {
	verdicts = z.s.memo.Test(z.s.funcs, cond, len(z.files), func(col *expr.Column) *bounds.Column {
		c := z.s.columns[col.Index]
		if _, ok := z.known[c]; !ok && err == nil {
			z.known[c], err = z.describe(c)
		}
		return z.known[c]
	})
	return verdicts, err
}

// describe returns the known bounds of c, or nil if nothing is known.
func (z *zones) describe(c *column) (*bounds.Column, error) {
	switch {
	case c.ofFile():
		values, err := scan.FileValues(c.source, z.files, c.t)
		return &bounds.Column{Value: values}, err
	case c.used == 0 || z.s.trusted == noStatistics || z.isBlind():
		return nil, nil
	case c.isOffset():
		return z.offsets(), nil
	}
	return z.withText(c, z.summarized(c)), nil
}

// summarized returns the bounds of c according to the statistics.
func (z *zones) summarized(c *column) *bounds.Column {
	filter := func(need bounds.Need, i int) summary.Filter {
		if found, ok := z.load(c, need, i); ok {
			return found.filter
		}
		return summary.Bloom(nil)
	}
	return z.s.lookups.Column(c.t, len(z.files), func(i int) []byte { return z.extent(c, i) }, filter)
}

// load returns a summary of column c for file range i, if that still needs one, and notes its flaws.
func (z *zones) load(c *column, need bounds.Need, i int) (found stored, ok bool) {
	isPostponed := z.onlyRanges && need != bounds.Range
	if z.excluded[i] || isPostponed || !z.mayUse(c, need, i) {
		return found, false
	}
	found, ok = z.find(c, need, i)
	if !ok && need == bounds.Range && c.isDerivable() {
		found, ok = z.derive(c, i)
	}
	if ok {
		z.readable[i] = true
		z.takeNotes(i, found.notes)
	}
	return found, ok
}

// extent returns the summary of c for bounds.Range, or nil. It is valid until the next call.
func (z *zones) extent(c *column, i int) []byte {
	found, _ := z.load(c, bounds.Range, i)
	return found.data
}

// request adds a request to the caching argument for each summary that the scan wants but file range i does not have. It reports whether any summary was
// missing.
func (z *zones) request(i int, caching *winnowpb.Caching) (lacks bool) {
	if !z.s.summarizes(z.files[i]) {
		return false
	}
	for _, c := range z.s.columns {
		for _, need := range kinds {
			isUnaffordable := !c.isTimeRange(need) && z.s.quota.isUsedUp()
			if c.wanted&need == 0 || isUnaffordable || z.has(c, need, i) {
				continue
			}
			lacks = true
			c.request(need, caching)
		}
	}
	return lacks
}

// request asks the task for a summary of c.
func (c *column) request(need bounds.Need, caching *winnowpb.Caching) {
	isRequest := func(w *winnowpb.WantedSummary) bool { return c.is(w) && w.Need == uint32(need) }
	if c.formula == "" && !slices.ContainsFunc(caching.Summaries, isRequest) { // tasks add the computed times
		wanted := &winnowpb.WantedSummary{Column: uint32(c.output), Fields: c.fields, Need: uint32(need)}
		caching.Summaries = append(caching.Summaries, wanted)
	}
}
