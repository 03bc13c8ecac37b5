package diskcache

import (
	"cmp"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"iter"
	"os"
	"slices"
	"strings"

	"github.com/zeebo/xxh3"

	"github.com/winnowdb/winnow/connectors/stores/pagecache"
)

// The file of an entry has these parts. All numbers are little-endian.
//
//	blocks   for each block: its length (4 bytes), its checksum (4) and its bytes; those of one member follow each other
//	index    for each member, in the order of names: name, version, offset and length of its blocks (8 bytes each)
//	table    the name of the table
//	trailer  the number of members (4 bytes), the length of the table's name (4), and a checksum of the index, the table and these two (4)
//
// Checksums are seeded with the name of the file, and those of blocks also with their member and their offset in it. This also detects intact bytes
// in the wrong place.
const (
	blockHeaderBytes = 8
	extentBytes      = 32
	trailerBytes     = 12
	// Reads are at least this long, so that one of them serves many small members.
	readAhead = 64 << 10
)

// EntryMemory is the usual memory of an entry that is open for both reading and writing.
const EntryMemory = 2 * bufferBytes

// ErrDamaged is returned for a block that is corrupt. The entry has been removed.
var ErrDamaged = errors.New("an entry of the cache is damaged")

// extent is the byte range that the blocks of one member occupy in an entry's file.
type extent struct {
	Member
	offset, length int64
}

func nameSeed(name string) uint32 { return crc32.Checksum([]byte(name), castagnoli) }

// blockSum returns the checksum of a block that starts at an offset within member m.
func blockSum(seed uint32, m Member, offset int64, data []byte) uint32 {
	const odd = 0x9e3779b97f4a7c15
	h := ((m.Name*odd+m.Version)*odd + uint64(offset)) * odd
	return seed ^ uint32(h>>32) ^ uint32(xxh3.Hash(data)) // a CRC is as fast only with AVX-512
}

// Entry is a cache entry that is open for reading. It holds a list of byte blocks for each of its members (see Member). It is not safe for concurrent
// use. A nil *Entry has no members.
type Entry struct {
	c       *Cache
	f       *os.File // nil once it is closed
	info    os.FileInfo
	seed    uint32
	table   string
	extents []extent // in the order of names
	window  *[]byte  // the bytes that were read last
	start   int64    // their offset
}

// Entry opens an entry and records its use. It returns nil if there is none, or if its index is damaged.
func (c *Cache) Entry(k Key) *Entry {
	if c == nil {
		return nil
	}
	name := c.name(k)
	e, err := c.openEntry(name)
	if err != nil {
		e.damaged()
		return nil
	}
	if e != nil {
		c.used(name, e.info)
	}
	return e
}

// EntriesLike yields the intact entries that have the table and the kind of k, whichever build has written them. It
// reads the whole folder. Each entry is closed before the next.
func (c *Cache) EntriesLike(k Key) iter.Seq[*Entry] {
	return func(yield func(*Entry) bool) {
		ofTable := c.name(k)[:2*tableHashBytes]
		files, _ := os.ReadDir(c.dir) // a miss, like any problem with the folder
		for _, f := range files {
			if !strings.HasPrefix(f.Name(), ofTable) || !strings.HasSuffix(f.Name(), "."+string(k.Kind)) {
				continue
			}
			e, err := c.openEntry(f.Name())
			stops := e != nil && err == nil && !yield(e)
			e.Close()
			if stops {
				return
			}
		}
	}
}

// openEntry opens the entry with the given file name. It returns nil if there is no such entry. If it returns an error, the entry is open but has no
// members.
func (c *Cache) openEntry(name string) (*Entry, error) {
	f, info := c.open(name)
	if f == nil {
		return nil, nil
	}
	e := &Entry{c: c, f: f, info: info, seed: nameSeed(name), window: c.buffer()}
	return e, e.readIndex()
}

func (e *Entry) readIndex() error {
	le, size := binary.LittleEndian, e.info.Size()
	tail := size // a small entry is read at once
	if size > readAhead {
		tail = diskBlock
	}
	b, err := e.read(size-tail, tail)
	if err != nil || len(b) < trailerBytes {
		return ErrDamaged
	}
	b = b[len(b)-trailerBytes:]
	members, table, sum := int64(le.Uint32(b)), int64(le.Uint32(b[4:])), le.Uint32(b[8:])
	blocks := size - trailerBytes - table - members*extentBytes
	if b, err = e.read(blocks, size-blocks); err != nil || crc32.Update(e.seed, castagnoli, b[:len(b)-4]) != sum {
		return ErrDamaged
	}
	extents := make([]extent, members)
	for i := range extents {
		p := extent{Member{le.Uint64(b), le.Uint64(b[8:])}, int64(le.Uint64(b[16:])), int64(le.Uint64(b[24:]))}
		if p.offset < 0 || p.length < 0 || p.length > blocks-p.offset {
			return ErrDamaged
		}
		extents[i], b = p, b[extentBytes:]
	}
	e.extents, e.table = extents, string(b[:table])
	return nil
}

// read returns n bytes from offset. They are valid until the next call.
func (e *Entry) read(offset, n int64) ([]byte, error) {
	return e.readWith(offset, n, max(0, readAhead-n))
}

