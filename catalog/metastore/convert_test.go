package metastore

import (
	"fmt"
	"testing"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/hmspb"
)

func TestEntriesNeedOnlyTheirOwnParts(t *testing.T) {
	s := New(nil, Config{ViewType: datatype.Parse})
	iceberg := map[string]string{"table_type": "ICEBERG", "metadata_location": "s3://b/t/metadata/v1.metadata.json"}
	columns := []*hmspb.FieldSchema{{Name: "id", Type: "int"}, {Name: "hash", Type: "fixed[16]"}}
	view := &hmspb.Table{}
	if err := encodePresto(view, prestoView{OriginalSQL: "select 1", Columns: []prestoColumn{{Name: "n", Type: "int"}}}); err != nil {
		t.Fatal(err)
	}
	for want, entry := range map[string]*hmspb.Table{
		`EXTERNAL_TABLE "s3://b/t" [] false`:   {Parameters: iceberg},
		`EXTERNAL_TABLE "s3://b/u" [id] false`: {Parameters: iceberg, Sd: &hmspb.StorageDescriptor{Location: new("s3://b/u"), Cols: columns}},
		`EXTERNAL_TABLE "" [] true`:            {Parameters: map[string]string{"table_type": "DELTA"}},
		`VIRTUAL_VIEW "" [n] false`:            view,
	} {
		out := s.fromTable(entry)
		got := fmt.Sprintf("%s %q %v %t", out.Kind, out.Location, catalog.ColumnNames(out.Columns), out.Foreign)
		if got != want || out.Damaged != nil {
			t.Errorf("got %s, %v; want %s", got, out.Damaged, want)
		}
	}
}
