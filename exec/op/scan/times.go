package scan

import (
	"slices"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/prune/bounds"
	"github.com/winnowdb/winnow/exec/prune/scantimes"
	"github.com/winnowdb/winnow/exec/prune/summary"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file records the range of the event times in each file. If a time cannot be computed, the file gets no range,
// so it is read again, and a query that uses the time gets the error.

// prunesBy reports whether the dates in paths are trusted for a data column. Conditions on it are not pushed into the
// decoder, because the rows that they reject are those that pruning would lose unless their times are recorded.
func (s *scan) prunesBy(column int) bool {
	return s.spec.Time != nil && int(s.spec.Time.Column) == column
}

// addTimes marks the requested summaries that describe the event time, and adds those of computed times.
func (m *summaries) addTimes(s *scan) error {
	if !slices.ContainsFunc(s.files.ranges, (*winnowpb.FileRange).GetSummarize) {
		return nil
	}
	times, err := scantimes.Of(s.spec)
	for i, value := range times {
		inputs := slices.DeleteFunc(scantimes.Inputs(value), func(f scantimes.Field) bool { return !s.isOfRecords(f.Column) })
		for _, one := range m.all {
			if one.wanted.Need == uint32(bounds.Range) && slices.ContainsFunc(inputs, one.inputs[0].Equal) {
				one.ofTime = true
			}
		}
		if _, isField := scantimes.FieldOf(value); isField || len(inputs) == 0 {
			continue
		}
		m.all = append(m.all, &summarizer{
			wanted:  &winnowpb.WantedSummary{Column: uint32(scantimes.SummaryColumn(s.spec, i)), Need: uint32(bounds.Range)},
			builder: summary.NewBuilder(bounds.Range, datatype.Timestamp),
			inputs:  inputs, computed: s.newComputedTime(value, inputs, i == 0), ofTime: true,
		})
	}
	return err
}

// computedTime evaluates a time of the scan.
type computedTime struct {
	value   expr.Expr
	inputs  []scantimes.Field
	columns []*winnowpb.ScanColumn
	ctx     funcs.Ctx

	inFile    expr.Expr // value in the open file, over the inputs
	flaws     []*winnowpb.Warning
	hasWarned bool // if only with advice
}

func (s *scan) newComputedTime(value expr.Expr, inputs []scantimes.Field, inUTC bool) *computedTime {
	t := &computedTime{value: value, inputs: inputs, columns: scantimes.Columns(s.spec), ctx: *s.env.Funcs}
	if inUTC {
		t.ctx.Session = new(*t.ctx.Session)
		t.ctx.Session.Zone = time.UTC
	}
	t.ctx.Warn = func(w warning.Warning) {
		t.hasWarned = true
		same := func(flaw *winnowpb.Warning) bool { return flaw.Code == string(w.Code) }
		if w.AffectsResult() && !slices.ContainsFunc(t.flaws, same) {
			t.flaws = append(t.flaws, &winnowpb.Warning{Code: string(w.Code)})
		}
	}
	return t
}

// begin prepares t, which may be nil, for the rows of f. It reports whether their times can be computed.
func (t *computedTime) begin(f *winnowpb.FileRange) (ok bool) {
	if t == nil {
		return true
	}
	ok, t.flaws, t.hasWarned = true, nil, false
	t.inFile = scantimes.MapInputs(t.value, func(input scantimes.Field, typ arrow.DataType) expr.Expr {
		if i := slices.IndexFunc(t.inputs, input.Equal); i >= 0 {
			return &expr.Column{Index: i, T: typ}
		}
		value, err := FileValues(t.columns[input.Column], []*winnowpb.FileRange{f}, typ)
		if err != nil {
			ok = false
			return expr.Null(typ)
		}
		return &expr.Literal{Value: value}
	})
	return ok
}

// addArrays adds the rows that have the given values of the inputs. It reports whether it could.
func (one *summarizer) addArrays(inputs []arrow.Array) bool {
	if slices.Contains(inputs, nil) {
		return false
	}
	if one.computed == nil {
		return one.builder.AddArray(inputs[0])
	}
	fields := make([]arrow.Field, len(inputs))
	for i, a := range inputs {
		fields[i].Type = a.DataType()
	}
	rows := array.NewRecord(arrow.NewSchema(fields, nil), inputs, int64(inputs[0].Len()))
	defer rows.Release()
	times, err := expr.EvalArray(&one.computed.ctx, one.computed.inFile, rows)
	if err != nil {
		return false
	}
	defer times.Release()
	return one.builder.AddArray(times)
}
