package metastore

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/hmspb"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// A table that Spark has created with CREATE TABLE … USING or saveAsTable is a data source table. Its true definition is in its properties. Where Hive
// could not read it, the storage descriptor is a placeholder: a sequence file with one column.

// sparkSchema is the table property in which Spark stores the columns as JSON. It is also the prefix of Spark's properties for partitions and buckets.
const sparkSchema = "spark.sql.sources.schema"

// sparkFormat describes how winnow reads the files of a Spark data source, such as csv.
type sparkFormat struct {
	serde   string
	props   map[string]string // properties that every table of this format gets
	options map[string]string // the property for each of Spark's options, in lower case; "": none is needed
}

var sparkFormats = map[string]sparkFormat{
	"csv": {"org.apache.hadoop.hive.serde2.OpenCSVSerde", map[string]string{"typed": "spark"}, map[string]string{
		"sep": "separatorchar", "delimiter": "separatorchar", "quote": "quotechar", "escape": "escapechar", "multiline": "multiline",
		"nullvalue": "serialization.null.format", "comment": "comment.prefix", "encoding": "serialization.encoding", "charset": "serialization.encoding",
	}},
	"json": {jsonSerDe, map[string]string{"skip.blank.lines": "true"}, map[string]string{
		"encoding": "serialization.encoding", "multiline": "",
	}},
	"text": {"lines", nil, map[string]string{"linesep": "textinputformat.record.delimiter"}},
}

// sparkIgnored are the options that do not change which rows are read.
var sparkIgnored = strings.Fields(`path serialization.format compression codec inferschema samplingratio mergeschema quoteall escapequotes
	ignorenullfields maxrecordsperfile partitionoverwritemode maxcolumns maxcharspercolumn`)

// fromSpark applies the definition of a Spark data source table to out. It overwrites the fields that were taken from the storage descriptor.
func fromSpark(out *catalog.Table) error {
	out.Location = cmp.Or(fromLocation(out.Format.Props["path"]), out.Location)
	out.Bucketing = catalog.Bucketing{Columns: lower(numbered(out.Props, sparkSchema+".bucketCol."))}
	if text, ok := out.Props[sparkSchema+".numBuckets"]; ok {
		var err error
		if out.Bucketing.Buckets, err = strconv.Atoi(text); err != nil {
			return diag.Errorf(diag.Protocol, "its number of buckets, %q, is not an integer", text)
		}
	}
	if err := sparkColumns(out); err != nil {
		return err
	}
	if out.IsPartitioned() && out.Props["spark.sql.partitionProvider"] != "catalog" {
		out.Props[property.Partitions.Key] = property.PathPartitions
	}
	return nil
}

// numbered returns the values of the properties prefix0, prefix1 and so on.
func numbered(props map[string]string, prefix string) (values []string) {
	for {
		value, ok := props[prefix+strconv.Itoa(len(values))]
		if !ok {
			return values
		}
		values = append(values, value)
	}
}

// sparkColumns sets the data and partition columns of t from the Spark schema in its properties, if there is one.
func sparkColumns(t *catalog.Table) error {
	text := sparkSchemaOf(t.Props)
	if text == "" {
		return nil
	}
	var schema struct{ Fields []sparkField }
	if err := json.Unmarshal([]byte(text), &schema); err != nil {
		return diag.Errorf(diag.Protocol, "its Spark schema is invalid: %w", err)
	}
	if len(schema.Fields) == 0 { // as for Delta tables
		return nil
	}
	fields := make([]*hmspb.FieldSchema, len(schema.Fields))
	for i, f := range schema.Fields {
		fields[i] = &hmspb.FieldSchema{Name: f.Name, Type: cmp.Or(f.Metadata.Declared, string(f.Type)), Comment: &f.Metadata.Comment}
	}
	columns, err := fromColumns(fields)
	if err != nil {
		return err
	}
	t.Partition = nil
	for _, name := range lower(numbered(t.Props, sparkSchema+".partCol.")) {
		i := slices.IndexFunc(columns, func(c catalog.Column) bool { return c.Name == name })
		if i < 0 {
			return diag.Errorf(diag.Protocol, "its Spark schema lacks the partition column %s", name)
		}
		t.Partition = append(t.Partition, columns[i])
		columns = slices.Delete(columns, i, i+1)
	}
	t.Columns = columns
	return nil
}

