package athena

import (
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/values/datatype"
)

func TestTimestampsHaveTheDigitsOfTheirColumn(t *testing.T) {
	b := datatype.NewBuilder(memory.DefaultAllocator, datatype.Timestamp)
	b.(*array.Decimal128Builder).Append(datatype.TimestampOf(0, 123_400_000))
	a := datatype.Finish(b, datatype.Timestamp)
	for digits, want := range map[int]string{3: "1970-01-01 00:00:00.123", 6: "1970-01-01 00:00:00.123400"} {
		column := columnOf(arrow.Field{Type: datatype.WithDigits(datatype.Timestamp, digits)})
		if got := appendValue(nil, a, 0, digits); string(got) != want || column.Precision != digits {
			t.Errorf("got %s with the precision %d, want %s", got, column.Precision, want)
		}
	}
}

func TestColumnsAndValues(t *testing.T) {
	pair := func(a, b string) arrow.DataType {
		return datatype.Struct(arrow.Field{Name: a, Type: datatype.Int}, arrow.Field{Name: b, Type: datatype.String})
	}
	for _, c := range []struct {
		t                arrow.DataType
		json, name, text string
		precision        int
	}{
		{datatype.Float, `2.5`, "float", "2.5", 17},
		{datatype.Double, `3e21`, "double", "3.0E21", 17},
		{datatype.Decimal(6, 2), `"4.5"`, "decimal", "4.50", 6},
		{datatype.Binary, `"AKs="`, "varbinary", "00 ab", 1 << 30},
		{datatype.YearMonth, `{"months": 14}`, "interval year to month", "1-2", 0},
		{datatype.Array(datatype.String), `["get", null]`, "array", "[get, null]", 0},
		{pair("port", "host"), `{"port": 22, "host": "b"}`, "row", "{port=22, host=b}", 0},
		{pair("col1", "col2"), `{"col1": 22, "col2": "b"}`, "row", "{22, b}", 0},
		{pair("col2", "col1"), `{"col2": 22, "col1": "b"}`, "row", "{col2=22, col1=b}", 0},
	} {
		a, _, err := array.FromJSON(memory.DefaultAllocator, c.t, strings.NewReader("["+c.json+"]"))
		if err != nil {
			t.Fatal(err)
		}
		column, text := columnOf(arrow.Field{Type: c.t}), appendValue(nil, a, 0, 3)
		if column.Type != c.name || column.Precision != c.precision || string(text) != c.text {
			t.Errorf("got %s(%d) %q, want %s(%d) %q", column.Type, column.Precision, text, c.name, c.precision, c.text)
		}
		if n := testing.AllocsPerRun(10, func() { text = appendValue(text[:0], a, 0, 3) }); n > 0 {
			t.Errorf("%s: %v allocations for a value", c.name, n)
		}
	}
}
