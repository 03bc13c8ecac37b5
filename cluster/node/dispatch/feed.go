package dispatch

import (
	"context"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/cluster/files/skipping"
	"github.com/winnowdb/winnow/cluster/files/splits"
	"github.com/winnowdb/winnow/exec/slots"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// feed passes the splits of a scan from its listing to its tasks.
//
// A listing that fits in memory does not wait for the tasks, because the shorter it is, the fewer writes overlap it.
// A longer one goes on only as its splits are taken.
type feed struct {
	q       *Query
	src     *winnowpb.ScanSource
	scan    *winnowpb.Scan
	skip    *skipping.Scan
	listing *splits.Listing
}

// run sends the splits to out and closes it.
func (f *feed) run(ctx context.Context, out chan<- *winnowpb.Split) error {
	defer close(out)
	listed := make(chan *winnowpb.Split, 16)
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error {
		defer close(listed)
		slots.GrowStack()
		return f.list(ctx, listed)
	})
	g.Go(func() error { return f.forward(ctx, listed, out) })
	return g.Wait()
}

func (f *feed) list(ctx context.Context, listed chan<- *winnowpb.Split) error {
	versions := f.q.pinned.ofScan(f.src.Table)
	ahead := f.skip.Lookahead(func(split *winnowpb.Split) error { return sendSplit(ctx, listed, split) })
	err := f.eachSplit(ctx, func(split *winnowpb.Split) error {
		if err := versions.pin(split); err != nil {
			return err
		}
		return ahead.Add(split)
	})
	if err != nil {
		return err
	}
	if err := versions.end(f.q.Warn); err != nil {
		return err
	}
	return ahead.Flush()
}

func (f *feed) eachSplit(ctx context.Context, each func(*winnowpb.Split) error) error {
	warn := func(w warning.Warning) {
		f.listing.Warn(w)
		if !f.scan.ForJob { // a strict session needs t$errors too
			f.q.Warn(w)
		}
	}
	known := f.q.cfg.Listed[f.src.ScanId]
	if known == nil {
		cfg := f.q.cfg.Splits
		var err error
		if cfg.Rest, err = f.skip.ListRanges(ctx, f.q.cfg.Set, f.src, cfg); err != nil {
			return err
		}
		f.countAsSkipped(cfg.Rest)
		return splits.List(ctx, f.q.cfg.Set, f.src, f.scan, cfg, warn, each)
	}
	f.countAsSkipped(known.Rest)
	for _, w := range known.Warnings() {
		warn(w)
	}
	for _, split := range known.Splits {
		if err := each(split); err != nil {
			return err
		}
	}
	return nil
}

// countAsSkipped counts the files that a listing has passed over. rest may be nil.
func (f *feed) countAsSkipped(rest *filesource.Rest) {
	if rest != nil {
		f.q.note(func(p *Progress) {
			p.Stats.FilesSkipped += rest.Files
			p.Stats.BytesSkipped += rest.Bytes
		})
	}
}

func (f *feed) forward(ctx context.Context, listed <-chan *winnowpb.Split, out chan<- *winnowpb.Split) error {
	var memory *budget.Budget
	if isCharged := f.q.cfg.Listed[f.src.ScanId] != nil; !isCharged {
		memory = budget.FromContext(ctx).Part(0)
	}
	waiting := f.runAhead(listed, out, memory)
	if f.listing.Partial() {
		if err := f.q.cfg.Splits.View().Prolong(ctx); err != nil {
			return err
		}
	}
	for _, split := range waiting {
		if err := sendSplit(ctx, out, split); err != nil {
			return err
		}
	}
	if f.listing.Partial() {
		memory.Close()
	}
	for split := range listed {
		f.listing.Add(split, memory)
		if err := sendSplit(ctx, out, split); err != nil {
			return err
		}
	}
	return nil
}

// runAhead takes splits until the listing ends or no longer fits in memory. It returns those that out has not taken.
func (f *feed) runAhead(
	listed <-chan *winnowpb.Split, out chan<- *winnowpb.Split, memory *budget.Budget,
) (waiting []*winnowpb.Split) {
	for !f.listing.Partial() {
		var to chan<- *winnowpb.Split
		var first *winnowpb.Split
		if len(waiting) > 0 {
			to, first = out, waiting[0]
		}
		select {
		case split, more := <-listed:
			if !more {
				return waiting
			}
			waiting = append(waiting, split)
			f.listing.Add(split, memory)
		case to <- first:
			waiting = waiting[1:]
		}
	}
	return waiting
}

func sendSplit(ctx context.Context, to chan<- *winnowpb.Split, split *winnowpb.Split) error {
	select {
	case to <- split:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
