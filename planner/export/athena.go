package export

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// athena writes an external table for AWS Athena, which accepts Hive DDL.
func athena(x *table) (string, error) {
	for _, location := range append([]string{x.Location}, locationsOf(x.elsewhere)...) {
		if !strings.HasPrefix(location, "s3") { // s3a and s3n too
			return "", x.refuse("that engine reads only S3, not %s", location)
		}
	}
	for _, c := range x.AllColumns() {
		if datatype.HasUnion(c.Type) || datatype.IsZoned(c.Type) || datatype.Contains(c.Type, athenaLacks) {
			return "", x.refuse("the type of column %s, %s, is not supported there", c.Name, datatype.Name(c.Type))
		}
	}
	class, known := x.hiveClass()
	switch x.format {
	case "delimited":
		known = strings.Fields(`field.delim serialization.format collection.delim colelction.delim mapkey.delim escape.delim serialization.null.format`)
	case "csv":
		if typed := property.Typed.Get(x.props); typed == "athena" || property.NullForInvalid.Get(x.props) {
			delete(x.props, "typed")
			break
		}
		x.Columns = slices.Clone(x.Columns) // Athena would give them their declared types
		for i := range x.Columns {
			x.Columns[i].Type = datatype.String
		}
	case "regex":
		delete(x.props, "input.regex.groups") // Athena takes any number
	case "grok":
		class, known = "com.amazonaws.glue.serde.GrokSerDe", []string{"input.format", "input.grokcustompatterns"}
	case "openx":
		class, known = "org.openx.data.jsonserde.JsonSerDe", []string{"dots.in.keys", "case.insensitive", "ignore.malformed.json"}
		for key := range x.props {
			if strings.HasPrefix(key, "mapping.") {
				known = append(known, key)
			}
		}
	}
	if class == "" {
		return "", x.refuse("that engine cannot read the format %s", x.format)
	}
	ofTable := []string{"skip.header.line.count", "use.null.for.invalid.data"}
	x.projected = property.Projection.Get(x.props)
	for key, value := range x.Props {
		if key = strings.ToLower(key); key == "storage.location.template" || strings.HasPrefix(key, "projection.") {
			x.props[key] = value
			ofTable = append(ofTable, key)
		}
	}
	return x.hiveTable(class, x.takeAll(known), x.takeAll(ofTable), func(location string) string {
		_, path, _ := strings.Cut(location, "://")
		return "s3://" + strings.TrimSuffix(path, "/") + "/"
	}), nil
}

// takeAll removes the table properties with the given keys from x and returns them formatted for a CREATE TABLE statement.
func (x *table) takeAll(keys []string) []string {
	var out []string
	for _, key := range slices.Sorted(maps.Keys(x.props)) {
		if slices.Contains(keys, key) {
			out = append(out, tableLayout.Property(cmp.Or(hiveKeys[key], key), x.take(key, "")))
		}
	}
	return out
}

func locationsOf(parts []catalog.PartitionSpec) []string {
	out := make([]string, len(parts))
	for i, p := range parts {
		out[i] = p.Location
	}
	return out
}

func athenaLacks(t arrow.DataType) bool {
	name := datatype.Name(t)
	return name == "void" || name == "ipaddress" || strings.HasPrefix(name, "interval")
}
