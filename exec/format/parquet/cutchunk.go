package parquet

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/apache/arrow/go/v15/parquet"
	"github.com/apache/arrow/go/v15/parquet/compress"
	"github.com/apache/arrow/go/v15/parquet/metadata"
	"github.com/zeebo/xxh3"

	"github.com/winnowdb/winnow/exec/format/columnar"
)

// usage records which entries of a dictionary the remaining rows use. Equal dictionaries of a column share one, because
// Arrow repeats all categories of a column in each row group: they must lose the same entries to keep their order.
type usage struct {
	used   []bool // nil once all are
	unused int
}

// chunkReader reads the levels and the physical values of one chunk after another.
type chunkReader struct {
	leaf
	row     int64 // the row of the last entry
	width   int
	boolean bool

	words  [][]byte // the dictionary, each value as PLAIN
	usage  *usage
	usages map[xxh3.Uint128]*usage

	heldWords, heldUsages, heldOutput int64
}

// dictionaryOnly is the part of values that a leaf needs to open pages.
type dictionaryOnly struct {
	values
	of *chunkReader
}

func (d dictionaryOnly) takesParts() bool                 { return !d.of.boolean }
func (d dictionaryOnly) dictionary(b []byte, n int) error { return d.of.setDictionary(b, n) }

func (s *chunkReader) init(r *Reader) {
	s.pages.of, s.pages.in.of, s.values, s.usages = r, r, dictionaryOnly{of: s}, map[xxh3.Uint128]*usage{}
}

// begin opens a chunk and returns the header of its first data page.
func (s *chunkReader) begin(g, leaf int) (*page, error) {
	f := s.pages.of.file
	col := f.meta.Schema.Column(leaf)
	s.node, s.flat = &node{leaf: leaf, col: col}, col.MaxRepetitionLevel() == 0 && col.MaxDefinitionLevel() <= 1
	s.row, s.width, s.boolean = -1, width(col), col.PhysicalType() == parquet.Types.Boolean
	s.known, s.words, s.usage, s.pages.chunk = 0, s.words[:0], &usage{}, f.chunkMeta(g, leaf)
	if err := s.pages.open(g); err != nil {
		return nil, err
	}
	return s.nextHeader()
}

func (s *chunkReader) setDictionary(b []byte, n int) error {
	const wordBytes = 32 // for an entry of words, and its new place
	r := s.pages.of
	switch {
	case s.boolean:
		return columnar.Unsupported(r.file.path, "column %s has a dictionary of booleans", s.node.col.Path())
	case s.row >= 0 || n > len(b):
		return errors.New("a dictionary is misplaced or too short")
	}
	if err := r.hold(&s.heldWords, wordBytes*int64(n)+3*int64(len(b))); err != nil {
		return err
	}
	s.data = bytes.Clone(b)
	for range n {
		v, err := s.nextPlain()
		if err != nil {
			return err
		}
		s.words = append(s.words, v)
	}
	key := xxh3.Hash128Seed(b, uint64(s.node.leaf))
	if s.usages[key] == nil {
		s.usages[key] = &usage{used: make([]bool, n), unused: n}
	}
	s.usage = s.usages[key]
	return nil
}

// nextPlain consumes a value that is no boolean. A string includes its length.
func (s *chunkReader) nextPlain() (v []byte, err error) {
	n := s.width
	if n > 0 {
		v, err = s.pages.atLeast(s.data, n)
	} else if v, err = s.pages.wholeText(s.data); err == nil {
		n = 4 + int(binary.LittleEndian.Uint32(v))
	}
	if err != nil {
		return nil, err
	}
	s.data = v[n:]
	return v[:n], nil
}

// entry is the levels and the value of one entry of a page.
type entry struct {
	def, rep int16
	value    []byte // the value as PLAIN, but a whole byte for a boolean; nil: there is none
	place    int    // the index in the dictionary; -1: the value is not from there
}

