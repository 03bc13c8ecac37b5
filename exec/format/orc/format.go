package orc

import (
	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// Columnar returns the format.
func Columnar() *columnar.Format {
	const hive = "org.apache.hadoop.hive.ql.io.orc."
	return &columnar.Format{
		Name: "orc", Title: "ORC", Magic: Magic,
		Classes: columnar.Classes{
			SerDe: hive + "OrcSerde", Input: hive + "OrcInputFormat", Output: hive + "OrcOutputFormat", Mark: hive,
		},
		Properties: property.OfORC, Positional: property.ORCByPosition, Renames: &property.ORCRenames, MayLackNames: true,
		Open: Open, Unreadable: unreadable,
	}
}

func unreadable(columns []columnar.Column, props map[string]string) string {
	if props["orc.encrypt"] != "" {
		return "encrypted columns"
	}
	for _, c := range columns {
		if datatype.HasUnion(c.Type) {
			return "a uniontype in column " + c.Name
		}
	}
	return ""
}
