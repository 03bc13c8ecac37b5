package model

import (
	"fmt"
	"slices"
)

// DeleteRows is the kind of a DELETE whose condition has a data column.
const DeleteRows = "delete rows"

// condition is the WHERE clause of a DELETE of single rows.
type condition struct {
	text      string
	matches   func(row) bool
	partition int  // dynamic: any
	readsText bool // the condition names the text column
}

// condition draws a condition that usually matches some rows of t.
func (d *draft) condition(name string, t table) condition {
	rows := d.rows(name, t)
	if len(rows) == 0 || d.oneIn(16) {
		rows = d.newRows(awkwardTexts)
	}
	a, b := pick(d, rows...), pick(d, rows...)
	byID := func(r row) bool { return r.id == a.id || r.id == b.id }
	column := "s"
	if t.renamed {
		column = "note"
	}
	c := pick(d,
		condition{text: fmt.Sprintf("id in (%d, %d)", a.id, b.id), matches: byID},
		condition{text: fmt.Sprintf("id in (select %d union all select %d)", a.id, b.id), matches: byID},
		condition{text: fmt.Sprint("id % 2 = ", a.id%2), matches: func(r row) bool { return r.id%2 == a.id%2 }},
		condition{text: column + " = " + literal(a.text), matches: func(r row) bool { return r.text == a.text }, readsText: true},
	)
	c.partition = dynamic
	if t.partitioned && d.oneIn(4) {
		c.partition, c.text = a.p, fmt.Sprintf("%s and p = '%c'", c.text, partitionValues[a.p])
	}
	return c
}

func (d *draft) deleteRows() *Step {
	hasRows := func(t table) bool { return len(d.rows("", t)) > 0 || d.oneIn(16) }
	name, drawn := d.table(hasRows)
	where, force := d.condition(name, drawn), d.oneIn(2)
	d.drawUser(name)
	text := forced(force) + "set winnow.merge.min.age = 0s; delete from " + name + " where " + where.text
	return alteration(name, text, func(e *effect, t *table) verdict {
		lacksColumn := where.readsText && t.renamed != drawn.renamed || where.partition != dynamic && !t.partitioned
		v := max(e.removes(name, *t), when(lacksColumn || !e.may(*t, selecting), fails))
		v = max(v, when(len(e.rows(name, *t)) == 0, mayFail)) // its folder may be missing
		e.output = outputOf(name, t.folder)
		r := removal{step: e.number, table: *t, ofRows: true}
		for p, part := range t.partitions {
			if part.folder != "" && (where.partition == dynamic || where.partition == p) {
				v = max(v, e.cut(&r, p, where.matches, force))
			}
		}
		if len(slices.Concat(r.files[:]...)) > 0 {
			e.removals = append(e.removals, r)
		}
		return v
	})
}

// cut replaces the files of partition p that have a match by copies of their other rows, and records both in r.
func (e *effect) cut(r *removal, p int, matches func(row) bool, force bool) (v verdict) {
	folder, rest := r.table.partitions[p].folder, &r.rests[p]
	for _, f := range e.files(folder) {
		stay := slices.DeleteFunc(slices.Clone(f.rows), matches)
		if len(stay) == len(f.rows) {
			rest.others = append(rest.others, f)
			continue
		}
		r.files[p] = append(r.files[p], f)
		v = max(v, e.replaces(f, folder, r.table.owns(folder), force))
		if len(stay) > 0 {
			rest.copies = append(rest.copies, e.copyOf(f, stay))
		}
	}
	if r.files[p] == nil {
		return succeeds
	}
	if e.reading { // as in clear
		e.moveFiles()
	}
	e.known[e.number] = true
	e.setFiles(folder, slices.Concat(rest.others, rest.copies))
	return v
}

// copyOf returns the file that has the given rows of f. Overwrites spare it if they would have spared f.
func (e *effect) copyOf(f file, rows []row) file {
	return file{
		rows: rows, format: f.format, tag: e.tag, write: e.number, output: e.output, divided: f.divided, cutBy: e.number,
		protection: max(e.protection(f), when(f.exporter != "", mayFail)),
	}
}

// remainder is what a DELETE of single rows has left in a partition.
type remainder struct {
	copies []file
	others []file // had no match
}

// withoutCopies returns the files of a partition without the copies of left, and whether the rows that stayed may be in
// other files by now. The argument strangers has those of present that UNDELETE does not return.
func (e *effect) withoutCopies(left remainder, present, strangers []file) (_ []file, refilled bool, v verdict) {
	present = slices.Clone(present)
	for _, c := range left.copies {
		hasRows := func(f file) bool {
			return slices.EqualFunc(f.rows, c.rows, func(a, b row) bool { return a.id == b.id })
		}
		if i := slices.IndexFunc(present, func(f file) bool { return f.cutBy == c.cutBy && hasRows(f) }); i >= 0 {
			present = slices.Delete(present, i, i+1)
			continue
		}
		// Another file may have the same bytes, and only a part of a divided file may have been copied.
		refilled, v = true, max(v, when(c.divided || slices.ContainsFunc(present, hasRows), unspecified))
	}
	if slices.ContainsFunc(left.copies, func(c file) bool { return !c.divided }) {
		return present, refilled, v
	}
	// No file may have been copied. UNDELETE then looks for one of the files that stayed, and the model does not know which.
	stayed := slices.Concat(left.others, left.copies)
	gone, _ := compareFiles(stayed, strangers)
	switch {
	case refilled, len(strangers) == 0, len(stayed) > 0 && len(gone) == 0:
		return present, refilled, v
	case len(gone) == len(stayed) && len(left.copies) == 0:
		return present, true, v
	}
	return present, e.either(), v
}
