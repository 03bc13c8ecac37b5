package ast

import (
	"maps"
	"slices"
	"strings"
)

// Layout formats the clauses of CREATE TABLE and similar statements. SHOW CREATE TABLE and the commands winnow export and winnow infer each use their
// own Layout.
type Layout struct {
	Open, Close string // around a list
	Indent      string // before each item of a list
	Separator   string // between the items
	Equals      string // between the key and the value of a property
	Standard    bool   // names and strings are quoted as in standard SQL, and not as in Hive
}

// Name returns a name in quotes.
func (l Layout) Name(name string) string {
	if l.Standard {
		return StandardName(name)
	}
	return HiveName(name)
}

// Text returns a string literal.
func (l Layout) Text(text string) string {
	if l.Standard {
		return StandardText(text)
	}
	return Quote(text)
}

// Comment returns a COMMENT clause with a space before it, or "" if text is empty.
func (l Layout) Comment(text string) string {
	if text == "" {
		return ""
	}
	return " COMMENT " + l.Text(text)
}

// Column returns the definition of a column. The comment can be empty.
func (l Layout) Column(name, typ, comment string) string {
	return l.Name(name) + " " + typ + l.Comment(comment)
}

// Property returns one item of a list of properties.
func (l Layout) Property(key, value string) string { return l.Text(key) + l.Equals + l.Text(value) }

// List returns the items in parentheses.
func (l Layout) List(items []string) string {
	if len(items) == 0 {
		return l.Open + l.Close
	}
	return l.Open + l.Indent + strings.Join(items, l.Separator+l.Indent) + l.Close
}

// Clause returns a keyword and its list, or "" if there are no items.
func (l Layout) Clause(keyword string, items []string) string {
	if len(items) == 0 {
		return ""
	}
	return keyword + " " + l.List(items)
}

// Properties is like Clause, but for a map of properties, which it sorts by key.
func (l Layout) Properties(keyword string, props map[string]string) string {
	var items []string
	for _, key := range slices.Sorted(maps.Keys(props)) {
		items = append(items, l.Property(key, props[key]))
	}
	return l.Clause(keyword, items)
}
