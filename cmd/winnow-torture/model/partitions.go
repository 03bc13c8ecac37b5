package model

import (
	"fmt"
	"slices"
)

// exists reports whether a folder exists. A folder without files may or may not exist.
func (e *effect) exists(folder string) bool {
	files, used := e.foldersOf(folder)[folder]
	return len(files) > 0 || used && e.either()
}

// register turns off partition discovery for t, and registers the partitions whose folders currently exist.
func (e *effect) register(t *table) {
	for p, part := range t.partitions {
		if t.discovered && !e.exists(part.folder) {
			t.partitions[p] = partition{}
		}
	}
	t.discovered = false
}

// partitionChange is like alteration, but for an ALTER TABLE action that fails unless the table is partitioned.
func partitionChange(name, action string, change func(*effect, *table) verdict) *Step {
	return alteration(name, "alter table "+name+" "+action, func(e *effect, t *table) verdict {
		if !t.partitioned {
			return fails
		}
		return change(e, t)
	})
}

func (d *draft) addPartition() *Step {
	name, old := d.table(partitionedTable)
	p, at := d.rnd.IntN(partitionCount), location{}
	action := "add " + partitionClause(p)
	if !d.oneIn(3) {
		at = d.location(old.format, false)
		action += at.clause()
	}
	step := partitionChange(name, action, func(e *effect, t *table) (v verdict) {
		if t.discovered { // the other folders are no longer read
			t.discovered, t.partitions = false, [partitionCount]partition{}
		}
		if t.partitions[p].folder != "" {
			return fails
		}
		if at == (location{}) {
			v = e.newPartition(t, p)
		} else {
			v = e.locatePartition(t, p, at, t.format)
		}
		e.add(t.partitions[p].folder, t.format, nil)
		return v
	})
	if step != nil {
		step.Concurrent = at.table == ""
	}
	return step
}

// locatePartition sets the location and format of partition p of t. The outcome is unspecified if t is a managed table and the location belongs to a
// managed table.
func (e *effect) locatePartition(t *table, p int, at location, f format) verdict {
	folder, v := e.resolve(at)
	t.partitions[p] = partition{folder, f}
	return max(v, when(at.table != "" && !t.external, unspecified))
}

func (d *draft) movePartition() *Step {
	name, old := d.table(partitionedTable)
	p := d.partitionOf(old)
	at := d.sharedLocation(old.format, false)
	return partitionChange(name, partitionClause(p)+" set"+at.clause(), func(e *effect, t *table) verdict {
		if e.register(t); t.partitions[p].folder == "" {
			return fails
		}
		return e.locatePartition(t, p, at, t.partitions[p].format)
	})
}

// release removes partition p from t. If t owns the partition's files, they are removed too, unless another table reads them.
func (e *effect) release(t *table, p int) (v verdict) {
	folder := t.partitions[p].folder
	t.partitions[p] = partition{}
	if !t.owns(folder) {
		return succeeds
	}
	e.moveFiles()
	if e.readByOthers(*t, folder) {
		return mayFail
	}
	e.setFiles(folder, nil)
	return succeeds
}

func (d *draft) dropPartition() *Step {
	name, old := d.table(partitionedTable)
	p := d.partitionOf(old)
	d.drawUser(name)
	chosen := func(other int) bool { return other == p }
	return partitionChange(name, "drop if exists "+partitionClause(p), undoable(chosen, func(e *effect, t *table) verdict {
		v := e.removes(name, *t)
		if e.register(t); t.partitions[p].folder == "" {
			return v
		}
		return max(v, e.release(t, p))
	}))
}

// handOver moves partition p of the source table to partition q of the destination table. The two may be the same table. The files are moved too if the
// source table owns them.
func (e *effect) handOver(from, to *table, p, q int) (v verdict) {
	part := from.partitions[p]
	if part.folder == "" || to.partitions[q].folder != "" {
		return fails
	}
	if !from.owns(part.folder) {
		from.partitions[p], to.partitions[q] = partition{}, part
		isNewFolder := part.folder == to.defaultFolder(q) // then no partition of another table may have it
		return when(isNewFolder && e.readByOthers(*from, part.folder), mayFail)
	}
	v = e.newPartition(to, q)
	to.partitions[q].format = part.format
	folder := to.partitions[q].folder
	v = max(v, when(len(e.files(folder)) > 0, unspecified))
	e.add(folder, part.format, nil)
	for _, f := range e.files(part.folder) {
		e.addAgain(folder, f.format, f)
	}
	return max(v, e.release(from, p))
}

func (d *draft) renamePartition() *Step {
	name, old := d.table(partitionedTable)
	p, q := d.partitionOf(old), d.rnd.IntN(partitionCount)
	return partitionChange(name, partitionClause(p)+" rename to "+partitionClause(q), func(e *effect, t *table) verdict {
		e.register(t)
		return max(when(p == q, unspecified), e.handOver(t, t, p, q))
	})
}

func (d *draft) exchangePartition() *Step {
	name, _ := d.table(partitionedTable)
	giver, old := d.table(partitionedTable)
	p := d.partitionOf(old)
	if name == giver || old.partitions[p].folder == "" && !d.oneIn(4) {
		return nil
	}
	return partitionChange(name, fmt.Sprintf("exchange %s with table %s", partitionClause(p), Qualified(giver)), func(e *effect, t *table) verdict {
		from, v := e.table(giver)
		if v != succeeds || from.shape != t.shape || from.wide != t.wide || from.discovered {
			return max(v, fails)
		}
		e.register(t)
		v = max(when(from.format != t.format || from.partitions[p].format != t.format || giver == maskedTable, mayFail), e.handOver(&from, t, p, p))
		if part := &t.partitions[p]; part.format != columnar && t.format != columnar && part.format != t.format && e.either() {
			part.format = t.format // text without backslashes is the same with escapes and without
		}
		e.tables[giver] = from
		return v
	})
}

// repair generates an MSCK REPAIR TABLE step, which registers the folders that do not yet belong to a partition. If there is no such folder, partition
// discovery stays on.
func (d *draft) repair() *Step {
	name, _ := d.table(partitionedTable)
	return alteration(name, "msck repair table "+name, func(e *effect, t *table) verdict {
		if t.discovered {
			found := *t
			if e.register(&found); slices.ContainsFunc(found.partitions[:], func(p partition) bool { return p.folder != "" }) {
				*t = found
			}
			return succeeds
		}
		for p, part := range t.partitions {
			if folder := t.defaultFolder(p); t.partitioned && part.folder == "" && !t.reads(folder) && e.exists(folder) {
				t.partitions[p] = partition{folder, t.format}
			}
		}
		return succeeds
	})
}
