package skipping

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/op/scan"
	"github.com/winnowdb/winnow/exec/prune/bounds"
	"github.com/winnowdb/winnow/exec/prune/summary"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file computes the output of a countPlan from the shared index. If the keys and the filters have one value in
// all rows of a file range that have a time, one sample row stands for those rows, and a second for the others. The
// samples go through the real expressions, and if one warns or fails, the files are read so that a task reports it.
//
// The arrays are left to the garbage collector.

// counter counts the file ranges of one split.
type counter struct {
	*countPlan
	z            *zones  // has the notes of the countable summaries
	counted      []bool  // by file range, as are the next
	rows, values []int64 // values are the rows that have the times
	known        map[*column]*bounds.Column
	warnings     warning.List // of the samples
}

// count adds to skipped the file ranges that are not excluded and that the index can count. It reports which they are.
func (z *zones) count(skipped *Skipped) (counted []bool, _ error) {
	n := len(z.files)
	if z.s.counts == nil {
		return make([]bool, n), nil
	}
	k := &counter{
		countPlan: z.s.counts, z: z.s.zones(z.files), counted: make([]bool, n),
		rows: make([]int64, n), values: make([]int64, n), known: map[*column]*bounds.Column{},
	}
	for i := range n {
		k.counted[i] = !z.excluded[i]
	}
	if err := k.load(); err != nil {
		return nil, err
	}
	k.keepUniform()
	states, ok := k.states()
	if !ok {
		return make([]bool, n), nil
	}
	skipped.Counts = states
	k.report(skipped)
	return k.counted, nil
}

// load finds the numbers of rows, and the bounds of the inputs in the rows that have the times.
func (k *counter) load() (err error) {
	if len(k.times) == 0 {
		for i, data := range k.extents(nil) {
			k.rows[i] = summary.CountRows(data)
		}
		k.values = k.rows
	}
	for _, c := range k.inputs {
		if !c.ofFile() {
			k.known[c] = k.loadTime(c)
		} else if k.known[c], err = k.z.describe(c); err != nil {
			return err
		}
	}
	return nil
}

func (k *counter) loadTime(c *column) *bounds.Column {
	extents := k.extents(c)
	allowsNulls := len(k.times) == 1 && !k.needsTimes // two times may be NULL in different rows
	for i, data := range extents {
		k.rows[i], k.values[i] = summary.CountRows(data), summary.CountValues(data)
		k.counted[i] = k.counted[i] && (allowsNulls || k.values[i] == k.rows[i])
	}
	noFilter := func(bounds.Need, int) summary.Filter { return summary.Bloom(nil) }
	known := k.z.s.lookups.Column(c.t, len(extents), func(i int) []byte { return extents[i] }, noFilter)
	known.Nulls = slices.Repeat([]bounds.Verdict{bounds.None}, len(extents))
	return known
}

// extents returns the countable summaries of c. The file ranges without one are not counted.
func (k *counter) extents(c *column) [][]byte {
	s := k.z.s
	kind, recorded := s.countableKind(c), s.countableKind(s.recorded)
	all := make([][]byte, len(k.counted))
	for i, f := range k.z.files {
		if !k.counted[i] {
			continue
		}
		found, ok := s.countable(kind, f)
		if !ok && c != nil && c.isDerivable() {
			found, _ = s.countable(recorded, f)
			found, ok = k.z.shifted(c, found)
		}
		all[i], k.counted[i] = found.data, ok
		k.z.takeNotes(i, found.notes)
	}
	return all
}

// keepUniform gives up the file ranges whose times lead to several keys, or pass a filter only in part.
func (k *counter) keepUniform() {
	s := k.z.s
	column := func(col *expr.Column) *bounds.Column { return k.known[s.columns[col.Index]] }
	for i, isUniform := range bounds.Uniform(s.funcs, k.uniform, len(k.counted), column) {
		k.counted[i] = k.counted[i] && (isUniform || k.values[i] == 0)
	}
}

// samples are the rows that stand for those of the counted file ranges.
type samples struct {
	files   []int32
	timed   []int32 // the same, or -1 if the times are NULL
	weights []int64 // for how many rows they stand
}

