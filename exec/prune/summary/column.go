package summary

import (
	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"
	"github.com/zeebo/xxh3"

	"github.com/winnowdb/winnow/exec/prune/bounds"
	"github.com/winnowdb/winnow/exec/text/words"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// Column decodes the summaries of a column of type t. ranges is the number of file ranges. extent returns the summary for bounds.Range of range i, or
// nil, and filter one of its Bloom filters, or an empty one. Their results only need to stay valid until the next call. The Arrow arrays
// in the result need not be released.
func (l *Lookups) Column(
	t arrow.DataType, ranges int, extent func(i int) []byte, filter func(bounds.Need, int) Filter,
) *bounds.Column {
	least, largest := colbuf.NewColumn(t, memory.DefaultAllocator), colbuf.NewColumn(t, memory.DefaultAllocator)
	c := &bounds.Column{Nulls: make([]bounds.Verdict, ranges)}
	times, others := false, false
	for i := range ranges {
		e, ok := decodeExtent(extent(i))
		switch {
		case ok && e.values == 0:
			c.Nulls[i] = bounds.All
		case ok && e.values == e.rows:
			c.Nulls[i] = bounds.None
		}
		appendBound(least, e.least, e.flags&hasLeast != 0)
		appendBound(largest, e.largest, e.flags&hasLargest != 0)
		times, others = times || e.flags&isISOTime != 0, others || e.values > 0 && e.flags&isISOTime == 0
	}
	c.ISOTime = times && !others && least.Kind != colbuf.KindBinary
	c.Least, c.Largest = least.Finish(), largest.Finish()

	var asked arrow.Array // the same values are looked up in one range after the other
	var ofValues *Lookup
	c.Has = func(i int, values arrow.Array) bool {
		if values != asked {
			asked, ofValues = values, l.ofValues(values)
		}
		return ofValues == nil || filter(bounds.Values, i).MayMatch(ofValues)
	}
	c.HasWords = func(i int, sought *words.Sought) bool {
		lookup := l.OfWords(sought)
		return lookup == nil || filter(bounds.Words, i).MayMatch(lookup)
	}
	return c
}

// CountValues returns how many rows are not NULL according to a summary for bounds.Range; 0 if there is no summary.
func CountValues(summary []byte) int64 {
	e, _ := decodeExtent(summary)
	return int64(e.values)
}

func appendBound(c *colbuf.Column, bound []byte, known bool) {
	if known && isBytes(c.Kind) {
		c.AppendBytes(bound)
	} else if n, ok := decodeNumber(bound); known && ok {
		n.appendTo(c)
	} else {
		c.AppendNull()
	}
}

// hashesOf returns the Bloom filter hashes of the non-NULL values of a, or nil if its type has none.
func hashesOf(a arrow.Array) (hashes []uint64) {
	for i := range a.Len() {
		if vec.IsNull(a, i) {
			continue
		}
		switch a := a.(type) {
		case *array.String:
			hashes = append(hashes, xxh3.HashString(a.Value(i)))
		case *array.Binary:
			hashes = append(hashes, xxh3.Hash(a.Value(i)))
		default:
			n, ok := numberAt(a, i)
			if !ok {
				return nil
			}
			hashes = append(hashes, n.hash())
		}
	}
	return hashes
}
