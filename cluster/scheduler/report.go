package scheduler

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog/schedule"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/cluster/statement/scheduleddl"
	"github.com/winnowdb/winnow/cluster/statement/tracker"
	"github.com/winnowdb/winnow/cluster/warehouse/commands"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/numformat"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// report collects the content of the notifications for one run. It is completed before the run's outcome is committed, so that the notifications are
// queued in the same transaction. A killed attempt leaves nothing behind: the next attempt builds the report again from the saved rows.
type report struct {
	*Runner
	q     *schedule.Query
	e     *schedule.Execution
	parts []*part
	rows  schedule.Rows // what kind of rows parts has

	deadlines tracker.Deadlines // of time.limit

	verdict  verdict
	warnings warning.List // of the statement: why the rows are incomplete or changed
	receipts warning.List // what the commit has moved to the trash
	caveats  warning.List // what its readers are told about those and the verdict
	empty    bool         // the statement has found no rows
	refused  bool         // max.bad.rows has failed the run
	withheld bool         // its period has no files, so its rows must not replace those in a spreadsheet
	unbound  bool         // the path of its period has no files, so the statement has no columns and could not run

	attached []string // the paths of the documents that are attached
	room     int      // bytes that are left for attachments
}

// part is one set of rows in a report: the result of a query, or the rows added to one spreadsheet.
type part struct {
	*excerpt
	saved   string              // the file with all rows, if there is one
	query   string              // the SQL of a query's rows
	sheet   *commands.Sheet     // nil for a query
	doc     connectors.Document // of sheet
	formats map[string]numformat.Format
	shown   *Table // for people
}

// props returns the properties of the spreadsheet for its handler.
func (p *part) props() map[string]string {
	props := p.sheet.Table.Properties()
	props["location"] = p.sheet.Table.Location
	return props
}

func (r *report) newPart(saved string) *part {
	memory := budget.New(r.Coord.Config().Memory.Levels().Total / excerptPart)
	if isFurtherResult := len(r.parts) > 0 && r.rows == schedule.Returned; isFurtherResult {
		memory = r.parts[len(r.parts)-1].memory
	}
	p := &part{excerpt: &excerpt{keep: maxShown, memory: memory}, saved: saved, query: r.q.Statement}
	if r.q.Sets(property.MailChart.Declaration) {
		p.keep = maxCharted
	}
	if property.OnlyIfChanged.Get(r.q.Props) {
		p.sum = new([2]uint64)
	}
	return p
}

// again reports whether the run repeats its period on purpose, as with backfill --again.
func (r *report) again() bool { return r.e.Repeat > 0 && r.e.Key == r.e.Run }

// setWarnings records the warnings of the statement with the run, and keeps those that its readers must know.
func (r *report) setWarnings(all warning.List) {
	r.warnings = all.Affecting()
	r.caveats = r.verdict.caveats(r.warnings)
	all = append(r.verdict.inputWarnings(), all...)
	r.e.Inputs = r.verdict.Inputs
	r.e.Warnings, r.e.Incomplete = all.Grouped().Texts(), all.AffectsResult()
	for _, note := range all.WithCode(warning.Workbook).Notes() { // they name the cells that the run has rewritten
		r.e.Warnings = append(r.e.Warnings, note.String())
	}
}

// addReceipts records with the run what its commit moves to the trash.
func (r *report) addReceipts(receipts warning.List) {
	r.receipts = receipts
	for _, w := range receipts {
		r.e.Warnings = append(r.e.Warnings, w.String())
	}
}

// addResult adds the result of a query to the report. If the rows will be attached to an email, the last argument is the path of a file that holds a
// copy of them.
func (r *report) addResult(ctx context.Context, res *coord.Result, headings []string, saved string) error {
	p := r.newPart(saved)
	if err := p.read(ctx, res); err != nil {
		return err
	}
	p.formats = scheduleddl.FormatsOf(r.q, nil)
	p.shown = p.readable(p.formats)
	p.shown.Columns = headings
	r.parts, r.rows = append(r.parts, p), schedule.Returned
	return nil
}

