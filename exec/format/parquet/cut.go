package parquet

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"

	"github.com/apache/arrow/go/v15/parquet/metadata"
	"github.com/apache/thrift/lib/go/thrift"

	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// A file is copied without some rows in two passes. The first finds the dictionary entries that other rows still use.
// The second copies each chunk that loses neither a row nor an entry, and encodes the other chunks again.

// cutter copies a file without some rows.
type cutter struct {
	*File
	source  chunkReader
	format  *Format // the settings for encoding, with the codec of the current chunk
	w       io.Writer
	offset  int64    // bytes that have been written
	removed []rowSet // the rows to remove, by row group
}

// rowSet is a bitmap of rows in a row group.
type rowSet struct {
	bits  []byte
	count int64
}

func (s *rowSet) has(row int64) bool {
	return row>>3 < int64(len(s.bits)) && s.bits[row>>3]>>(row&7)&1 == 1
}

// namedRange finds a column of consecutive numbers that pandas has stored only as a range. pandas ignores a range
// whose length no longer fits, and numbers the rows anew.
var namedRange = lazyregexp.New(`"kind": ?"range", ?"name": ?("[^"]*")`)

// cut implements columnar.Format.Cut.
func cut(path string, src columnar.Source, size int64, rows iter.Seq[int64], w io.Writer, memory *budget.Buffers) error {
	opened, err := Open(path, src, size, memory)
	if err != nil {
		return err
	}
	c := &cutter{File: opened.(*File), w: w}
	if frame := c.meta.KeyValueMetadata().FindValue("pandas"); frame != nil {
		if index := namedRange().FindStringSubmatch(*frame); index != nil {
			return columnar.Unsupported(path, "pandas has stored its index %s as a range, which cannot have gaps", index[1]).
				WithHint("write the file again with to_parquet(index=True)")
		}
	}
	if c.format, err = NewFormat(nil, nil); err != nil {
		return err
	}
	r := &Reader{file: c.File, src: src, opts: columnar.Options{Mem: vec.UninitializedAllocator{}, Memory: memory}}
	c.source.init(r)
	if err := memory.Need("footer", footerGrowth*int64(len(c.footer))); err != nil {
		return err
	}
	if err := c.note(rows, memory); err != nil {
		return err
	}
	return errors.Join(c.guard(c.writeFile), c.source.pages.in.src.Close())
}

// note sets c.removed.
func (c *cutter) note(rows iter.Seq[int64], memory *budget.Buffers) error {
	c.removed = make([]rowSet, len(c.groups))
	g, first, last, held := 0, int64(0), int64(-1), int64(0)
	for row := range rows {
		for ; g < len(c.groups) && row-first >= c.groups[g].rows; g++ {
			first += max(c.groups[g].rows, 0)
		}
		if row <= last || g == len(c.groups) {
			return fmt.Errorf("%s: row %d is out of order, or is not among its %d rows", c.path, row, c.Rows())
		}
		set, at := &c.removed[g], row-first
		if have := int64(len(set.bits)); at/8 >= have {
			more := min(at/4, c.groups[g].rows/8) + 1 - have
			held += more
			if err := memory.Need("removed rows", held); err != nil {
				return err
			}
			set.bits = append(set.bits, make([]byte, more)...)
		}
		set.bits[at/8] |= 1 << (at % 8)
		set.count, last = set.count+1, row
	}
	return nil
}

// Write implements io.Writer.
func (c *cutter) Write(b []byte) (int, error) {
	n, err := c.w.Write(b)
	c.offset += int64(n)
	if err != nil {
		return n, &sourceError{err} // the file is not damaged
	}
	return n, nil
}

// copyRange writes bytes of the original.
func (c *cutter) copyRange(at columnar.Section) error {
	in := &c.source.pages.in
	in.end = at.To
	err := in.seek(at.From)
	for err == nil && in.at < at.To {
		var b []byte
		if b, err = in.peek(1, pageBytes); err == nil {
			_, err = c.Write(b)
			err = errors.Join(err, in.skip(len(b)))
		}
	}
	return err
}

