package serde

import (
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/format/orc"
	"github.com/winnowdb/winnow/exec/format/parquet"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// Columnars returns the formats whose files have typed columns instead of text records. Callers share them, since a
// listing asks for each file.
func Columnars() []*columnar.Format { return columnars() }

var columnars = sync.OnceValue(func() []*columnar.Format {
	return []*columnar.Format{parquet.Columnar(), orc.Columnar()}
})

// DefaultColumnar returns the format that winnow chooses, or recommends, where text would lose values.
func DefaultColumnar() *columnar.Format { return parquet.Columnar() }

// ofColumnar returns the entry of f in Formats.
func ofColumnar(f *columnar.Format) *Format {
	return &Format{
		Name: f.Name, Classes: append([]string{f.Classes.SerDe}, f.Classes.OlderSerDes...),
		keys: matchingKeys(f), check: func(s *spec) error { return checkColumnar(f, s) }, ByName: true, Columnar: f,
	}
}

func findColumnar(matches func(*columnar.Format) bool) *columnar.Format {
	for _, f := range Columnars() {
		if matches(f) {
			return f
		}
	}
	return nil
}

// Columnar returns the columnar format with the given SerDe class name or short name, or nil if there is none.
func Columnar(name string) *columnar.Format {
	is := func(known string) bool { return strings.EqualFold(name, known) }
	return findColumnar(func(f *columnar.Format) bool {
		return is(f.Name) || is(f.Classes.SerDe) || slices.ContainsFunc(f.Classes.OlderSerDes, is)
	})
}

// ColumnarOfClass returns the columnar format to which a SerDe, an input format or an output format belongs, or nil.
func ColumnarOfClass(class string) *columnar.Format {
	class = strings.ToLower(class)
	return findColumnar(func(f *columnar.Format) bool {
		return class == f.Name || strings.Contains(class, f.Classes.Mark)
	})
}

// ColumnarOfKeyword returns the columnar format that STORED AS names, or nil. As in Hive, the name may end in FILE.
func ColumnarOfKeyword(word string) *columnar.Format {
	return Columnar(strings.TrimSuffix(strings.ToLower(word), "file"))
}

// ColumnarOfPath returns the columnar format whose extension a path has, or nil.
func ColumnarOfPath(path string) *columnar.Format {
	return findColumnar(func(f *columnar.Format) bool { return strings.HasSuffix(path, f.Extension()) })
}

// Recognize returns the columnar format of a file that begins with head, or nil.
func Recognize(head []byte) *columnar.Format {
	return findColumnar(func(f *columnar.Format) bool { return textfile.HasMagic(head, f.Magic) })
}

// HasRecords reports whether the files of the named format consist of text records. Only those have a raw text and an
// offset, can fail to parse, and are worth caching as columns.
func HasRecords(name string) bool { return Columnar(name) == nil }

// SameFiles reports whether two named formats open the same kind of files, as all text formats do.
func SameFiles(a, b string) bool { return filesOf(a) == filesOf(b) }

func filesOf(name string) string {
	if f := Columnar(name); f != nil {
		return f.Title
	}
	return "text"
}

// ShowsInNames reports whether the names of written files show that a partition has gone from one format to another.
func ShowsInNames(from, to string) bool {
	f := Columnar(to)
	return f != nil && f.Output != nil && !SameFiles(from, to)
}

// Readable lists the kinds of files that winnow reads, for messages.
func Readable() string {
	titles := []string{"text"}
	for _, f := range Columnars() {
		titles = append(titles, f.Title)
	}
	last := len(titles) - 1
	return strings.Join(titles[:last], ", ") + " and " + titles[last]
}

// Written lists the kinds of files that winnow writes, as alternatives for messages.
func Written() string {
	titles := []string{"text"}
	for _, f := range Columnars() {
		if f.Output != nil {
			titles = append(titles, f.Title)
		}
	}
	return strings.Join(titles, " or ")
}

// StoredLosslessly returns the clause of a table that keeps all values, for messages.
func StoredLosslessly() string { return "STORED AS " + strings.ToUpper(DefaultColumnar().Name) }

// RefuseWriting returns the error for writing to target if the named format is columnar and read-only, or else nil.
func RefuseWriting(name, target string) *diag.Error {
	f := Columnar(name)
	if f == nil || f.Output != nil {
		return nil
	}
	return diag.Errorf(diag.Unsupported, "cannot write to %s: the format %s is read-only", target, f.Title).
		WithHint("write %s instead", Written())
}

// ColumnarColumns returns the columns of a table in the form that a columnar format expects.
func ColumnarColumns(columns []Column) []columnar.Column {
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

// checkColumnar returns an error for properties and columns that tables in the format f cannot have.
func checkColumnar(f *columnar.Format, s *spec) error {
	for _, key := range slices.Sorted(maps.Keys(s.props)) {
		if IsTextProperty(key) && s.props[key] != "" {
			return diag.Errorf(diag.Unsupported, "property %q applies only to text files, but the table's files are %s", key, f.Title).
				WithHint("remove the property")
		}
	}
	if f.Output == nil {
		return nil
	}
	_, err := f.Output.Prepare(ColumnarColumns(s.Columns), s.props, nil)
	return err
}

// matchingKeys returns the keys of the properties that decide how f finds the columns of a table.
func matchingKeys(f *columnar.Format) []string {
	if f.Renames == nil {
		return f.Positional.Keys()
	}
	return append(f.Positional.Keys(), f.Renames.Key)
}