// addSheets adds the rows that the spreadsheets of an INSERT received, if the receivers are notified of successful runs.
func (r *report) addSheets(ctx context.Context, sheets []commands.Sheet) error {
	if len(sheets) == 0 || !r.q.Notifies(schedule.Success, schedule.Written) {
		return nil
	}
	r.parts, r.attached, r.rows = nil, nil, schedule.Written // the statement may have begun again
	total := int64(0)
	for _, s := range sheets {
		p := r.newPart(s.Saved)
		for _, c := range s.Table.Columns {
			p.fields = append(p.fields, arrow.Field{Name: c.Name, Type: c.Type})
		}
		if err := s.ReadNew(p.add); err != nil {
			return err
		}
		p.sheet, p.formats = &s, scheduleddl.FormatsOf(r.q, s.Table)
		p.shown = p.readable(p.formats)
		p.shown.Target = s.Table.Name
		if p.err != nil { // the rows have been delivered
			r.note(p, "The rows are too large, so the table and the chart show only the first ones.", p.err)
		}
		if _, err := property.Formats.Read(s.Table.Properties()); err != nil {
			r.note(p, "The table property formats is not valid, and was ignored.", err)
		}
		r.locate(ctx, p)
		r.parts, total = append(r.parts, p), total+p.count
	}
	r.e.Rows = max(r.e.Rows, total) // an attempt after a kill has counted none
	return r.illustrate(ctx)
}

// locate looks up the file or online document that holds the spreadsheet of p, and stores it in p.doc.
func (r *report) locate(ctx context.Context, p *part) {
	if p.sheet.Outdated { // so its file is not attached
		r.note(p, "The spreadsheet keeps the rows of a later run.", nil)
		return
	}
	handler, err := r.Coord.Config().Set.Handler(p.sheet.Table.Handler)
	if documents, ok := handler.(connectors.Documents); ok {
		p.doc, err = documents.Document(settings.NewContext(ctx, p.sheet.Settings), p.props())
	}
	if err != nil {
		p.doc = connectors.Document{}
		r.note(p, "The spreadsheet could not be opened again after the rows were added.", err)
	}
	if p.shown.Link = p.doc.URL; p.doc.Behind {
		fate := "be added"
		if p.sheet.Replaced {
			fate = "replace the old ones"
		}
		r.note(p, "The workbook is open in another program. These rows will "+fate+" when it is closed.", nil)
	}
}

// illustrate adds the charts and attachments. If one of them cannot be created, the email gets a note but the run still succeeds, because the rows have
// already been delivered.
func (r *report) illustrate(ctx context.Context) error {
	if !slices.ContainsFunc(r.q.Receivers(), func(to string) bool { return schedule.ChannelOf(to) == schedule.Mail }) {
		return nil
	}
	r.room = maxAttachedBytes
	parts := slices.DeleteFunc(slices.Clone(r.parts), func(p *part) bool { return len(p.fields) == 0 })
	for _, p := range parts {
		isTextResult := p.shown.Title != "" && !slices.Contains(p.shown.Numbers, true) // the chart is for the others
		if property.MailChart.Get(r.q.Props) != "" && !isTextResult {
			r.draw(ctx, p)
		}
	}
	switch kind := property.Attach.Get(r.q.Props); {
	case kind == "xlsx" && r.rows == schedule.Returned:
		r.attachRows(ctx, parts, kind)
	case kind != "":
		for _, p := range parts {
			r.attach(ctx, p, kind)
		}
	}
	return context.Cause(ctx)
}

// note adds text to the email as a note on p. If cause is not nil, it also adds a warning with the cause to the run, for the owner of the report.
func (r *report) note(p *part, text string, cause error) {
	p.shown.Notes = append(p.shown.Notes, text)
	if cause != nil {
		r.e.Warnings = append(r.e.Warnings, fmt.Sprintf("%s (%v)", text, cause))
	}
}

// digest returns a hash of the rows, their caveats and their receivers, which the property only.if.changed compares between runs. It returns "" if that property is not
// set.
func (r *report) digest() string {
	if len(r.parts) == 0 || r.parts[0].sum == nil {
		return ""
	}
	h := sha256.New()
	fmt.Fprintf(h, "%q", r.q.Receivers())
	for _, code := range slices.Compact(slices.Sorted(slices.Values(r.caveats.Codes()))) {
		fmt.Fprint(h, code)
	}
	for _, p := range r.parts {
		fmt.Fprintf(h, "%q %d %x", p.exact().Columns, p.count, *p.sum)
	}
	return hex.EncodeToString(h.Sum(nil))
}

// tables returns the report's rows, formatted for the given notification channel.
func (r *report) tables(to schedule.Channel) (all []*Table) {
	for _, p := range r.parts {
		t := new(*p.shown)
		switch to {
		case schedule.Webhook:
			t = p.exact()
			t.Title, t.Target, t.Link = p.shown.Title, p.shown.Target, p.shown.Link
		case schedule.Slack:
			t.Chart, t.File, t.Notes = nil, nil, nil
		}
		all = append(all, t)
	}
	return all
}
