package skipping

import "github.com/winnowdb/winnow/proto/winnowpb"

// This file is the first pass of ANALYZE; see Analysis.Layouts.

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
