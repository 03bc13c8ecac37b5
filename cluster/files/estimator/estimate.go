package estimator

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/winnowdb/winnow/cluster/files/skipping"
	"github.com/winnowdb/winnow/cluster/files/splits"
	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Estimate describes the files that a scan of a query would read.
type Estimate struct {
	Table      string `json:"table"`
	Partitions int    `json:"partitions"`
	Total      int    `json:"total"` // partitions of the table; -1: not known
	Files      int    `json:"files"`
	Bytes      int64  `json:"bytes"`              // as stored
	Requests   int64  `json:"requests,omitempty"` // estimated number of requests that S3 charges; 0 for other stores
	// SkippedFiles and SkippedBytes count the data that statistics and conditions on files exclude. Files and Bytes do not include it.
	SkippedFiles int   `json:"skippedFiles,omitempty"`
	SkippedBytes int64 `json:"skippedBytes,omitempty"`
}

// Lines returns e as EXPLAIN prints it.
func (e Estimate) Lines() []string {
	total := "?"
	if e.Total >= 0 {
		total = fmt.Sprint(e.Total)
	}
	line := fmt.Sprintf("read %s: partitions %d/%s, files %d, bytes %d", e.Table, e.Partitions, total, e.Files, e.Bytes)
	if e.Requests > 0 {
		line += fmt.Sprintf(", requests %d", e.Requests)
	}
	if e.SkippedBytes > 0 {
		return []string{line, fmt.Sprintf("skip %s: files %d, bytes %d", e.Table, e.SkippedFiles, e.SkippedBytes)}
	}
	return []string{line}
}

// Estimates returns an estimate of what each scan of p would read. It lists files but does not open them. The skipping.Config specifies which file
// statistics may be used, and the last argument is the current time.
func (l *Lister) Estimates(ctx context.Context, p *planner.Planned, skip skipping.Config, now time.Time) ([]Estimate, error) {
	var out []Estimate
	for _, stage := range p.Plan.Stages {
		for _, src := range stage.Scans {
			r, err := l.count(ctx, skip, now, stage, src, func(*winnowpb.Node, []*winnowpb.FileRange) error { return nil })
			if err != nil {
				return nil, err
			}
			r.Table, r.Partitions, r.Total = src.Table, len(src.Partitions), int(src.PartitionsTotal)
			if src.PartitionsTotal == 0 && len(src.Partitions) > 0 {
				r.Total = -1
			}
			if len(src.Partitions) > 0 && connectors.InObjectStore(src.Partitions[0].Location) {
				// One request to list each partition, and one for each file, or for each split of a large file.
				r.Requests = int64(r.Partitions) + max(int64(r.Files), r.Bytes/l.config().TargetBytes)
			}
			out = append(out, r)
		}
	}
	return out, nil
}

// EachRead is given the file ranges of one split that the scan node n would read.
type EachRead func(n *winnowpb.Node, files []*winnowpb.FileRange) error

// Reads is like Estimates, but passes on the file ranges that would be read.
func (l *Lister) Reads(ctx context.Context, p *planner.Planned, skip skipping.Config, now time.Time, each EachRead) error {
	for _, stage := range p.Plan.Stages {
		for _, src := range stage.Scans {
			if _, err := l.count(ctx, skip, now, stage, src, each); err != nil {
				return err
			}
		}
	}
	return nil
}

// count returns the files and bytes that the scan of src would read and skip.
func (l *Lister) count(
	ctx context.Context, skip skipping.Config, now time.Time, stage *winnowpb.Stage, src *winnowpb.ScanSource, each EachRead,
) (r Estimate, _ error) {
	n := wire.ScanNode(stage, src)
	scan, err := skipping.New(ctx, skip, stage, src, n)
	if err != nil {
		return r, err
	}
	var skipped skipping.Skipped
	ahead := scan.Lookahead(func(split *winnowpb.Split) error {
		r.Files, r.Bytes = r.Files+splits.CountFiles(split), r.Bytes+splits.StoredBytes(split)
		read, err := scan.Estimate(split, &skipped)
		return cmp.Or(err, each(n, read), ctx.Err())
	})
	if src.SampleBytes > 0 { // the estimate is for the table that is sampled
		src = proto.CloneOf(src)
		src.SampleBytes = 0
	}
	cut := l.Config().Unconfirmed() // an estimate may be off by a concurrent write, but must not fail because of it
	cut.Begun = now                 // nothing is stored, so the time need not precede the listing
	if cut.Rest, err = scan.ListRanges(ctx, l.stores, src, cut); err != nil {
		return r, err
	}
	if err := splits.List(ctx, l.stores, src, n.GetScan(), cut, warning.Discard, ahead.Add); err != nil {
		return r, err
	}
	err = ahead.Flush()
	r.SkippedFiles, r.SkippedBytes = int(skipped.Files), skipped.Bytes
	r.Files, r.Bytes = r.Files-r.SkippedFiles, r.Bytes-r.SkippedBytes
	if rest := cut.Rest; rest != nil {
		r.SkippedFiles, r.SkippedBytes = r.SkippedFiles+int(rest.Files), r.SkippedBytes+rest.Bytes
	}
	return r, err
}
