package skipping

import (
	"slices"

	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/proto"

	"github.com/winnowdb/winnow/exec/op/scan"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file prepares the blocks of a split once it is known which of them one task reads.

// Rejoin returns split with the listed range in place of each complete set of blocks. That needs no windows and fewer
// requests, so a long scan costs what it does without an index. It does not modify split.
func (s *Scan) Rejoin(split *winnowpb.Split) *winnowpb.Split {
	if CountBlocks(split) == 0 || s.analyze {
		return split
	}
	out := &winnowpb.Split{ScanId: split.ScanId, Caching: split.Caching}
	for rest := split.Files; len(rest) > 0; {
		run := firstRun(rest, 1)
		rest = rest[len(run):]
		if len(run) == int(run[0].Block.GetCount()) {
			out.Files = append(out.Files, s.joined(run))
		} else {
			out.Files = append(out.Files, run...)
		}
	}
	return out
}

// joined returns the listed range of all its blocks, with their requests for summaries.
func (s *Scan) joined(blocks []*winnowpb.FileRange) *winnowpb.FileRange {
	summarize := slices.ContainsFunc(blocks, (*winnowpb.FileRange).GetSummarize)
	filterText := slices.ContainsFunc(blocks, (*winnowpb.FileRange).GetFilterText)
	return s.marked(listedOf(blocks[0]), summarize, filterText)
}

// CountBlocks returns how many ranges of split are blocks.
func CountBlocks(split *winnowpb.Split) (n int) {
	for _, f := range split.Files {
		if f.Block != nil {
			n++
		}
	}
	return n
}

// firstRun returns the first of files, and the blocks of the same range that follow it in steps of at most step.
func firstRun(files []*winnowpb.FileRange, step int32) []*winnowpb.FileRange {
	n := 1
	for n < len(files) && follows(files[n], files[n-1]) && files[n].Block.Index-files[n-1].Block.Index <= step {
		n++
	}
	return files[:n]
}

const (
	// windowStep is the greatest distance of two blocks whose windows are read in one request, with those between them.
	windowStep = 8
	// mostWindowRequests limits the simultaneous requests for one split.
	mostWindowRequests = 16
)

// WithWindows returns split with the windows that its blocks need, and what the index has cost and noticed. It does not
// modify split, so that the windows are freed with their task.
func (s *Scan) WithWindows(split *winnowpb.Split) (*winnowpb.Split, Skipped) {
	out := &winnowpb.Split{ScanId: split.ScanId, Caching: split.Caching, Files: slices.Clone(split.Files)}
	var lacking []*winnowpb.FileRange
	for i, f := range out.Files {
		if scan.LacksWindow(f) {
			out.Files[i] = proto.CloneOf(f)
			lacking = append(lacking, out.Files[i])
		}
	}
	var requests errgroup.Group
	requests.SetLimit(mostWindowRequests)
	for len(lacking) > 0 {
		run := firstRun(lacking, windowStep)
		lacking = lacking[len(run):]
		requests.Go(func() error {
			s.loadWindows(run)
			return nil
		})
	}
	_ = requests.Wait() // none fails: a block can be read without its window
	return out, Skipped{IndexBytes: s.index.TakeBytes(), Warnings: s.indexWarnings()}
}

func (s *Scan) loadWindows(blocks []*winnowpb.FileRange) {
	var points []*winnowpb.RestartPoint
	for _, f := range blocks {
		points = append(points, f.Block.Start)
	}
	s.index.LoadWindows(layoutKey(listedOf(blocks[0])), points)
}