func (m *samples) add(file, timed int32, weight int64) {
	if weight > 0 {
		m.files = append(m.files, file)
		m.timed = append(m.timed, timed)
		m.weights = append(m.weights, weight)
	}
}

// record returns the samples with the columns of the Scan.
func (k *counter) record(m samples) arrow.Record {
	var fields []arrow.Field
	var arrays []arrow.Array
	for _, c := range k.z.s.columns {
		var values arrow.Array
		switch known := k.known[c]; {
		case known == nil:
			values = array.NewNull(len(m.files))
		case c.ofFile():
			values = vec.Take(memory.DefaultAllocator, known.Value, m.files)
		default:
			values = vec.Take(memory.DefaultAllocator, known.Least, m.timed)
		}
		fields = append(fields, arrow.Field{Type: values.DataType(), Nullable: true})
		arrays = append(arrays, values)
	}
	return array.NewRecord(arrow.NewSchema(fields, nil), arrays, int64(len(m.files)))
}

// states returns the output of the stage for the counted file ranges, or nil if it has no rows. ok is false if they
// must be read after all.
func (k *counter) states() (_ arrow.Record, ok bool) {
	var all samples
	for i, isCounted := range k.counted {
		if isCounted {
			all.add(int32(i), int32(i), k.values[i])
			all.add(int32(i), -1, k.rows[i]-k.values[i])
		}
	}
	c := *k.z.s.funcs
	c.Warn, c.Doubt = k.warnings.Add, k.warnings.Add
	passed, err := k.filter(&c, all)
	var states arrow.Record
	if err == nil && len(passed.files) > 0 {
		states, err = k.aggregate(&c, passed)
	}
	isShown := func(w warning.Warning) bool { return !w.IsRefutation() }
	return states, err == nil && !slices.ContainsFunc(k.warnings, isShown)
}

func (k *counter) filter(c *funcs.Ctx, all samples) (passed samples, _ error) {
	if len(k.filters) == 0 || len(all.files) == 0 {
		return all, nil
	}
	rows, err := expr.EvalBool(c, expr.All(k.filters), k.record(all))
	for _, i := range rows {
		passed.add(all.files[i], all.timed[i], all.weights[i])
	}
	return passed, err
}

// aggregate returns a group for each sample. The final phase merges those with equal keys.
func (k *counter) aggregate(c *funcs.Ctx, m samples) (_ arrow.Record, err error) {
	rows := k.record(m)
	out := make([]arrow.Array, len(k.keys)+len(k.calls))
	for i := range out {
		if i < len(k.keys) {
			out[i], err = expr.EvalArray(c, k.keys[i], rows)
		} else {
			out[i], err = k.state(c, k.calls[i-len(k.keys)], rows, m)
		}
		if err != nil {
			return nil, err
		}
		out[i] = datatype.Relabel(out[i], k.schema.Field(i).Type)
	}
	return array.NewRecord(k.schema, out, rows.NumRows()), nil
}

// state returns the partial states of a call.
func (k *counter) state(c *funcs.Ctx, call countCall, rows arrow.Record, m samples) (arrow.Array, error) {
	if call.largest {
		return vec.Take(c.Mem, k.known[call.extreme].Largest, m.timed), nil
	}
	values, err := expr.EvalArray(c, call.arg, rows)
	if isMin := call.extreme != nil; isMin || err != nil {
		return values, err
	}
	counts := array.NewInt64Builder(c.Mem)
	for i, weight := range m.weights {
		if vec.IsNull(values, i) {
			weight = 0
		}
		counts.Append(weight)
	}
	return counts.NewArray(), nil
}

// report adds the counted file ranges to skipped, with all that their scan would have reported.
func (k *counter) report(skipped *Skipped) {
	spec := k.z.s.spec
	skipped.Warnings.AddNew(k.warnings...)
	for i, f := range k.z.files {
		if !k.counted[i] {
			continue
		}
		skipped.add(f)
		skipped.Rows += k.rows[i]
		skipped.Headers = op.AppendHeader(skipped.Headers, k.z.headers[i], spec, f.Path)
		if isConverted := len(k.z.flaws[i]) > 0; isConverted {
			skipped.Warnings.Add(scan.ConversionNote(f.Path).OnTable(spec.Table).InFile(f.Path))
		}
	}
}
