package web

import (
	"context"
	"net/http"

	"github.com/winnowdb/winnow/cluster/scheduler"
	"github.com/winnowdb/winnow/proto/settings"
)

// report handles a scheduled query after a failed run. It reports whether a new run would fail too. With Again it adds one more run for the same
// time. Readable skips the unreadable parts of damaged files.
func (s *Server) report(w http.ResponseWriter, r *http.Request) {
	var in struct {
		Run             string
		Again, Readable bool
	}
	if !read(w, r, &in) {
		return
	}
	conn := s.cfg.Coordinator.Connect(s.user(r))
	defer conn.Close(context.Background()) // it has no temporary tables
	own := map[string]string{}
	if in.Readable {
		own[settings.OnBadFile.Key] = "salvage"
	}
	var out struct {
		Error *errorInfo `json:"error,omitempty"`
	}
	do := scheduler.DryRun
	if in.Again {
		do = scheduler.Rerun
	}
	if err := do(r.Context(), s.cfg.Coordinator, conn, in.Run, own); err != nil {
		out.Error = errorInfoOf(err, "")
	}
	writeJSON(w, out)
}