func (c *cutter) writeFile() error {
	meta := &metadata.FileMetaData{FileMetaData: newLike(c.meta.FileMetaData)}
	buffer := thrift.NewTMemoryBuffer()
	buffer.Write(c.footer)
	if err := meta.Read(context.Background(), thrift.NewTCompactProtocolConf(buffer, nil)); err != nil {
		return err
	}
	surveys, err := c.survey()
	if err != nil {
		return err
	}
	if _, err := io.WriteString(c, Magic); err != nil {
		return err
	}
	kept := &metadata.FileMetaData{FileMetaData: newLike(meta.FileMetaData)}
	for g, group := range meta.RowGroups {
		if surveys[g] == nil {
			continue
		}
		if err := c.writeGroup(meta, g, surveys[g]); err != nil {
			return err
		}
		kept.RowGroups, kept.NumRows = append(kept.RowGroups, group), kept.NumRows+group.NumRows
	}
	changes, err := kept.Serialize(context.Background())
	if err != nil {
		return err
	}
	// The other fields keep their bytes, because the library would lose the types and orders that it does not know.
	const rowsField, groupsField = 3, 4
	footer := withField(withField(c.footer, changes, rowsField), changes, groupsField)
	_, err = c.Write(append(binary.LittleEndian.AppendUint32(footer, uint32(len(footer))), Magic...))
	return err
}

// withField returns a copy of the Thrift struct b in which a field has the value that it has in the struct other.
func withField(b, other []byte, field int) []byte {
	find := func(b []byte) (from, to int) {
		t := compact{b: b}
		t.fields(func(id int, kind byte) bool {
			if id == field {
				from = len(b) - len(t.b)
				to = int(valueEnd(b, uint64(from), kind, 0))
			}
			return false
		})
		return from, to
	}
	from, to := find(b)
	otherFrom, otherTo := find(other)
	return slices.Concat(b[:from], other[otherFrom:otherTo], b[to:])
}

// chunkSurvey is what the first pass learns of a chunk.
type chunkSurvey struct {
	pages columnar.Section // the footers of old writers have the wrong end
	usage *usage
}

// survey is the first pass. It returns nil for the row groups that have no rows left.
func (c *cutter) survey() ([][]chunkSurvey, error) {
	out, s := make([][]chunkSurvey, len(c.groups)), &c.source
	for g, group := range c.groups {
		if group.rows < 0 || len(group.chunks) != c.meta.Schema.NumColumns() {
			return nil, fmt.Errorf("row group %d has the wrong number of rows or columns", g+1)
		}
		if group.rows == c.removed[g].count {
			continue
		}
		for leaf := range group.chunks {
			if err := s.markUsed(g, leaf, &c.removed[g]); err != nil {
				return nil, err
			}
			out[g] = append(out[g], chunkSurvey{columnar.Section{From: s.pages.chunk.start(), To: s.pages.in.at}, s.usage})
		}
	}
	return out, nil
}

// writeGroup writes row group g and updates its entry in meta.
func (c *cutter) writeGroup(meta *metadata.FileMetaData, g int, surveys []chunkSurvey) error {
	group, start := meta.RowGroups[g], c.offset
	group.TotalByteSize = 0
	for leaf, chunk := range group.Columns {
		m, found := chunk.MetaData, surveys[leaf]
		chunk.FileOffset, chunk.FilePath = c.offset, nil
		// The optional page index has the old offsets inside it.
		chunk.OffsetIndexOffset, chunk.OffsetIndexLength, chunk.ColumnIndexOffset, chunk.ColumnIndexLength = nil, nil, nil, nil
		var err error
		if c.removed[g].count > 0 || found.usage.unused > 0 {
			err = c.encodeChunk(meta, g, leaf)
		} else {
			shift := c.offset - found.pages.From
			m.DataPageOffset += shift
			if m.GetDictionaryPageOffset() > 0 { // some writers put 0 for none
				*m.DictionaryPageOffset += shift
			}
			if c.chunkMeta(g, leaf).inexact && ordered(c.meta.Schema.Column(leaf).PhysicalType()) {
				m.Statistics = nil // the library drops the flag, without which the bounds pass for exact
			}
			err = c.copyRange(found.pages)
		}
		if err != nil {
			return err
		}
		m.IndexPageOffset, m.TotalCompressedSize = nil, c.offset-chunk.FileOffset
		group.TotalByteSize += m.TotalUncompressedSize
	}
	group.NumRows -= c.removed[g].count
	group.FileOffset, group.TotalCompressedSize, group.Ordinal = &start, new(c.offset-start), nil
	for _, chunk := range group.Columns {
		at := chunk.MetaData.GetBloomFilterOffset()
		chunk.MetaData.BloomFilterOffset = nil
		if at <= 0 || at >= c.size {
			continue
		}
		if bits, ok := c.bloomBits(c.source.pages.of.src, at); ok {
			chunk.MetaData.BloomFilterOffset = new(c.offset)
			if err := c.copyRange(columnar.Section{From: at, To: bits.To}); err != nil {
				return err
			}
		}
	}
	return nil
}
