package skipping

import (
	"errors"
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

	entries map[entryKey]*diskcache.Entry // nil: the cache has none
	flaws   map[int][]flaw                // of the summaries that were read, by file range
	headers map[int]*winnowpb.Header      // likewise
	decoded map[string]*winnowpb.Header   // by their stored text, which most files share
	known   map[*column]*bounds.Column
}

// entryKey identifies the cache entry that holds one kind of summary of one column for a pack. A pack is a group of neighbouring file ranges that share
// their cache entries.
type entryKey struct {
	column *column
	need   bounds.Need
	pack   uint64
}

func (s *Scan) cacheKey(k entryKey) diskcache.Key {
	return diskcache.Key{Table: scan.CacheName(s.spec), Kind: diskcache.Statistics, Sum: k.column.sums[k.need], Pack: k.pack}
}

func (s *Scan) zones(files []*winnowpb.FileRange) *zones {
	return &zones{
		s: s, files: files, excluded: make([]bool, len(files)), readable: make([]bool, len(files)),
		entries: map[entryKey]*diskcache.Entry{}, known: map[*column]*bounds.Column{}, flaws: map[int][]flaw{},
		headers: map[int]*winnowpb.Header{}, decoded: map[string]*winnowpb.Header{},
	}
}

func (z *zones) close() {
	for _, e := range z.entries {
		e.Close()
	}
	for _, c := range z.known {
		if c != nil && c.Value != nil {
			c.Value.Release()
		}
	}
}

// exclude marks the file ranges that can be skipped, either because no row in them passes a filter or because all their rows fall beyond the LIMIT.
func (z *zones) exclude() error {
	z.excludeBeyondFirst()
	for _, f := range z.s.filters {
		if !slices.Contains(z.excluded, false) {
			break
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

// vouchesFor reports whether the summaries of file range i may stand in for reading it. A strict scan reads a file
// with flaws, to report the first.
func (z *zones) vouchesFor(i int) bool {
	return z.readable[i] && !(z.s.spec.Strict && len(z.flaws[i]) > 0)
}

// test evaluates cond against the statistics. It returns one verdict per file range, which says whether rows in that range can satisfy cond.
func (z *zones) test(cond expr.Expr) (verdicts []bounds.Verdict, err error) {
	verdicts = bounds.Test(z.s.funcs, cond, len(z.files), func(col *expr.Column) *bounds.Column {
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
	case c.used == 0 || z.s.trusted == noStatistics:
		return nil, nil
	}
	return z.summarized(c), nil
}

// summarized returns the bounds of c according to the statistics.
func (z *zones) summarized(c *column) *bounds.Column {
	return summary.Column(c.t, len(z.files), func(need bounds.Need, i int) []byte { return z.load(c, need, i) })
}

// entry returns the cache entry in which the given summary of file range i would be stored, or nil if there is no such entry.
func (z *zones) entry(c *column, need bounds.Need, i int) *diskcache.Entry {
	f := z.files[i]
	k := entryKey{c, need, f.Pack}
	e := z.open(k)
	if c.ofTime && !e.Has(scan.Member(f)) {
		if k, ok := periodKey(k, f); ok {
			return z.open(k)
		}
	}
	return e
}

func (z *zones) open(k entryKey) *diskcache.Entry {
	e, ok := z.entries[k]
	if !ok && k.pack != 0 && k.column.used&k.need != 0 {
		e = z.s.cache.Entry(z.s.cacheKey(k))
		z.entries[k] = e
	}
	return e
}

// load returns the encoded summary of column c for file range i, or nil. The data is valid until the next call.
func (z *zones) load(c *column, need bounds.Need, i int) []byte {
	if z.excluded[i] || z.onlyRanges && need != bounds.Range {
		return nil
	}
	blocks := z.entry(c, need, i).Blocks(scan.Member(z.files[i]))
	if blocks == nil {
		return nil
	}
	data, err := blocks.Next()
	if errors.Is(err, diskcache.ErrDamaged) { // the entry is empty now: another may have the summary, or request asks for it
		return z.load(c, need, i)
	} else if err != nil {
		return nil
	}
	z.readable[i] = true
	if need != bounds.Range {
		z.s.filterBytes += int64(len(data))
	}
	return z.takeFlaws(i, data)
}

// request adds a request to the caching argument for each summary that the scan wants but file range i does not have. It reports whether any summary was
// missing.
func (z *zones) request(i int, caching *winnowpb.Caching) (lacks bool) {
	if !z.s.summarizes(z.files[i]) {
		return false
	}
	member := scan.Member(z.files[i])
	for _, c := range z.s.columns {
		for _, need := range kinds {
			if c.wanted&need == 0 || z.entry(c, need, i).Has(member) {
				continue
			}
			lacks = true
			isRequest := func(w *winnowpb.WantedSummary) bool { return c.is(w) && w.Need == uint32(need) }
			if c.formula == "" && !slices.ContainsFunc(caching.Summaries, isRequest) { // tasks add the computed times
				caching.Summaries = append(caching.Summaries, &winnowpb.WantedSummary{Column: uint32(c.output), Fields: c.fields, Need: uint32(need)})
			}
		}
	}
	return lacks
}
