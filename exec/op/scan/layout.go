package scan

import (
	"io"

	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file finds where the blocks of a range begin; see FileRange.block_bytes.

// reportLayout returns the layout of f to the coordinator, and closes f. A damaged file is one block, so that the scans
// that read it apply on_bad_file to all of it.
func (s *scan) reportLayout(f *openFile) error {
	defer f.close()
	layout, err := s.findLayout(f)
	if err = f.located(err); diag.KindOf(err) == diag.BadFile {
		layout = &winnowpb.Layout{}
	} else if err != nil {
		return err
	}
	sum := &winnowpb.FileSummary{ScanId: s.spec.ScanId, Path: f.rng.Path, Offset: f.rng.Offset, Layout: layout}
	s.env.Counters.Add(&winnowpb.Stats{BytesRead: f.raw.total.Load(), Summaries: []*winnowpb.FileSummary{sum}})
	s.env.Counters.RangeDone(f.rng.Length)
	return nil
}

func (s *scan) findLayout(f *openFile) (*winnowpb.Layout, error) {
	layout, err := s.layoutByHead(f)
	switch {
	case layout == nil:
		return &winnowpb.Layout{}, err
	case layout.Codec == "":
		layout.Points = plainPoints(f.rng)
	default:
		layout.Points, err = s.restartPoints(f, layout.Codec)
	}
	if blocks := int64(len(layout.Points) - 1); blocks < 2 || blocks > f.rng.Length { // each needs an offset as its name
		return &winnowpb.Layout{}, err
	}
	return layout, err
}

// layoutHeadBytes is about the length of the first chunk of a file, by which a scan of all of it would judge its start.
const layoutHeadBytes = 128 << 10

// layoutByHead returns a layout without points, or nil if the head of the file shows that f cannot be divided.
func (s *scan) layoutByHead(f *openFile) (*winnowpb.Layout, error) {
	s.undivided = undividedCache{} // the table may take on another form
	f.raw.seek(0, layoutHeadBytes)
	in, err := s.table.OpenInput(f.rng.Path, f.raw, warning.Discard)
	if err != nil {
		return nil, err
	}
	defer in.Close()
	canBeEntered := in.Verbatim || (in.HasPoints() && f.rng.Offset == 0)
	if in.Undivided || !canBeEntered {
		return nil, nil
	}
	head, err := io.ReadAll(io.LimitReader(in, layoutHeadBytes))
	if err != nil {
		return nil, err
	}
	lines := textfile.Chunk{Data: head[:textfile.AnyLine{}.Last(head)]}
	showsStart := len(head) < layoutHeadBytes || len(lines.Data) >= serde.StartBytes
	verbatim := showsStart && len(lines.Data) > 0 && serde.IsVerbatim(lines)
	objects := verbatim && s.table.Inferred() == nil && serde.AreObjects(lines)
	return &winnowpb.Layout{Codec: in.Compression, Verbatim: verbatim, Objects: objects}, nil
}

// mostPlainBlocks limits the size of the layout of a range that is not compressed.
const mostPlainBlocks = 1 << 16

// plainPoints divides a range that is not compressed into equal blocks.
func plainPoints(f *winnowpb.FileRange) (points []*winnowpb.RestartPoint) {
	blocks := min(max(1, (f.Length+f.BlockBytes/2)/f.BlockBytes), mostPlainBlocks)
	for i := range blocks + 1 {
		offset := f.Offset + f.Length*i/blocks
		points = append(points, &winnowpb.RestartPoint{Bit: 8 * offset, Text: offset})
	}
	return points
}

func (s *scan) restartPoints(f *openFile, codec string) (points []*winnowpb.RestartPoint, _ error) {
	f.raw.seek(0, f.rng.Size)
	found, err := s.table.FindPoints(f.rng.Path, codec, &progressReader{f.raw, s, f}, f.rng.BlockBytes)
	if err != nil {
		return nil, err
	}
	found[len(found)-1].Bit = 8 * f.rng.Size
	for _, p := range found {
		points = append(points, &winnowpb.RestartPoint{Bit: p.Bit, Text: p.Text, TextSum: p.Sum, Window: p.Window})
	}
	return points, nil
}
