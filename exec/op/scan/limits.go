package scan

import (
	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// TooManyBytes returns the error of a query that has read more than limit bytes.
func TooManyBytes(limit int64) error {
	return diag.Errorf(diag.Limit, "the query exceeded its scan limit: it has read more than %d bytes of text", limit).
		WithHint("query fewer partitions, or raise %s", settings.MaxScanBytes.Key)
}

// limits bounds how much a scan returns and reads. 0 means no limit.
type limits struct {
	maxRows, rows   int64 // returned
	maxBytes, bytes int64 // decoded
}

// newLimits returns the limits of a scan. The byte limit is enforced twice: each task checks its own scans, and the coordinator checks the sum over all
// tasks.
func newLimits(maxRows int64, session *winnowpb.Session) limits {
	return limits{maxRows: maxRows, maxBytes: settings.MaxScanBytes.Get(session.GetSettings())}
}

// batchRows returns n, or the number of rows that remain under the row limit if that is smaller.
func (l *limits) batchRows(n int) int {
	if l.maxRows > 0 {
		return int(min(int64(n), l.maxRows-l.rows))
	}
	return n
}

// addBytes counts n decoded bytes. It returns an error if the scan has read too many.
func (l *limits) addBytes(n int) error {
	if l.bytes += int64(n); l.maxBytes > 0 && l.bytes > l.maxBytes {
		return TooManyBytes(l.maxBytes)
	}
	return nil
}

// cut truncates rec to the rows that the row limit allows. last reports whether the limit has been reached. cut takes ownership of rec.
func (l *limits) cut(rec arrow.Record) (out arrow.Record, last bool) {
	if left := l.maxRows - l.rows; l.maxRows > 0 && rec.NumRows() >= left {
		out, last = rec.NewSlice(0, left), true
		rec.Release()
		rec = out
	}
	l.rows += rec.NumRows()
	return rec, last
}
