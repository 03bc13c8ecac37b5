package parquet

import (
	"bytes"
	"errors"
	"testing"

	"github.com/apache/arrow/go/v15/parquet"
	"github.com/apache/arrow/go/v15/parquet/file"
	"github.com/apache/arrow/go/v15/parquet/schema"
)

func TestKindOfPandasFiles(t *testing.T) {
	kind := func(rows, zone string) string {
		frame := `{"index_columns": [{"kind": "range", "start": 0, "stop": ` + rows + `}], "timezone": "` + zone + `"}`
		fields := schema.FieldList{schema.NewInt64Node("a", parquet.Repetitions.Required, -1)}
		var out bytes.Buffer
		w := file.NewParquetWriter(&out, schema.MustGroup(schema.NewGroupNode("t", parquet.Repetitions.Required, fields, -1)))
		err := errors.Join(w.AppendKeyValueMetadata("pandas", frame), w.AppendKeyValueMetadata("ARROW:schema", frame), w.Close())
		if err != nil {
			t.Fatal(err)
		}
		p, err := newPiece("x", out.Bytes())
		if err != nil {
			t.Fatal(err)
		}
		return p.Kind()
	}
	if kind("3", "UTC") != kind("40", "UTC") {
		t.Error("files of different lengths are kept apart")
	}
	if kind("3", "UTC") == kind("3", "CET") {
		t.Error("files with different zones are merged")
	}
}
