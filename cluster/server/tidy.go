package server

import (
	"context"
	"errors"
	"time"
)

// tidyEvery is how often a coordinator looks for the files that a killed process has left in tables.
const tidyEvery = 5 * time.Second

// startTidying cleans up the warehouse even while no statement runs, because other engines read its folders.
func (n *Node) startTidying() {
	ctx, cancel := context.WithCancel(context.Background())
	trash, done := n.engine.Coord.Trash(), make(chan struct{})
	go func() {
		defer close(done)
		for logged := ""; ; {
			select {
			case <-ctx.Done():
				return
			case <-time.After(tidyEvery):
			}
			err := errors.Join(trash.Background.Failure(), trash.Tidy(ctx))
			if err != nil && ctx.Err() == nil && err.Error() != logged {
				logged = err.Error()
				n.log.Warn("cannot clean up old files", "err", err)
			}
		}
	}()
	n.stopTidying = func() {
		cancel()
		<-done
		trash.Background.Stop()
	}
}
