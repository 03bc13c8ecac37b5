package columnar

import (
	"slices"
	"strings"

	"github.com/winnowdb/winnow/proto/settings/property"
)

// ByPosition reports whether a table with these properties matches the columns of all its files by position.
func (f *Format) ByPosition(props map[string]string) bool { return f.Positional.Get(props) }

// DetectsRenames reports whether a table with these properties matches by position where columns seem renamed.
func (f *Format) DetectsRenames(props map[string]string) bool {
	_, decided := f.Positional.Lookup(props)
	return !decided && f.Renames != nil && f.Renames.Get(props)
}

// Matching is how a table finds its columns in files.
type Matching struct {
	Columns []string // the names of its data columns

	byPosition, detectsRenames bool
	others                     []string // of its partition columns and dropped columns, which were not renamed
}

// Matching returns that of a table with these properties, data columns and partition columns. Names are in lower case.
func (f *Format) Matching(props map[string]string, columns, partition []string) Matching {
	return Matching{
		Columns: columns, byPosition: f.ByPosition(props), detectsRenames: f.DetectsRenames(props),
		others: append(strings.Split(property.DroppedColumns.Get(props), ","), partition...),
	}
}

// ByPosition reports whether the names in f are to be replaced by m.Columns.
func (m Matching) ByPosition(f File) bool {
	return m.byPosition || f.Nameless() || m.detectsRenames && m.isRenamed(f.Names())
}

// isRenamed reports whether a file has other names than the table, and none that has moved. Athena goes by position
// even then, which puts values into the wrong columns.
func (m Matching) isRenamed(names []string) (renamed bool) {
	for i, name := range names {
		isRead := i < len(m.Columns)
		if isRead && name == m.Columns[i] {
			continue
		}
		if slices.Contains(m.Columns, name) || isRead && slices.Contains(m.others, name) {
			return false
		}
		renamed = renamed || isRead
	}
	return renamed
}
