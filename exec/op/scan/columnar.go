package scan

import (
	"context"
	"errors"
	"io"
	"math"
	"slices"
	"strings"
	"sync"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/prune/bounds"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// columnarScan reads the row groups that begin in the ranges of a task's splits. It uses the parts of the text scan that do not depend on the
// format.
type columnarScan struct {
	*scan
	kind         *columnar.Format  // nil if the files are listed, each with its format
	byID         *columnar.Schema  // nil unless they are
	matching     columnar.Matching // of the files that are not
	want         []columnar.Column // the needed data columns
	names        []string          // of all data columns
	groupFilters []groupFilter
	rowFilters   []*rowFilter
	written      []expr.Expr // all conditions, in the order of the query
	open         *columnarRange
	ahead        lookahead
	seen         *op.Outline   // nil: the rows themselves are needed
	all          []int         // the output columns
	sequence     []int32       // 0, 1, 2 and so on
	live         []int32       // memory for the rows of a batch that are not deleted
	data         []arrow.Array // memory for the needed data columns
	owned        []arrow.Array
}

// columnarRange is a range of a file that is being read, or will be soon.
type columnarRange struct {
	rng    *winnowpb.FileRange
	src    *columnar.Input
	file   columnar.File // nil until the footer is read
	err    error         // why it could not be read
	groups []int         // that have not been begun
	group  int           // that is being read
	rows   columnar.Reader
	batch  int     // the rows of its batch
	starts []int64 // the number of the first row of each row group; only for DELETE
	first  int64   // the number of the batch's first row in the file; only for DELETE
	stats  *winnowpb.Stats

	deleted        *deletedRows // nil: none
	total, skipped int64        // rows of all its row groups, and of those that were left out

	verdicts  map[int]bounds.Verdict // which rows of each row group meet the conditions
	unplanned []int                  // the row groups whose requests are still to be planned
	standIn   *standIn               // returned in the place of the row group; nil: that is read

	byRows []*summarizer // the summaries that need the rows of the group
	flawed bool          // it has caused a warning
	faults faultList     // if ANALYZE wants them
}

func newColumnarScan(s *scan, kind *columnar.Format) (op.Operator, error) {
	p := &columnarScan{scan: s, kind: kind, names: lowerNames(s.spec.DataColumns)}
	p.ahead.mayStop = s.spec.Limit > 0 || s.env.Task.GetStage().GetLimited()
	props := map[string]string{}
	for k, v := range s.spec.Properties {
		props[strings.ToLower(k)] = v
	}
	s.bad = newBadData(s.spec, props)
	needsText := slices.ContainsFunc(s.spec.Columns, isLine)
	if s.records != nil && (needsText || !s.spec.ForDelete) {
		title := "columnar"
		if kind != nil {
			title = kind.Title
		}
		return nil, diag.Errorf(diag.Unsupported, "cannot return raw lines or row offsets for %s: its files are %s", s.spec.Table, title)
	}
	for i, c := range s.columns.need.Columns {
		t, err := datatype.Parse(s.spec.DataColumns[c].Type)
		if err != nil {
			return nil, err
		}
		column := columnar.Column{Name: strings.ToLower(s.spec.DataColumns[c].Name), Type: t, FromMetadata: isListed(s.spec)}
		if fields := s.columns.need.Fields[i]; !s.columns.need.Entries[i] && len(fields) > 0 {
			column.Fields = fields
		}
		p.want = append(p.want, column)
	}
	if isListed(s.spec) {
		var err error
		if p.byID, err = p.schemaByID(); err != nil {
			return nil, err
		}
	} else {
		p.matching = kind.Matching(props, p.names, lowerNames(s.spec.PartitionColumns))
	}
	for i := range s.spec.Columns {
		p.all = append(p.all, i)
	}
	p.data = make([]arrow.Array, len(p.want))
	if p.caching != nil {
		if err := p.summaries.open(s); err != nil {
			return nil, err
		}
	}
	if p.env.Plain {
		return p, nil
	}
	p.addConditions()
	return p, nil
}

func lowerNames(columns []*winnowpb.Field) (names []string) {
	for _, c := range columns {
		names = append(names, strings.ToLower(c.Name))
	}
	return names
}

// Close implements Operator.
func (p *columnarScan) Close() error {
	p.files.close()
	for _, r := range slices.Backward(p.ahead.ranges) {
		p.closeInput(r.src)
	}
	p.ahead = lookahead{}
	err := p.closeRange()
	vec.ReleaseAll(p.owned)
	p.done, p.owned = true, nil
	p.memory.Release()
	return err
}

// Next implements Operator.
func (p *columnarScan) Next(ctx context.Context) (arrow.Record, error) {
	if !p.started {
		p.started = true
		p.openMemory(ctx)
	}
	for !p.done {
		p.memory.Advance()
		if p.env.Slot.Yield(); ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		if p.open == nil {
			more, err := p.nextRange(ctx)
			if p.done = !more; err != nil {
				return nil, err
			}
			continue
		}
		rng := p.open.rng
		rec, err := p.nextBatch(ctx)
		p.reportProgress()
		switch {
		case errors.Is(err, columnar.ErrTooLong):
			p.summaries.reset() // the rows of the batch come again
			err = nil
		case errors.Is(err, io.EOF):
			p.finishSummaries()
			err = p.closeRange()
		case err != nil:
			err = p.failed(rng, err, "the rows before it are kept")
			if closeErr := p.closeRange(); err == nil {
				err = closeErr
			}
		case rec != nil:
			rec, err = p.filterAndLimit(rec)
		}
		if err != nil || rec != nil {
			return rec, err
		}
	}
	return nil, io.EOF
}

// nextBatch returns the rows of the reader's next batch that pass the row filters, or nil if no row passes. It returns io.EOF at the end of the range.
func (p *columnarScan) nextBatch(ctx context.Context) (arrow.Record, error) {
	if err := p.env.Machine.Fault("scan.read"); err != nil {
		return nil, err
	}
	r := p.open
	if r.standIn != nil {
		return p.standInBatch()
	}
	if r.batch = r.rows.Next(); r.batch == 0 {
		return nil, p.nextGroup(ctx)
	}
	if r.starts != nil {
		r.first = r.starts[r.group+1] - r.rows.Left() - int64(r.batch)
	}
	if len(p.all) == 0 {
		r.stats.RowsRead += int64(r.batch)
		if n := r.liveCount(); n > 0 {
			return array.NewRecord(p.schema, nil, int64(n)), nil
		}
		return nil, nil
	}
	left := r.rows.Left() + int64(r.batch)
	rec, err := p.filtered()
	r.stats.RowsRead += left - r.rows.Left()
	decoded := r.rows.BytesDecoded() - r.stats.BytesDecoded
	r.stats.BytesDecoded += decoded
	if limitErr := p.limits.addBytes(int(decoded)); limitErr != nil {
		if rec != nil {
			rec.Release()
		}
		return nil, limitErr
	}
	return rec, err
}

// firstRows returns the numbers from 0 to n-1.
func (p *columnarScan) firstRows(n int) []int32 {
	if n <= scanBatchRows {
		return usualRows()[:n]
	}
	if len(p.sequence) < n {
		p.sequence = sequence(n)
	}
	return p.sequence[:n]
}

// usualRows is shared by all scans, and never changed.
var usualRows = sync.OnceValue(func() []int32 { return sequence(scanBatchRows) })

func sequence(n int) []int32 {
	rows := make([]int32, n)
	for i := range rows {
		rows[i] = int32(i)
	}
	return rows
}

// filtered returns the rows of the reader's current batch that pass the row filters, or nil if no row passes.
func (p *columnarScan) filtered() (arrow.Record, error) {
	if err := p.summarizeBatch(); err != nil {
		return nil, err
	}
	rows := p.liveRows()
	if len(rows) == 0 {
		return nil, nil
	}
	rows, err := p.filterRows(rows)
	if len(rows) > 0 {
		rows, err = p.contenders(rows)
	}
	if len(rows) == 0 {
		return nil, err
	}
	out := vec.NewSelection(p.env.Mem, p.schema, len(rows))
	for _, i := range p.all {
		if err := p.addColumn(out, i, rows); err != nil {
			out.Release()
			return nil, err
		}
	}
	return out, nil
}

// addColumn appends the given rows of output column i to out. Dictionary-encoded strings are referenced rather than copied.
func (p *columnarScan) addColumn(out *vec.Selection, i int, rows []int32) error {
	if _, whole := p.columns.wholeColumn(i); whole && !p.env.Plain {
		source, positions, err := p.open.rows.Selected(p.columns.from[i].decoded, rows)
		if source != nil {
			out.AddRows(source, positions)
		}
		if source != nil || err != nil {
			return err
		}
	}
	a, err := p.array(i, rows)
	if err == nil {
		out.AddArray(a)
	}
	return err
}

// nextGroup starts reading the next row group that may contain matching rows. It returns io.EOF if there is none.
func (p *columnarScan) nextGroup(ctx context.Context) error {
	r := p.open
	for len(r.groups) > 0 {
		g := r.groups[0]
		r.groups = r.groups[1:]
		matches := p.mayHave(r, g)
		if matches {
			r.standIn = p.outline(r, g)
		}
		p.summarizeGroup(g, matches && r.standIn == nil)
		if r.standIn != nil {
			r.stats.RowsRead += r.file.GroupRows(g)
			return nil
		}
		if !matches {
			r.skipped += r.file.GroupRows(g)
			continue
		}
		for _, f := range p.rowFilters {
			f.asked, f.kept, f.passes = f.asked/2, f.kept/2, f.passes[:0]
		}
		r.group = g
		p.planFrom(ctx, g)
		if r.deleted != nil && r.deleted.lacksKeys {
			if err := p.markDeletedKeys(ctx); err != nil {
				return err
			}
		}
		return r.rows.Begin(g)
	}
	return io.EOF
}

// arrays returns one Arrow array for each of the given output columns, restricted to the given rows. The caller releases the arrays.
func (p *columnarScan) arrays(columns []int, rows []int32) ([]arrow.Array, error) {
	out := make([]arrow.Array, 0, len(columns))
	for _, i := range columns {
		a, err := p.array(i, rows)
		if err != nil {
			vec.ReleaseAll(out)
			return nil, err
		}
		out = append(out, a)
	}
	return out, nil
}

func (p *columnarScan) array(i int, rows []int32) (arrow.Array, error) {
	c, from := p.spec.Columns[i], p.columns.from[i]
	if c.Source == winnowpb.ScanColumn_BLOCK_OFFSET {
		return p.rowNumbers(rows), nil
	}
	if from.decoded < 0 {
		p.runs = append(p.runs[:0], fileRun{p.open.rng, len(rows)})
		return p.column(i, c, nil, len(rows))
	}
	a, err := p.open.rows.Values(from.decoded, rows)
	if err != nil {
		return nil, err
	}
	defer a.Release()
	if from.mapKey >= 0 {
		return mapEntry(p.env, a.(*array.Map), c.Path[0]), nil
	}
	p.data[from.decoded] = a
	return p.columns.array(i, p.data, p.schema.Field(i).Type), nil
}

// mapEntry returns the value of a key in each map, or NULL if the map does not have it.
func mapEntry(env *op.Env, m *array.Map, key string) arrow.Array {
	keys := m.Keys().(*array.String)
	at := make([]int32, m.Len())
	for i := range at {
		at[i] = -1
		if m.IsNull(i) {
			continue
		}
		for from, to := m.ValueOffsets(i); from < to; from++ {
			if keys.Value(int(from)) == key {
				at[i] = int32(from)
				break
			}
		}
	}
	return vec.Take(env.Mem, m.Items(), at)
}

// nextRange opens the next range. It returns false if there is none.
func (p *columnarScan) nextRange(ctx context.Context) (bool, error) {
	for {
		r, err := p.takeRange(ctx)
		if r == nil || err != nil {
			return false, err
		}
		err = p.openRange(ctx, r)
		if err == nil {
			return true, nil
		}
		p.leaveRange(r)
		if err = p.failed(r.rng, err, "it is skipped"); err != nil {
			return false, err
		}
	}
}

// failed returns the error for a range that cannot be read, or nil if the table tolerates that; see badData.damaged.
func (p *columnarScan) failed(rng *winnowpb.FileRange, err error, kept string) error {
	if p.byID != nil {
		return p.listedError(rng, err)
	}
	return p.bad.damaged(located(rng, err), rng.Path, kept, p.env.Counters)
}

// located returns err annotated with the name of its file.
func located(rng *winnowpb.FileRange, err error) error {
	if err == nil {
		return nil
	}
	return (&openFile{rng: rng}).located(err)
}

// These constants are the number of bytes of a column to fetch per request. Requests to a remote store are larger, because each has a high latency.
const (
	nearPiece = 1 << 20
	farPiece  = 8 << 20
)

func (p *columnarScan) openRange(ctx context.Context, r *columnarRange) error {
	if r.err != nil {
		return r.err
	}
	rng, src, f := r.rng, r.src, r.file
	if err := p.checkFooter(f, rng); err != nil {
		return err
	}
	deleted, err := p.findDeleted(ctx, rng, f, r.groups)
	if err != nil {
		return err
	}
	if rng.Summarize && p.listsFaults() {
		if err := p.listFaults(r); err != nil {
			return err
		}
	}
	stats := &winnowpb.Stats{}
	if rng.Offset == 0 {
		stats.Files = 1
	}
	piece := int64(nearPiece)
	if src.IsRemote() {
		piece = farPiece
	}
	batch := p.full()
	if len(p.all) == 0 {
		batch = math.MaxInt
	} else if len(p.written) > 0 || deleted != nil {
		batch = p.batchRows()
	}
	rows, err := f.NewReader(src, p.want, columnar.Options{
		Cast: funcs.CastStored,
		Rows: batch, Bytes: int(max(op.BatchBytes(p.env.Budget), largeBatch)), Piece: piece, Planned: src.IsRemote(),
		Mem: p.env.Mem, Memory: p.memory, Unfit: p.unfit,
	})
	if err != nil {
		p.env.Counters.Add(stats)
		if p.spec.Guessed && diag.KindOf(err) == diag.Unsupported {
			return p.footerMisfit(rng, "has types that the sample lacked")
		}
		return err
	}
	r.deleted, r.rows, r.stats = deleted, rows, stats
	if p.spec.ForDelete {
		r.starts = groupStarts(f)
	}
	p.open = r
	if p.top.filter != nil {
		p.top.filter.Borrow(rows.IsLossless() && !p.bad.strict && !slices.ContainsFunc(p.written, expr.MayComplain))
	}
	p.summaries.begin(rng, everySummary)
	for _, g := range p.open.groups {
		p.open.total += f.GroupRows(g)
	}
	if p.open.total > 0 && p.byID == nil {
		p.warnOfNames(f.Names(), rng.Path)
	}
	return nil
}

// openColumns opens a file, whose columns then have the names of the table.
func (p *columnarScan) openColumns(ctx context.Context, src columnar.Source, rng *winnowpb.FileRange) (columnar.File, error) {
	if p.byID != nil {
		return p.openListed(ctx, src, rng, p.byID)
	}
	f, err := p.footer(ctx, p.kind, src, rng)
	if err == nil && p.matching.ByPosition(f) {
		f = f.Named(p.names)
	}
	return f, err
}

// warnOfNames warns if a file lacks a needed column and has one that the table lacks. If it has no such column, the
// table got the needed one later.
func (p *columnarScan) warnOfNames(names []string, path string) {
	lacked := slices.IndexFunc(p.want, func(c columnar.Column) bool { return !slices.Contains(names, c.Name) })
	if lacked < 0 {
		return
	}
	if name, unknown := p.want[lacked].Name, p.undeclared(names); len(unknown) > 0 {
		p.warn(warning.MissingColumn.Newf("%s has no column %s, which is NULL there, but has %s",
			path, name, strings.Join(unknown, ", ")).InFile(path).OfColumn(name))
	}
}

// undeclared removes from the names of a file's columns those that the table has, or has dropped.
func (p *columnarScan) undeclared(names []string) []string {
	declared := map[string]bool{columnar.RowNumbers: true}
	for _, c := range slices.Concat(p.spec.DataColumns, p.spec.PartitionColumns) {
		declared[strings.ToLower(c.Name)] = true
	}
	for name := range strings.SplitSeq(property.DroppedColumns.Get(p.spec.Properties), ",") {
		declared[name] = true
	}
	return slices.DeleteFunc(names, func(name string) bool { return declared[name] })
}

func (p *columnarScan) warn(w warning.Warning) {
	if p.open != nil {
		p.open.flawed = true
	}
	p.env.Counters.Warn(w.OnTable(p.spec.Table))
}

// unfit reports a value in a file that the column's type cannot represent. It returns an error in strict mode, and adds a warning otherwise.
func (p *columnarScan) unfit(w warning.Warning) error {
	if p.spec.Guessed && p.open != nil {
		return p.footerMisfit(p.open.rng, "has a value of "+w.Column+" that does not fit the type which the sample suggested")
	}
	if p.bad.strict {
		return diag.Errorf(diag.BadValue, "%s", w.Text).WithReason(diag.Reason(w.Code)).
			WithHint("without %s such values are NULL", p.bad.cause())
	}
	if p.spec.ForDelete { // the reader does not tell in which row the value is
		return diag.Errorf(diag.BadValue, "nothing was deleted: %s", w.Text).WithReason(diag.Reason(w.Code)).
			WithHint("give the column a type that holds all its values")
	}
	w.Text += "; such values are NULL"
	p.warn(w)
	return nil
}

func (p *columnarScan) closeRange() error {
	r := p.open
	if r == nil {
		return nil
	}
	p.open = nil
	for _, w := range r.rows.Changed() {
		p.warn(w)
	}
	err := r.rows.Close()
	p.memory.Release()
	p.leaveRange(r)
	p.env.Counters.Add(r.stats)
	p.env.Counters.RangeDone(r.rng.Length)
	return err
}
