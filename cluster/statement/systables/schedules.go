package systables

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/winnowdb/winnow/catalog/schedule"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag/redact"
)

// scheduleTables returns the tables of InformationSchema that describe scheduled queries. The leading columns are the
// same as in Hive. Times are in the session's time zone.
func scheduleTables() []definition {
	return []definition{
		{"scheduled_queries", `scheduled_query_id:bigint schedule_name enabled:boolean schedule user query
			next_execution:timestamp zone properties last_state last_execution:timestamp last_error`,
			perSchedule((*scan).addSchedule)},
		{"scheduled_executions", `scheduled_execution_id:bigint schedule_name run_id state planned_time:timestamp
			start_time:timestamp end_time:timestamp error_message attempts:int rows_written:bigint rows_read:bigint
			bad_rows:bigint warnings incomplete:boolean notification input_records:bigint input_bytes:bigint
			input_measure`, perSchedule((*scan).addExecutions)},
	}
}

// MaxExecutions is the maximum number of executions per scheduled query that the table scheduled_executions shows. It shows the newest.
const MaxExecutions = 1000

// perSchedule returns an opener for a table that has rows for each scheduled query.
func perSchedule(add func(*scan, *batcher, schedule.State, *schedule.Query) error) opener {
	return atOnce(func(s *scan, ctx context.Context, out *batcher) error {
		return s.Schedules.Schedules(ctx, func(state schedule.State) error {
			all, err := state.Queries()
			for _, q := range all {
				if err := add(s, out, state, q); err != nil {
					return err
				}
			}
			return err
		})
	})
}

func (s *scan) addSchedule(out *batcher, state schedule.State, q *schedule.Query) error {
	ended, err := state.History(q.ID, time.Time{}, s.Values.Now.AddDate(1, 0, 0), 1)
	if err != nil {
		return err
	}
	last := &schedule.Execution{}
	if len(ended) == 1 {
		last = ended[0]
	}
	var next time.Time
	if when, err := q.Schedule(); err == nil && !q.Disabled {
		next = when.Next(s.Values.Now).At
	}
	out.add(int64(q.ID), q.Name, !q.Disabled, q.When, q.User, redact.SQL(q.Statement), s.shown(next), q.Zone, propertyList(q.Props),
		optional(last.Status), s.shown(last.Started), optional(redact.Text(last.Reason)))
	return nil
}

func (s *scan) addExecutions(out *batcher, state schedule.State, q *schedule.Query) error {
	open, err := state.Open(q.ID)
	if err != nil {
		return err
	}
	ended, err := state.History(q.ID, time.Time{}, s.Values.Now.AddDate(1, 0, 0), MaxExecutions)
	if err != nil {
		return err
	}
	slices.Reverse(open)
	for _, e := range append(open, ended...) {
		records, bytes, measure := inputColumns(e)
		out.add(int64(e.ID), e.Name, e.Run, string(e.Status), s.shown(e.Planned), s.shown(e.Started), s.shown(e.Ended), optional(redact.Text(e.Reason)),
			int32(e.Attempts), e.Rows, e.Read, e.Bad, optional(redact.Text(strings.Join(e.AllWarnings(), "\n"))),
			e.Incomplete, optional(e.Notification()), records, bytes, measure)
	}
	return nil
}

// inputColumns returns the sums of the inputs of e, and the weakest of their measures. A sum is nil if an input
// lacks it or is hidden.
func inputColumns(e *schedule.Execution) (records, bytes, measure any) {
	if len(e.Inputs) == 0 {
		return nil, nil, nil
	}
	var recordSum, byteSum int64
	counted, sized, measured, shown := true, true, true, true
	for _, input := range e.Inputs {
		recordSum += input.Records
		for _, n := range input.Bytes {
			byteSum += n
		}
		counted, sized = counted && !input.Uncounted, sized && len(input.Bytes) > 0
		measured, shown = measured && (!input.Uncounted || len(input.Bytes) > 0), shown && !input.Hidden
	}
	if counted && shown {
		records = recordSum
	}
	if sized && shown {
		bytes = byteSum
	}
	switch {
	case counted:
		return records, bytes, "records"
	case measured:
		return records, bytes, "bytes"
	}
	return records, bytes, "none"
}

// shown returns t in the session's time zone, in whole seconds.
func (s *scan) shown(t time.Time) time.Time {
	return t.In(s.Values.Now.Location()).Truncate(time.Second)
}

// propertyList returns properties in the syntax of a statement.
func propertyList(props map[string]string) optional {
	var out []string
	for _, k := range slices.Sorted(maps.Keys(props)) {
		out = append(out, ast.Quote(k)+"="+ast.Quote(redact.Property(k, props[k])))
	}
	return optional(strings.Join(out, ", "))
}
