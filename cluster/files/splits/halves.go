package splits

import (
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

const (
	// inflation is the usual ratio of the text of a compressed log to its stored size.
	inflation = 8
	// openingBytes is the amount of text that takes as long to parse as a file takes to open.
	openingBytes = 16 << 10
)

// Work estimates the cost of reading files, as a number of bytes of text.
func Work(files ...*winnowpb.FileRange) (n int64) {
	for _, f := range files {
		n += openingBytes + TextBytes(f)
	}
	return n
}

// TextBytes estimates the length of the text of f.
func TextBytes(f *winnowpb.FileRange) int64 {
	if textfile.HasCompressedName(f.Path) {
		return f.Length * inflation
	}
	return f.Length
}

// Groups maps the names of partitions to the groups whose files one task must read together.
type Groups map[string]uint32

// GroupsOf returns the groups of the partitions of src.
func GroupsOf(src *winnowpb.ScanSource) Groups {
	groups := Groups{}
	for _, dir := range src.Partitions {
		if dir.Group != 0 {
			groups[dir.Name] = dir.Group
		}
	}
	return groups
}

// Halves cuts s between two files into parts of nearly equal work. It returns nil if s is one range or one group.
// The cut depends on s alone, so that every query finds the same halves in the fragment cache.
func (g Groups) Halves(s *winnowpb.Split) []*winnowpb.Split {
	total := Work(s.Files...)
	best, bestLarger, before := 0, total, int64(0)
	for i := 1; i < len(s.Files); i++ {
		before += Work(s.Files[i-1])
		group := g[s.Files[i].Partition]
		withinGroup := group != 0 && group == g[s.Files[i-1].Partition]
		if larger := max(before, total-before); larger < bestLarger && !withinGroup {
			best, bestLarger = i, larger
		}
	}
	if best == 0 {
		return nil
	}
	return []*winnowpb.Split{
		{ScanId: s.ScanId, Caching: s.Caching, Files: s.Files[:best:best]},
		{ScanId: s.ScanId, Caching: s.Caching, Files: s.Files[best:]},
	}
}
