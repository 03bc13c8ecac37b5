package export

import (
	"fmt"
	"strings"

	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/ddl"
)

// tableLayout is the statement layout for tables exported to other engines.
var tableLayout = ast.Layout{Open: "(\n", Indent: "  ", Separator: ",\n", Close: "\n)", Equals: " = "}

// hive writes an external table for Hive 4.
func hive(x *table) (string, error) {
	class, known := x.hiveClass()
	switch {
	case x.format == "json" || x.format == "openx":
		class = "org.apache.hadoop.hive.serde2.JsonSerDe"
	case class == "":
		return "", x.refuse("that engine cannot read the format %s", x.format)
	}
	props := x.takeAll(known)
	for i, p := range props { // Hive 3 has corrected the name
		if rest, ok := strings.CutPrefix(p, "'colelction.delim'"); ok {
			props[i] = "'collection.delim'" + rest
		}
	}
	return x.hiveTable(class, props, x.takeAll([]string{"skip.header.line.count", "skip.footer.line.count"}), hadoopLocation), nil
}

// hiveClass returns the name of the Hive SerDe class that reads the table, and the properties that this SerDe honours. class is "" if Hive has no such
// SerDe.
func (x *table) hiveClass() (class string, known []string) {
	switch x.format {
	case "delimited":
		return "org.apache.hadoop.hive.serde2.lazy.LazySimpleSerDe", strings.Fields(`field.delim serialization.format collection.delim colelction.delim
			mapkey.delim escape.delim serialization.null.format serialization.last.column.takes.rest serialization.encoding`)
	case "csv":
		return "org.apache.hadoop.hive.serde2.OpenCSVSerde", []string{"separatorchar", "quotechar", "escapechar"}
	case "regex":
		return "org.apache.hadoop.hive.serde2.RegexSerDe", []string{"input.regex", "input.regex.case.insensitive"}
	case "json", "openx":
		return "org.apache.hive.hcatalog.data.JsonSerDe", nil
	}
	if x.columnar != nil {
		return x.columnar.Classes.SerDe, nil
	}
	return "", nil
}

// hiveTable writes an external table in Hive DDL, which Spark and Athena also accept, and the statements that add its partitions. props are the SerDe
// properties, ofTable are the table properties, and place formats a location.
func (x *table) hiveTable(class string, props, ofTable []string, place func(string) string) string {
	name := ast.HiveName(x.Database) + "." + ast.HiveName(x.Name)
	var b strings.Builder
	fmt.Fprintf(&b, "CREATE DATABASE IF NOT EXISTS %s;\n", ast.HiveName(x.Database))
	fmt.Fprintf(&b, "CREATE EXTERNAL TABLE %s %s", name, tableLayout.List(ddl.ColumnDefinitions(x.Columns)))
	b.WriteString(tableLayout.Clause("\nPARTITIONED BY", ddl.ColumnDefinitions(x.Partition)))
	fmt.Fprintf(&b, "\nROW FORMAT SERDE %s", ast.Quote(class))
	b.WriteString(tableLayout.Clause("\nWITH SERDEPROPERTIES", props))
	stored := "TEXTFILE"
	if f := x.columnar; f != nil {
		stored = "INPUTFORMAT " + ast.Quote(f.Classes.Input) + " OUTPUTFORMAT " + ast.Quote(f.Classes.Output)
	}
	fmt.Fprintf(&b, "\nSTORED AS %s\nLOCATION %s", stored, ast.Quote(place(x.Location)))
	b.WriteString(tableLayout.Clause("\nTBLPROPERTIES", ofTable))
	if x.IsPartitioned() && !x.projected {
		fmt.Fprintf(&b, ";\nMSCK REPAIR TABLE %s", name)
		for _, p := range x.elsewhere {
			values := make([]string, len(x.Partition))
			for i, c := range x.Partition {
				values[i] = ast.HiveName(c.Name) + " = " + ast.Quote(p.Values[i].Text)
			}
			fmt.Fprintf(&b, ";\nALTER TABLE %s ADD IF NOT EXISTS PARTITION (%s) LOCATION %s", name, strings.Join(values, ", "), ast.Quote(place(p.Location)))
		}
	}
	return b.String()
}

// hiveKeys maps property names in table.props to the names that Hive 2's classes expect, where the two differ. Spark bundles those classes.
var hiveKeys = map[string]string{
	"separatorchar": "separatorChar", "quotechar": "quoteChar", "escapechar": "escapeChar", "collection.delim": "colelction.delim",
	"input.grokcustompatterns": "input.grokCustomPatterns",
}

// hadoopLocation returns a location in Hadoop's notation, which uses the s3a scheme for S3.
func hadoopLocation(location string) string {
	for _, s3 := range []string{"s3://", "s3n://"} {
		if rest, ok := strings.CutPrefix(location, s3); ok {
			return "s3a://" + rest
		}
	}
	if strings.HasPrefix(location, "/") {
		return "file://" + location
	}
	return location
}