// eachKept reads a page and calls visit for the entries of the rows that are not removed.
func (s *chunkReader) eachKept(p *page, removed *rowSet, visit func(*entry) error) error {
	s.pages.of.opts.Memory.Advance()
	err := s.openPage(p)
	most, count, done := s.node.col.MaxDefinitionLevel(), s.countValues(), 0
	e, codes, truth := new(entry), new([256]uint32), []byte{0, 1}
	for i := 0; i < s.left && err == nil; i++ {
		*e = entry{def: most, place: -1}
		if s.defs != nil {
			e.def = s.defs[i]
		} else if s.valid != nil {
			e.def = int16(s.valid[i/8] >> (i % 8) & 1)
		}
		if s.reps != nil {
			e.rep = s.reps[i]
		}
		if e.rep == 0 {
			s.row++
		} else if s.row < 0 {
			return errors.New("a column begins in the middle of a row")
		}
		switch {
		case e.def < most:
		case s.indexed:
			if done%len(codes) == 0 {
				err = s.places.fill(codes[:min(len(codes), count-done)])
			}
			if e.place = int(codes[done%len(codes)]) - 1; err != nil || uint(e.place) >= uint(len(s.words)) {
				return cmp.Or(err, errPlace)
			}
			e.value = s.words[e.place]
		case !s.boolean:
			e.value, err = s.nextPlain()
		case done/8 < len(s.data):
			e.value = truth[s.data[done/8]>>(done%8)&1:][:1]
		default:
			err = errCut
		}
		if e.def == most {
			done++
		}
		if err == nil && !removed.has(s.row) {
			err = visit(e)
		}
	}
	return err
}

// markUsed goes to the end of a chunk and updates the usage of its dictionary.
func (s *chunkReader) markUsed(g, leaf int, removed *rowSet) error {
	p, err := s.begin(g, leaf)
	u := s.usage
	mark := func(e *entry) error {
		if e.place >= 0 && !u.used[e.place] {
			u.used[e.place] = true
			u.unused--
		}
		return nil
	}
	for ; p != nil; p, err = s.nextHeader() {
		if entriesAreRows := s.node.col.MaxRepetitionLevel() == 0; u.unused == 0 || !p.indexed() && entriesAreRows {
			s.row += int64(p.entries)
			err = s.pages.skip()
		} else {
			err = s.eachKept(p, removed, mark)
		}
		if err != nil {
			return err
		}
	}
	if u.unused == 0 {
		u.used = nil
	}
	return cmp.Or(err, s.pages.of.hold(&s.heldUsages, s.heldUsages+int64(len(u.used))))
}

