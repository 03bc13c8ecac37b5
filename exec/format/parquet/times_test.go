package parquet

import (
	"bytes"
	"errors"
	"testing"

	"github.com/apache/arrow/go/v15/parquet"
	"github.com/apache/arrow/go/v15/parquet/file"
	"github.com/apache/arrow/go/v15/parquet/schema"

	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// TestJulianDays: the day that Hive stores for 0001-01-01 is that date, also in the bounds of its row group, if the footer says that it is Julian.
func TestJulianDays(t *testing.T) {
	for _, c := range []struct{ key, value, want string }{
		{prolepticKey, "false", "0001-01-01"}, {"org.apache.spark.legacyDateTime", "", "0001-01-01"}, {"org.apache.spark.version", "2.4.8", "0001-01-01"},
		{prolepticKey, "true", "0000-12-30"}, {"org.apache.spark.version", "3.5.5", "0000-12-30"},
	} {
		day := schema.MustPrimitive(schema.NewPrimitiveNodeLogical("day", parquet.Repetitions.Required, schema.DateLogicalType{}, parquet.Types.Int32, -1, -1))
		var out bytes.Buffer
		w := file.NewParquetWriter(&out, schema.MustGroup(schema.NewGroupNode("t", parquet.Repetitions.Required, schema.FieldList{day}, -1)))
		group := w.AppendRowGroup()
		chunk, err := group.NextColumn()
		if err != nil {
			t.Fatal(err)
		}
		_, err = chunk.(*file.Int32ColumnChunkWriter).WriteBatch([]int32{-719164, 19724}, nil, nil)
		if err := errors.Join(err, chunk.Close(), group.Close(), w.AppendKeyValueMetadata(c.key, c.value), w.Close()); err != nil {
			t.Fatal(err)
		}
		f, err := Open("x", memorySource(out.Bytes()), int64(out.Len()), nil)
		if err != nil {
			t.Fatal(err)
		}
		column := columnar.Column{Name: "day", Type: datatype.Date}
		days := readAll(t, f, out.Bytes(), []columnar.Column{column}, 100)[0][0]
		got := [...]string{datatype.Text(days, 0), datatype.Text(f.Bounds(0, column, funcs.CastStored).Min, 0), datatype.Text(days, 1)}
		if got != [...]string{c.want, c.want, "2024-01-02"} {
			t.Errorf("%s=%s: %s", c.key, c.value, got)
		}
	}
}
