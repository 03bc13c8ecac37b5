package scan

import (
	"io"
	"math"
	"strings"

	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file reads a block of a compressed file by the rules for a range of a plain one: it has the records that begin
// in its part of the text, and if the head of the file shows that the table cannot divide it, the first block has all.
// The text before a restart point is unknown, so each border lies Framing.Overlap bytes after its point.

func isCompressedBlock(f *winnowpb.FileRange) bool { return f.Block.GetCodec() != "" }

// CountsFile reports whether f stands for its file where files are counted.
func CountsFile(f *winnowpb.FileRange) bool { return f.Offset == 0 || f.Block.GetCountsFile() }

// LacksWindow reports whether f is a block that cannot be entered until its window is loaded from the shared index.
func LacksWindow(f *winnowpb.FileRange) bool {
	start := f.Block.GetStart()
	return start.GetStored() != nil && len(start.Window) == 0
}

// storedBlock returns the part of the file that is decompressed for a block, without the rest of its last record.
func storedBlock(f *winnowpb.FileRange) (start, end int64) {
	if LacksWindow(f) {
		return 0, f.Block.End.Bit / 8
	}
	return f.Block.Start.Bit / 8, f.Block.End.Bit / 8
}

// textRange returns where f begins and ends in the text of its file, and the size of that. For a whole compressed file
// it knows only the stored bytes.
func textRange(f *winnowpb.FileRange) (start, end, size int64) {
	if b := f.Block; isCompressedBlock(f) {
		return b.Start.Text, b.End.Text, b.TextBytes
	}
	return f.Offset, f.Offset + f.Length, f.Size
}

func pointOf(p *winnowpb.RestartPoint) textfile.Point {
	return textfile.Point{Bit: p.Bit, Text: p.Text, Sum: p.TextSum, Window: p.Window}
}

// openLaterBlock opens a block that is not the first of its file.
func (s *scan) openLaterBlock(f *openFile) error {
	undivided, err := s.joinCompressed(f)
	if err == nil && undivided {
		return s.beginEmpty(f)
	}
	if err == nil {
		err = s.enterBlock(f)
	}
	if err != nil {
		f.close()
		return f.located(err)
	}
	return s.beginBlock(f)
}

// joinCompressed is undividedCache.undivided for a block of a compressed file.
func (s *scan) joinCompressed(f *openFile) (undivided bool, _ error) {
	file := joinedFile{path: f.rng.Path, etag: f.rng.Etag, inBlocks: true}
	if s.undivided.file != file {
		s.undivided = undividedCache{}
		f.raw.seek(0, 0)
		in, err := s.table.OpenInput(f.rng.Path, f.raw, warning.Discard)
		if err != nil {
			return false, err
		}
		in.Close()
		if f.raw.failure != nil { // the table has adapted to a part of the head only
			return false, f.raw.failure
		}
		s.undivided = undividedCache{file, in.Undivided}
	}
	return s.undivided.whole, nil
}

// enterBlock sets f.input to the text from the restart point of the block on.
func (s *scan) enterBlock(f *openFile) (err error) {
	b := f.rng.Block
	f.raw.seek(storedBlock(f.rng))
	if !LacksWindow(f.rng) {
		f.input, err = s.table.Enter(f.rng.Path, b.Codec, f.raw, pointOf(b.Start), f.warn)
		return err
	}
	if f.input, err = s.table.OpenInput(f.rng.Path, f.raw, f.warn); err != nil {
		return err
	}
	_, err = io.CopyN(io.Discard, &progressReader{f.input, s, f}, b.Start.Text)
	return err
}

// beginBlock is like begin for a block whose input is at its restart point.
func (s *scan) beginBlock(f *openFile) error {
	b, overlap := f.rng.Block, int64(s.table.Framing.Overlap())
	records := textfile.Range{End: math.MaxInt64, Header: s.table.Header}
	if b.Index > 0 {
		records.Offset, records.Start = b.Start.Text, b.Start.Text+overlap
	}
	if b.Index < b.Count-1 {
		records.End = b.End.Text + overlap
	}
	return s.begin(f, textfile.Between(f.input, pointOf(b.Start), pointOf(b.End)), records)
}

// beginEmpty handles a later range of a file whose first range has all records. ANALYZE summarizes it as empty, so that
// it is not opened again.
func (s *scan) beginEmpty(f *openFile) error {
	if !s.caching.GetAnalyze() {
		f.close()
		return nil
	}
	f.found.Undivided = true
	return s.begin(f, strings.NewReader(""), textfile.Range{})
}