// encodeChunk writes the remaining rows of a chunk as pages of version 1, and updates its entry in meta. Values that
// were not in the dictionary become PLAIN.
func (c *cutter) encodeChunk(meta *metadata.FileMetaData, g, leaf int) error {
	s, m, col := &c.source, meta.RowGroups[g].Columns[leaf].MetaData, c.meta.Schema.Column(leaf)
	if isOnlyRead(m.Codec.String()) {
		return columnar.Unsupported(c.path, "column %s has the compression %s, which winnow does not write", col.Path(), m.Codec)
	}
	p, err := s.begin(g, leaf)
	if err != nil {
		return err
	}
	c.format.codec = compress.Compression(m.Codec)
	out := &encoder{format: c.format, maxDef: col.MaxDefinitionLevel(), maxRep: col.MaxRepetitionLevel(), booleans: s.boolean}
	places := s.keepUsed(&out.dictionary)
	m.Encodings, m.EncodingStats, m.DictionaryPageOffset, m.BloomFilterOffset = nil, nil, nil, nil
	appendAs(&m.Encodings, parquet.Encodings.RLE)
	appendAs(&m.Encodings, parquet.Encodings.Plain)
	if out.dictionary.count > 0 {
		appendAs(&m.Encodings, parquet.Encodings.RLEDict)
		m.DictionaryPageOffset = new(c.offset)
	}
	if err := cmp.Or(out.endChunk(), c.flush(out)); err != nil { // there is only the dictionary so far
		return err
	}
	m.DataPageOffset = c.offset

	least, most := s.pages.chunk.min, s.pages.chunk.max
	if least == nil {
		least, most = s.pages.chunk.oldMin, s.pages.chunk.oldMax
	}
	hasLeast, hasMost := false, false
	add := func(e *entry) error {
		v := e.value
		if v != nil && col.PhysicalType() == parquet.Types.ByteArray {
			v = v[4:]
		}
		hasLeast = hasLeast || v != nil && bytes.Equal(v, least)
		hasMost = hasMost || v != nil && bytes.Equal(v, most)
		return c.addEntry(out, e, places)
	}
	for ; p != nil; p, err = s.nextHeader() {
		if err := s.eachKept(p, &c.removed[g], add); err != nil {
			return err
		}
	}
	if err := cmp.Or(err, c.flush(out)); err != nil {
		return err
	}
	if s.row+1 != c.GroupRows(g) {
		return fmt.Errorf("column %s has %d rows in row group %d instead of %d", col.Path(), s.row+1, g+1, c.GroupRows(g))
	}

	old, stats := m.Statistics, newLike(m.Statistics)
	m.NumValues, m.TotalUncompressedSize, m.Statistics = out.entries, out.size, stats
	stats.NullCount = new(out.entries - out.values)
	// Bounds that remaining rows have are right in any sort order, and reveal nothing of the removed rows.
	if old != nil && hasLeast && hasMost {
		stats.MinValue, stats.MaxValue = old.MinValue, old.MaxValue
		if bytes.Equal(old.Min, least) && bytes.Equal(old.Max, most) {
			stats.Min, stats.Max = old.Min, old.Max
		}
	}
	return nil
}

// keepUsed fills d with the entries of the dictionary that are still used. It returns their new places by their old.
func (s *chunkReader) keepUsed(d *dictionary) []uint32 {
	places := make([]uint32, len(s.words))
	for i, word := range s.words {
		if s.usage.unused == 0 || s.usage.used[i] {
			places[i], d.plain, d.count = uint32(d.count), append(withRoom(d.plain, len(word)), word...), d.count+1
		}
	}
	return places
}

// addEntry adds e to the open page, or to a new one. places is the result of keepUsed.
func (c *cutter) addEntry(out *encoder, e *entry, places []uint32) error {
	indexed, plain := e.place >= 0, e.place < 0 && e.value != nil
	isFull := e.rep == 0 && (out.open >= pageEntries || len(out.plain) >= pageBytes)
	leavesDictionary, returnsToIt := plain && len(out.places) > 0, indexed && len(out.plain) > 0
	if isFull || leavesDictionary || returnsToIt {
		if err := c.flush(out); err != nil {
			return err
		}
	}
	const copies = 5 // the open page grows by doubling, and is then encoded, compressed and joined to its header
	size := int64(len(out.plain) + len(e.value) + entryBytes*out.open)
	if err := c.source.pages.of.hold(&c.source.heldOutput, copies*size); err != nil {
		return err
	}
	out.def, out.rep, out.open = append(out.def, e.def), append(out.rep, e.rep), out.open+1
	if indexed {
		out.places, out.values = append(out.places, places[e.place]), out.values+1
	} else if plain {
		out.plain, out.values = append(withRoom(out.plain, len(e.value)), e.value...), out.values+1
	}
	return nil
}

// flush ends the open page and writes all pages.
func (c *cutter) flush(out *encoder) error {
	out.endPage()
	err := out.packPages()
	for i := 0; i < len(out.pages) && err == nil; i++ {
		_, err = c.Write(out.pages[i])
	}
	out.pages = nil
	return err
}
