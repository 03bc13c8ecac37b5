package scheduler

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/winnowdb/winnow/catalog/schedule"
	"github.com/winnowdb/winnow/proto/diag/redact"
)

// plannedLayout shows people the time of a run.
const plannedLayout = "2006-01-02 15:04"

// warn prints a line on the console if there is one, and otherwise logs msg with its attributes.
func (r *Runner) warn(line, msg string, attributes ...any) {
	if r.Console == nil {
		r.Log.Warn(msg, attributes...)
		return
	}
	r.print("warning: " + line)
}

func (r *Runner) print(line string) { fmt.Fprintln(r.Console, oneLine(redact.Text(line))) }

// uncounted reports whether the run has succeeded without counting rows, as LOAD DATA does.
func (r *report) uncounted() bool { return r.e.Status == schedule.Done && r.e.Rows == 0 && !r.empty }

func (p *part) isOutdated() bool { return p.sheet != nil && p.sheet.Outdated }

// announce tells the console or the log how an attempt has ended.
func (r *report) announce() {
	e := r.e
	if r.Console == nil {
		attributes := []any{"name", e.Name, "planned", e.Clock.Format(time.DateTime), "status", e.Status}
		if !r.uncounted() {
			attributes = append(attributes, "rows", e.Rows)
		}
		r.Log.Info("report", append(attributes, "reason", e.Reason)...)
		return
	}
	var outcome string
	switch {
	case r.uncounted():
		outcome = "done"
	case e.Status == schedule.Done && slices.ContainsFunc(r.parts, (*part).isOutdated):
		outcome = "the spreadsheet keeps the rows of a later run; --again replaces them"
	case e.Status == schedule.Done:
		outcome = counted(e.Rows, "row")
	case e.Status.Ended():
		outcome = strings.ToLower(string(e.Status)) + ": " + e.Reason
	default:
		outcome = strings.TrimSuffix("will be tried again: "+e.Reason, ": ")
	}
	r.print(e.Name + " of " + e.Clock.Format(plannedLayout) + ": " + outcome)
	for _, text := range append(r.sentences(), r.verdict.footnote()) {
		if text != "" {
			r.print("  " + text)
		}
	}
	for _, w := range r.receipts {
		r.print("  " + w.String())
	}
}
