package schedule

import (
	"slices"
	"strings"

	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// The run outcomes that can trigger a notification. A recovery is a success after a failure.
const (
	Success  = "success"
	Failure  = "failure"
	Recovery = "recovery"
)

// Channel is a kind of notification receiver. Channels are ordered by capability: each can display everything that the preceding ones can.
type Channel int

// The channels.
const (
	Webhook Channel = iota + 1
	Slack
	Mail
)

// ChannelOf returns the channel of a receiver address from the "notify" property.
func ChannelOf(to string) Channel {
	switch {
	case !strings.Contains(to, "://"):
		return Mail
	case strings.HasPrefix(to, "slack:"):
		return Slack
	}
	return Webhook
}

// Receivers returns the receivers that are notified about the runs of q.
func (q *Query) Receivers() []string { return strings.Fields(property.Notify.Get(q.Props)) }

// notifying lists the properties that only have an effect on notifications.
var notifying = []struct {
	*settings.Declaration
	needs   Channel
	success bool // it is about the notification of a successful run
}{
	{property.NotifyOn.Declaration, Webhook, false},
	{property.Subject.Declaration, Slack, false},
	{property.OnlyIfChanged.Declaration, Webhook, true},
	{property.Message.Declaration, Slack, true},
	{property.Formats.Declaration, Slack, true},
	{property.Attach.Declaration, Mail, true},
	{property.MailChart.Declaration, Mail, true},
	{property.ChartColumns.Declaration, Mail, true},
}

// Sets reports whether q sets property d to a value that is neither empty nor the default.
func (q *Query) Sets(d *settings.Declaration) bool {
	value := strings.TrimSpace(q.Props[d.Key])
	return value != "" && !strings.EqualFold(value, d.Default)
}

// Rows describes whether a run produces rows that a notification can include, and where those rows go.
type Rows int

// The kinds of rows.
const (
	NoRows   Rows = iota
	Written       // to a spreadsheet
	Returned      // by a query
)

// Notifies reports whether the receivers of q are notified of the given outcome of a run.
//
// If the property notify.on is not set, the default is to notify them of failures and recoveries. The default also includes every success if the
// statement returns rows, or if q sets a property that configures success notifications.
func (q *Query) Notifies(outcome string, rows Rows) bool {
	if len(q.Receivers()) == 0 {
		return false
	}
	// An unknown event does not invalidate the others.
	wanted := strings.Fields(strings.ReplaceAll(strings.ToLower(q.Props[property.NotifyOn.Key]), ",", " "))
	wanted = slices.DeleteFunc(wanted, func(event string) bool { return property.NotifyOn.Check("", event) != nil })
	if len(wanted) > 0 {
		return slices.Contains(wanted, outcome) || outcome == Recovery && slices.Contains(wanted, Success)
	}
	for _, p := range notifying {
		if p.success && q.Sets(p.Declaration) && (rows != NoRows || p.Declaration == property.Message.Declaration) {
			return true
		}
	}
	return outcome != Success || rows == Returned
}

// Ineffective is a property of a scheduled query that has no effect, together with an error that explains why.
type Ineffective struct {
	Key string
	Err *diag.Error
}

// NoEffect returns an Ineffective for the property d. The argument why is the text that follows "the property has no effect" in the message. The hint
// tells the user what to do.
func NoEffect(d *settings.Declaration, why, hint string) Ineffective {
	return Ineffective{d.Key, diag.Errorf(diag.BadValue, "the property %q has no effect: %s", d.Key, why).WithHint("%s", hint)}
}

// Ineffective returns the properties of q that have no effect regardless of its SQL statement.
func (q *Query) Ineffective() (found []Ineffective) {
	best := Channel(0)
	for _, to := range q.Receivers() {
		best = max(best, ChannelOf(to))
	}
	for _, p := range notifying {
		switch remove := ", or remove " + p.Key; {
		case !q.Sets(p.Declaration):
		case best == 0 && p.Declaration == property.Formats.Declaration:
			found = append(found, NoEffect(p.Declaration, "nobody is notified",
				"add 'notify'='ann@example.org'; for the cells of a spreadsheet, set formats in its TBLPROPERTIES"))
		case best == 0:
			found = append(found, NoEffect(p.Declaration, "nobody is notified", "add 'notify'='ann@example.org'"+remove))
		case best < p.needs && p.needs == Mail:
			found = append(found, NoEffect(p.Declaration, "it applies to emails, and notify contains no email address", "add one to notify"+remove))
		case best < p.needs:
			found = append(found, NoEffect(p.Declaration, "it applies to emails and Slack, and notify contains only webhooks", "add an email address or slack:URL to notify"+remove))
		case p.success && !q.Notifies(Success, Returned):
			found = append(found, NoEffect(p.Declaration, "it applies to successful runs, which notify.on excludes", "add success to notify.on"+remove))
		case p.Declaration == property.ChartColumns.Declaration && !q.Sets(property.MailChart.Declaration):
			found = append(found, NoEffect(p.Declaration, "there is no chart", "add 'chart'='auto'"+remove))
		}
	}
	return found
}
