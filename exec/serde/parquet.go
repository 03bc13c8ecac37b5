package serde

import (
	"maps"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/columnar"
	"github.com/winnowdb/winnow/exec/parquet"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// ParquetName is the short name of the Parquet format. Parquet files are columnar and have no text records, so package parquet reads and writes them.
const ParquetName = "parquet"

// IsParquet reports whether a SerDe class or short name is Parquet's.
func IsParquet(name string) bool {
	f, err := Lookup(name)
	return err == nil && f.Name == ParquetName
}

// ParquetColumns returns the columns of a table in the form that package parquet expects.
func ParquetColumns(columns []Column) []columnar.Column {
	out := make([]columnar.Column, len(columns))
	for i, c := range columns {
		out[i] = columnar.Column{Name: strings.ToLower(c.Name), Type: c.Type}
	}
	return out
}

// textKeys are the properties that apply only to text formats.
var textKeys = settings.ListOf(
	property.FieldDelimiter, property.ItemDelimiter, property.MapKeyDelimiter, property.Escape, property.LineDelimiter, property.RecordDelimiter,
	property.NullFormat, property.TakesRest, property.Encoding, property.TimestampFormats, property.DecimalSeparator, property.Header, property.Footer,
	property.RecordStart, property.CommentPrefix, property.SkipBlank, property.MaxLine, property.SeparatorChar, property.QuoteChar, property.EscapeChar,
	property.Multiline, property.Typed, property.Regex, property.Strict, property.BadRows,
).Keys()

// IsTextProperty reports whether the property key applies only to text tables.
func IsTextProperty(key string) bool { return slices.Contains(textKeys, strings.ToLower(key)) }

// checkParquet returns an error for properties that tables of Parquet files cannot have.
func checkParquet(s *spec) error {
	for _, key := range slices.Sorted(maps.Keys(s.props)) {
		if IsTextProperty(key) && s.props[key] != "" {
			return diag.Errorf(diag.Unsupported, "property %q applies only to text files, but the table's files are Parquet", key).WithHint("remove the property")
		}
	}
	_, err := parquet.NewFormat(ParquetColumns(s.Columns), s.props)
	return err
}
