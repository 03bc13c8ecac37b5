package sharedindex

import (
	"context"
	"encoding/binary"

	"github.com/zeebo/xxh3"

	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/connectors/sys"
)

// overflow is a hash table in a spill file, for the entries that do not fit in memory. They cannot just be dropped: in
// an archive with a folder for each account, every part of the listing needs all segments again.
//
// Its records are only appended. Each has these numbers of 8 bytes, and then the data of its entry: the position of the
// previous record of its bucket, the number of its segment, that of its entry, name, version, and the data's length.
type overflow struct {
	buckets  []int64 // the position of the last record of each; 0: there is none
	segments int

	file     sys.File
	written  int64  // bytes in the file
	rest     []byte // what follows them
	canWrite bool   // without a usable spill folder, the records stay in memory
	header   [6 * 8]byte
}

// overflowed is an entry that an overflow has found.
type overflowed struct {
	segment, entry int
	data           []byte
}

// newOverflow returns an empty table that takes about the given memory. Its file lasts until ctx ends.
func newOverflow(ctx context.Context, spill func() (sys.File, error), memory int64) *overflow {
	o := &overflow{buckets: make([]int64, max(1, memory/8)), rest: []byte{0}}
	if spill == nil {
		return o
	}
	if file, err := spill(); err == nil {
		o.file, o.canWrite = file, true
		context.AfterFunc(ctx, func() { file.Close() })
	}
	return o
}

func (o *overflow) bucketOf(kind Kind, m diskcache.Member) *int64 {
	return &o.buckets[xxh3.HashSeed(kind[:], m.Name^m.Version)%uint64(len(o.buckets))]
}

// add adds the entries of a segment, and returns the number that it gives to the segment, which is not 0.
func (o *overflow) add(kind Kind, entries []entry) (segment int) {
	o.segments++
	for i, e := range entries {
		last := o.bucketOf(kind, e.member)
		header := []uint64{uint64(*last), uint64(o.segments), uint64(i), e.member.Name, e.member.Version, uint64(len(e.data))}
		*last = o.written + int64(len(o.rest))
		for _, n := range header {
			o.rest = binary.LittleEndian.AppendUint64(o.rest, n)
		}
		o.rest = append(o.rest, e.data...)
	}
	o.flush()
	return o.segments
}

func (o *overflow) flush() {
	if !o.canWrite {
		return
	}
	if _, err := o.file.Write(o.rest); err != nil {
		o.canWrite = false
		return
	}
	o.written += int64(len(o.rest))
	o.rest = o.rest[:0]
}

// find returns the entries of a member in all segments of a kind, and perhaps in some of other kinds.
func (o *overflow) find(kind Kind, m diskcache.Member) (all []overflowed, _ error) {
	number := func(i int) uint64 { return binary.LittleEndian.Uint64(o.header[8*i:]) }
	for at := *o.bucketOf(kind, m); at != 0; at = int64(number(0)) {
		if err := o.read(o.header[:], at); err != nil {
			return nil, err
		}
		if m != (diskcache.Member{Name: number(3), Version: number(4)}) {
			continue
		}
		found := overflowed{segment: int(number(1)), entry: int(number(2)), data: make([]byte, number(5))}
		if err := o.read(found.data, at+int64(len(o.header))); err != nil {
			return nil, err
		}
		all = append(all, found)
	}
	return all, nil
}

func (o *overflow) read(b []byte, at int64) error {
	if at >= o.written {
		copy(b, o.rest[at-o.written:])
		return nil
	}
	_, err := o.file.ReadAt(b, at)
	return err
}
