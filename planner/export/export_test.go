package export_test

import (
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/export"
	"github.com/winnowdb/winnow/proto/diag"
)

func logs(serde string, props map[string]string, partition ...catalog.Column) *catalog.Table {
	return &catalog.Table{
		Database: "shop", Name: "logs", Kind: catalog.Managed, Location: "/data/logs", Partition: partition,
		Columns: []catalog.Column{{Name: "id", Type: datatype.Int}, {Name: "note", Type: datatype.String}},
		Format:  catalog.Format{SerDe: serde, Props: props},
	}
}

func withList(t *catalog.Table) *catalog.Table {
	t.Columns = append(t.Columns, catalog.Column{Name: "list", Type: arrow.ListOf(datatype.Int)})
	return t
}

func TestTable(t *testing.T) {
	year := catalog.Column{Name: "year", Type: datatype.String}
	pipes := map[string]string{"field.delim": "|", "serialization.format": "|"}
	for _, c := range []struct {
		engine string
		table  *catalog.Table
		want   []string
	}{
		{"duckdb", logs("delimited", pipes, year), []string{`read_csv('/data/logs/*/[!._]*'`, `delim='|'`, `hive_types={"year": VARCHAR}`}},
		{"duckdb", logs("delimited", nil), []string{`delim=E'\x01'`, `hive_partitioning=false`}},
		{"duckdb", logs("delimited", map[string]string{"escape.delim": `\`}), []string{`replace(part, '\n', chr(10))`}},
		{"duckdb", logs("csv", map[string]string{"separatorChar": ";"}), []string{`delim=';'`, `quote='"'`}},
		{"trino", logs("delimited", map[string]string{"field.delim": `\t`, "skip.header.line.count": "1"}, year),
			[]string{`external_location = 'file:///data/logs'`, `textfile_field_separator = U&'\0009'`, `skip_header_line_count = 1`, `ARRAY['year']`, `sync_partition_metadata('shop', 'logs', 'FULL')`}},
		{"trino", withList(logs("delimited", map[string]string{"collection.delim": ";"})), []string{`"id" integer`, `"list" varchar`}},
		{"trino", withList(logs("delimited", map[string]string{"collection.delim": "\x02"})), []string{`"list" array(integer)`}},
		{"hive", logs("delimited", map[string]string{"collection.delim": ";", "skip.footer.line.count": "1"}),
			[]string{"'collection.delim' = ';'", "TBLPROPERTIES (\n  'skip.footer.line.count' = '1'\n)"}},
		{"hive", logs("json", nil), []string{"'org.apache.hadoop.hive.serde2.JsonSerDe'"}},
		{"spark", logs("delimited", pipes, year), []string{"CREATE EXTERNAL TABLE `shop`.`logs` (", "'field.delim' = '|'", "LOCATION 'file:///data/logs'", "MSCK REPAIR TABLE `shop`.`logs`;"}},
		{"spark", logs("csv", map[string]string{"separatorChar": ";"}), []string{"'separatorChar' = ';'", "OpenCSVSerde"}},
		{"hive", logs("orc", nil), []string{"orc.OrcSerde'", "orc.OrcInputFormat' OUTPUTFORMAT"}},
		{"trino", logs("orc", nil), []string{"format = 'ORC'", "-- the files must have their columns in this order"}},
		{"trino", logs("orc", map[string]string{"orc.column.index.access": "true"}), []string{"format = 'ORC'"}},
		{"spark", logs("parquet", nil, year), []string{"`year` string", "MapredParquetInputFormat", "'datetimeRebaseMode' = 'CORRECTED'"}},
	} {
		got, err := export.Table(c.table, nil, c.engine)
		if err != nil {
			t.Errorf("%s: %v", c.engine, err)
		}
		for _, want := range c.want {
			if !strings.Contains(got, want) {
				t.Errorf("%s: no %s in\n%s", c.engine, want, got)
			}
		}
	}
}

// TestPartitionElsewhere: Spark is told of a partition whose folder has another name.
func TestPartitionElsewhere(t *testing.T) {
	year := catalog.Column{Name: "year", Type: datatype.String}
	away := []catalog.PartitionSpec{{Values: []catalog.Value{{Text: "it's"}}, Location: "s3://elsewhere/x"}}
	got, err := export.Table(logs("delimited", nil, year), away, "spark")
	if want := "ALTER TABLE `shop`.`logs` ADD IF NOT EXISTS PARTITION (`year` = 'it\\'s') LOCATION 's3a://elsewhere/x';\n"; err != nil || !strings.HasSuffix(got, want) {
		t.Errorf("%v\n%s", err, got)
	}
}

// TestRefused: a table that an engine would read otherwise is refused with the reason.
func TestRefused(t *testing.T) {
	year := catalog.Column{Name: "year", Type: datatype.String}
	away := []catalog.PartitionSpec{{Values: []catalog.Value{{Text: "2024"}}, Location: "/elsewhere"}}
	view := logs("delimited", nil)
	view.Kind = catalog.View
	for _, c := range []struct {
		engine string
		table  *catalog.Table
		parts  []catalog.PartitionSpec
		want   string
	}{
		{"duckdb", view, nil, "it is a view"},
		{"duckdb", logs("json", nil), nil, "the format json"},
		{"duckdb", logs("delimited", nil, year), away, "/elsewhere"},
		{"duckdb", logs("delimited", map[string]string{"serialization.encoding": "latin1"}), nil, `"serialization.encoding"`},
		{"spark", logs("delimited", map[string]string{"skip.header.line.count": "1"}), nil, `"skip.header.line.count"`},
		{"spark", logs("grok", nil), nil, "the format grok"},
		{"trino", logs("regex", map[string]string{"input.regex": "(.*)"}), nil, "the format regex"},
	} {
		if text, err := export.Table(c.table, c.parts, c.engine); diag.KindOf(err) != diag.Unsupported || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %s\n%s", c.engine, err, c.want, text)
		}
	}
	if _, err := export.Table(logs("delimited", nil), nil, "oracle"); diag.KindOf(err) != diag.Config {
		t.Error(err)
	}
}

// TestAthena: definitions are in Hive's language, with locations as Athena wants them.
func TestAthena(t *testing.T) {
	day := catalog.Column{Name: "day", Type: datatype.String}
	on := func(location string, table *catalog.Table) *catalog.Table {
		table.Location = location
		return table
	}
	projected := on("s3://b/logs", logs("delimited", nil, day))
	projected.Props = map[string]string{"projection.enabled": "true", "projection.day.type": "date", "skip.header.line.count": "1"}
	for _, c := range []struct {
		table *catalog.Table
		want  string // all of it from here on, or a part of the error
		kind  diag.Kind
	}{
		{on("s3a://b/logs/", logs("json", nil, day)), "STORED AS TEXTFILE\nLOCATION 's3://b/logs/';\nMSCK REPAIR TABLE `shop`.`logs`;\n", ""},
		{projected, "LOCATION 's3://b/logs/'\nTBLPROPERTIES (\n  'projection.day.type' = 'date',\n  'projection.enabled' = 'true',\n  'skip.header.line.count' = '1'\n);\n", ""},
		{on("s3://b/logs", logs("csv", map[string]string{"separatorChar": ";"})), "(\n  `id` string,\n  `note` string\n)\nROW FORMAT SERDE 'org.apache.hadoop.hive.serde2.OpenCSVSerde'\n" +
			"WITH SERDEPROPERTIES (\n  'separatorChar' = ';'\n)\nSTORED AS TEXTFILE\nLOCATION 's3://b/logs/';\n", ""},
		{logs("json", nil), "that engine reads only S3, not /data/logs", diag.Unsupported},
		{on("s3://b/logs", logs("delimited", map[string]string{"serialization.encoding": "latin1"})), `"serialization.encoding"`, diag.Unsupported},
	} {
		text, err := export.Table(c.table, nil, "athena")
		if diag.KindOf(err) != c.kind || err == nil && !strings.HasSuffix(text, c.want) || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%v\n%s\nwant %s", err, text, c.want)
		}
	}
	if csv := logs("csv", nil); csv.Columns[0].Type != datatype.Int {
		t.Error("the table in the catalog was changed")
	}
}

func TestOtherFormatsAreNotExported(t *testing.T) {
	table := logs("json", nil)
	table.Props = map[string]string{"winnow.detect": "encoding,format"}
	if _, err := export.Table(table, nil, "hive"); err != nil {
		t.Errorf("one format: %v", err)
	}
	table.Props["winnow.other.formats"] = "key=value pairs"
	if _, err := export.Table(table, nil, "hive"); diag.KindOf(err) != diag.Unsupported {
		t.Errorf("two formats: %v", err)
	}
}

func TestCloudLocations(t *testing.T) {
	for _, name := range []string{"CONNECTION_STRING", "ACCOUNT", "ACCOUNT_NAME", "SERVICE_ENDPOINT"} {
		t.Setenv("AZURE_STORAGE_"+name, "")
	}
	for _, c := range []struct{ engine, location, want string }{
		{"hive", "gcs://b/t", "'gs://b/t'"},
		{"hive", "wasbs://c@a.blob.core.windows.net/t", "'wasbs://c@a.blob.core.windows.net/t'"},
		{"trino", "az://a.blob.core.windows.net/c/t", "'abfss://c@a.dfs.core.windows.net/t'"},
		{"spark", "az://c/t", "names no storage account"},
		{"duckdb", "wasbs://c@a.blob.core.windows.net/t", "'az://a.blob.core.windows.net/c/t/"},
		{"athena", "az://c/t", "reads only S3"},
	} {
		table := logs("delimited", nil)
		table.Location = c.location
		got, err := export.Table(table, nil, c.engine)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s for %s: got %s, want %s", c.location, c.engine, got, c.want)
		}
	}
}
