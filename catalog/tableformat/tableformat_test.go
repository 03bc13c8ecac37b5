package tableformat

import (
	"strings"
	"testing"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/local"
	"github.com/winnowdb/winnow/connectors/sys"
)

func TestDefinitions(t *testing.T) {
	for _, c := range []struct {
		input, key, value string
		want              Format
	}{
		{"", "TABLE_TYPE", " Iceberg", Iceberg},
		{"", "spark.sql.sources.provider", "DELTA", Delta},
		{"", "spark.sql.sources.provider", "org.apache.hudi", Hudi},
		{"", "storage_handler", "io.delta.hive.DeltaStorageHandler", Delta},
		{"", "storage_handler", "org.apache.paimon.hive.PaimonStorageHandler", Paimon},
		{"com.uber.hoodie.hadoop.HoodieInputFormat", "", "", Hudi},
		{"", "transactional", "TRUE", ACID},
		{"", "transactional", "false", Plain},
		{"com.delta.logs.InputFormat", "comment", "iceberg", Plain},
		{"org.apache.hadoop.hive.ql.io.SymlinkTextInputFormat", "table_type", "delta", Plain},
	} {
		table := &catalog.Table{
			Catalog: "hive", Format: catalog.Format{InputFormat: c.input}, Props: map[string]string{c.key: c.value},
		}
		if got := Of(table); got != c.want {
			t.Errorf("%v in a metastore: %q", c, got)
		}
		if table.Catalog = ""; Of(table) != Plain {
			t.Errorf("%v, stored by an earlier release: %q", c, Of(table))
		}
		if Declare(table); Of(table) != Iceberg {
			t.Errorf("%v after Declare: %q", c, Of(table))
		}
	}
}

func TestMarkers(t *testing.T) {
	set := &connectors.Set{Stores: map[string]connectors.Store{"": local.New(sys.Host(t.TempDir()))}}
	for _, c := range []struct {
		files, folder string
		want          Format
	}{
		{"_delta_log/0.json", "y=1/m=2", Delta},
		{"_delta_log/0.json", "_delta_log", Delta},
		{"_delta_log/0.json", "logs", Plain},
		{"_delta_log/0.json metadata/v1.metadata.json", "", Delta},
		{".hoodie/hoodie.properties", "2024/01/02", Hudi},
		{"metadata/00001-11111111-2222-4333-8444-555555555555.gz.metadata.json", "data/0101/1100", Iceberg},
		{"metadata/version-hint.text", "metadata", Iceberg},
		{"metadata/version-hint.text", "data/Ab3_xQ/k=1", Iceberg},
		{"_delta_log/0.json", "data/logs", Plain},
		{"metadata/hosts.json metadata/app.metadata.json metadata/20240101-a.metadata.json metadata/a.avro", "data", Plain},
		{"snapshot/snapshot-1 schema/schema-0", "k=1/bucket-3", Paimon},
		{"snapshot/snapshot-1 schema/a.sql", "", Plain},
		{"k=1/base_0000002_v0000009/000000_0", "", ACID},
		{"delete_delta_0000002_0000002_0000/a", "", ACID},
		{"base_12345678/_orc_acid_version", "", ACID},
		{"delta_2024/a delta_20240101_20240102/a base_20240101/a base_2024001/a delta_1_2/a base_0000001", "", Plain},
		{"my_delta_log/a _delta_log.txt hoodie/a", "", Plain},
	} {
		root := t.TempDir() + "/t/"
		for name := range strings.FieldsSeq(c.files) {
			if err := set.Put(t.Context(), root+name, strings.NewReader("x")); err != nil {
				t.Fatal(err)
			}
		}
		found, err := new(Judge).Within(t.Context(), set, root+c.folder)
		if err != nil || (found == nil) != (c.want == Plain) || found != nil && (found.Format != c.want || found.Root+"/" != root) {
			t.Errorf("%v: found %v, %v", c, found, err)
		}
	}
}

func TestPlainPartitionsNeedNoLookUp(t *testing.T) {
	g := &Guard{Folder: "/t"} // without stores, so that a look-up panics
	g.plain.Store(true)
	if err := g.Watch("/t/k=1").Check(t.Context(), []connectors.Object{{Path: "/t/k=1/a"}}); err != nil {
		t.Error(err)
	}
	for _, folder := range []string{"/t/k=1/other", "/t/other/k=1", "/t2/k=1", "/u/k=1"} {
		if g.isPlainPartition(folder) {
			t.Errorf("%s can be in another table", folder)
		}
	}
}
