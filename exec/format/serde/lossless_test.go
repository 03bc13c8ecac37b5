package serde

import (
	"bytes"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/decimal128"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/values/datatype"
)

// appendRandom appends a value to b. If odd is set, a format may lose it.
func appendRandom(r *rand.Rand, b array.Builder, t arrow.DataType, odd bool) {
	if _, isInteger := b.(*array.Int64Builder); !isInteger && r.IntN(20) == 0 {
		b.AppendNull()
		return
	}
	number := int64(r.Uint64()) >> r.IntN(64)
	switch b := b.(type) {
	case *array.BooleanBuilder:
		b.Append(number > 0)
	case *array.Int8Builder:
		b.Append(int8(number))
	case *array.Int64Builder:
		b.Append(number)
	case *array.Float64Builder:
		values := []float64{math.Float64frombits(r.Uint64() &^ (1 << 52)), float64(number), float64(number) / 1e9,
			math.Copysign(0, -1), math.SmallestNonzeroFloat64, math.MaxFloat64}
		if odd {
			values = []float64{math.NaN(), math.Inf(-1)}
		}
		b.Append(values[r.IntN(len(values))])
	case *array.Date32Builder:
		if !odd {
			number = datatype.MinDay + r.Int64N(datatype.MaxDay-datatype.MinDay+1)
		}
		b.Append(arrow.Date32(number % 1e8))
	case *array.Decimal128Builder:
		if d, isDecimal := t.(*arrow.Decimal128Type); isDecimal && !odd {
			number %= decimalLimit(int(d.Precision))
		}
		if v := decimal128.FromI64(number); odd {
			b.Append(v.Mul(decimal128.FromI64(100)))
		} else {
			b.Append(v)
		}
	case *array.StringBuilder:
		words := strings.Split("a|null| |#|,|\"|\\|\n|\r|\x01|é|\ufeff|\u2028|-|\\N|\t|\r\n|{|", "|")
		if odd {
			words = []string{"\xc3", "\xa9", "\x00"}
		}
		b.Append(words[r.IntN(len(words))] + words[r.IntN(len(words))] + words[r.IntN(len(words))])
	case *array.ListBuilder:
		b.Append(true)
		for range r.IntN(3) {
			appendRandom(r, b.ValueBuilder(), t.(*arrow.ListType).Elem(), odd)
		}
	case *array.StructBuilder:
		b.Append(true)
		for i, f := range t.(*arrow.StructType).Fields() {
			appendRandom(r, b.FieldBuilder(i), f.Type, odd)
		}
	}
}

// The columns that are not read back hide no loss, in tables of COPY and in those that resemble them.
func TestDoubtfulColumnsShowAllLosses(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	types := []string{"string", "tinyint", "bigint", "boolean", "double", "date", "timestamp", "decimal(5,2)",
		"decimal(38,20)", "varchar(2)", "array<string>", "struct<a:double,b:array<struct<c:date,d:string>>>"}
	skipped := 0
	for range 600 {
		format, usable, props := "json", types, map[string]string{"winnow.export": "true"}
		if r.IntN(2) == 0 {
			format, usable = "csv", types[:len(types)-2]
			props["typed"], props["multiline"], props["escapeChar"] = "spark", "true", `"`
			props["separatorChar"] = string(",,,\t-. :1E#\\\n"[r.IntN(13)])
		}
		if r.IntN(10) == 0 {
			props["serialization.null.format"] = "a"
		}
		var columns []string
		for _, name := range []string{"a", "b", "cA"[r.IntN(2):][:1]}[:1+r.IntN(3)] {
			columns = append(columns, name+" "+usable[r.IntN(len(usable))])
		}
		table, _ := tableOf(t, format, props, columns...)
		short, err := newReadBack(table)
		if err != nil {
			t.Fatal(err)
		}
		full, _ := newReadBack(table)
		full.byCopy = false
		for range 4 {
			rec := randomRecord(r, table.Types)
			if len(short.doubtfulColumns(rec)) == 0 {
				skipped++
			}
			if got, want := textAndWarnings(t, short, rec), textAndWarnings(t, full, rec); got != want {
				t.Fatalf("%s %v %v: got\n%s\nwant\n%s", format, props, columns, got, want)
			}
		}
	}
	if skipped < 1000 {
		t.Errorf("only %d batches were not read back", skipped)
	}
}

func randomRecord(r *rand.Rand, types []arrow.DataType) arrow.Record {
	var fields []arrow.Field
	var columns []arrow.Array
	rows := 2 + r.IntN(40)
	for _, t := range types {
		b, isOdd := datatype.NewBuilder(memory.DefaultAllocator, t), r.IntN(8) == 0
		for range rows {
			appendRandom(r, b, t, isOdd && r.IntN(4) == 0)
		}
		fields, columns = append(fields, arrow.Field{Type: t}), append(columns, datatype.Finish(b, t))
	}
	return array.NewRecord(arrow.NewSchema(fields, nil), columns, int64(rows)).NewSlice(1, int64(rows))
}

func textAndWarnings(t *testing.T, r *readBack, rec arrow.Record) string {
	var text bytes.Buffer
	lost := r.noLosses()
	if err := r.write(&text, rec, &lost); err != nil {
		t.Fatal(err)
	}
	return text.String() + strings.Join(lost.warnings(r.table).Texts(), "\n")
}
