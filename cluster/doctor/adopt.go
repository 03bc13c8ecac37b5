package doctor

import (
	"maps"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ddl"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// Adopt validates the definition of a table that another engine has created, and replaces its column types with the types that the SerDe actually
// produces. It returns an error if the rows cannot be read.
func Adopt(t *catalog.Table) error {
	if err := ddl.Unread(t); err != nil {
		return err
	}
	if !serde.HasRecords(t.Format.Reader()) { // Hive takes ROW FORMAT DELIMITED for it, to no effect
		ofText := func(key, _ string) bool { return serde.IsTextProperty(key) }
		maps.DeleteFunc(t.Props, ofText)
		maps.DeleteFunc(t.Format.Props, ofText)
	}
	if err := checkWhole(t); err != nil {
		return err
	}
	types, err := Check(t)
	if err != nil {
		return err
	}
	for i := range t.Columns {
		t.Columns[i].Type = types[i]
	}
	return nil
}

// checkWhole returns an error if the definition of t shows that scans would fail. Its queries can then be offloaded.
func checkWhole(t *catalog.Table) error {
	f := serde.Columnar(t.Format.Reader())
	if f == nil || f.Unreadable == nil {
		return nil
	}
	spec := Spec(t)
	part := f.Unreadable(serde.ColumnarColumns(spec.Columns), spec.Props)
	if part == "" {
		return nil
	}
	return diag.Errorf(diag.Unsupported, "%s is stored as %s with %s, which winnow does not read", t.FullName(), f.Title, part).
		WithHint("offload the query to Trino or Spark (set winnow.engine)")
}

// AdoptAthena is like Adopt, but for a Glue table, which must return the same rows as in Athena. CSV columns keep their
// declared types, renamed columns are found by position, and the pattern of a regex table may have any number of groups.
// The properties for this behaviour can prevent offloading, so they are set only on tables that need them.
func AdoptAthena(t *catalog.Table) error {
	if f := serde.Columnar(t.Format.Reader()); f != nil && f.Renames != nil {
		if _, stated := f.Renames.Lookup(t.Properties()); !stated && t.SparkProvider() == "" { // Spark goes by name
			t.Format.Props[f.Renames.Key] = "true"
		}
	}
	typed := slices.ContainsFunc(t.Columns, func(c catalog.Column) bool { return !datatype.Equal(c.Type, datatype.String) })
	if typed && strings.HasSuffix(t.Format.SerDe, ".OpenCSVSerde") && t.Properties()[property.Typed.Key] == "" {
		t.Format.Props[property.Typed.Key] = "athena"
	}
	err := Adopt(t)
	if err != nil && strings.HasSuffix(t.Format.SerDe, ".RegexSerDe") {
		t.Format.Props[property.RegexGroups.Key] = "any"
		return Adopt(t)
	}
	return err
}

// Check returns the column types that the table's SerDe actually produces, or an error if the SerDe cannot read the table.
func Check(t *catalog.Table) ([]arrow.DataType, error) {
	f, err := serde.Lookup(t.Format.Reader())
	if err != nil {
		return nil, err
	}
	spec := Spec(t)
	return f.ColumnTypes(spec), f.Check(spec)
}
