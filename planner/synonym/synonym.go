// Package synonym knows the other names of a table's columns: those that its files have, such as the header Kunden-Nr,
// and those that the vendor of a log uses, such as request_url.
//
// They follow from the definition of the table, so catalogs store nothing for them. They add no columns: the binder
// tries them only for a name that means nothing else, and computes them from the columns that the user may see.
//
// Read Table.Find first, then vendors.
package synonym

import (
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/format/csvform"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// Meaning is what a synonym stands for.
type Meaning struct {
	Columns []string
	// Value computes it from Columns. It is nil for another name of one column.
	Value func(b *expr.Builder, columns []expr.Expr) expr.Expr
	// InRecord is set if Value needs the whole record instead. Columns then only identifies the table.
	InRecord bool
}

// Table has the synonyms of one table.
type Table struct {
	*catalog.Table
	vendor     vendor
	isInferred bool
	found      map[string][]Meaning
}

// Of returns the synonyms of t, or nil if t is neither inferred nor a known log.
func Of(t *catalog.Table) *Table {
	if t.Kind == catalog.View {
		return nil
	}
	s := &Table{Table: t, found: map[string][]Meaning{}}
	s.isInferred = property.Exact.Get(t.Props) || property.XLSXStart.Get(t.Props) != "" ||
		t.Format.Props[property.LogFields.Key] != ""
	if i := slices.IndexFunc(vendors, func(v vendor) bool { return s.hasAll(v.knownBy) }); i >= 0 {
		s.vendor = vendors[i]
	} else if isCSVLog(t.Columns) {
		s.vendor = csvlog()
	} else if !s.isInferred {
		return nil
	}
	return s
}

func (t *Table) hasAll(columns []string) bool {
	return !slices.ContainsFunc(columns, func(name string) bool { return !t.Has(name) })
}

// Find returns what a name in lower case stands for. It has several meanings if it is ambiguous, and none if it is the
// name of a column. t may be nil.
func (t *Table) Find(name string) []Meaning {
	if t == nil {
		return nil
	}
	found, known := t.found[name]
	if !known && !t.Has(name) {
		if found = t.inFiles(name); found == nil {
			found = t.ofVendor(name)
		}
	}
	t.found[name] = found
	return found
}

// inFiles returns the columns that read a field called name. The readers of headers and logs ignore punctuation, but
// in JSON another spelling is another key.
func (t *Table) inFiles(name string) []Meaning {
	if !t.isInferred {
		return nil
	}
	props, key := t.Properties(), csvform.Key(name)
	var same, alike []Meaning
	for _, c := range t.Columns {
		field, isMapped := property.Mapping.For(c.Name).Text(props)
		if !isMapped {
			field = c.Name
		}
		if strings.EqualFold(field, name) {
			same = append(same, column(c.Name))
		} else if csvform.Key(field) == key {
			alike = append(alike, column(c.Name))
		}
	}
	if same != nil || t.isJSON() {
		return same
	}
	return alike
}

func (t *Table) isJSON() bool { return serde.ReadsJSON(t.Format.Reader()) }

func (t *Table) ofVendor(name string) []Meaning {
	for _, e := range t.vendor.entries {
		if slices.Contains(strings.Fields(e.names), name) && t.hasAll(e.Columns) {
			return []Meaning{e.Meaning}
		}
	}
	for key, typ := range t.vendor.optional {
		if strings.EqualFold(key, name) && t.isJSON() {
			return []Meaning{{Columns: t.vendor.knownBy[:1], Value: member(key, typ), InRecord: true}}
		}
	}
	if !t.vendor.joinsWords {
		return nil
	}
	for _, c := range t.Columns {
		if strings.ReplaceAll(c.Name, "_", "") == name {
			return []Meaning{column(c.Name)}
		}
	}
	return nil
}

// TimePattern returns the pattern of strftime by which the vendor writes all times, in UTC, or "". t may be nil.
func (t *Table) TimePattern() string {
	if t == nil {
		return ""
	}
	return t.vendor.timePattern
}

// HasNested reports whether the vendor writes this key in some nested objects. t may be nil.
func (t *Table) HasNested(key string) bool {
	return t != nil && slices.Contains(strings.Fields(t.vendor.nested), key)
}
