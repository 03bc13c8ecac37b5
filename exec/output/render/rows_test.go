package render

import (
	"bufio"
	"encoding/json"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/slots"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// The formats for programs are compared with a model that writes each cell by itself.
func TestExportEqualsCells(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	schema := arrow.NewSchema([]arrow.Field{{Name: "s", Type: datatype.String}, {Name: "d", Type: datatype.Double}}, nil)
	b := array.NewRecordBuilder(memory.DefaultAllocator, schema)
	pieces := []string{"plain text", strings.Repeat("long ", 300), ",", `"`, "\n", "\r", "\t", `\`, "<&>", "é", "\u2028", "\ufffd", "\xff", "\xe2\x80", "\x00\x1f\x7f\b\f"}
	for range 3000 {
		text := ""
		for range r.IntN(4) {
			text += pieces[r.IntN(1+r.IntN(len(pieces)))]
		}
		b.Field(0).(*array.StringBuilder).AppendValues([]string{text}, []bool{r.IntN(9) > 0})
		b.Field(1).(*array.Float64Builder).AppendValues([]float64{[]float64{-1.5, 1e30, math.NaN(), math.Inf(-1)}[r.IntN(4)]}, []bool{r.IntN(9) > 0})
	}
	rec := b.NewRecord().NewSlice(7, 3000)
	var csv, objects []string
	for i := range int(rec.NumRows()) {
		var fields, values [2]string
		for j, a := range rec.Columns() {
			text := datatype.Text(a, i)
			quoted, err := json.Marshal(text)
			if err != nil {
				t.Fatal(err)
			}
			if fields[j], values[j] = text, string(quoted); strings.ContainsAny(text, "\",\r\n") {
				fields[j] = `"` + strings.ReplaceAll(text, `"`, `""`) + `"`
			}
			if a.IsNull(i) {
				values[j] = "null"
			} else if j == 1 && !strings.ContainsAny(text, "NI") {
				values[j] = text
			}
		}
		csv, objects = append(csv, fields[0]+","+fields[1]), append(objects, `{"s":`+values[0]+`,"d":`+values[1]+"}")
	}
	for format, want := range map[string]string{
		"csv": strings.Join(csv, "\n") + "\n", "jsonl": strings.Join(objects, "\n") + "\n", "json": "[\n" + strings.Join(objects, ",\n") + "\n]\n",
	} {
		var got strings.Builder
		w := bufio.NewWriter(&got)
		o := Options{Cells: Cells{Null: "NULL"}, Slot: slots.NewPool(1).Slot("", ""), Unwatched: true}
		to := formats[format](w, schema, o)
		for _, err := range []error{to.Write(rec.NewSlice(0, 1)), to.Write(rec.NewSlice(1, rec.NumRows())), to.Close(), w.Flush()} {
			if err != nil {
				t.Fatal(err)
			}
		}
		// The model does not escape the replacement of an invalid byte.
		if strings.ReplaceAll(got.String(), `\ufffd`, "\ufffd") != want {
			t.Errorf("%s differs from the model", format)
		}
	}
}
