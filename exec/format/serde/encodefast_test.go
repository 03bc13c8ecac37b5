package serde

import (
	"bytes"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/values/datatype"
)

// awkwardRows returns rows of a string, an int and a bigint.
func awkwardRows() arrow.Record {
	r := rand.New(rand.NewPCG(1, 2))
	schema := arrow.NewSchema([]arrow.Field{{Type: datatype.String}, {Type: datatype.Int}, {Type: datatype.BigInt}}, nil)
	b := array.NewRecordBuilder(memory.DefaultAllocator, schema)
	words := strings.Split("a|fifteen letters| |#|,|\"|\\|\n|\r|\x01|é|\xfe|-|\\N|\t|\x00|\r\n|", "|")
	words = append(words, strings.Repeat("x", 3000))
	for range 3000 {
		text := ""
		for range r.IntN(5) {
			text += words[r.IntN(1+r.IntN(len(words)))]
		}
		b.Field(0).(*array.StringBuilder).AppendValues([]string{text}, []bool{r.IntN(9) > 0})
		b.Field(1).(*array.Int32Builder).AppendValues([]int32{r.Int32N(2000) - 100}, []bool{r.IntN(9) > 0})
		b.Field(2).(*array.Int64Builder).Append(r.Int64() >> r.IntN(64))
	}
	return b.NewRecord().NewSlice(5, 2990)
}

func TestEncodersWithoutFastPaths(t *testing.T) {
	rec := awkwardRows()
	for format, all := range map[string][]map[string]string{
		"json":      {nil},
		"delimited": {nil, {"escape.delim": `\`}, {"escape.delim": `\`, "field.delim": "-2"}},
		"csv":       {nil, {"quoteChar": "-"}, {"typed": "spark"}, {"typed": "spark", "separatorChar": "-"}},
	} {
		for _, props := range all {
			table, _ := tableOf(t, format, props, "s string", "i int", "b bigint")
			enc, err := table.NewEncoder()
			if err != nil {
				t.Fatal(err)
			}
			var got bytes.Buffer
			err = enc.Encode(&got, rec)
			if d, ok := enc.(*delimitedEncoder); ok {
				enc = &d.rowEncoder
			}
			plain := enc.(*rowEncoder).format
			plain.Special = nil
			if err != nil || !bytes.Equal(got.Bytes(), plain.Rows(rec).Append(nil, math.MaxInt)) {
				t.Errorf("%s %v: the texts differ, %v", format, props, err)
			}
		}
	}
}
