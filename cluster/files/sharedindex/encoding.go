package sharedindex

import (
	"encoding/binary"
	"errors"
	"io"

	"github.com/klauspost/compress/s2"
	"github.com/zeebo/xxh3"

	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/exec/prune/summary"
)

// A segment is a sequence of sections: the directory, and then the stripes. Each section ends with a checksum that is
// seeded with the segment's name and the section's offset. The directory is compressed, and consists of varints:
//
//	the number of stripes, and for each the number of its blocks
//	for each entry: name, version, start and length of its span, blocks of its filter, length of its data, that data
//
// A stripe has the blocks of the entries in their order. A block on the edge of two stripes is in both.
const (
	checksumBytes = 8
	// blocksPerStripe is how many blocks the average filter has in a stripe, at least. One more is repeated.
	blocksPerStripe = 16
	// leastStripeBytes is what costs no more than the request for it.
	leastStripeBytes   = 64 << 10
	mostDirectoryBytes = 64 << 20
)

var errDamaged = errors.New("it is damaged")

// entry is the summary of one range of a file.
type entry struct {
	member diskcache.Member
	Span
	data   []byte
	blocks int
	filter summary.Bloom // nil in a directory that was read
}

// entryBytes is about what an entry takes besides its data and filter.
const entryBytes = 96

func (e *entry) bytes() int64 { return int64(entryBytes + len(e.data) + e.blocks*summary.BlockBytes) }

// directory lists the contents of a segment.
type directory struct {
	entries []entry
	ends    []int64 // of the stripes, from the end of the directory
}

// span returns the blocks of e that are in a stripe.
func (d *directory) span(e *entry, stripe int) (first, end int) {
	n := len(d.ends)
	return stripe * e.blocks / n, ((stripe+1)*e.blocks + n - 1) / n
}

// part returns those blocks of the filter of e.
func (d *directory) part(e *entry, stripe int) []byte {
	first, end := d.span(e, stripe)
	return e.filter[first*summary.BlockBytes : end*summary.BlockBytes]
}

// start returns where a stripe begins, or the length of all for the one after the last.
func (d *directory) start(stripe int) int64 {
	if stripe == 0 {
		return 0
	}
	return d.ends[stripe-1]
}

// offsets returns where the blocks of each entry begin in a stripe, and then where they end.
func (d *directory) offsets(stripe int) []int {
	all := make([]int, len(d.entries)+1)
	for i := range d.entries {
		first, end := d.span(&d.entries[i], stripe)
		all[i+1] = all[i] + (end-first)*summary.BlockBytes
	}
	return all
}

// newDirectory lays out entries, of which there is at least one.
func newDirectory(entries []entry) *directory {
	blocks := 0
	for _, e := range entries {
		blocks += e.blocks
	}
	stripes := min(blocks/len(entries)/blocksPerStripe, blocks*summary.BlockBytes/leastStripeBytes)
	d := &directory{entries: entries, ends: make([]int64, max(1, stripes))}
	for k := range d.ends {
		d.ends[k] = d.start(k) + int64(d.offsets(k)[len(entries)]) + checksumBytes
	}
	return d
}

func (d *directory) encode() []byte {
	b := binary.AppendUvarint(nil, uint64(len(d.ends)))
	for k, end := range d.ends {
		b = binary.AppendUvarint(b, uint64((end-d.start(k))/summary.BlockBytes))
	}
	for _, e := range d.entries {
		for _, n := range []uint64{e.member.Name, e.member.Version, uint64(e.From), uint64(e.To - e.From), uint64(e.blocks)} {
			b = binary.AppendUvarint(b, n)
		}
		b = append(binary.AppendUvarint(b, uint64(len(e.data))), e.data...)
	}
	return s2.Encode(nil, b)
}

// decodeDirectory decodes the directory of a segment whose stripes have the given length.
func decodeDirectory(encoded []byte, stripeBytes int64) (*directory, error) {
	if n, err := s2.DecodedLen(encoded); err != nil || n > mostDirectoryBytes {
		return nil, errDamaged
	}
	b, err := s2.Decode(nil, encoded)
	valid := err == nil
	number := func() uint64 {
		n, size := binary.Uvarint(b)
		valid = valid && size > 0
		b = b[max(0, size):]
		return n
	}
	upTo := func(n uint64, most int) int {
		valid = valid && n <= uint64(most)
		return int(min(n, uint64(most)))
	}
	blocks := int(stripeBytes / summary.BlockBytes)
	d := &directory{ends: make([]int64, upTo(number(), blocks+1))}
	for k := range d.ends {
		d.ends[k] = d.start(k) + int64(upTo(number(), blocks))*summary.BlockBytes + checksumBytes
	}
	for valid && len(b) > 0 && len(d.entries) < segmentEntries {
		e := entry{member: diskcache.Member{Name: number(), Version: number()}}
		e.From = int64(number())
		e.To = e.From + int64(number())
		e.blocks = upTo(number(), blocks)
		blocks -= e.blocks
		length := number()
		e.data = b[:upTo(length, len(b))]
		b = b[len(e.data):]
		d.entries = append(d.entries, e)
	}
	isComplete := len(b) == 0 && len(d.ends) > 0 && d.start(len(d.ends)) == stripeBytes
	if !valid || !isComplete {
		return nil, errDamaged
	}
	return d, nil
}

func (n name) checksum(offset int64, contents []byte) uint64 {
	return xxh3.HashSeed(contents, xxh3.HashString(n.String())+uint64(offset))
}

// writeSection may append to contents.
func (n name) writeSection(w io.Writer, offset int64, contents []byte) error {
	_, err := w.Write(binary.LittleEndian.AppendUint64(contents, n.checksum(offset, contents)))
	return err
}

// readSection returns the contents of the section that r is at.
func (n name) readSection(r io.Reader, offset, length int64) ([]byte, error) {
	b := make([]byte, length)
	if _, err := io.ReadFull(r, b); err != nil {
		return nil, err
	}
	contents, sum := b[:length-checksumBytes], b[length-checksumBytes:]
	if binary.LittleEndian.Uint64(sum) != n.checksum(offset, contents) {
		return nil, errDamaged
	}
	return contents, nil
}

// write writes the segment called n. head is the result of encode.
func (d *directory) write(w io.Writer, n name, head []byte) error {
	err := n.writeSection(w, 0, head)
	var stripe []byte
	for k := 0; k < len(d.ends) && err == nil; k++ {
		stripe = stripe[:0]
		for i := range d.entries {
			stripe = append(stripe, d.part(&d.entries[i], k)...)
		}
		err = n.writeSection(w, n.head+d.start(k), stripe)
	}
	return err
}
