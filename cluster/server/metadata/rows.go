// Package metadata contains the code that the servers share to describe tables, columns and types to JDBC and ODBC clients.
//
// Read Types first, then AddRow.
package metadata

import (
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/catalog"
)

// AddRow appends a row to b. Each cell is a string, a number, a boolean, a list of strings, or nil for NULL.
func AddRow(b *array.RecordBuilder, cells ...any) {
	for i, c := range cells {
		switch c := c.(type) {
		case nil:
			b.Field(i).AppendNull()
		case string:
			b.Field(i).(*array.StringBuilder).Append(c)
		case int16:
			b.Field(i).(*array.Int16Builder).Append(c)
		case int32:
			b.Field(i).(*array.Int32Builder).Append(c)
		case bool:
			b.Field(i).(*array.BooleanBuilder).Append(c)
		case []byte:
			b.Field(i).(*array.BinaryBuilder).Append(c)
		case []string:
			list := b.Field(i).(*array.ListBuilder)
			if c == nil {
				list.AppendNull()
				continue
			}
			list.Append(true)
			list.ValueBuilder().(*array.StringBuilder).AppendValues(c, nil)
		}
	}
}

// The types of tables.
const (
	Table = "TABLE"
	View  = "VIEW"
)

// TableType returns TABLE or VIEW.
func TableType(t *catalog.Table) string {
	if t.Kind == catalog.View {
		return View
	}
	return Table
}

// WantedType reports whether the table type kind is among the types that a client requested. An empty list requests all types. It also accepts the SQL
// standard's name BASE TABLE, which some clients use.
func WantedType(kinds []string, kind string) bool {
	return len(kinds) == 0 || slices.ContainsFunc(kinds, func(k string) bool {
		return strings.EqualFold(k, kind) || kind == Table && strings.EqualFold(k, "BASE TABLE")
	})
}
