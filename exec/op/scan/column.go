package scan

import (
	"strconv"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/text/textvalue"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// column returns output column i of a batch. The values come from the decoded data, from the record itself (its offset or text), or from a per-file
// value such as a partition column.
func (s *scan) column(i int, c *winnowpb.ScanColumn, data []arrow.Array, rows int) (arrow.Array, error) {
	t := s.schema.Field(i).Type
	switch c.Source {
	case winnowpb.ScanColumn_DATA, winnowpb.ScanColumn_OWN_TIME:
		return s.columns.array(i, data, t), nil
	case winnowpb.ScanColumn_BLOCK_OFFSET:
		return s.records.offsetArray(t)
	case winnowpb.ScanColumn_LINE:
		return s.records.lineArray(t)
	}
	// values has one value per file. Each row takes the value of its file.
	texts := make([]*string, len(s.runs))
	for r, run := range s.runs {
		var err error
		if texts[r], err = fileValue(c, run.file, t); err != nil {
			return nil, err
		}
	}
	values := textvalue.Values(t, texts)
	defer values.Release()
	if v, ok := values.(*array.String); ok && v.NullN() == 0 {
		return s.constantText(i, v, rows), nil
	}
	idx := make([]int32, 0, rows)
	for r, run := range s.runs {
		for range run.rows {
			idx = append(idx, int32(r))
		}
	}
	return vec.Take(s.env.Mem, values, idx), nil
}

// sameValues reports whether the open file and the previous file agree in all per-file columns, such as partition columns. A batch in which those
// columns are constant is cheaper to group.
func (s *scan) sameValues() bool {
	before := s.runs[len(s.runs)-1].file
	for i, c := range s.spec.Columns {
		switch c.Source {
		case winnowpb.ScanColumn_DATA, winnowpb.ScanColumn_OWN_TIME, winnowpb.ScanColumn_BLOCK_OFFSET, winnowpb.ScanColumn_LINE:
			continue
		}
		was, err1 := fileValue(c, before, s.schema.Field(i).Type)
		is, err2 := fileValue(c, s.file.rng, s.schema.Field(i).Type)
		if err1 != nil || err2 != nil || (was == nil) != (is == nil) || was != nil && *was != *is {
			return false
		}
	}
	return true
}

// constantText returns a per-file string column for the current batch. values holds one string for each run of rows in s.runs. If all those strings are
// equal, the array's memory is shared between batches.
func (s *scan) constantText(column int, values *array.String, rows int) arrow.Array {
	text := values.Value(0)
	for r := range values.Len() {
		if values.Value(r) != text {
			return repeatTexts(values, s.runs)
		}
	}
	if s.constants == nil {
		s.constants = make([]arrow.Array, len(s.spec.Columns))
	}
	known, ok := s.constants[column].(*array.String)
	if !ok || known.Len() < rows || known.Value(0) != text {
		known = repeatTexts(values, []fileRun{{rows: min(rows+rows/4, max(rows, s.full()))}})
		s.constants[column] = known
	}
	return array.NewSlice(known, 0, int64(rows))
}

// repeatTexts returns an Arrow array in which string r of values is repeated once for each row of runs[r].
func repeatTexts(values *array.String, runs []fileRun) *array.String {
	rows, size := 0, 0
	for r, run := range runs {
		rows, size = rows+run.rows, size+run.rows*len(values.Value(r))
	}
	offsets, data := make([]int32, 1, rows+1), make([]byte, size)
	end := 0
	for r, run := range runs {
		v := values.Value(r)
		text := data[end : end+run.rows*len(v)]
		for n := copy(text, v); 0 < n && n < len(text); {
			n += copy(text[n:], text[:n])
		}
		for range run.rows {
			end += len(v)
			offsets = append(offsets, int32(end))
		}
	}
	buffers := []*memory.Buffer{nil, memory.NewBufferBytes(arrow.Int32Traits.CastToBytes(offsets)), memory.NewBufferBytes(data)}
	d := array.NewData(values.DataType(), rows, buffers, nil, 0, 0)
	defer d.Release()
	return array.NewStringData(d)
}

// FileValues returns the value of a per-file column, such as a partition column, for each of the files.
func FileValues(c *winnowpb.ScanColumn, files []*winnowpb.FileRange, t arrow.DataType) (arrow.Array, error) {
	texts := make([]*string, len(files))
	for i, f := range files {
		var err error
		if texts[i], err = fileValue(c, f, t); err != nil {
			return nil, err
		}
	}
	return textvalue.Values(t, texts), nil
}

// fileValue returns the value of a column that has one value per file, as text. nil means NULL.
func fileValue(c *winnowpb.ScanColumn, f *winnowpb.FileRange, t arrow.DataType) (*string, error) {
	var text string
	switch c.Source {
	case winnowpb.ScanColumn_PARTITION:
		if int(c.Index) >= len(f.Values) {
			return nil, diag.Errorf(diag.Internal, "plan: %s has no value of partition column %d", f.Path, c.Index)
		}
		if f.Values[c.Index].Null {
			return nil, nil
		}
		text = f.Values[c.Index].Text
	case winnowpb.ScanColumn_FILE_NAME:
		text = f.Path
	case winnowpb.ScanColumn_FILE_VERSION:
		text = FileVersion(object(f))
	case winnowpb.ScanColumn_FILE_SIZE:
		text = strconv.FormatInt(f.Size, 10)
	case winnowpb.ScanColumn_FILE_MODIFIED:
		if f.Listed != nil {
			return nil, diag.Errorf(diag.Unsupported, "the table's metadata has no $file_modified_time for %s", f.Path)
		}
		if text = time.Unix(0, f.ModTimeUnixNanos).UTC().Format("2006-01-02 15:04:05.999"); datatype.IsInteger(t) {
			text = strconv.FormatInt(f.ModTimeUnixNanos/int64(time.Millisecond), 10)
		}
	case winnowpb.ScanColumn_PARTITION_NAME:
		text = f.Partition
	default:
		return nil, diag.Errorf(diag.Internal, "plan: scan column of source %s", c.Source)
	}
	return &text, nil
}
