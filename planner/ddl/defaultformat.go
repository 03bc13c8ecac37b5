package ddl

import (
	"maps"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// ColumnarByDefault reports whether winnow chose a columnar format for t because the CREATE statement did not specify a format.
func ColumnarByDefault(t *catalog.Table) bool {
	return property.DefaultedFormat.Get(t.Props) && writesColumnar(t.Format.Reader())
}

func writesColumnar(name string) bool {
	f := serde.Columnar(name)
	return f != nil && f.Output != nil
}

// AsText returns a copy of t, which is columnar by default, in Hive's default text format.
func AsText(t *catalog.Table) *catalog.Table {
	text := t.Clone()
	setClasses(&text.Format, nil)
	delete(text.Props, property.DefaultedFormat.Key)
	format := serde.Columnar(t.Format.Reader())
	delete(text.Props, format.Positional.Key)
	for key := range format.Output.ExactTimes {
		delete(text.Props, key)
	}
	return text
}

// textIfNeeded returns t as a text table if it is columnar by default and has been given a property that needs text.
// CREATE TABLE would have chosen the same.
func (e *Env) textIfNeeded(t *catalog.Table) *catalog.Table {
	if !ColumnarByDefault(t) {
		return t
	}
	if _, err := e.Check(t); diag.KindOf(err) == diag.Unsupported {
		return AsText(t)
	}
	return t
}

// DefaultEscapes returns the SerDe properties that let the text format store all values without loss.
func DefaultEscapes() map[string]string {
	return map[string]string{"escape.delim": `\`, serde.EscapeLineEndsProperty: "true"}
}

// EscapedByDefault reports whether t has the text format that CREATE TABLE AS chooses.
func EscapedByDefault(t *catalog.Table) bool {
	return t.Format.Reader() == lazySimple && maps.Equal(t.Format.Props, DefaultEscapes())
}

// PlainText reports whether t has Hive's default format: text with the default delimiters and no escapes.
func PlainText(t *catalog.Table) bool {
	return t.Format.Reader() == lazySimple && !t.Format.Links() && len(t.Format.Props) == 0 && t.Properties()[property.Escape.Key] == ""
}

// defaultFormat sets the format of a new table if the CREATE statement does not specify one. It uses the session's default format if there is one.
// Otherwise it chooses a lossless format if winnow is expected to write the files, or Hive's plain text format if the table may describe existing files.
func (e *Env) defaultFormat(t *catalog.Table, st *ast.CreateTable) error {
	chosen := e.chosenFormat(t)
	if chosen == "jsonfile" {
		return e.format(t, nil, &ast.Stored{As: chosen})
	}
	forRows := forNewRows(t, st)
	needed := e.Bind.Session.Athena() && forRows || st.As != nil && anyType(t, ambiguousInText)
	format := serde.Columnar(chosen)
	if chosen == "" && needed {
		format = serde.DefaultColumnar()
	}
	if format != nil {
		err := e.tryColumnar(t, format)
		if err == nil {
			return nil
		}
		if chosen != "" {
			e.Warn(warning.Definition.New(t.FullName() + " is stored as text, though the session's default is " +
				format.Title + ": " + err.Error()))
		}
	}
	if err := e.format(t, nil, nil); err != nil {
		return err
	}
	if given := t.Properties(); (st.As != nil || needed) && given["field.delim"] == "" && given["escape.delim"] == "" {
		maps.Copy(t.Format.Props, DefaultEscapes())
	}
	return nil
}

// chosenFormat returns the format that the settings choose for t, or "".
func (e *Env) chosenFormat(t *catalog.Table) string {
	name := settings.DefaultFormat.Get(e.Bind.Session.Settings)
	if managed := settings.ManagedFormat.Get(e.Bind.Session.Settings); t.Kind == catalog.Managed && managed != "none" {
		name = managed
	}
	if slices.Contains([]string{"", "textfile", "jsonfile"}, name) || writesColumnar(name) {
		return name
	}
	e.Warn(warning.Definition.New("the session's default format " + name + " is not used for " + t.FullName() +
		": winnow stores tables as " + serde.Written()))
	return ""
}

// tryColumnar gives t a columnar format. It returns an error and changes nothing if t has a type or a property that only text formats support.
func (e *Env) tryColumnar(t *catalog.Table, format *columnar.Format) error {
	next := t.Clone()
	if err := e.format(next, nil, &ast.Stored{As: format.Name}); err != nil {
		return err
	}
	for key, value := range format.Output.ExactTimes {
		if t.Properties()[key] == "" && anyType(t, isTimestamp) {
			next.Props[key] = value
		}
	}
	next.Props[property.DefaultedFormat.Key] = "true"
	_, err := e.Check(next)
	if err == nil {
		*t = *next
	}
	return err
}

// ambiguousInText reports whether two different values of type t can have the same representation in delimited text, even with escapes. Examples are []
// and [""], or NULL and [NULL].
func ambiguousInText(t arrow.DataType) bool {
	s, isStruct := t.(*arrow.StructType)
	return t.ID() == arrow.LIST || isStruct && s.NumFields() == 1
}

func isTimestamp(t arrow.DataType) bool {
	return datatype.IsTimestamp(t) || datatype.Equal(t, datatype.TimestampLTZ)
}

// anyType reports whether f is true for the type of a data column of t, or for a type within one.
func anyType(t *catalog.Table, f func(arrow.DataType) bool) bool {
	var within func(arrow.DataType) bool
	within = func(t arrow.DataType) bool {
		nested, ok := t.(arrow.NestedType)
		return f(t) || ok && slices.ContainsFunc(nested.Fields(), func(field arrow.Field) bool { return within(field.Type) })
	}
	return slices.ContainsFunc(t.Columns, func(c catalog.Column) bool { return within(c.Type) })
}
