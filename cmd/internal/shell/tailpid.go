package shell

import (
	"bufio"
	"context"
	"errors"
	"os"
	"sync/atomic"
	"syscall"
	"time"
)

// lastRecordsTime is how long tail --pid waits for further records. It covers the pause between two listings, and the
// wait for the end of a multi-line entry.
const lastRecordsTime = 3 * time.Second

func isRunning(pid int) bool {
	p, err := os.FindProcess(pid)
	if err != nil {
		return false
	}
	err = p.Signal(syscall.Signal(0))
	_ = p.Release() // the answer does not depend on it
	return !errors.Is(err, os.ErrProcessDone)
}

// tailWhileRunning implements tail -f --pid.
func (s *Shell) tailWhileRunning(ctx context.Context, t Tail, args []string) error {
	out := &watchedWriter{to: s.out}
	s.out = bufio.NewWriter(out)
	defer func() { s.out = out.to }()
	following, stop := context.WithCancel(ctx)
	defer stop()
	go func() {
		defer stop()
		pause := max(10*time.Millisecond, time.Duration(t.seconds*float64(time.Second)))
		waitUntil(following, pause, func() bool { return !isRunning(t.pid) })
		out.wrote.Store(false)
		waitUntil(following, lastRecordsTime, out.wasIdle)
	}()
	err := s.tailRecords(following, t, args)
	if errors.Is(err, errInterrupted) && following.Err() != nil && ctx.Err() == nil {
		return nil
	}
	return err
}

// waitUntil calls done after each pause, until it is true or ctx ends.
func waitUntil(ctx context.Context, pause time.Duration, done func() bool) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(pause):
			if done() {
				return
			}
		}
	}
}

// watchedWriter tells another goroutine whether there is output.
type watchedWriter struct {
	to             *bufio.Writer
	writing, wrote atomic.Bool
}

// Write implements io.Writer.
func (w *watchedWriter) Write(b []byte) (int, error) {
	w.writing.Store(true)
	defer w.writing.Store(false)
	defer w.wrote.Store(true)
	if n, err := w.to.Write(b); err != nil {
		return n, err
	}
	return len(b), w.to.Flush()
}

// wasIdle reports whether nothing was written since the last call.
func (w *watchedWriter) wasIdle() bool { return !w.writing.Load() && !w.wrote.Swap(false) }
