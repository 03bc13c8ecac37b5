package skipping

import (
	"maps"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/cluster/files/splits"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file is the first pass of ANALYZE (see Analysis.Layouts), and collects the large files that it leaves whole.

// requestLayouts is Apply for that pass.
func (s *Scan) requestLayouts(split *winnowpb.Split) (*winnowpb.Split, Skipped, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	out := &winnowpb.Split{ScanId: split.ScanId}
	for _, f := range split.Files {
		if s.division.isLarge(f) && s.index.FindLayout(layoutKey(f)) == nil && !s.isIndexed(f) {
			f = copyOf(f)
			f.BlockBytes = s.division.blockBytes
			out.Files = append(out.Files, f)
		}
	}
	if len(out.Files) == 0 {
		out = nil
	}
	return out, Skipped{IndexBytes: s.index.TakeBytes()}, s.index.Err()
}

// noteIfUndivided records a range that ANALYZE reads, if it is a large file without blocks.
func (d *division) noteIfUndivided(f *winnowpb.FileRange) {
	isWholeFile := f.Block == nil && f.Offset == 0 && f.Pack != 0
	if d.analysis == nil || !isWholeFile {
		return
	}
	large, isGzip := 2*d.blockBytes, strings.HasSuffix(f.Path, ".gz")
	if mayBeOverestimated := isGzip && d.splitsText; mayBeOverestimated { // and so have the text for only one block
		large *= 2
	}
	if splits.TextBytes(f) < large {
		return
	}
	if d.analysis.undivided == nil {
		d.analysis.undivided = map[string]bool{}
	}
	d.analysis.undivided[f.Path] = d.splitsText && !isGzip && textfile.HasCompressedName(f.Path)
}

// Undivided returns how many large files were read as one block, the first of them, and the remedy for that one.
func (a *Analysis) Undivided() (files int64, example, remedy string) {
	if len(a.undivided) == 0 {
		return 0, "", ""
	}
	example, remedy = slices.Min(slices.Collect(maps.Keys(a.undivided))), "write smaller files"
	if a.undivided[example] {
		remedy += ", or compress them with gzip"
	}
	return int64(len(a.undivided)), example, remedy
}
