package model

import (
	"fmt"
	"maps"
	"slices"
)

// definition returns the CREATE TABLE statement for t, without a LOCATION clause.
func definition(name string, t table) string {
	kind, partition := "", ""
	if t.external {
		kind = "external "
	}
	if t.partitioned {
		partition = " partitioned by (p string)"
	}
	return fmt.Sprintf("create %stable %s (id int, s string)%s%s", kind, name, partition, t.format.clause())
}

// newName picks a random name for a new table, usually one that is not in use.
func (d *draft) newName() string {
	name := pick(d, tableNames[:]...)
	if d.remote && d.oneIn(2) {
		name = "d.a"
	}
	for range len(tableNames) {
		if _, taken := d.tables[name]; taken || inDatabase(name) && !d.database {
			name = pick(d, tableNames[:]...)
		}
	}
	return d.use(name)
}

// free returns the required outcome of giving a table this name. The step must fail if the name is taken or its database does not exist.
func (e *effect) free(name string) verdict {
	_, taken := e.tables[name]
	return when(taken || inDatabase(name) && !e.database, fails)
}

// create adds the table t under the given name. A managed table gets a new folder. An external table gets the folder at the given location.
func (e *effect) create(name string, t table, at location) (v verdict) {
	if v = e.free(name); v != succeeds {
		return v
	}
	folder := fmt.Sprint("#", e.number)
	if t.external {
		folder, v = e.resolve(at)
	} else if inDatabase(name) && e.remote {
		folder = "d" + folder
	}
	t.id, t.discovered = e.number, t.external && t.partitioned
	t.place(folder)
	e.tables[name] = t
	return v
}

func (d *draft) newTable() table {
	return table{external: d.oneIn(3), shape: shape{partitioned: !d.oneIn(3)}, format: pick(d, plainText, plainText, columnar)}
}

func (d *draft) create() *Step {
	name, t := d.newName(), d.newTable()
	text, at := definition(name, t), location{}
	if t.external {
		at = d.location(t.format, t.partitioned)
		text += at.clause()
	}
	step := statement(text, func(e *effect) verdict { return e.create(name, t, at) })
	step.Concurrent = at.table == "" // the other step could move the folder
	return step
}

func (d *draft) createAs() *Step {
	name, t, src := d.newName(), d.newTable(), d.source()
	kind, clauses, columns := "", t.format.clause(), "id, s"
	var at location
	if t.external {
		at = d.sharedLocation(t.format, t.partitioned)
		kind, clauses = "external ", clauses+at.clause()
	} else if d.oneIn(2) {
		t.format, clauses = escapedText, ""
	}
	to := target{name: name, shape: t.shape}
	if t.partitioned {
		to.partition, clauses, columns = dynamic, " partitioned by (p)"+clauses, columns+", p"
	}
	return statement(fmt.Sprintf("create %stable %s%s as select %s %s", kind, name, clauses, columns, src.from()), func(e *effect) verdict {
		rows, v := e.read(src)
		isEarlier := func(f file) bool { return e.ofEarlierRun(f, outputOf(name, at.shared)) }
		for folder, files := range e.shared {
			if t.external && below(folder, at.shared) {
				v = max(v, mayFail, when(len(files) > 0, fails), when(slices.ContainsFunc(files, isEarlier), unspecified))
			}
		}
		for _, other := range e.tables {
			v = max(v, when(t.external && other.near(at.shared), mayFail))
		}
		if v = max(v, e.create(name, t, at)); v >= fails {
			return v
		}
		return max(v, e.write(to, rows))
	})
}

// replaceTable generates a CREATE OR REPLACE TABLE … AS SELECT step. The new table is managed and inherits the grants of the old table. The SELECT may
// read the old table.
func (d *draft) replaceTable() *Step {
	name, _ := d.table(anyTable)
	if name == "" {
		return nil
	}
	t, src := d.newTable(), d.source()
	t.external = false
	to, clauses, columns := target{name: name, shape: t.shape}, t.format.clause(), "id, s"
	if t.partitioned {
		to.partition, clauses, columns = dynamic, " partitioned by (p)"+clauses, columns+", p"
	}
	return statement(fmt.Sprintf("create or replace table %s%s as select %s %s", name, clauses, columns, src.from()), func(e *effect) verdict {
		rows, v := e.read(src)
		next := t
		if old, ok := e.tables[name]; ok {
			next.grants = old.grants
			v = max(v, when(e.stranded(old), unspecified))
			clear(old.grants[:]) // it has none in the trash
			e.tables[name] = old
			e.drop(name)
		}
		if v = max(v, e.create(name, next, location{})); v >= fails {
			return v
		}
		return max(v, e.write(to, rows))
	})
}

// near reports whether t has a folder at, above or below folder.
func (t table) near(folder string) bool {
	return slices.ContainsFunc(t.folders(), func(own string) bool { return overlap(own, folder) })
}

// moveFiles records that files of a managed table have left their folder. A saved copy of the catalog would still look for them there, so it can no
// longer be restored.
func (e *effect) moveFiles() {
	if e.index == First {
		e.saved = nil
	}
}

func (e *effect) drop(name string) {
	if t := e.tables[name]; !t.external {
		e.dropped = append(e.dropped, droppedTable{name, t})
		e.moveFiles()
	}
	delete(e.tables, name)
}

