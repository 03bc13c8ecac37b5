package iceberg

import (
	"math"
	"slices"
	"sync"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/prune/zonemap"
)

// extent is what is known about some values. The zero value knows nothing.
type extent struct {
	least, largest value
	nulls          zonemap.Verdict
}

// and combines two statements about the same values.
func (e extent) and(other extent) extent {
	if other.least != nil && (e.least == nil || compare(other.least, e.least) > 0) {
		e.least = other.least
	}
	if other.largest != nil && (e.largest == nil || compare(other.largest, e.largest) < 0) {
		e.largest = other.largest
	}
	if e.nulls == zonemap.Some {
		e.nulls = other.nulls
	}
	return e
}

// between returns the extent of stored bounds. Those leave out NaN, which is the largest number in winnow.
func (k kind) between(lower, upper []byte, mayHaveNaN bool) extent {
	e := extent{least: k.fromBytes(lower), largest: k.fromBytes(upper)}
	if isNaN(e.least) || isNaN(e.largest) { // by an early writer
		return extent{}
	}
	if k == nanoTimestamp && (mayBeMicros(e.least) || mayBeMicros(e.largest)) {
		return extent{}
	}
	if k == floating && mayHaveNaN {
		e.largest = nil
	}
	return e
}

// mayBeMicros reports whether a bound in nanoseconds is so near 1970 that it may be one in microseconds. The Java library
// writes those for some file formats.
func mayBeMicros(v value) bool {
	n, ok := v.(int64)
	return ok && math.MinInt64/1000 <= n && n <= math.MaxInt64/1000
}

func isNaN(v value) bool {
	f, ok := v.(float64)
	return ok && math.IsNaN(f)
}

// zone is a manifest or a data file.
type zone interface {
	spec() spec
	// partition returns the extent of value i of the partition tuples.
	partition(i int) extent
	// metrics returns the extent of a field according to its own statistics.
	metrics(f *field) extent
}

// pruner tests the conditions of a scan on zones.
type pruner struct {
	fields []*field
	mu     sync.Mutex
	keep   catalog.ZoneFilter // nil: there are no conditions
}

// wanted removes the zones in which no row can match.
func wanted[Z zone](p *pruner, zones []Z) []Z {
	if p.keep == nil {
		return zones
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	known := map[*field]*zonemap.Column{}
	verdicts := p.keep(len(zones), func(path []string) *zonemap.Column {
		f := primitiveAt(p.fields, path)
		if f != nil && known[f] == nil {
			known[f] = columnOf(f, zones)
		}
		return known[f]
	})
	var kept []Z
	for i, z := range zones {
		if verdicts[i] != zonemap.None {
			kept = append(kept, z)
		}
	}
	return kept
}

// columnOf returns all that the zones know about f.
func columnOf[Z zone](f *field, zones []Z) *zonemap.Column {
	c := &zonemap.Column{Nulls: make([]zonemap.Verdict, len(zones))}
	extents := make([]extent, len(zones))
	for i, z := range zones {
		for at, t := range z.spec() {
			if t.source == f {
				extents[i] = extents[i].and(t.sourceOf(z.partition(at)))
			}
		}
		if extents[i].varies() {
			extents[i] = extents[i].and(z.metrics(f))
		}
		c.Nulls[i] = extents[i].nulls
	}
	c.Has = func(i int, values arrow.Array) bool {
		for at, t := range zones[i].spec() {
			if t.source == f && !t.mayHave(zones[i].partition(at), values) {
				return false
			}
		}
		return true
	}
	least := f.array(len(zones), func(i int) value { return extents[i].least })
	switch {
	case f.kind == timeOfDay: // its text depends on the file
	case f.kind != floating && !slices.ContainsFunc(extents, extent.varies): // equal bounds allow both 0.0 and -0.0
		c.Value = least
	case f.kind != uuid: // writers disagree about the order of those
		c.Least = least
		c.Largest = f.array(len(zones), func(i int) value { return extents[i].largest })
	}
	return c
}

// varies reports whether the values can be other than least.
func (e extent) varies() bool {
	if e.least == nil || e.largest == nil {
		return e.nulls != zonemap.All || e.least != nil
	}
	return e.nulls != zonemap.None || compare(e.least, e.largest) != 0
}

func (m *manifest) spec() spec            { return m.transforms }
func (m *manifest) metrics(*field) extent { return extent{} }

func (m *manifest) partition(i int) extent {
	if len(m.Partitions) != len(m.transforms) {
		return extent{}
	}
	s := m.Partitions[i]
	e := m.transforms[i].result.between(s.Lower, s.Upper, s.HasNaN == nil || *s.HasNaN)
	if !s.HasNull {
		e.nulls = zonemap.None
	}
	return e
}

func (e *entry) spec() spec { return e.manifest.transforms }

func (e *entry) partition(i int) extent {
	if e.tuple[i] == nil {
		return extent{nulls: zonemap.All}
	}
	return extent{e.tuple[i], e.tuple[i], zonemap.None}
}

func (e *entry) metrics(f *field) extent {
	file := &e.File
	out := f.kind.between(file.Lower.of(f.id), file.Upper.of(f.id), file.NaNs.of(f.id) != 0)
	switch nulls := file.Nulls.of(f.id); {
	case len(f.path) > 1: // writers disagree about whether a struct that is NULL counts
	case nulls == 0:
		out.nulls = zonemap.None
	case nulls == file.Rows:
		out.nulls = zonemap.All
	}
	return out
}
