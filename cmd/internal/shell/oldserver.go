package shell

import (
	"context"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/cluster/logsearch"
	"github.com/winnowdb/winnow/proto/warning"
)

// deriveTimes gives the tables their times if the server has no $time. ranged is true if the search has a time range.
func (src *logTables) deriveTimes(ctx context.Context, ranged bool) error {
	c := src.shell.opts.Client
	if c.State().EventTime {
		return nil
	}
	for _, t := range src.tables {
		if err := t.DeriveTime(ctx, c, ranged && slices.Contains(src.temporary, t)); err != nil {
			return err
		}
	}
	if text := logsearch.ZoneWarning(src.tables); text != "" && (ranged || len(src.tables) > 1) {
		src.warn(warning.TimeColumn.New(text))
	}
	return nil
}

// leavesOutKinds reports whether w says that a table lacks files of other kinds. Version 0.1.0 sends only a text.
func leavesOutKinds(w warning.Warning) bool {
	isOld := w.Code == warning.Unclassified
	return w.Code == warning.OtherKinds || isOld && strings.Contains(w.Text, "files of other kinds are left out")
}
