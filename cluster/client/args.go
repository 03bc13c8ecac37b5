package client

import (
	"database/sql/driver"
	"errors"
	"fmt"
	"math"
	"strconv"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/proto/diag"
)

// paramRow converts the arguments of a statement to a one-row record with standard Arrow types. It returns nil if there are no arguments.
func paramRow(args []any) (arrow.Record, error) {
	if len(args) == 0 {
		return nil, nil
	}
	fields, columns := make([]arrow.Field, len(args)), make([]arrow.Array, len(args))
	for i, arg := range args {
		value, err := driver.DefaultParameterConverter.ConvertValue(arg)
		if err != nil {
			return nil, diag.Errorf(diag.Type, "argument %d cannot be bound: %w", i+1, err).
				WithHint("pass nil, a bool, a number, a string, a []byte, a time.Time or a driver.Valuer")
		}
		if columns[i], err = paramArray(value); err != nil {
			return nil, diag.Errorf(diag.Type, "argument %d cannot be bound: %w", i+1, err)
		}
		fields[i] = arrow.Field{Name: strconv.Itoa(i + 1), Type: columns[i].DataType(), Nullable: true}
	}
	return array.NewRecord(arrow.NewSchema(fields, nil), columns, 1), nil
}

// checkCount returns an error if the number of values in params differs from want, the number of parameters in the statement.
func checkCount(want int, params arrow.Record) error {
	if int64(want) != params.NumCols() {
		return diag.Errorf(diag.Type, "the statement has %d parameters, but %d values were given", want, params.NumCols())
	}
	return nil
}

// paramArray returns a one-element Arrow array that contains value.
func paramArray(value driver.Value) (arrow.Array, error) {
	switch v := value.(type) {
	case nil:
		return array.NewNull(1), nil
	case bool:
		return single(arrow.FixedWidthTypes.Boolean, v), nil
	case int64:
		return single(arrow.PrimitiveTypes.Int64, v), nil
	case float64:
		return single(arrow.PrimitiveTypes.Float64, v), nil
	case string:
		return single(arrow.BinaryTypes.String, v), nil
	case []byte:
		if v == nil {
			return array.NewNull(1), nil
		}
		return single(arrow.BinaryTypes.Binary, v), nil
	case time.Time:
		return instant(v)
	}
	return nil, fmt.Errorf("unsupported type %T", value)
}

// instant returns a one-element Arrow timestamp array that contains t. Nanosecond timestamps only cover the years 1678 to 2262, so it uses microseconds
// unless t needs more precision.
func instant(t time.Time) (arrow.Array, error) {
	switch {
	case t.Year() < 0 || t.Year() > 9999:
		return nil, fmt.Errorf("the year %d is not between 0 and 9999", t.Year())
	case t.Nanosecond()%1000 == 0:
		return single(arrow.FixedWidthTypes.Timestamp_us, arrow.Timestamp(t.UnixMicro())), nil
	case t.Before(time.Unix(0, math.MinInt64)) || t.After(time.Unix(0, math.MaxInt64)):
		return nil, errors.New("a time before 1678 or after 2261 cannot have nanoseconds")
	}
	return single(arrow.FixedWidthTypes.Timestamp_ns, arrow.Timestamp(t.UnixNano())), nil
}

func single[V any](t arrow.DataType, v V) arrow.Array {
	b := array.NewBuilder(memory.DefaultAllocator, t)
	defer b.Release()
	b.(interface{ Append(V) }).Append(v)
	return b.NewArray()
}
