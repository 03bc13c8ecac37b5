package execution

import (
	"context"
	"time"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/listing"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/meter"
)

// This file decides how long TAIL pauses between two polling rounds.

const (
	tailPause, tailRemotePause, tailMaxPause = 100 * time.Millisecond, time.Second, 30 * time.Second
	// tailIdleFactor is how many times as long as the listing of a round the pause lasts at least.
	tailIdleFactor = 20
	// tailRequestPause is the pause for each request to an object store, which charges for them.
	tailRequestPause = 1250 * time.Millisecond
	// tailFewRequests is what the round of a small folder takes. Such a round does not lengthen the pause.
	tailFewRequests = 4
)

// tailPace holds what the pause depends on.
type tailPace struct {
	inObjectStore, hasRemoteFiles, hasArchive bool

	requests         int64         // the requests of the last listing
	took, tookBefore time.Duration // the durations of the last listing and of the one before it
}

func (p *tailPace) follows(scan *tailScan) {
	p.hasRemoteFiles = p.hasRemoteFiles || scan.Remote()
	p.hasArchive = p.hasArchive || !scan.horizon.IsZero() || scan.Files() >= listing.PageSize
	p.inObjectStore = p.inObjectStore || scan.Remote() || connectors.InObjectStore(scan.plan.Table.Location)
}

// measure calls list, and notes its cost.
func (p *tailPace) measure(ctx context.Context, list func(context.Context) error) error {
	round, began := &meter.Meter{Outer: meter.FromContext(ctx)}, time.Now()
	err := list(meter.NewContext(ctx, round))
	p.requests, p.took, p.tookBefore = round.Usage().Total().Requests, time.Since(began), p.took
	return err
}

func (p *tailPace) pause() time.Duration {
	// One slow listing may be due to a process that was stopped.
	pause := max(tailPause, tailIdleFactor*min(p.took, p.tookBefore))
	if p.hasRemoteFiles {
		pause = max(pause, tailRemotePause)
	}
	if isSmall := p.requests <= tailFewRequests && !p.hasArchive; p.inObjectStore && !isSmall {
		pause = max(pause, time.Duration(p.requests)*tailRequestPause)
	}
	return min(pause, tailMaxPause)
}

// rest waits for the next round. It wakes each second, so that a long pause does not delay a server that is stopping.
func (t *tail) rest(ctx context.Context, pause time.Duration) error {
	t.s.Release()
	defer t.s.Tracked.Memory.Rest()()
	for ; pause > 0; pause -= time.Second {
		select {
		case <-time.After(min(pause, time.Second)):
		case <-ctx.Done():
			return context.Cause(ctx)
		}
		if t.Draining() {
			return diag.Errorf(diag.Unavailable, "the server is shutting down")
		}
	}
	return nil
}
