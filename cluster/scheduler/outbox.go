package scheduler

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/winnowdb/winnow/catalog/schedule"
	"github.com/winnowdb/winnow/planner/parse"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/diag/redact"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// notices queues the notifications about e.
func (r *Runner) notices(s schedule.State, q *schedule.Query, e *schedule.Execution, table *Table) error {
	receivers := strings.Fields(property.Notify.Get(q.Props))
	status, err := outcome(s, q, e)
	if err != nil || status == "" || len(receivers) == 0 {
		return err
	}
	wanted, ok := property.NotifyOn.Lookup(q.Props)
	if !ok {
		if wanted = []string{"failure", "recovery"}; table != nil { // receivers of a result also want to hear of successful runs
			wanted = append(wanted, "success")
		}
	}
	if !slices.Contains(wanted, status) {
		return nil
	}
	n := &Notice{
		ID: e.Run, Report: q.Name, Planned: e.Clock.Format("2006-01-02 15:04"), Status: status, Reason: e.Reason, Written: e.Rows,
		Table: table, Chart: property.MailChart.Get(q.Props), Subject: property.Subject.Get(q.Props),
	}
	if table != nil {
		n.File, table.File = table.File, nil
	}
	if n.Subject != "" {
		if n.Subject, err = parse.Expand(n.Subject, e.Variables()); err != nil {
			return err
		}
	}
	b, err := json.Marshal(n)
	if err != nil {
		return err
	}
	for _, to := range receivers {
		if err := s.PutMessage(&schedule.Message{To: to, Notice: b}); err != nil {
			return err
		}
	}
	return nil
}

// outcome returns success, failure or recovery, or "" if no notice is wanted.
func outcome(s schedule.State, q *schedule.Query, e *schedule.Execution) (string, error) {
	switch e.Status {
	case schedule.Failed:
		return "failure", nil
	case schedule.Skipped:
		return "", nil
	}
	before, err := s.History(q.ID, time.Time{}, e.Planned.Add(-time.Second), 1)
	if err == nil && len(before) == 1 && before[0].Status == schedule.Failed {
		return "recovery", nil
	}
	return "success", err
}

// lease is how long a notification is reserved for the process that sends it. maxAttempts makes the retries end within a day.
const (
	lease       = 2 * sendLimit
	maxAttempts = 10
)

// deliver sends the queued notifications. One that fails is retried with a growing delay. No run waits for it.
func (r *Runner) deliver(ctx context.Context) error {
	for ctx.Err() == nil {
		var m *schedule.Message
		waiting := false
		err := r.Schedules.Schedules(ctx, func(s schedule.State) error {
			all, err := s.Messages()
			waiting = slices.ContainsFunc(all, func(m *schedule.Message) bool { return !m.After.After(r.Now()) })
			return err
		})
		if err != nil || !waiting {
			return err
		}
		err = r.Schedules.ChangeSchedules(ctx, func(s schedule.State) error {
			all, err := s.Messages()
			if i := slices.IndexFunc(all, func(m *schedule.Message) bool { return !m.After.After(r.Now()) }); i >= 0 {
				m = all[i]
				m.After = r.Now().Add(lease)
				m.Attempts++
				return s.PutMessage(m)
			}
			return err
		})
		if err != nil || m == nil {
			return err
		}
		n := &Notice{}
		err = json.Unmarshal(m.Notice, n)
		if err == nil {
			err = r.Senders.Send(ctx, m.To, n, r.Now())
		}
		if err != nil {
			r.Log.Warn("notice", "run", n.ID, "to", redact.Receivers(m.To), "attempt", m.Attempts, "err", err)
		}
		err = r.Schedules.ChangeSchedules(context.WithoutCancel(ctx), func(s schedule.State) error {
			if err == nil || m.Attempts >= maxAttempts || diag.KindOf(err) == diag.Denied {
				return s.DropMessage(m.ID)
			}
			m.After = r.Now().Add(time.Minute << m.Attempts)
			return s.PutMessage(m)
		})
		if err != nil {
			return err
		}
	}
	return nil
}
