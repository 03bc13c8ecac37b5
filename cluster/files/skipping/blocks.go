package skipping

import (
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/winnowdb/winnow/cluster/files/sharedindex"
	"github.com/winnowdb/winnow/cluster/files/splits"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/op/scan"
	"github.com/winnowdb/winnow/exec/prune/bounds"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file replaces a listed range with its blocks, if the shared index has its layout. A block is a file range like
// any other, with its own summaries and cache entries. The blocks stay in the split of their file, so the rules for
// halving a split decide whether several tasks read them, and keep their rows in order.

// division is what a scan knows about blocks.
type division struct {
	blockBytes int64     // the setting; 0: the scan knows no blocks
	splitsText bool      // the table can find its records from the middle of a file
	analysis   *Analysis // nil for a query
	// records identifies how the table assigns records to blocks. lines and objects do so for the files with
	// Layout.verbatim and Layout.objects, in a way that other tables share; they may be "".
	records, lines, objects string
}

func (s *Scan) newDivision(cfg Config) (d division) {
	format, props := s.spec.Format, s.spec.Properties
	if s.index == nil || s.trusted == noStatistics || !serde.HasRecords(format) {
		return d
	}
	d.blockBytes = settings.BlockBytes.Get(cfg.Session.GetSettings())
	d.splitsText, d.analysis = serde.SplitsText(format, props), cfg.Analysis
	text := s.identity.OfValues().ForEveryLine().Text() // further lines move no record to another block
	d.records = string(text[:])
	d.lines, d.objects = serde.LineRule(format, props, false), serde.LineRule(format, props, true)
	return d
}

// mayDivide reports whether f can have a layout.
func (d *division) mayDivide(f *winnowpb.FileRange) bool {
	return d.splitsText && f.Pack != 0 && f.Excerpt == nil
}

// isLarge reports whether f probably has the text for two blocks.
func (d *division) isLarge(f *winnowpb.FileRange) bool {
	return d.mayDivide(f) && 2*splits.Work(f) > 3*d.blockBytes
}

// usesLayouts reports whether the layouts of some ranges should be looked up. A scan that does not need the index
// otherwise lists it only for large ones.
func (s *Scan) usesLayouts(files []*winnowpb.FileRange) bool {
	if !s.division.splitsText {
		return false
	}
	decides := func(c *column) bool { return c.decides && c.used != 0 }
	needsIndex := s.analyze || s.counts != nil || slices.ContainsFunc(s.columns, decides)
	return (needsIndex || slices.ContainsFunc(files, s.division.isLarge)) && s.index.HasLayouts()
}

func layoutKey(listed *winnowpb.FileRange) sharedindex.Key {
	return indexKey(listed, scan.Member(listed))
}

// inBlocks returns split with blocks in place of the ranges that cannot be skipped as wholes. So a search reads only
// the layouts of the files with a match.
func (s *Scan) inBlocks(split *winnowpb.Split) (*winnowpb.Split, error) {
	if split.Merged != nil || !s.usesLayouts(split.Files) {
		return split, nil
	}
	z := s.zones(split.Files)
	defer z.close()
	z.skipsCache = true // Apply reads it for the ranges that have no blocks
	if err := z.exclude(); err != nil {
		return nil, err
	}
	divided := &winnowpb.Split{ScanId: split.ScanId}
	for i, f := range split.Files {
		var blocks []*winnowpb.FileRange
		if !z.excluded[i] {
			blocks = s.blocksOf(f)
		}
		if blocks == nil || s.staysWhole(f, blocks) {
			blocks = split.Files[i : i+1]
		}
		divided.Files = append(divided.Files, blocks...)
	}
	return divided, nil
}

// staysWhole reports whether the summaries of a listed range as a whole make its blocks useless: a query skips it, or
// ANALYZE would read again what version 0.3.0 has indexed.
func (s *Scan) staysWhole(listed *winnowpb.FileRange, blocks []*winnowpb.FileRange) bool {
	if s.analyze {
		return s.isIndexed(listed) && !s.isIndexed(blocks[0])
	}
	z := s.zones([]*winnowpb.FileRange{listed})
	defer z.close()
	return z.exclude() != nil || z.excluded[0] // Apply meets the error again
}

// isIndexed reports whether the shared index has all summaries that ANALYZE wants for exactly the range f.
func (s *Scan) isIndexed(f *winnowpb.FileRange) bool {
	z := s.zones([]*winnowpb.FileRange{f})
	defer z.close()
	z.skipsCache, z.noUnions = true, true
	lacksColumns, lacksText := z.request(0, &winnowpb.Caching{}), z.lacksText(0) // what is not looked up gets removed
	return !lacksColumns && !lacksText
}

// withRangesOf returns files with blocks in place of those for which the range of c is not known as a whole.
func (s *Scan) withRangesOf(c *column, files []*winnowpb.FileRange) (all []*winnowpb.FileRange) {
	if !s.usesLayouts(files) {
		return files
	}
	z := s.zones(files)
	defer z.close()
	for i, f := range files {
		if z.extent(c, i) != nil {
			all = append(all, f)
		} else {
			all = append(all, s.blocksOf(f)...)
		}
	}
	return all
}

// blocksOf returns the blocks of a listed range, or nil if it is one block.
func (s *Scan) blocksOf(listed *winnowpb.FileRange) (blocks []*winnowpb.FileRange) {
	if !s.division.mayDivide(listed) {
		return nil
	}
	layout := s.index.FindLayout(layoutKey(listed))
	count := len(layout.GetPoints()) - 1
	if count < 2 {
		return nil
	}
	cut := s.division.cutOf(layout)
	for i := range count {
		f := copyOf(listed)
		f.Offset = borderOf(listed, layout, i)
		f.Length = borderOf(listed, layout, i+1) - f.Offset
		f.Pack = xxh3.HashStringSeed(f.Path, cut+uint64(i)) | 1
		f.Block = &winnowpb.Block{
			Cut: cut, Index: int32(i), Count: int32(count),
			ListedOffset: listed.Offset, ListedLength: listed.Length, ListedPack: listed.Pack,
			Codec: layout.Codec, Start: layout.Points[i], End: layout.Points[i+1], TextBytes: layout.Points[count].Text,
			Verbatim: layout.Verbatim && listed.Length == listed.Size,
		}
		blocks = append(blocks, f)
	}
	return blocks
}

// borderOf returns the offset of block i. A compressed file with the name of a plain one can be listed in several
// ranges. The first has all its blocks, which then get equal shares of it.
func borderOf(listed *winnowpb.FileRange, layout *winnowpb.Layout, i int) int64 {
	if layout.Codec != "" && listed.Length < listed.Size {
		return listed.Length * int64(i) / int64(len(layout.Points)-1)
	}
	return layout.Points[i].Bit / 8
}

// lineRule returns the rule that the table shares with others for a file whose records are its lines, or "".
func (d *division) lineRule(layout *winnowpb.Layout) string {
	switch {
	case layout.GetObjects() && d.objects != "":
		return d.objects
	case layout.GetVerbatim():
		return d.lines
	}
	return ""
}

// cutOf returns Block.cut. It is part of stored keys.
func (d *division) cutOf(layout *winnowpb.Layout) uint64 {
	b := []byte(cmp.Or(d.lineRule(layout), d.records))
	for _, p := range layout.Points {
		b = binary.LittleEndian.AppendUint64(b, uint64(p.Text))
	}
	return xxh3.Hash(b) | 1
}

// listedOf returns the range of which f is a block.
func listedOf(f *winnowpb.FileRange) *winnowpb.FileRange {
	listed := copyOf(f)
	listed.Offset, listed.Length, listed.Pack = f.Block.ListedOffset, f.Block.ListedLength, f.Block.ListedPack
	listed.Block = nil
	return listed
}

// follows reports whether f is a later block of the same listed range as before.
func follows(f, before *winnowpb.FileRange) bool {
	isSameCut := f.Block != nil && f.Block.Cut == before.GetBlock().GetCut()
	return isSameCut && f.Path == before.Path && f.Partition == before.Partition && f.Block.Index > before.Block.Index
}

// kindOf returns the kind under which the shared index has a summary of f. Blocks have their own, because version 0.3.0
// would remove their entries as those of no file.
func (c *column) kindOf(need bounds.Need, f *winnowpb.FileRange) sharedindex.Kind {
	kind := c.kind(need)
	if f.Block != nil {
		kind = xxh3.Hash128(append(kind[:], "of blocks"...)).Bytes()
	}
	return kind
}

// hasAsWhole reports whether f is a block that a query need not summarize, because its listed range has the summary.
// A task that gets all blocks summarizes only that; see Rejoin.
func (s *Scan) hasAsWhole(c *column, need bounds.Need, f *winnowpb.FileRange) bool {
	if f.Block == nil {
		return false
	}
	z := s.zones([]*winnowpb.FileRange{listedOf(f)})
	defer z.close()
	return z.has(c, need, 0)
}

// countAsRead corrects k for the files whose first block is skipped, but which have a block among those that are read.
func (k *Skipped) countAsRead(read []*winnowpb.FileRange) {
	var before *winnowpb.FileRange
	for _, f := range read {
		if f.Block.GetIndex() > 0 && f.Block.ListedOffset == 0 && !follows(f, before) {
			f.Block.CountsFile = true
			k.Files--
		}
		before = f
	}
}
