package privileges

import (
	"maps"
	"slices"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
)

// Rules refer to tables and columns by name, and grants refer to columns by name. The files, however, hold values by position or under names of their
// own. This file refuses changes after which a protected name would refer to other values.

// Redefine checks that the definition of a table or view may change from old to next, and returns its grants after the change. A grant on a column
// follows the column if action renames it, and is removed if the column is dropped. r is nil in a process without authentication, which has no rules.
func Redefine(r *Set, old, next *catalog.Table, action ast.AlterAction) ([]catalog.Grant, error) {
	if r != nil {
		if err := r.policy.Rules.redefine(old, next, true); err != nil {
			return nil, err
		}
	}
	moved := ""
	grants := catalog.ColumnGrants(old.Grants, func(column string) string {
		name := column
		if change, ok := action.(*ast.ChangeColumn); ok && change.Old.Name == column {
			name = change.New.Name.Name
		}
		if change, ok := action.(*ast.RenameColumn); ok && change.Old.Name == column {
			name = change.New.Name
		}
		if !old.Has(column) || !next.Has(name) {
			return ""
		}
		if !sameValues(old, column, next, name) {
			moved = column
		}
		return name
	})
	if moved != "" {
		return nil, errGranted(old, moved)
	}
	return grants, nil
}

// Replace checks that the access rules for the old table also protect its replacement, next. sameFiles says whether the replacement reads the current
// files of the old table.
func Replace(r *Set, old, next *catalog.Table, sameFiles bool) error {
	if r == nil {
		return nil
	}
	return r.policy.Rules.redefine(old, next, sameFiles)
}

// RedefinePartition checks that the definition of a partition of t may change from old to next. The columns of both map to those of t by position,
// and may have other names.
func RedefinePartition(r *Set, t, old, next *catalog.Table) error {
	for i, c := range t.Columns[:min(len(t.Columns), len(old.Columns), len(next.Columns))] {
		if sameValues(old, old.Columns[i].Name, next, next.Columns[i].Name) {
			continue
		}
		if r != nil && slices.ContainsFunc(r.policy.Rules.of(t), func(rule *tableRule) bool { return rule.on(t).dependsOn(c.Name) }) {
			return errRuled(t, c.Name)
		}
		if slices.ContainsFunc(t.Grants, func(g catalog.Grant) bool { return slices.Contains(g.Columns, c.Name) }) {
			return errGranted(t, c.Name)
		}
	}
	return nil
}

func (rule *tableRule) dependsOn(column string) bool {
	return rule.hides(column) || slices.Contains(rule.reads, column)
}

func errGranted(t *catalog.Table, column string) error {
	return diag.Errorf(diag.Denied, "cannot change column %s of %s: it has grants of its own, and could show the values of other columns afterwards", column, t.FullName()).
		WithHint("revoke the grants of columns first: SHOW GRANT ON TABLE %s lists them", t.FullName())
}

func errRuled(t *catalog.Table, column string) error {
	return diag.Errorf(diag.Denied, "cannot change %s: a rule that hides a part of it depends on column %s; change the rules first", t.FullName(), column)
}

// redefine returns an error if a rule that restricts the table old, for any user, would no longer protect the same values under the new definition next.
// If sameFiles is false, next has its own files, in which a column may have any position.
func (rules *Rules) redefine(old, next *catalog.Table, sameFiles bool) error {
	for _, rule := range rules.of(old) {
		before, after := rule.on(old), rule.on(next)
		for _, c := range old.AllColumns() {
			if !before.dependsOn(c.Name) {
				continue
			}
			read := slices.Contains(before.reads, c.Name)
			keepsSynonyms := before.hides(c.Name) == after.hides(c.Name) && read == slices.Contains(after.reads, c.Name)
			kept := keepsSynonyms && next.Has(c.Name) && (!sameFiles || sameValues(old, c.Name, next, c.Name))
			if !kept || read && !datatype.Equal(c.Type, next.AllColumns()[position(next, c.Name)].Type) {
				return errRuled(old, c.Name)
			}
		}
	}
	return nil
}

// follow checks that rows may move from one table to another. It returns an error unless the rules that restrict the source table would still apply to
// the rows in the destination table.
func (rules *Rules) follow(from, to *catalog.Table) error {
	before, after := rules.of(from), rules.of(to)
	for _, rule := range before {
		if !rule.restricts() {
			continue
		}
		// The first rule that matches decides, so a new one before it would take its place.
		at := slices.Index(after, rule)
		if at < 0 || rule.limits() && slices.ContainsFunc(after[:at], func(first *tableRule) bool { return !slices.Contains(before, first) }) {
			return diag.Errorf(diag.Denied, "cannot move the rows of %s to another name: a rule that hides a part of it matches by name; change the rules first", from.FullName())
		}
	}
	for _, rule := range after {
		if rule.single && !slices.Contains(before, rule) && slices.ContainsFunc(rule.columns, func(c columnRule) bool { return rule.hides(c.name) && !answersTo(to, c.name) }) {
			return diag.Errorf(diag.Denied, "cannot move rows to %s: a rule for it hides a column that %s does not have; change the rules first", to.FullName(), from.FullName())
		}
	}
	return nil
}

// of returns the rules that name t, for any user.
func (rules *Rules) of(t *catalog.Table) []*tableRule {
	if rules == nil || t.Temporary {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(rules.tables), func(rule *tableRule) bool { return !rule.names(t.Catalog, t.Database, t.Name) })
}

// restricts reports whether the rule keeps its users from reading a part of a table, or all of it.
func (rule *tableRule) restricts() bool {
	return rule.limits() || rule.decides && !rule.access().has[Select].all
}

// sameValues reports whether a column reads the same part of the files before and after a change of definition. a is the column's name in the old
// definition, and b is its name in the new one. The result is false if b does not exist.
func sameValues(old *catalog.Table, a string, next *catalog.Table, b string) bool {
	i, j := position(old, a), position(next, b)
	switch {
	case j < 0:
		return false
	case old.Kind == catalog.View:
		return true
	case i >= len(old.Columns) || j >= len(next.Columns): // the values of partition columns are not in the files
		return i-len(old.Columns) == j-len(next.Columns)
	}
	return i == j && maps.Equal(layout(old), layout(next)) && (a == b || !byName(next, j))
}

// byName reports whether renaming column i of t may change the values that it reads. That is always assumed for a storage handler, which may look up the
// name in a header.
func byName(t *catalog.Table, i int) bool {
	f, err := serde.Lookup(t.Format.Reader())
	return t.Handler != "" || err != nil || f.NameDecides(t.Properties(), i)
}

// position returns the index of a column in t.AllColumns, or -1.
func position(t *catalog.Table, column string) int {
	return slices.IndexFunc(t.AllColumns(), func(c catalog.Column) bool { return c.Name == column })
}

// layout returns the SerDe of t and the properties by which it splits files into columns.
func layout(t *catalog.Table) map[string]string {
	name := t.Format.Reader()
	out := t.Properties()
	maps.DeleteFunc(out, func(key, _ string) bool { return !serde.Splits(name, key) })
	if f, err := serde.Lookup(name); err == nil {
		name = f.Name
	}
	out[""] = name
	return out
}
