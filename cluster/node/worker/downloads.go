package worker

import (
	"cmp"
	"context"
	"path"
	"strings"
	"time"

	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/prefetch"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/meter"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// restartWait is how long downloads are kept after a plan has ended early. A worker is not told if another one follows.
const restartWait = 5 * time.Second

// downloads holds the text files of inferred tables that the plans of one statement have read on this worker, so that
// a restart after a correction does not download them again.
type downloads struct {
	id     string // the address of the coordinator, and the ID of the statement
	kept   *prefetch.Kept
	meter  meter.Meter     // a request can outlive its plan, and the next plan then reports it
	usable context.Context // ends when the memory is given up
	cancel context.CancelFunc

	// Server.mu guards these.
	plans  int
	expiry *time.Timer
}

// joinDownloads returns the downloads of the statement that a plan belongs to. The caller calls leaveDownloads.
func (s *Server) joinDownloads(o *winnowpb.Opening) *downloads {
	plan := o.Task.QueryId // "statement.N"
	id := o.Coordinator.GetAddress() + " " + strings.TrimSuffix(plan, path.Ext(plan))
	s.mu.Lock()
	defer s.mu.Unlock()
	d := s.downloads[id]
	if d == nil {
		d = newDownloads(id, s.base.Memory, budget.Lower(o.Task.MemoryBytes, s.QueryBytes))
		s.downloads[id] = d
	} else if d.expiry != nil {
		d.expiry.Stop()
	}
	d.plans++
	return d
}

func newDownloads(id string, process *budget.Process, queryBytes int64) *downloads {
	ctx, cancel := context.WithCancel(context.Background())
	usable, giveUp := context.WithCancelCause(ctx) // a lack of memory must not cancel the requests of running tasks
	memory := process.Statement(giveUp)
	memory.Rest()
	_, kept := prefetch.Keep(budget.NewContext(ctx, memory), prefetch.KeptBytes(queryBytes, process.Levels().Total))
	context.AfterFunc(usable, func() {
		kept.Reset()
		memory.Close()
	})
	return &downloads{id: id, kept: kept, usable: usable, cancel: cancel}
}

// leaveDownloads frees d after the last plan that uses it: at once, or after restartWait if that plan may restart.
func (s *Server) leaveDownloads(d *downloads, mayRestart bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if d.plans--; d.plans > 0 {
		return
	}
	var wait time.Duration
	if mayRestart {
		wait = restartWait
	}
	d.expiry = time.AfterFunc(wait, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if d.plans == 0 && s.downloads[d.id] == d {
			delete(s.downloads, d.id)
			d.cancel()
		}
	})
}

// keep returns the context for a task, and reports whether its files are kept.
func (d *downloads) keep(ctx context.Context, stage *winnowpb.Stage, splits []*winnowpb.Split) (context.Context, bool) {
	scans, isKept := wire.ScanNodes(stage), false
	for _, split := range splits {
		scan := scans[split.ScanId]
		isGuessedText := scan.GetGuessed() && serde.HasRecords(scan.Format)
		if isGuessedText && len(split.Files) > 0 && d.usable.Err() == nil {
			folder, _ := connectors.Glob(scan.Path)
			wholeStore := connectors.Scheme(split.Files[0].Path) + ":" // the scan of a temporary table has no path
			d.kept.Add(cmp.Or(folder, wholeStore))
			isKept = true
		}
	}
	if !isKept {
		return ctx, false
	}
	return meter.NewContext(d.kept.Context(ctx), &d.meter), true
}
