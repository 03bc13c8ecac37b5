// Package eventtime decides which fields of a table hold the time of its events, and builds the expression of the
// hidden column $time from them. It reads no files.
//
// Read Of first, then Time.Expr.
package eventtime

import (
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// The hidden columns that hold the event time.
const (
	Name    = "$time"     // on the clock of the session
	UTCName = "$time_utc" // it does not repeat when the clocks go back
)

// Time says how the event time of a table is read.
type Time struct {
	Sources []Source // a row has the time of the first that yields one
	Zone    string   // of times that are written without one; "": they stay as written
	Year    string   // of times that are written without one; "": the file tells it
	Regex   string   // its first group is the time; "": the whole value is
}

// Source lists the fields that together hold a time: one field, a date with a clock and a zone, or seconds and
// nanoseconds.
type Source []Field

// Field is a column, or a value in a column of structs and maps.
type Field struct {
	Column string
	Path   []string
	Type   arrow.DataType

	dotted string // the result of Name, if it is known
}

// Name returns the dotted name of f.
func (f Field) Name() string {
	if f.dotted != "" {
		return f.dotted
	}
	if len(f.Path) == 0 {
		return f.Column
	}
	return f.Column + "." + strings.Join(f.Path, ".")
}

// Of returns the event time of t. It returns nil if there is none, or if Check fails.
func Of(t *catalog.Table) *Time {
	if text := declaration(t); text != "" {
		e, _ := parse(t, text)
		return e
	}
	if f, ok := find(t, strings.TrimSpace(property.TimeColumn.Get(t.Props))); ok && canHoldTime(f.Type) {
		return declaredColumn(t, f)
	}
	return byDefault(t, candidates(t))
}

// Recorded returns the time whose range scans record for each file of t, or nil. That is the event time, unless the
// table declares another field as its time column.
func Recorded(t *catalog.Table) *Time {
	if t.Handler != "" || t.Version != nil {
		return nil
	}
	e := Of(t)
	f, declared := find(t, strings.TrimSpace(property.TimeColumn.Get(t.Props)))
	if declared && canHoldTime(f.Type) && (e == nil || e.Sources[0][0].Name() != f.Name()) {
		return timeOf(t, Source{f})
	}
	return e
}

// Fields returns the dotted names of the fields that the time is read from.
func (e *Time) Fields() (names []string) {
	for _, f := range slices.Concat(e.Sources...) {
		names = append(names, f.Name())
	}
	return names
}

// Columns returns the names of the columns that the time is read from.
func (e *Time) Columns() (names []string) {
	for _, f := range slices.Concat(e.Sources...) {
		names = append(names, f.Column)
	}
	return names
}

// find returns the field of t with a dotted name. The names of columns and fields may contain dots themselves.
func find(t *catalog.Table, name string) (Field, bool) {
	if name == "" {
		return Field{}, false
	}
	all := fieldsOf(t, func(f Field) bool { return leadsTo(f.Name(), name) })
	if i := slices.IndexFunc(all, func(f Field) bool { return strings.EqualFold(f.Name(), name) }); i >= 0 {
		return all[i], true
	}
	for _, f := range all {
		m, isMap := f.Type.(*arrow.MapType)
		if key, ok := strings.CutPrefix(name, f.Name()+"."); ok && isMap && datatype.IsText(m.KeyType()) {
			return f.child(key, m.ItemType()), true
		}
	}
	return Field{}, false
}

// leadsTo reports whether the dotted name is that of field, in any case, or of something below it.
func leadsTo(field, name string) bool {
	for end := len(name); end >= 0; end = strings.LastIndexByte(name[:end], '.') {
		if strings.EqualFold(field, name[:end]) {
			return true
		}
	}
	return false
}

func (f Field) child(name string, t arrow.DataType) Field {
	return Field{f.Column, append(slices.Clip(f.Path), name), t, f.Name() + "." + name}
}

// fieldsOf returns the columns of t, followed by the fields of its structs, level by level. It leaves out those
// that are not wanted, and all below them.
func fieldsOf(t *catalog.Table, wanted func(Field) bool) (all []Field) {
	add := func(f Field) {
		if wanted(f) {
			all = append(all, f)
		}
	}
	shapePrefix := property.Shape.For("").Key
	for _, c := range t.AllColumns() {
		add(Field{Column: c.Name, Type: c.Type})
	}
	for i := 0; i < len(all); i++ {
		typ := all[i].Type
		if datatype.IsText(typ) {
			if shape, ok := t.Props[shapePrefix+strings.ToLower(all[i].Name())]; ok {
				typ, _ = datatype.Parse(shape) // the definition of the table has checked it
			}
		}
		if s, ok := typ.(*arrow.StructType); ok && !datatype.HasUnion(s) {
			for k := range s.NumFields() {
				add(all[i].child(strings.ToLower(s.Field(k).Name), s.Field(k).Type))
			}
		}
	}
	return all
}

func everyField(Field) bool { return true }

func isInstant(t arrow.DataType) bool {
	return datatype.IsTimestampTZ(t) || datatype.Equal(t, datatype.TimestampLTZ)
}

func isTimestamp(t arrow.DataType) bool { return datatype.IsTimestamp(t) || isInstant(t) }

func isDate(t arrow.DataType) bool { return t.ID() == arrow.DATE32 }

func canHoldTime(t arrow.DataType) bool {
	return isTimestamp(t) || isDate(t) || datatype.IsText(t) || datatype.IsNumeric(t)
}
