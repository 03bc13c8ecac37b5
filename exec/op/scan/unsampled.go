package scan

import (
	"bytes"
	"fmt"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/lazyregexp"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file reports what the definition of a table lacks: what the sample of an inferred table did not show, if the
// statement does not correct the table, and the keys that a write from a star leaves behind.

// warnOfLateValues warns if a column for which awaitsValues holds has a number, a time or a boolean from the
// row first on. With that value in the sample, its empty fields would be NULL.
func (s *scan) warnOfLateValues(first int) {
	for i, check := range s.textChecks {
		if check == nil || check.parts != nil || s.file.hasLateValue {
			continue
		}
		for c, row := s.cols.Cols[i], first; row < c.N; row++ {
			if value := c.Data[c.Offsets[row]:c.Offsets[row+1]]; len(value) > 0 && typedText().Match(value) {
				const text = "%s was empty in the sample, so its empty fields are not NULL, but %s has values such as %q: " +
					"write nullif(%[1]s, ''), or give the column its type with ALTER TABLE … CHANGE COLUMN"
				name := s.columns.names[i]
				s.file.warn(warning.BadValues.Newf(text, name, s.file.rng.Path, value).OfColumn(name))
				s.file.hasLateValue, s.file.partial = true, true
				return
			}
		}
	}
}

// typedText matches the usual notations of numbers, times and booleans.
var typedText = lazyregexp.New(`(?i)^ *(true|false|[-+(.\pS]*\d([-+\d.,:/ )etz\pS]|[-/ ][a-z]{3}[-/ ]| [ap]m| utc)*)$`)

// noteUnknownKey looks in records for an example of a JSON key that has no column or field.
func (s *scan) noteUnknownKey(records []byte) {
	if s.file.unknownKeys || property.JSONRest.Get(s.spec.Properties) != "" {
		return
	}
	s.file.unknownKeys = true
	var columns []arrow.Field
	for i, c := range s.spec.DataColumns {
		columns = append(columns, arrow.Field{Name: c.Name, Type: s.table.Types[i]})
	}
	shape := datatype.MapLeaves(datatype.Struct(columns...), func(arrow.DataType) arrow.DataType { return datatype.String })
	check := textCheck{closed: true, renamed: renamedKeys(s.spec.Properties)}
	for line := range bytes.Lines(records) {
		start := bytes.IndexByte(line, '{')
		isRecord := start == 0 && s.format.JSON && s.table.Envelope == nil
		isPayload := start > 0 && s.table.Envelope != nil
		if !isRecord && !isPayload {
			continue
		}
		if check.walker.Reset(line[start:]); !check.hasShape(shape) && check.lacked {
			s.file.unknownKey = string(check.key)
			return
		}
	}
}

func (s *scan) unknownKeysWarning(f *openFile) warning.Warning {
	text := "records of " + f.rng.Path + " have keys that the table has no columns for"
	if f.unknownKey != "" {
		text += fmt.Sprintf(", such as %.100q", f.unknownKey)
	}
	if s.spec.Path == "" {
		text += ": a query on the path reads them, and winnow doctor shows how to add them to a stored table"
	}
	return warning.UnknownColumns.New(text)
}

// mostUnwritten bounds the keys that a task names, since records may use their values as keys.
const mostUnwritten = 50

// warnOfUnwritten names the skipped keys of the rows that leave the scan: the first n of those that have passed the
// filters. passed is nil if there are no filters.
func (s *scan) warnOfUnwritten(passed []int32, n int) {
	if s.cols == nil { // the files are columnar
		return
	}
	at := 0
	for row, key := range s.cols.Skipped.All() {
		if passed == nil {
			at = row
		}
		for passed != nil && at < n && int(passed[at]) < row {
			at++
		}
		if at >= n || len(s.unwritten) == mostUnwritten {
			return
		}
		if isRejected := passed != nil && int(passed[at]) > row; isRejected || s.unwritten[string(key)] {
			continue
		}
		if s.unwritten == nil {
			s.unwritten = map[string]bool{}
		}
		s.unwritten[string(key)] = true
		stats := &winnowpb.Stats{}
		stats.Warn(warning.UnwrittenKey(s.spec.Table, string(key)))
		s.env.Counters.Add(stats)
	}
}
