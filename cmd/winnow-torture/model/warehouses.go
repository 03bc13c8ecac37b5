package model

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// slowQuery generates a step that begins or ends a long-running query in the first warehouse. While the query runs, the files of overwritten and dropped
// tables stay in place.
func (d *draft) slowQuery() *Step {
	if d.index != First {
		return nil
	}
	step, reading := &Step{Command: EndRead}, d.reading
	if !reading {
		if step.Text, _ = d.table(anyTable); step.Text == "" {
			return nil
		}
		step.Command = BeginRead
	}
	step.apply = func(e *effect) verdict {
		v := when(e.reading != reading, unspecified)
		e.reading = !reading
		return v
	}
	return step
}

// copyWarehouse generates a step that replaces the second warehouse with a copy of the first.
func (d *draft) copyWarehouse() *Step {
	if _, shares := d.warehouses[First].tables["d.a"]; !shares && d.oneIn(2) {
		return nil
	}
	d.index = Second
	return &Step{Command: Copy, apply: func(e *effect) verdict {
		e.warehouses[First].doubt(false)
		*e.warehouse = e.warehouses[First].clone()
		e.borrows, e.copied, e.warehouses[First].copied = e.remote, true, true
		e.derived = e.managesOutside()
		return succeeds
	}}
}

// managesOutside reports whether a managed table, even a dropped one, has a folder outside the warehouse.
func (s scope) managesOutside() bool {
	tables := slices.Collect(maps.Values(s.tables))
	for _, old := range s.dropped {
		tables = append(tables, old.table)
	}
	return slices.ContainsFunc(tables, func(t table) bool {
		return !t.external && slices.ContainsFunc(t.folders(), func(folder string) bool { return !inWarehouse(folder) })
	})
}

// onBorrowed returns the required outcome of a step that uses a borrowed database. A database is borrowed if it is in a copied warehouse but its folders
// belong to the original. A step that only removes or moves data may succeed or fail, but must change nothing in the original. The model does not track
// the copy's tables in that database.
func onBorrowed(step *Step) verdict {
	removes := slices.Contains([]string{"drop", "rename", "truncate", "delete", DeleteRows, "drop partition", "rename partition"}, step.Kind)
	if removes && !slices.ContainsFunc(step.uses, func(name string) bool { return !inDatabase(name) }) {
		return mayFail
	}
	return unspecified
}

// olderCatalog generates a step that saves a copy of the first warehouse's catalog file, or that restores the saved copy.
func (d *draft) olderCatalog() *Step {
	d.index = First
	if d.saved == nil {
		return &Step{Command: SaveCatalog, apply: func(e *effect) verdict {
			saved := e.catalog.clone()
			e.saved = &saved
			return when(e.reading || len(e.dropped) > 0, unspecified)
		}}
	}
	return &Step{Command: PutBack, apply: func(e *effect) verdict {
		if e.saved == nil || e.reading {
			return unspecified
		}
		e.catalog, e.saved, e.copied = e.saved.clone(), nil, true
		return succeeds
	}}
}

// backUpOrRestore generates a step that backs up the first warehouse, or that replaces the second warehouse with the last backup.
func (d *draft) backUpOrRestore() *Step {
	if d.lastBackup != "" && d.other == nil && !d.oneIn(3) {
		path := d.lastBackup
		d.index = Second
		return &Step{Command: Restore, Path: path, apply: func(e *effect) verdict {
			b, whole := e.backups[path]
			if !whole {
				return fails
			}
			*e.warehouse = b.clone()
			e.tag, e.schedule.paused = -e.number, e.schedule.defined
			return succeeds
		}}
	}
	if d.index != First {
		return nil
	}
	path := fmt.Sprint("backup", d.steps)
	d.lastBackup = path
	return &Step{Command: Backup, Path: path, Killable: true, Concurrent: true, apply: func(e *effect) (v verdict) {
		v = when(e.copied, mayFail)
		copied := e.state.clone().scope(First, Admin)
		for _, t := range e.tables {
			v = max(v, when(e.stranded(t), unspecified))
		}
		copied.gather()
		e.backups[path] = *copied.warehouse
		return v
	}}
}

// gather moves the data of all managed tables into the warehouse's folder, and discards the dropped tables.
func (s scope) gather() {
	s.derived = s.managesOutside()
	s.dropped, s.removals, s.remote, s.copied = nil, nil, false, false
	moved := func(folder string) string {
		for _, t := range s.tables {
			if !t.external && !inWarehouse(t.folder) && below(folder, t.folder) {
				return strings.TrimPrefix(folder, "d")
			}
		}
		return folder
	}
	for folder, files := range s.shared {
		s.setFiles(moved(folder), files)
	}
	tables := map[string]table{}
	for name, t := range s.tables {
		t.folder = moved(t.folder)
		for p := range t.partitions {
			t.partitions[p].folder = moved(t.partitions[p].folder)
		}
		tables[name] = t
	}
	s.tables = tables
	for name, t := range tables {
		for p, part := range t.partitions {
			if t.external || part.folder == "" || inWarehouse(part.folder) {
				continue
			}
			to := t.defaultFolder(p)
			if len(s.files(to)) > 0 || t.reads(to) || s.readByOthers(t, to) {
				to = fmt.Sprint(t.folder, "-", p)
			}
			s.setFiles(to, s.files(part.folder))
			t.partitions[p].folder = to
		}
		tables[name] = t
	}
}

// adopt generates a restore --adopt step. It gives the catalog a new tag, so that files that the catalog has not committed are treated as files of
// another warehouse.
func (d *draft) adopt() *Step {
	if name, _ := d.table(d.stranded); name == "" && (!d.copied || !d.oneIn(4)) {
		return nil
	}
	return &Step{Command: Adopt, Killable: true, apply: func(e *effect) verdict {
		e.tag, e.copied = -e.number, false
		return succeeds
	}}
}
