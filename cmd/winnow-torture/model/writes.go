package model

import (
	"fmt"
	"slices"
	"strings"
)

const (
	dynamic  = -1 // instead of a partition: the rows say where they go
	forceSQL = "set winnow.force.overwrite = true; "
)

// target is the table or partition that a statement writes to.
type target struct {
	name             string
	shape            shape
	partition        int
	overwrite, force bool
}

// target picks a random table or partition to write to. The name in the result is "" if there is no table.
func (d *draft) target() target {
	name, t := d.table(anyTable)
	to := target{name: name, shape: t.shape, overwrite: d.oneIn(2)}
	if t.partitioned {
		to.partition = pick(d, dynamic, d.rnd.IntN(partitionCount))
	}
	return to
}

// clause returns the INSERT … SELECT statement for the target, without its FROM clause.
func (to target) clause(name string) string {
	verb, partition, columns := "into", "", "id, s"
	if to.overwrite {
		verb = "overwrite"
	}
	if to.shape.extra {
		columns += ", cast(null as int)"
	}
	if to.partition == dynamic {
		partition, columns = " partition (p)", columns+", p"
	} else if to.shape.partitioned {
		partition = " " + partitionClause(to.partition)
	}
	return fmt.Sprintf("insert %s table %s%s select %s", verb, name, partition, columns)
}

// forced returns a statement that permits replacing the files of other programs. It returns "" unless force is set.
func forced(force bool) string {
	if force {
		return forceSQL
	}
	return ""
}

// open returns the table that a write targets, with a verdict that says whether the user may write to it.
func (e *effect) open(to target) (table, verdict) {
	t, v := e.table(to.name)
	if v != succeeds {
		return t, v
	}
	e.output = outputOf(to.name, t.folder)
	v = max(when(!e.may(t, inserting), fails), when(t.partitioned != to.shape.partitioned, unspecified))
	if to.overwrite {
		v = max(v, e.removes(to.name, t))
	}
	return t, v
}

// prepare makes partition p of t ready for a new file.
func (e *effect) prepare(t *table, p int, to target) (v verdict) {
	part := &t.partitions[p]
	if part.folder == "" {
		v = e.newPartition(t, p)
	}
	if to.overwrite {
		part.format = t.format
		v = max(v, e.clear(part.folder, t.owns(part.folder), to.force))
	}
	return max(v, when(e.readByOthers(*t, part.folder) && to.overwrite, mayFail))
}

// newPartition registers partition p of t in its default folder. If another partition is stored there, the statement may either fail or use a new
// folder.
func (e *effect) newPartition(t *table, p int) verdict {
	folder := t.defaultFolder(p)
	taken := t.reads(folder)
	if taken {
		folder += fmt.Sprint("-", e.number)
	}
	t.partitions[p] = partition{folder, t.format}
	return max(when(taken || e.readByOthers(*t, folder), mayFail), when(t.owns(folder) && len(e.files(folder)) > 0, unspecified))
}

// write adds rows to a target.
func (e *effect) write(to target, rows []row) verdict {
	t, v := e.open(to)
	if v >= fails || t.extra != to.shape.extra {
		return max(v, fails)
	}
	for p := range t.partitions {
		mine := rows
		if to.partition == dynamic {
			mine = rowsOf(rows, p)
		}
		if p != to.partition && (to.partition != dynamic || len(mine) == 0) {
			continue
		}
		v = max(v, e.prepare(&t, p, to))
		part := t.partitions[p]
		v = max(v, part.format.holds(mine))
		if part.format != t.format { // the partition has a definition of its own
			v = max(v, mayFail, when(to.partition == dynamic && t.format.holds(mine) != succeeds, unspecified))
		}
		e.add(part.folder, part.format, mine)
	}
	e.tables[to.name] = t
	return v
}

func (d *draft) insert() *Step {
	to, src := d.target(), d.source()
	if to.name == "" {
		return nil
	}
	d.drawUser(to.name)
	to.force = to.overwrite && d.oneIn(3)
	step := statement(forced(to.force)+to.clause(to.name)+" "+src.from(), func(e *effect) verdict {
		rows, v := e.read(src)
		return max(v, e.write(to, rows))
	})
	step.appends = !to.overwrite && src.table == ""
	return step
}

func (d *draft) multiInsert() *Step {
	first, second, src := d.target(), d.target(), d.source()
	if first.name == "" {
		return nil
	}
	d.drawUser(first.name)
	last, writeLast := second.clause(second.name), func(e *effect, rows []row) verdict { return e.write(second, rows) }
	if first.name == second.name {
		to := d.export()
		last, writeLast = to.directoryClause(), func(e *effect, rows []row) verdict { return e.export(to, rows) }
	}
	return statement(src.from()+" "+first.clause(first.name)+" "+last, func(e *effect) verdict {
		rows, v := e.read(src)
		v = max(v, e.write(first, rows))
		earlier := e.written
		e.written = nil
		v = max(v, writeLast(e, rows))
		return max(v, when(slices.ContainsFunc(e.written, func(folder string) bool { return slices.Contains(earlier, folder) }), unspecified))
	})
}

// export describes a write of rows directly to a folder, without a table.
type export struct {
	folder      string
	format      format
	partitioned bool
	force       bool
	unload      bool // it wants an empty folder
}

func (d *draft) export() export {
	f := pick(d, plainText, columnar)
	return export{folder: d.sharedLocation(f, false).shared, format: f}
}

func (to export) directoryClause() string {
	return fmt.Sprintf("insert overwrite directory '%s'%s select id, s", location{shared: to.folder}.path(), to.format.clause())
}

