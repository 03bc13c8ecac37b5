package main

import (
	"context"
	"net/http"
	"path/filepath"
	"time"

	"github.com/winnowdb/winnow/cluster/history"
	"github.com/winnowdb/winnow/cluster/member"
	"github.com/winnowdb/winnow/cluster/server/monitor"
)

// historyFolder is where a warehouse has the statements that ran.
const historyFolder = ".winnow-history"

// watched starts the history, the metrics and the traces of the node.
func (n *node) watched() error {
	n.metrics = monitor.NewMetrics()
	if n.flags.role == member.RoleWorker {
		return nil
	}
	var err error
	if n.traces, err = monitor.NewTraces(context.Background(), n.ready.Name, version); err != nil {
		return err
	}
	if n.flags.historyDays == 0 {
		n.history = history.New()
		return nil
	}
	warehouse, err := n.flags.engine.WithDefaults().Folder()
	if err != nil {
		return err
	}
	n.history, err = history.Open(filepath.Join(warehouse, historyFolder), time.Duration(n.flags.historyDays)*24*time.Hour, n.log)
	return err
}

// ended adds a statement that has ended to the metrics and traces.
func (n *node) ended(s *history.Statement) {
	n.metrics.Ended(s)
	if n.traces != nil {
		n.traces.Ended(s)
	}
}

// figures handles GET /metrics.
func (n *node) figures() http.Handler {
	from := monitor.Node{
		Members: n.gossip, Memory: n.engine.Base.Memory, Outside: n.engine.Machine.Outside, Slots: max(1, n.flags.engine.Slots), Version: version,
		Cache: n.engine.Base.Cache,
	}
	if n.flags.role != member.RoleWorker {
		from.Coordinator = n.engine.Coord
	}
	handler := n.metrics.Handler(from)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if n.history != nil {
			n.history.Flush() // what has ended is counted
		}
		handler.ServeHTTP(w, r)
	})
}

func (n *node) closeWatched() {
	if n.history != nil {
		if err := n.history.Close(); err != nil {
			n.log.Warn("close the history of statements", "err", err)
		}
	}
	if n.traces != nil {
		if err := n.traces.Close(); err != nil {
			n.log.Warn("send the last traces", "err", err)
		}
	}
}
