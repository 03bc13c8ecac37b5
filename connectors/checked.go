package connectors

import (
	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/proto/warning"
)

// Checker is a Handler whose documents cannot hold every value.
type Checker interface {
	// Check returns warnings about the values of rec that writing would change.
	Check(rec arrow.Record) warning.List
}

// Checked returns a reader of rows that warns of the values that h would change, before h gets them.
func Checked(h Handler, rows array.RecordReader, warn func(...warning.Warning)) array.RecordReader {
	if checker, ok := h.(Checker); ok {
		return checkedRows{rows, checker, warn}
	}
	return rows
}

type checkedRows struct {
	array.RecordReader
	checker Checker
	warn    func(...warning.Warning)
}

func (r checkedRows) Next() bool {
	more := r.RecordReader.Next()
	if more {
		r.warn(r.checker.Check(r.Record())...)
	}
	return more
}
