package logsearch

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/winnowdb/winnow/cluster/client"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/eventtime"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/timezone"
	"github.com/winnowdb/winnow/proto/warning"
)

// findTime sets t.Time and t.Instant if the table has an event time that the user may read.
func (t *Table) findTime(ctx context.Context, c client.Client) error {
	column := ast.QuoteName(eventtime.Name)
	res, err := run(ctx, c, "select "+column+" from "+t.From+" where false")
	if refused(err) {
		return nil
	} else if err != nil {
		return err
	}
	t.Time, t.Instant, t.TimeWarnings = column, column, res.Stats.GetWarnings()
	zone, err := timezone.Load(c.State().Zone)
	if err == nil && !eventtime.IsUTC(zone) {
		t.Instant = ast.QuoteName(eventtime.UTCName)
	}
	return err
}

// CheckTime clears the time of t if a query with the given condition has none. A condition on the stored records of an
// inferred table makes the query read those, and a batch of events has no time.
func (t *Table) CheckTime(ctx context.Context, c client.Client, where string) {
	if t.Time == "" || where == "" {
		return
	}
	try := func(column string) error { // the search itself reports a wrong condition
		_, err := run(ctx, c, "select "+column+" from "+t.From+" where false and (\n"+where+"\n)")
		return err
	}
	if diag.KindOf(try(t.Time)) == diag.Unknown && try("1") == nil {
		t.Time, t.Instant, t.TimeWarnings = "", "", nil
	}
}

// PrunesByTime reports whether a time range spares a search of t the files outside it.
func (t *Table) PrunesByTime(ctx context.Context, c client.Client) (bool, error) {
	if t.Time == "" {
		return false, nil
	}
	if t.derived != nil {
		return t.derived.prunes, nil
	}
	res, err := run(ctx, c, "select 1 from "+t.From+" where "+compare(t.Time, "<", time.Unix(0, 0).UTC())+" limit 0")
	if refused(err) {
		return false, nil
	}
	return res.PrunedByTime, err
}

// Range returns the conditions for the records at or after since and before until. Both are wall-clock times whose
// zones are ignored; a zero time sets no bound.
func (t *Table) Range(since, until time.Time) (conditions []string, err error) {
	if !since.IsZero() {
		conditions = append(conditions, t.bound(">=", since)...)
	}
	if !until.IsZero() {
		conditions = append(conditions, t.bound("<", until)...)
	}
	if conditions != nil && t.Time == "" {
		cause := t.Name + " has no column with the time of its records"
		for _, f := range slices.Backward(t.Columns) {
			if why := eventtime.WhyNot(f.Name, f.Type); why != "" && t.Records {
				cause = "in " + t.Name + ", " + why
			}
		}
		return nil, diag.Errorf(diag.Unknown, "cannot apply a time range: %s", cause).
			WithHint("use a condition on its columns, or name one in the table property '%s'", property.EventTime.Key)
	}
	return conditions, nil
}

// bound returns the conditions for one end of a range.
func (t *Table) bound(op string, at time.Time) (conditions []string) {
	if t.derived != nil && t.derived.coarse != nil {
		conditions = append(conditions, t.derived.coarse(op, at))
	}
	return append(conditions, compare(t.Time, op, at))
}

// fromNow returns the first condition of Range in a form that names the current time, so that the engine checks the
// zone of the log. The bound stays fixed, because all statements of a search must select the same records.
func (t *Table) fromNow(since, until time.Time) string {
	op, bound := ">=", since
	if since.IsZero() {
		op, bound = "<", until
	}
	return fmt.Sprintf("%s %s coalesce(%s, localtimestamp)", t.Time, op, literal(bound))
}

func compare(x, op string, bound time.Time) string { return x + " " + op + " " + literal(bound) }

func literal(at time.Time) string { return at.Format("timestamp '2006-01-02 15:04:05.999999999'") }

// DoubtsZone reports whether a search of t would warn that its times seem to be in another zone than the session's.
// It reads only the ends of a few files.
func (s Search) DoubtsZone(ctx context.Context, c client.Client, t *Table) (bool, error) {
	if t.Time == "" || !t.Records {
		return false, nil
	}
	res, err := run(ctx, c, "select count(*) from "+t.From+" where `$file_size` < 0 and "+t.fromNow(s.Since, s.Until))
	if _, ok := warning.Refused(err); ok { // the search itself reports it
		return false, nil
	}
	doubts := res.Stats.WarningList().WithCode(warning.TimeColumn)
	return slices.ContainsFunc(doubts, func(w warning.Warning) bool { return w.Column == eventtime.Name }), err
}
