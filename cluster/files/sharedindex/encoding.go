package sharedindex

import (
	"github.com/klauspost/compress/s2"

	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/exec/prune/summary"
)

// The sections of a segment of format 1 are the directory, and then the stripes. Without Bloom filters there is one
// empty stripe. The directory is compressed, and consists of varints:
//
//	the number of stripes, and for each the number of its blocks
//	for each entry: name, version, start and length of its span, blocks of its filter, length of its data, that data

// entry is the summary of one range of a file.
type entry struct {
	member diskcache.Member
	Span
	data    []byte
	blocks  int    // of its Bloom filter, or of its windows
	windows []byte // of a layout that is not yet written
}

// entryBytes is about what an entry takes besides its data.
const entryBytes = 96

func (e *entry) bytes() int64 { return int64(entryBytes + len(e.data) + len(e.windows)) }

// directory lists the contents of a segment.
type directory struct {
	entries []entry
	ends    []int64 // of the stripes, from the end of the directory
}

func (d *directory) bytes() (sum int64) {
	for _, e := range d.entries {
		sum += e.bytes()
	}
	return sum
}

// start returns where a stripe begins, or the length of all for the one after the last.
func (d *directory) start(stripe int) int64 {
	if stripe == 0 {
		return 0
	}
	return d.ends[stripe-1]
}

func (d *directory) hasFilters() bool { return d.start(len(d.ends)) > checksumBytes }

func (d *directory) encode() []byte {
	b := appendNumbers(nil, len(d.ends))
	for k, end := range d.ends {
		b = appendNumbers(b, uint64((end-d.start(k))/summary.BlockBytes))
	}
	for _, e := range d.entries {
		b = appendNumbers(b, e.member.Name, e.member.Version, uint64(e.From), uint64(e.To-e.From), uint64(e.blocks))
		b = appendBytes(b, e.data)
	}
	//lint:ignore SA1019 stored indexes are in S2
	return s2.Encode(nil, b)
}

// decodeDirectory decodes the directory of a segment whose stripes have the given length.
func decodeDirectory(encoded []byte, stripeBytes int64) (*directory, error) {
	f := compressedFields(encoded)
	blocks := int(stripeBytes / summary.BlockBytes)
	d := &directory{ends: make([]int64, f.upTo(blocks+1))}
	for k := range d.ends {
		d.ends[k] = d.start(k) + int64(f.upTo(blocks))*summary.BlockBytes + checksumBytes
	}
	for f.hasMore() && len(d.entries) < segmentEntries {
		e := entry{member: diskcache.Member{Name: f.number(), Version: f.number()}}
		e.From = int64(f.number())
		e.To = e.From + int64(f.number())
		e.blocks = f.upTo(blocks)
		blocks -= e.blocks
		e.data = f.bytes()
		d.entries = append(d.entries, e)
	}
	hasAllStripes := len(d.ends) > 0 && d.start(len(d.ends)) == stripeBytes
	if f.err() != nil || !hasAllStripes {
		return nil, errDamaged
	}
	return d, nil
}
