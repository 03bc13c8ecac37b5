package scan

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/funcs"
)

// This file records the range of the event times in a columnar file, and the summaries of the columns that ANALYZE
// names, so that later queries need not open it.

// summarizeGroup adds a row group to the summaries for which its statistics suffice. The others need its rows, and
// are abandoned if it is not read.
func (p *columnarScan) summarizeGroup(group int, isRead bool) {
	r := p.open
	r.byRows = r.byRows[:0]
	p.summaries.keep(func(one *summarizer) bool {
		if b := p.inputBounds(r, one, group); one.builder.AddBounds(b.Min, b.Max, b.Rows, b.Nulls) {
			return true
		}
		r.byRows = append(r.byRows, one)
		return isRead
	})
}

// summariesNeedRows reports whether the summaries of a range would be lost if one of its row groups were not read.
func (p *columnarScan) summariesNeedRows(r *columnarRange, group int) bool {
	return r.rng.Summarize && slices.ContainsFunc(p.summaries.all, func(one *summarizer) bool {
		b := p.inputBounds(r, one, group)
		return !one.builder.TakesBounds(b.Min, b.Max, b.Rows, b.Nulls)
	})
}

// inputBounds returns what the footer says about the values of a summary, which is nothing unless they are a column.
func (p *columnarScan) inputBounds(r *columnarRange, one *summarizer, group int) columnar.Bounds {
	input := one.inputs[0]
	if _, whole := p.columns.wholeColumn(input.Column); !whole || len(input.Path) > 0 || one.computed != nil {
		return columnar.Bounds{}
	}
	return r.file.Bounds(group, p.want[p.columns.from[input.Column].decoded], funcs.CastStored)
}

// summarizeBatch adds all rows of the reader's batch to the summaries that need them.
func (p *columnarScan) summarizeBatch() (err error) {
	p.summaries.keep(func(one *summarizer) bool {
		if err != nil || !slices.Contains(p.open.byRows, one) {
			return err == nil
		}
		inputs := make([]arrow.Array, len(one.inputs))
		for i, input := range one.inputs {
			if inputs[i], err = p.array(input.Column, p.firstRows(p.open.batch)); err != nil {
				return false
			}
			defer inputs[i].Release()
			for _, k := range input.Path {
				inputs[i] = inputs[i].(*array.Struct).Field(int(k))
			}
		}
		return one.addArrays(inputs)
	})
	if err != nil || len(p.open.byRows) == 0 {
		return err
	}
	return p.need("summaries", p.summaries.memory())
}

// finishSummaries is called at the end of a range. A file with a warning gets none, because they would hide it, unless
// its faults are listed. Each summary then has those of its columns as flaws.
func (p *columnarScan) finishSummaries() {
	r := p.open
	isChecked := r.rng.Summarize && p.listsFaults()
	if isChecked || (!r.flawed && len(r.rows.Changed()) == 0) {
		r.stats.Summaries = p.summaries.finish(p.spec.ScanId, r.rng)
	}
	for _, fault := range r.faults {
		for _, sum := range r.stats.Summaries {
			if slices.Contains(p.summarizedNames(sum.Of), fault.Column) {
				sum.Flaws = append(sum.Flaws, fault)
			}
		}
	}
	if isChecked {
		r.stats.Summaries = append(r.stats.Summaries, p.summaryOfFaults(r.rng, r.faults, nil))
	}
}
