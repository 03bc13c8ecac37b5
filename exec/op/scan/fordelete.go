package scan

import (
	"fmt"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file has what a scan does for DELETE; see winnowpb.Scan.ForDelete. The NULLs of a bad record could meet a
// condition that its real values do not, so such a record must not reach the condition.

// FileVersion returns the path of o, a NUL, and a text that identifies the version in which positions hold.
func FileVersion(o connectors.Object) string {
	return fmt.Sprintf("%s\x00%d %d %s", o.Path, o.Size, o.ModTime.UnixNano(), o.ETag)
}

// sparesBad reports whether bad records are left out. A condition on the text alone can judge them too.
func (s *scan) sparesBad() bool { return s.spec.ForDelete && len(s.columns.need.Columns) > 0 }

// checksEveryValue reports whether no record may be rejected before all its needed values are decoded.
func (s *scan) checksEveryValue() bool { return s.bad.isError() || s.sparesBad() }

func (s *scan) decodeUnlessBad(rec []byte) error {
	rows, faults := s.cols.Rows(), s.countFaults()
	err := s.decoder.Decode(rec, s.cols)
	if s.countFaults() > faults {
		s.spare(rows)
	}
	return err
}

// countFaults returns a number that grows with each bad record and value. Text after a JSON value and an unclosed quote
// count, because such a record can hold further records.
func (s *scan) countFaults() int64 {
	c := &s.cols.Counts
	n := c.BadRows + c.TrailingText + c.Unclosed
	for i := range s.cols.Cols {
		n += s.cols.BadValues(i)
	}
	return n
}

// spare leaves out the last record, before which the batch had the given number of rows.
func (s *scan) spare(rows int) {
	s.file.stats.SparedRows++
	if s.cols.Rows() > rows {
		s.cols.Truncate(rows)
		s.cols.LeaveOut()
	}
}

func isLine(c *winnowpb.ScanColumn) bool { return c.Source == winnowpb.ScanColumn_LINE }

// rowNumbers returns the numbers that some rows of the batch have in their file.
func (p *columnarScan) rowNumbers(rows []int32) arrow.Array {
	b := array.NewInt64Builder(p.env.Mem)
	defer b.Release()
	b.Reserve(len(rows))
	for _, row := range rows {
		b.UnsafeAppend(p.open.first + int64(row))
	}
	return b.NewArray()
}