func (e *effect) export(to export, rows []row) verdict {
	v := max(e.reaches(to.folder), when(to.format.holds(rows) != succeeds, unspecified))
	e.exporter, e.output = e.user, outputOf("", to.folder)
	if !to.partitioned {
		v = max(v, when(to.unload && len(e.files(to.folder)) > 0, fails), e.clear(to.folder, false, to.force))
		e.add(to.folder, to.format, rows)
		return v
	}
	t := table{folder: to.folder, shape: shape{partitioned: true}}
	for p := range partitionCount {
		_, used := e.shared[t.defaultFolder(p)]
		v = max(v, when(used, mayFail), e.clear(t.defaultFolder(p), false, false))
		if mine := rowsOf(rows, p); len(mine) > 0 {
			e.add(t.defaultFolder(p), to.format, mine)
		} else if !used {
			delete(e.shared, t.defaultFolder(p))
		}
	}
	return v
}

func (d *draft) exportStep(text string, to export, src source) *Step {
	d.drawUser("")
	return statement(forced(to.force)+text, func(e *effect) verdict {
		rows, v := e.read(src)
		return max(v, e.export(to, rows))
	})
}

func (d *draft) directory() *Step {
	to, src := d.export(), d.source()
	to.force = d.oneIn(3)
	return d.exportStep(to.directoryClause()+" "+src.from(), to, src)
}

func (d *draft) unload() *Step {
	to, src := d.export(), d.source()
	to.unload = true
	columns, options := "id, s", "format = '"+to.format.name()+"'"
	if top, _, ok := strings.Cut(to.folder, "/"); ok && d.oneIn(2) {
		to.folder, to.partitioned = d.use(top), true
		columns, options = columns+", p", options+", partitioned_by = array['p']"
	}
	return d.exportStep(fmt.Sprintf("unload (select %s %s) to '%s' with (%s)", columns, src.from(), location{shared: to.folder}.path(), options), to, src)
}

func (d *draft) load() *Step {
	to, from := d.target(), d.export()
	if to.name == "" || to.partition == dynamic {
		return nil
	}
	verb, partition := "into", ""
	if to.overwrite {
		verb = "overwrite into"
	}
	if to.shape.partitioned {
		partition = " " + partitionClause(to.partition)
	}
	return statement(fmt.Sprintf("load data inpath '%s' %s table %s%s", location{shared: from.folder}.path(), verb, to.name, partition), func(e *effect) verdict {
		files := e.files(from.folder)
		t, v := e.open(to)
		if v >= fails || len(files) == 0 {
			return max(v, when(len(files) == 0, unspecified))
		}
		v = max(v, e.prepare(&t, to.partition, to))
		part := t.partitions[to.partition]
		for _, f := range files {
			v = max(v, when((f.format == columnar) != (part.format == columnar), fails))
			e.addAgain(part.folder, part.format, f)
		}
		e.tables[to.name] = t
		return max(v, when(part.folder == from.folder, mayFail))
	})
}

func (d *draft) truncate() *Step {
	name, t := d.table(anyTable)
	d.drawUser(name)
	only, clause := dynamic, ""
	if t.partitioned && d.oneIn(2) {
		only = d.partitionOf(t)
		clause = " " + partitionClause(only)
	}
	chosen := func(p int) bool { return only == dynamic || only == p }
	return alteration(name, "truncate table "+name+clause, undoable(chosen, func(e *effect, t *table) verdict {
		v := max(e.removes(name, *t), when(t.external || only != dynamic && (!t.partitioned || t.partitions[only].folder == ""), fails))
		for p, part := range t.partitions {
			if part.folder != "" && chosen(p) {
				v = max(v, e.clear(part.folder, t.owns(part.folder), false), when(!t.owns(part.folder) || e.readByOthers(*t, part.folder), mayFail))
			}
		}
		return v
	}))
}

func (d *draft) delete() *Step {
	name, t := d.table(anyTable)
	d.drawUser(name)
	only, condition := dynamic, ""
	if t.partitioned && !d.oneIn(3) {
		only = d.partitionOf(t)
		condition = fmt.Sprintf(" where p = '%s'", partitionValues[only:only+1])
	}
	chosen := func(p int) bool { return only == dynamic || only == p }
	return alteration(name, "delete from "+name+condition, undoable(chosen, func(e *effect, t *table) verdict {
		v := max(e.removes(name, *t), when(only != dynamic && !t.partitioned, fails))
		for p, part := range t.partitions {
			if part.folder == "" || !chosen(p) {
				continue
			}
			owned := t.owns(part.folder)
			v = max(v, e.clear(part.folder, owned, false), when(e.readByOthers(*t, part.folder) || !owned && !t.external, mayFail))
			if t.partitioned && !t.discovered {
				t.partitions[p] = partition{}
				v = max(v, when(only != dynamic && t.reads(part.folder), unspecified)) // the files stay for the other partition
				e.moveFiles()
			}
		}
		return v
	}))
}

// putFile generates a step in which another program puts a text file into a shared folder.
func (d *draft) putFile() *Step {
	folder, rows := d.sharedLocation(plainText, false).shared, d.newRows(awkwardTexts)
	var text strings.Builder
	for _, r := range rows {
		fmt.Fprintf(&text, "%d\x01%s\n", r.id, r.text)
	}
	return &Step{Command: PutFile, Path: fmt.Sprintf("%s/%d.txt", folder, rows[0].id), Text: text.String(), apply: func(e *effect) verdict {
		e.setFiles(folder, append(slices.Clip(e.files(folder)), file{rows: rows, format: plainText, write: e.number}))
		return succeeds
	}}
}
