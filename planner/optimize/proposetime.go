package optimize

import (
	"context"
	"slices"
	"strconv"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/catalog/timecolumn"
	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/logical"
)

// This file is the part of prunePartitions that finds out what a table without a time column would gain by one. It removes no partition.

// proposeTime returns a column that the scan filters like a time, or nil. ruledOut says which of the partitions in keys it would remove if the table
// declared it; nil: none. The column depends only on the kind of the conditions, so that a sliding window has the same plan from day to day.
func (k *keyFilter) proposeTime(ctx context.Context, keys arrow.Record) (time *timecolumn.Column, ruledOut []bool, err error) {
	if k.rows == nil || k.rows.time != nil {
		return nil, nil, nil
	}
	for _, name := range k.timeLike() {
		if time = timecolumn.Try(k.scan.Table, name, ""); time == nil {
			continue
		}
		rows, restricts := &rowFilter{keys: k, time: time}, false
		for _, f := range k.scan.Filters {
			restricts = !k.takes(f) && rows.add(f) || restricts
		}
		if !restricts || rows.timeID == 0 {
			continue
		}
		typed, err := TypedKeys(k.context(ctx), k.scan.Table, keys, len(k.scan.Table.Partition))
		if err != nil {
			return nil, nil, err
		}
		defer typed.Release()
		keep := slices.Repeat([]bool{true}, int(keys.NumRows()))
		if err := rows.narrow(ctx, keys, typed, keep); err != nil {
			return nil, nil, err
		}
		if datatype.IsNumeric(time.Type) && !slices.Contains(keep, true) { // the number is probably an ID
			return time, nil, nil
		}
		for i := range keep {
			keep[i] = !keep[i]
		}
		return time, keep, nil
	}
	return nil, nil, nil
}

// timeLike returns the names of the data columns and their fields that are part of a condition with a time in it.
func (k *keyFilter) timeLike() (names []string) {
	for _, f := range k.scan.Filters {
		var read []string
		timed := false
		expr.Walk(f, func(e expr.Expr) bool {
			timed = timed || looksLikeTime(e)
			name := k.dataName(e)
			if name != "" {
				read = append(read, name)
			}
			return name == ""
		})
		for _, name := range read {
			if timed && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	return names
}

// dataName returns the name of the data column that e is, with the fields that it reads of it; "" if e is something else.
func (k *keyFilter) dataName(e expr.Expr) string {
	switch e := e.(type) {
	case *expr.Column:
		for _, c := range k.scan.Columns {
			if c.Field.ID == e.ID && c.Source == logical.Data {
				return k.scan.Table.Columns[c.Index].Name
			}
		}
	case *expr.Call:
		if field, ok := fieldName(e); ok {
			if of := k.dataName(e.Args[0]); of != "" {
				return of + "." + field
			}
		}
	}
	return ""
}

// looksLikeTime reports whether e has the type of a time, or is a constant that may be one: a text of ISO 8601, or a number of seconds or less
// since 1970.
func looksLikeTime(e expr.Expr) bool {
	const leastSecond = 1e8 // in 1973
	t := e.Type()
	if t.ID() == arrow.DATE32 || datatype.Equal(t, datatype.Timestamp) || datatype.Equal(t, datatype.TimestampLTZ) || datatype.Equal(t, datatype.TimestampTZ) {
		return true
	}
	l, ok := e.(*expr.Literal)
	if !ok || l.Value.IsNull(0) {
		return false
	}
	if text, ok := l.Value.(*array.String); ok {
		_, ok = datatype.ParseDate([]byte(text.Value(0)[:min(len(text.Value(0)), len("2006-01-02"))]))
		return ok
	}
	if !datatype.IsNumeric(t) {
		return false
	}
	v, err := strconv.ParseFloat(string(datatype.AppendText(nil, l.Value, 0)), 64)
	return err == nil && v >= leastSecond
}
