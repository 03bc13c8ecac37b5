package sample

import (
	"context"
	"errors"
	"iter"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/envelope"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/planner/infer"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// Envelope returns the envelope of the first files at location if their lines are not their events, and else nil. It is
// much cheaper than Infer. Files that cannot be read have no envelope; the query that reads them reports the cause.
// For a caller that follows the files, an empty batch of Azure is enough, because a flow log begins like that.
func Envelope(ctx context.Context, set *connectors.Set, location string, follows bool) (found *envelope.Format) {
	if location == connectors.Stdin {
		return nil
	}
	for text := range starts(ctx, set, filesource.Selection{Location: location}, maxOpened) {
		own := infer.RewritingEnvelope(text)
		if follows && envelope.Azure.BeginsBatch(text) && len(envelope.Azure.Events(text)) == 0 {
			own = envelope.Azure
		}
		if own == nil || found != nil && own != found {
			return nil
		}
		found = own
	}
	return found
}

// IsColumnar reports whether the first files at location are all columnar, whatever their names. Files that cannot be
// read are not; the query that reads them reports the cause.
func IsColumnar(ctx context.Context, set *connectors.Set, location string) (all bool) {
	location, err := connectors.Absolute(location)
	if isPipe := strings.HasPrefix(location, "/dev/"); isPipe || err != nil {
		return false
	}
	store, err := set.Store(location)
	if err != nil {
		return false
	}
	opened := 0
	err = eachToSample(ctx, set, filesource.Selection{Location: location}, func(o connectors.Object) error {
		head, err := headOf(ctx, store, []connectors.Object{o})
		all = err == nil && serde.Recognize(head) != nil
		opened++
		if !all || opened == maxOpened {
			return filesource.ErrStop
		}
		return nil
	})
	return all && (err == nil || errors.Is(err, filesource.ErrStop))
}

// openLine matches JSON whose first line ends within a value.
var openLine = lazyregexp.New(`\A\s*(?:[\[{]|[\[{][{ ]*".*[\[{,]) *\r?\n\s*["{]`)

// IsIndentedJSON reports whether the first file of n has JSON values of several lines, which a table would join.
func (n Named) IsIndentedJSON(ctx context.Context, set *connectors.Set) bool {
	files := filesource.Selection{Location: n.Location, Exclude: connectors.SplitPatterns(n.Exclude)}
	return slices.ContainsFunc(slices.Collect(starts(ctx, set, files, 1)), openLine().Match)
}

// starts yields the start of the text of each of the first files that are not archived, or nil for one that cannot be
// read.
func starts(ctx context.Context, set *connectors.Set, sel filesource.Selection, most int) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		var err error
		sel.Location, err = connectors.Absolute(sel.Location)
		isPipe := strings.HasPrefix(sel.Location, "/dev/") && sel.Location != connectors.Stdin // which is copied
		if err != nil || isPipe {
			return
		}
		store, err := set.Store(sel.Location)
		if err != nil {
			return
		}
		err = eachToSample(ctx, set, sel, func(o connectors.Object) error {
			s, err := sampleFile(ctx, store, o, "", extent{start: quick.each.start})
			most--
			if err == nil && (!yield(s.Text) || most == 0) {
				return filesource.ErrStop
			}
			return err
		})
		if err != nil && !errors.Is(err, filesource.ErrStop) {
			yield(nil)
		}
	}
}

// eachToSample is like filesource.Each up to the first archived object. Years of those may follow, so it goes on with
// the readable files of a survey, which may repeat earlier ones.
func eachToSample(
	ctx context.Context, set *connectors.Set, sel filesource.Selection, each func(connectors.Object) error,
) error {
	archived := false
	err := filesource.Each(ctx, set, sel, func(o connectors.Object) error {
		if archived = o.IsArchived(); archived {
			return filesource.ErrStop
		}
		return each(o)
	})
	if !archived {
		return err
	}
	files, _, err := filesource.Survey(ctx, set, sel)
	if err != nil {
		return err
	}
	for _, o := range filesource.ToSample(files) {
		if err := each(o); err != nil {
			return err
		}
	}
	return nil
}
