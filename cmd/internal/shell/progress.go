package shell

import (
	"fmt"
	"io"
	"math"
	"sync"
	"time"

	"github.com/winnowdb/winnow/cluster/tracker"
)

// progress draws one line on standard error for statements that take longer than half a second.
type progress struct {
	once sync.Once
	quit chan struct{}
	done chan struct{}
}

// progressor tells how far a statement is.
type progressor interface{ Progress() tracker.Progress }

const (
	progressAfter = 500 * time.Millisecond
	progressEvery = 200 * time.Millisecond
)

func (s *Shell) startProgress(now func() tracker.Progress) *progress {
	p := &progress{quit: make(chan struct{}), done: make(chan struct{})}
	show := s.opts.Progress == "always" || (s.opts.Progress != "never" && isTerminal(s.opts.Err))
	if s.opts.Quiet || !show {
		close(p.done)
		return p
	}
	go func() { // ends with stop
		defer close(p.done)
		p.draw(s.opts.Err, now)
	}()
	return p
}

// stop clears the line and waits for the drawer.
func (p *progress) stop() {
	p.once.Do(func() { close(p.quit) })
	<-p.done
}

func (p *progress) draw(w io.Writer, now func() tracker.Progress) {
	start := time.Now()
	select {
	case <-p.quit:
		return
	case <-time.After(progressAfter):
	}
	tick := time.NewTicker(progressEvery)
	defer tick.Stop()
	left := time.Duration(math.MaxInt64)
	for {
		pr := now()
		elapsed := time.Since(start)
		line := elapsed.Round(100 * time.Millisecond).String()
		if pr.Stats != nil {
			line += fmt.Sprintf("  splits %d/%d", pr.SplitsDone, pr.SplitsTotal)
		}
		if pr.Listing {
			line += "+"
		}
		if st := pr.Stats; st != nil {
			line += fmt.Sprintf("  %s  %d rows  %s/s", BytesText(st.BytesRead), st.RowsRead, BytesText(int64(float64(st.BytesRead)/elapsed.Seconds())))
			if n := st.BytesSkipped + st.BytesCached + st.BytesReused; n > 0 {
				line += "  " + BytesText(n) + " skipped or cached"
			}
		}
		if pr.Listed > 0 && pr.SplitsTotal == 0 {
			line += fmt.Sprintf("  %d files and folders listed", pr.Listed)
		}
		if pr.PartitionsSent > 0 {
			line += fmt.Sprintf("  %d partitions sent", pr.PartitionsSent)
		}
		if pr.SplitsDone > 0 && !pr.Listing && pr.SplitsTotal > pr.SplitsDone {
			// The estimate never rises, because one that jumps up and down is useless.
			left = min(left, time.Duration(float64(elapsed)/float64(pr.SplitsDone)*float64(pr.SplitsTotal-pr.SplitsDone)))
			line += "  " + left.Round(time.Second).String() + " left"
		}
		fmt.Fprint(w, "\r\x1b[K"+line)
		select {
		case <-p.quit:
			fmt.Fprint(w, "\r\x1b[K")
			return
		case <-tick.C:
		}
	}
}

// BytesText writes a number of bytes for people: 1.5 GB.
func BytesText(n int64) string {
	units := []string{"B", "kB", "MB", "GB", "TB"}
	f := float64(n)
	i := 0
	for f >= 1000 && i < len(units)-1 {
		f /= 1000
		i++
	}
	if i == 0 {
		return fmt.Sprintf("%d B", n)
	}
	return fmt.Sprintf("%.1f %s", f, units[i])
}