// sparkField is a column, or a field of a struct.
type sparkField struct {
	Name     string
	Type     sparkType
	Metadata struct {
		Comment  string
		Declared string `json:"__CHAR_VARCHAR_TYPE_STRING"` // the type with char and varchar, for which Type has string
	}
}

// sparkType is the Hive name of a type that Spark has written as JSON.
type sparkType string

var sparkScalars = map[string]string{"byte": "tinyint", "short": "smallint", "integer": "int", "long": "bigint", "timestamp_ntz": "timestamp"}

// UnmarshalJSON implements json.Unmarshaler.
func (t *sparkType) UnmarshalJSON(text []byte) error {
	var name string
	if json.Unmarshal(text, &name) == nil {
		*t = sparkType(cmp.Or(sparkScalars[name], name))
		return nil
	}
	var nested struct {
		Type                                     string
		ElementType, KeyType, ValueType, SQLType sparkType
		Fields                                   []sparkField
	}
	if err := json.Unmarshal(text, &nested); err != nil {
		return err
	}
	switch nested.Type {
	case "array":
		*t = "array<" + nested.ElementType + ">"
	case "map":
		*t = "map<" + nested.KeyType + "," + nested.ValueType + ">"
	case "struct":
		fields := make([]string, len(nested.Fields))
		for i, f := range nested.Fields {
			fields[i] = hiveField(f.Name, string(f.Type))
		}
		*t = sparkType("struct<" + strings.Join(fields, ",") + ">")
	default: // a user-defined type, such as a vector, says how it is stored
		*t = cmp.Or(nested.SQLType, sparkType(nested.Type))
	}
	return nil
}

// sparkFiles sets the format of a data source table. It returns an error if winnow would not read the rows that Spark reads.
func sparkFiles(t *catalog.Table) error {
	provider, options := t.SparkProvider(), t.Format.Props
	refuse := func(format string, args ...any) error {
		return diag.Errorf(diag.Unsupported, "%s is a Spark table %s, which winnow does not read", t.FullName(), fmt.Sprintf(format, args...)).
			WithHint("run the query in Spark: set winnow.engine=spark")
	}
	f, isText := sparkFormats[provider]
	typed := serde.Columnar(provider)
	if !isText && typed == nil {
		return refuse("in the format %s", strings.ToUpper(provider))
	}
	props := map[string]string{}
	maps.Copy(props, f.props)
	for _, name := range slices.Sorted(maps.Keys(options)) {
		value := options[name]
		switch prop, known := f.options[name]; {
		case name == "recursivefilelookup":
			t.Props[property.Recursive.Key] = value
		case name == "pathglobfilter" || strings.HasPrefix(name, "modified"):
			return refuse("with the option %s", name)
		case !isText, slices.Contains(sparkIgnored, name), known && prop == "", name == "mode" && strings.EqualFold(value, "permissive"):
		case name == "header":
			if provider == "csv" && strings.EqualFold(value, "true") {
				props[property.Header.Key] = "1"
			}
		case (name == "dateformat" || name == "timestampformat") && !strings.Contains(value, ","):
			props[property.TimestampFormats.Key] = strings.TrimPrefix(props[property.TimestampFormats.Key]+","+value, ",")
		case known && (!strings.HasSuffix(prop, "char") || len(value) == 1 || value == `\t`):
			props[prop] = value
		default:
			return refuse("with the option %s", name)
		}
	}
	const classes = "org.apache.hadoop.hive.ql.io."
	if !isText {
		c := typed.Classes
		t.Format = catalog.Format{SerDe: c.SerDe, Props: props, InputFormat: c.Input, OutputFormat: c.Output}
		return nil
	}
	t.Format = catalog.Format{SerDe: f.serde, Props: props, InputFormat: "org.apache.hadoop.mapred.TextInputFormat", OutputFormat: classes + "HiveIgnoreKeyTextOutputFormat"}
	return nil
}

// hiveField formats a struct field for use in a Hive type name: the name in backticks, a colon and the type.
func hiveField(name, typ string) string {
	return "`" + strings.ReplaceAll(name, "`", "``") + "`:" + typ
}
