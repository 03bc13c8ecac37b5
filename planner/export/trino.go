package export

import (
	"fmt"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// nestedDelimiters are the properties with the delimiters within arrays, maps and structs, which a Trino table definition cannot express.
var nestedDelimiters = []string{"collection.delim", "colelction.delim", "mapkey.delim"}

// TrinoTexts returns the array, map and struct columns of t that must be declared as strings in its Trino definition. This applies if t is a delimited
// text table and the columns use custom delimiters.
func TrinoTexts(t *catalog.Table) []catalog.Column {
	if f, err := serde.Lookup(t.Format.SerDe); err != nil || f.Name != "delimited" {
		return nil
	}
	props := decisiveProps(t)
	for i, key := range nestedDelimiters {
		if text := props[key]; text != "" && serde.Delimiter(text) != "\x02\x02\x03"[i] {
			return slices.DeleteFunc(slices.Clone(t.Columns), func(c catalog.Column) bool { return !datatype.IsNested(c.Type) })
		}
	}
	return nil
}

// trino writes a table for Trino's and Presto's connector for Hive.
func trino(x *table) (string, error) {
	var with []string
	option := func(name, value string) { with = append(with, name+" = "+value) }
	var texts []catalog.Column // columns that are read as strings, regardless of their declared types
	location := x.Location
	if strings.HasPrefix(location, "/") {
		location = "file://" + location
	}
	option("external_location", ast.StandardText(location))
	switch x.format {
	case "delimited":
		option("format", "'TEXTFILE'")
		if fields := x.fields(); fields != "\x01" {
			option("textfile_field_separator", ast.UnicodeText(fields))
		}
		if escape := x.delimiter("escape.delim", ""); escape != "" {
			option("textfile_field_separator_escape", ast.UnicodeText(escape))
		}
		if null, ok := x.props[property.NullFormat.Key]; ok {
			delete(x.props, "serialization.null.format")
			option("null_format", ast.StandardText(null))
		}
		texts = TrinoTexts(x.Table)
		for _, key := range nestedDelimiters {
			delete(x.props, key)
		}
	case "csv":
		option("format", "'CSV'")
		option("csv_separator", ast.UnicodeText(x.take("separatorchar", ",")))
		option("csv_quote", ast.UnicodeText(x.take("quotechar", `"`)))
		option("csv_escape", ast.UnicodeText(x.take("escapechar", `\`)))
		texts = x.Columns
	case "json", "openx":
		option("format", "'JSON'")
	default:
		if x.columnar == nil {
			return "", x.refuse("that engine cannot read the format %s", x.format)
		}
		option("format", ast.StandardText(strings.ToUpper(x.format)))
	}
	if lines := x.take("skip.header.line.count", "0"); lines != "0" {
		option("skip_header_line_count", lines)
	}
	if lines := x.take("skip.footer.line.count", "0"); lines != "0" {
		option("skip_footer_line_count", lines)
	}
	if x.IsPartitioned() {
		option("partitioned_by", "ARRAY["+strings.ReplaceAll(x.columnsOf(x.Partition, func(c catalog.Column) string { return ast.StandardText(c.Name) }), "\n ", "")+"]")
	}
	if len(x.elsewhere) > 0 {
		return "", x.refuse("partition %s is stored in %s, not in its default location", x.PartitionName(x.elsewhere[0].Values), x.elsewhere[0].Location)
	}
	layout := tableLayout
	layout.Standard = true
	var columns []string
	for _, c := range x.AllColumns() {
		if slices.ContainsFunc(texts, func(text catalog.Column) bool { return text.Name == c.Name }) {
			c.Type = datatype.String
		}
		columns = append(columns, layout.Column(c.Name, datatype.TrinoName(c.Type), c.Comment))
	}
	out := fmt.Sprintf("CREATE TABLE %s.%s %s WITH %s", layout.Name(x.Database), layout.Name(x.Name), layout.List(columns), layout.List(with))
	if x.IsPartitioned() {
		out += fmt.Sprintf(";\nCALL system.sync_partition_metadata(%s, %s, 'FULL')", ast.StandardText(x.Database), ast.StandardText(x.Name))
	}
	return out, nil
}
