package property

import (
	"strconv"
	"strings"

	"github.com/winnowdb/winnow/proto/settings"
)

// Schedules lists the properties of scheduled queries.
var Schedules = settings.ListOf(After, Attach, CatchUp, MailChart, ChartColumns, Empty, Formats, MaxBadRows, Message, Notify, NotifyOn, OnlyIfChanged,
	Retries, RowCount, Subject, TimeLimit, WaitPartitions, WaitQuiet, ScheduleZone)

// The properties of scheduled queries.
var (
	After  = settings.Names("after", "", "load", nil, "scheduled queries, separated by commas, that must succeed before this one runs")
	Attach = settings.Enum("attach", "", []string{"xlsx", "csv", "html"},
		"the mail has a file: the target of the INSERT if it is of this kind, or else one with the rows")
	CatchUp      = settings.Enum("catch.up", "", []string{"all", "last", "none"}, "which missed runs are made late")
	MailChart    = settings.Enum("chart", "", []string{"line", "bar", "auto"}, "the mail has a chart")
	ChartColumns = settings.Names("chart.columns", "", "n", nil, "the columns of the chart, separated by commas; default: chosen by their types and names")
	Empty        = settings.Enum("empty", "write", []string{"write", "skip", "fail"}, "what a run does if its result has no rows")
	MaxBadRows   = settings.New(settings.Declaration{
		Key: "max.bad.rows", Doc: "the share of unreadable rows that is allowed", Wanted: "a share such as 1% or 0.01", Example: "1%", Wrong: "few",
	}, parseShare)
	Message        = settings.Text("message", "", "Errors of ${run.date}.", "a text above the rows of a successful run; it can have variables")
	Notify         = settings.Text("notify", "", "ann@example.org", "who gets messages: mail addresses, URLs of webhooks and slack:URL, separated by blanks")
	NotifyOn       = settings.Names("notify.on", "", "success", []string{"success", "failure", "recovery"}, "when messages are sent, separated by commas")
	OnlyIfChanged  = settings.Bool("only.if.changed", "false", "a successful run sends nothing if its rows equal those that were sent last")
	Retries        = settings.Int("retries", 5, 0, settings.Unbounded, "how often a run is repeated after a temporary error")
	RowCount       = settings.Enum("row.count", "any", []string{"check", "any"}, "check: a run fails if its number of rows is far from that of earlier runs")
	Subject        = settings.Text("subject", "", "Errors", "the subject of the mail and the heading in Slack; it can have variables")
	TimeLimit      = settings.Duration("time.limit", "", "how long a run may take")
	WaitPartitions = settings.Bool("wait.partitions", "false", "wait until the partitions that the query names exist")
	WaitQuiet      = settings.Duration("wait.quiet", "", "how long the query's files must be unchanged before it runs")
	ScheduleZone   = settings.Zone("zone", "", "time zone of the schedule; default: the session's")
)

func parseShare(text string) (float64, bool) {
	number, percent := strings.CutSuffix(text, "%")
	v, err := strconv.ParseFloat(strings.TrimSpace(number), 64)
	if percent {
		v /= 100
	}
	return v, err == nil && v >= 0
}