func (d *draft) drop() *Step {
	name, _ := d.table(anyTable)
	if name == "" {
		return nil
	}
	return statement("drop table "+name, func(e *effect) verdict {
		_, v := e.table(name)
		if v != succeeds {
			return v
		}
		e.drop(name)
		return succeeds
	})
}

func (d *draft) undrop() *Step {
	if len(d.dropped) == 0 {
		return nil
	}
	name := d.use(pick(d, d.dropped...).name)
	return statement("undrop table "+name, func(e *effect) verdict {
		for i, old := range slices.Backward(e.dropped) {
			if old.name == name {
				v := max(e.free(name), when(inDatabase(name) && inWarehouse(old.folder) == e.remote, unspecified))
				e.tables[name], e.dropped = old.table, slices.Delete(e.dropped, i, i+1)
				e.moveFiles()
				return v
			}
		}
		return fails
	})
}

// vacuum generates a step that empties the trash. Dropped tables can remain in the trash if the step is killed, or if a query may still read them.
func (d *draft) vacuum() *Step {
	return &Step{Command: Vacuum, Killable: true, apply: func(e *effect) verdict {
		e.dropped = slices.DeleteFunc(e.dropped, func(droppedTable) bool { return !e.killed && !e.reading || e.either() })
		for i := range e.warehouses {
			e.warehouses[i].doubt(i == e.index)
		}
		if !e.killed && !e.reading && !e.copied {
			e.removals = nil
		}
		if e.saved != nil {
			saved := e.saved.clone()
			saved.doubt(true)
			e.saved = &saved
		}
		return when(e.copied, mayFail)
	}}
}

func (d *draft) rename() *Step {
	name, _ := d.table(anyTable)
	if name == "" {
		return nil
	}
	to := d.newName()
	return statement(fmt.Sprintf("alter table %s rename to %s", name, Qualified(to)), func(e *effect) verdict {
		t, v := e.table(name)
		v = max(v, e.free(to), when(name == maskedTable, fails))
		v = max(v, when(!t.external && e.remote && inDatabase(name) != inDatabase(to), unspecified)) // the folder may enter or leave the warehouse
		for _, other := range e.tables {
			v = max(v, when(!t.external && other.id != t.id && other.near(t.folder), mayFail))
		}
		delete(e.tables, name)
		e.tables[to] = t
		e.moveFiles()
		return v
	})
}

func (d *draft) setLocation() *Step {
	name, old := d.table(func(t table) bool { return t.external })
	to := d.location(old.format, old.partitioned)
	step := alteration(name, "alter table "+name+" set"+to.clause(), func(e *effect, t *table) verdict {
		folder, v := e.resolve(to)
		t.place(folder)
		return max(v, when(!t.external || t.partitioned != old.partitioned, unspecified))
	})
	if step != nil {
		step.Concurrent = to.table == ""
	}
	return step
}

// setFormat changes a table's format to the columnar one. Registered partitions keep their format. A table without partitions must be empty.
func (d *draft) setFormat() *Step {
	name, _ := d.table(func(t table) bool { return t.format != columnar })
	return alteration(name, "alter table "+name+" set fileformat "+columnar.name(), func(e *effect, t *table) verdict {
		if name == maskedTable { // the mask could come to cover other bytes
			return fails
		}
		t.format = columnar
		if !t.partitioned && len(e.files(t.folder)) > 0 {
			return max(fails, when(t.external, unspecified))
		}
		t.place(t.folder)
		_, written := e.foldersOf(t.folder)[t.folder]
		return when(t.discovered || !t.partitioned && written, unspecified)
	})
}

func (d *draft) changeColumns() *Step {
	name, _ := d.table(anyTable)
	alter := "alter table " + name
	switch d.rnd.IntN(3) {
	case 0:
		return alteration(name, alter+" add columns (x int) cascade", func(_ *effect, t *table) verdict {
			v := when(t.extra, fails)
			t.extra = true
			return v
		})
	case 1:
		return alteration(name, alter+" change id id bigint cascade", func(_ *effect, t *table) verdict {
			t.wide = true
			return succeeds
		})
	}
	return alteration(name, alter+" change s note string cascade", func(_ *effect, t *table) verdict {
		v := when(t.renamed || name == maskedTable, fails)
		t.renamed = true
		return v
	})
}

func (d *draft) createOrDropDatabase() *Step {
	d.use("d.a")
	d.use("d.b")
	if !d.database {
		text, remote := "create database d", !d.oneIn(3)
		if remote {
			text += location{shared: fmt.Sprint("database", d.steps)}.clause()
		}
		return statement(text, func(e *effect) verdict {
			v := when(e.database, fails)
			e.database, e.remote = true, remote
			return v
		})
	}
	if !d.oneIn(3) {
		return nil
	}
	return statement("drop database d cascade", func(e *effect) verdict {
		v := max(when(!e.database, fails), when(e.schedule.inDatabase, unspecified))
		for _, name := range slices.Sorted(maps.Keys(e.tables)) {
			if inDatabase(name) {
				_, found := e.table(name)
				v = max(v, found)
				e.drop(name)
			}
		}
		e.database = false
		return v
	})
}
