package sample

import (
	"context"
	"errors"
	"strings"

	"github.com/winnowdb/winnow/cluster/filesource"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/envelope"
	"github.com/winnowdb/winnow/planner/infer"
)

// Envelope returns the envelope of the first files at location if their lines are not their events, and else nil. It is
// much cheaper than Infer. Files that cannot be read have no envelope; the query that reads them reports the cause.
func Envelope(ctx context.Context, set *connectors.Set, location string) (found *envelope.Format) {
	location, err := connectors.Absolute(location)
	if isPipe := strings.HasPrefix(location, "/dev/"); err != nil || isPipe {
		return nil
	}
	store, err := set.Store(location)
	if err != nil {
		return nil
	}
	var files []connectors.Object
	err = filesource.Each(ctx, set, filesource.Selection{Location: location}, func(o connectors.Object) error {
		if files = append(files, o); len(files) == maxOpened {
			return filesource.ErrStop
		}
		return nil
	})
	if err != nil && !errors.Is(err, filesource.ErrStop) {
		return nil
	}
	for _, o := range files {
		s, err := sampleFile(ctx, store, o, "", extent{start: quick.each.start})
		if err != nil {
			return nil
		}
		own := infer.RewritingEnvelope(s.Text)
		if own == nil || found != nil && own != found {
			return nil
		}
		found = own
	}
	return found
}
