package summary

// OfRows returns a summary for bounds.Range that has only a number of rows.
func OfRows(rows int64) []byte { return (&extremes{rows: rows}).encode() }

// CountRows returns the number of rows according to a summary for bounds.Range; 0 if there is no summary.
func CountRows(summary []byte) int64 {
	e, _ := decodeExtent(summary)
	return int64(e.rows)
}