// readWith is read with a choice of how many more bytes to fetch, if the file has to be read.
func (e *Entry) readWith(offset, n, more int64) ([]byte, error) {
	if e.f == nil || offset < 0 || n > e.info.Size()-offset {
		return nil, ErrDamaged
	}
	w := *e.window
	if offset < e.start || offset+n > e.start+int64(len(w)) {
		length := int(min(n+more, e.info.Size()-offset))
		w = slices.Grow(w[:0], length)[:length]
		if err := e.readAt(w, offset); err != nil {
			*e.window = w[:0]
			return nil, err
		}
		*e.window, e.start = w, offset
	}
	return w[offset-e.start:][:n:n], nil
}

func (e *Entry) readAt(p []byte, offset int64) (err error) {
	if n := pagecache.Read(e.f.Fd(), p, offset); n < len(p) {
		_, err = e.f.ReadAt(p[n:], offset+int64(n))
	}
	return err
}

// damaged closes and deletes a corrupt entry, and returns ErrDamaged. The read buffer is not returned to the pool, because the caller may still be using
// a block in it.
func (e *Entry) damaged() error {
	if e.f != nil {
		e.f.Close()
		e.f, e.extents = nil, nil
		e.c.forget(e.info.Name(), e.info)
	}
	return ErrDamaged
}

func (e *Entry) find(m Member) (extent, bool) {
	if e == nil {
		return extent{}, false
	}
	i, ok := slices.BinarySearchFunc(e.extents, m.Name, func(p extent, name uint64) int { return cmp.Compare(p.Name, name) })
	if !ok || e.extents[i].Version != m.Version {
		return extent{}, false
	}
	return e.extents[i], true
}

// Has reports whether the entry has this version of a member.
func (e *Entry) Has(m Member) bool {
	_, ok := e.find(m)
	return ok
}

// HasName reports whether the entry has any version of a member.
func (e *Entry) HasName(name uint64) bool {
	return e != nil && slices.ContainsFunc(e.extents, func(p extent) bool { return p.Name == name })
}

// Blocks returns the blocks of a member, or nil if the entry does not have this version of it.
func (e *Entry) Blocks(m Member) *Blocks {
	p, ok := e.find(m)
	if !ok {
		return nil
	}
	return &Blocks{e: e, extent: p}
}

// Close closes the entry. Its blocks are no longer valid.
func (e *Entry) Close() {
	if e != nil && e.f != nil {
		e.f.Close()
		e.c.buffers.Put(e.window)
		e.f, e.window, e.extents = nil, nil, nil
	}
}

// Blocks reads the blocks of one member, in order or by their offsets.
type Blocks struct {
	e *Entry
	extent
	done int64 // the end of the last block that was read
	run  int64 // bytes that were read up to there without a gap
}

// Next returns the next block. The error is io.EOF after the last block, and ErrDamaged if the block is corrupt. The block is valid until Next is called
// again for any member of the entry. It must not be modified, and its memory is not aligned.
func (b *Blocks) Next() ([]byte, error) {
	if b.done == b.length {
		return nil, io.EOF
	}
	header, err := b.e.read(b.offset+b.done, blockHeaderBytes)
	if err != nil {
		return nil, b.e.damaged()
	}
	return b.Between(b.done, b.done+blockHeaderBytes+int64(binary.LittleEndian.Uint32(header)))
}

// Size returns the bytes that the blocks take.
func (b *Blocks) Size() int64 { return b.length }

// Between is like Next for the block between two results of Writer.Offset. It reads ahead only as far as the caller
// has been reading without gaps.
func (b *Blocks) Between(from, to int64) ([]byte, error) {
	if !b.mayHave(from, to) {
		return nil, b.e.damaged()
	}
	if from != b.done {
		b.run = 0
	}
	n := to - from
	whole := max(0, min(b.run, readAhead-n)) / n * n // the next blocks have similar sizes
	block, err := b.e.readWith(b.offset+from, n, whole+whole/16+blockHeaderBytes)
	if err != nil {
		return nil, b.e.damaged()
	}
	b.done, b.run = to, b.run+n
	return b.checked(block, from)
}

// ReadInto is Between with the result in buf, which has the length of the range.
func (b *Blocks) ReadInto(buf []byte, from int64) ([]byte, error) {
	to := from + int64(len(buf))
	if b.length <= readAhead { // Last has fetched it
		data, err := b.Between(from, to)
		return append(buf[:0], data...), err
	}
	if !b.mayHave(from, to) || b.e.readAt(buf, b.offset+from) != nil {
		return nil, b.e.damaged()
	}
	return b.checked(buf, from)
}

func (b *Blocks) mayHave(from, to int64) bool {
	return b.e.f != nil && 0 <= from && from <= to-blockHeaderBytes && to <= b.length
}

// checked returns the block at an offset without its header.
func (b *Blocks) checked(block []byte, from int64) ([]byte, error) {
	data, le := block[blockHeaderBytes:], binary.LittleEndian
	if int(le.Uint32(block)) != len(data) || le.Uint32(block[4:]) != blockSum(b.e.seed, b.Member, from, data) {
		return nil, b.e.damaged()
	}
	return data, nil
}

// Last returns the last block, which must have n bytes, and its offset.
func (b *Blocks) Last(n int) ([]byte, int64, error) {
	if b.length <= readAhead { // one read serves this member and the next ones
		if _, err := b.e.read(b.offset, b.length); err != nil {
			return nil, 0, b.e.damaged()
		}
	}
	from := b.length - blockHeaderBytes - int64(n)
	data, err := b.Between(from, b.length)
	return data, from, err
}
