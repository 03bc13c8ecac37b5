package scan

import (
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

const (
	// smallFile is the size up to which a whole remote file takes less time than a second request.
	smallFile = 512 << 10
	// tailsAhead is the number of files whose ends are requested before their turn.
	tailsAhead = 128
)

// takeRange returns the next range with its footer, or nil at the end.
func (p *columnarScan) takeRange(ctx context.Context) (*columnarRange, error) {
	a := &p.ahead
	for len(a.ranges) == 0 || a.ranges[0].src.IsRemote() && len(a.ranges) <= a.fileWindow() {
		rng, err := p.files.next()
		if err != nil {
			return nil, err
		}
		if rng == nil {
			break
		}
		src, err := p.newInput(ctx, rng)
		if err != nil {
			return nil, err
		}
		r := &columnarRange{rng: rng, src: src}
		p.requestTail(r)
		a.ranges = append(a.ranges, r)
	}
	if len(a.ranges) == 0 {
		return nil, nil
	}
	r := a.ranges[0]
	a.ranges = slices.Delete(a.ranges, 0, 1)
	p.openFooter(ctx, r)
	return r, nil
}

func (p *columnarScan) requestTail(r *columnarRange) {
	readsColumns := len(p.want) > 0 || len(r.rng.Listed.GetEqualityDeletes()) > 0
	switch {
	case r.rng.Length < r.rng.Size || r.file != nil: // the footer of a divided file is read by one of its tasks
	case r.rng.Size <= smallFile && readsColumns:
		r.src.RequestTail(r.rng.Size)
	default:
		r.src.RequestTail(max(columnar.TailBytes, p.ahead.tailBytes))
	}
}

// openFooter sets either r.err, or r.file and what follows from it. Only the first call has an effect.
func (p *columnarScan) openFooter(ctx context.Context, r *columnarRange) {
	if r.file != nil || r.err != nil {
		return
	}
	if err := p.env.Machine.Fault("scan.open"); err != nil {
		r.err = fmt.Errorf("%s: %w", r.rng.Path, err)
		return
	}
	f, err := p.openColumns(ctx, r.src, r.rng)
	if err != nil {
		r.err = err
		return
	}
	r.file, r.groups = f, f.Groups(r.rng.Offset, r.rng.Offset+r.rng.Length)
	if r.src.NeedsPlans() && len(p.want) > 0 {
		r.unplanned = r.groups
	}
	if len(r.groups) > 0 {
		p.requestDeleteFiles(ctx, r.rng.Listed.GetDeletes())
	}
	if read := r.src.BytesRead(); read > max(columnar.TailBytes, p.ahead.tailBytes*9/8) {
		p.ahead.tailBytes = read // the next files probably have long footers too
		for _, next := range p.ahead.ranges {
			p.requestTail(next)
		}
	}
	r.verdicts = p.verdicts(r)
}

// leaveRange ends the requests for a range whose turn is over.
func (p *columnarScan) leaveRange(r *columnarRange) {
	p.ahead.leave(r, math.MaxInt)
	p.ahead.filesDone++
	p.closeInput(r.src)
}

func (p *columnarScan) newInput(ctx context.Context, rng *winnowpb.FileRange) (*columnar.Input, error) {
	store, err := p.env.Set.Store(rng.Path)
	if err != nil {
		return nil, err
	}
	return columnar.NewInput(ctx, store, object(rng), p.env.Slot), nil
}

// closeInput ends the requests for a file and reports its bytes.
func (p *columnarScan) closeInput(src *columnar.Input) {
	src.Close()
	p.env.Counters.Add(&winnowpb.Stats{BytesRead: src.Delivered()})
}

// footerKey is the key of a file's footer in Env.Shared: all ranges of the file share the footer.
type footerKey struct{ path, etag string }

// footer reads the footer of a file, usually once for all its ranges.
func (p *columnarScan) footer(
	ctx context.Context, kind *columnar.Format, src columnar.Source, rng *winnowpb.FileRange,
) (columnar.File, error) {
	if rng.Length == rng.Size {
		return kind.Open(rng.Path, src, rng.Size, p.memory)
	}
	f, err := p.share(ctx, footerKey{rng.Path, rng.Etag}, func() (sized, error) {
		return kind.Open(rng.Path, src, rng.Size, p.memory)
	})
	if err != nil {
		return nil, err
	}
	return f.(columnar.File), nil
}
