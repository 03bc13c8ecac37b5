package shell

import (
	"context"
	"slices"

	"github.com/winnowdb/winnow/cluster/logsearch"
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
	if warning := logsearch.ZoneWarning(src.tables); warning != "" && (ranged || len(src.tables) > 1) {
		src.shell.warning(warning)
	}
	return nil
}
