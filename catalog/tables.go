package catalog

import (
	"iter"
	"maps"
	"slices"
	"strings"
	"sync"
)

// Tables holds the tables and views of one database. It is immutable; a nil Tables is empty.
type Tables struct {
	stored  Stored            // the tables before the changes; nil: none
	changed map[string]*Table // by lower-case name; nil: removed

	index   sync.Once
	samples []*Table // see ByRights
}

// Stored lazily reads the tables of one database from the catalog's storage. Names are in lower case.
type Stored interface {
	Table(name string) *Table // nil if there is none
	Names() []string          // in order; the caller does not change them
	List() error              // reads the names; see Tables.List
}

// NewTables returns a Tables that contains the tables in stored, which may be nil, plus the additional tables given. An additional table replaces a
// stored table of the same name.
func NewTables(stored Stored, more ...*Table) *Tables {
	t := &Tables{stored: stored, changed: map[string]*Table{}}
	for _, m := range more {
		t.changed[strings.ToLower(m.Name)] = m
	}
	return t
}

// Table returns the table or view called name, or nil. Names are case-insensitive.
func (t *Tables) Table(name string) *Table {
	if t == nil {
		return nil
	}
	name = strings.ToLower(name)
	if c, ok := t.changed[name]; ok || t.stored == nil {
		return c
	}
	return t.stored.Table(name)
}

// List reads the names of all tables. Call it before Names or All, which return nothing if the names cannot be read.
func (t *Tables) List() error {
	if t == nil || t.stored == nil {
		return nil
	}
	return t.stored.List()
}

// Names returns the names in order.
func (t *Tables) Names() []string { return t.names(Stored.Names) }

// Filtered is a Stored that has to read each definition to know whether it has the table.
type Filtered interface{ Candidates() []string }

// Candidates is like Names, but reads no definitions. Table returns nil for the names that are hidden from the user.
func (t *Tables) Candidates() []string {
	return t.names(func(s Stored) []string {
		if f, ok := s.(Filtered); ok {
			return f.Candidates()
		}
		return s.Names()
	})
}

// Matching returns those of Names that are wanted. It reads no other definitions.
func (t *Tables) Matching(wanted func(name string) bool) (names []string) {
	for _, name := range t.Candidates() {
		if !wanted(name) {
			continue
		}
		if _, mayHide := t.stored.(Filtered); !mayHide || t.Table(name) != nil {
			names = append(names, name)
		}
	}
	return names
}

// ByRights returns the tables that have grants, and one table of each owner. Without rules, a user who has a privilege
// on any table has one on these.
func (t *Tables) ByRights() []*Table {
	if t == nil || t.List() != nil {
		return nil
	}
	t.index.Do(func() {
		owners := map[string]bool{}
		for tab := range t.All() {
			if tab.Claimed && !owners[tab.Owner] {
				owners[tab.Owner] = true
			} else if len(tab.Grants) == 0 && !tab.Temporary {
				continue
			}
			t.samples = append(t.samples, tab)
		}
	})
	return t.samples
}

func (t *Tables) names(of func(Stored) []string) []string {
	if t == nil {
		return nil
	}
	var names []string
	if t.stored != nil {
		names = of(t.stored)
	}
	if len(t.changed) == 0 {
		return names
	}
	names = slices.DeleteFunc(slices.Clone(names), func(n string) bool { _, ok := t.changed[n]; return ok })
	for n, c := range t.changed {
		if c != nil {
			names = append(names, n)
		}
	}
	slices.Sort(names)
	return names
}

// All yields the tables in the order of their names.
func (t *Tables) All() iter.Seq[*Table] {
	return func(yield func(*Table) bool) {
		for _, n := range t.Names() {
			if tab := t.Table(n); tab != nil && !yield(tab) {
				return
			}
		}
	}
}

// Changed yields the name and the new definition of each table that was changed since it was read from the store. The definition is nil for a removed
// table.
func (t *Tables) Changed() iter.Seq2[string, *Table] {
	if t == nil {
		return func(func(string, *Table) bool) {}
	}
	return maps.All(t.changed)
}

// with returns a copy of t in which tab replaces the table called name. If tab is nil, the table is removed.
func (t *Tables) with(name string, tab *Table) *Tables {
	out := t.clone()
	out.changed[strings.ToLower(name)] = nil
	if tab != nil {
		out.changed[strings.ToLower(tab.Name)] = tab
	}
	return out
}

func (t *Tables) clone() *Tables {
	out := &Tables{changed: map[string]*Table{}}
	if t != nil {
		out.stored = t.stored
		maps.Copy(out.changed, t.changed)
	}
	return out
}
