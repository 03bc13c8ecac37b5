package model

import (
	"fmt"
	"slices"
	"strings"
)

// EntryMark begins the placeholder in Step.Text for an entry of the trash. The Number of the step that has made the entry
// follows it.
const EntryMark = "$ENTRY"

// removal is the entry of the trash that a DELETE, DROP PARTITION or TRUNCATE has made.
type removal struct {
	step  int
	table table // the table before the step
	// files has the files of each partition that has not been returned. An empty partition has an empty list.
	files [partitionCount][]file
	// doubtful is set if a vacuum or another warehouse may have deleted any part of it.
	doubtful bool

	ofRows bool // a DELETE of single rows has made it, and files has only those with a match
	rests  [partitionCount]remainder
}

// undoable returns the change of a step that removes the partitions for which chosen is true. It records their files.
func undoable(chosen func(p int) bool, change func(*effect, *table) verdict) func(*effect, *table) verdict {
	return func(e *effect, t *table) verdict {
		r, before := removal{step: e.number, table: *t}, [partitionCount][]file{}
		for p, part := range t.partitions {
			before[p] = e.files(part.folder)
		}
		v, hasFiles := change(e, t), false
		for p, part := range r.table.partitions {
			switch left := len(before[p]) > 0 && len(e.files(part.folder)) == 0; {
			case part.folder == "" || !chosen(p):
			case left:
				r.files[p], hasFiles = before[p], true
			case !r.table.discovered:
				r.files[p] = []file{}
			}
		}
		if hasFiles {
			e.removals = append(e.removals, r)
		}
		return v
	}
}

// doubt marks the removals of a catalog whose files a step may delete. Those in its warehouse are safe from others.
func (c *catalog) doubt(insideToo bool) {
	for i, r := range c.removals {
		isOutside := slices.ContainsFunc(r.table.folders(), func(folder string) bool { return !inWarehouse(folder) })
		c.removals[i].doubtful = r.doubtful || insideToo || isOutside
	}
}

// undelete generates a step that undoes a removal of single rows, or else one of whole partitions.
func (d *draft) undelete(ofRows bool) *Step {
	removals := slices.DeleteFunc(slices.Clone(d.removals), func(r removal) bool { return r.ofRows != ofRows })
	if len(removals) == 0 {
		return nil
	}
	r := pick(d, removals...)
	name, _ := d.table(func(t table) bool { return t.id == r.table.id || d.oneIn(8) })
	d.drawUser(name)
	force, clause := d.oneIn(3), ""
	if force {
		clause = " force"
	}
	text := fmt.Sprintf("undelete from %s entry '%s%d'%s", name, EntryMark, r.step, clause)
	step := alteration(name, text, func(e *effect, t *table) verdict {
		i := slices.IndexFunc(e.removals, func(have removal) bool { return have.step == r.step && have.table.id == t.id })
		if i < 0 || !e.may(*t, inserting) {
			return fails
		}
		return e.undelete(name, t, &e.removals[i], force)
	})
	if step != nil { // a concurrent query could read some of the files that keep their names
		step.Concurrent = !slices.ContainsFunc(slices.Concat(r.files[:]...), func(f file) bool { return !d.isOwn(name, f) })
	}
	return step
}

// isOwn reports whether f was written for a table with its present name and folder. UNDELETE returns such files atomically.
func (s scope) isOwn(name string, f file) bool {
	return f.tag == s.tag && s.known[f.write] && f.output == outputOf(name, s.tables[name].folder)
}

func (e *effect) undelete(name string, t *table, r *removal, force bool) (v verdict) {
	if r.doubtful && force {
		return unspecified
	}
	v = max(when(t.renamed != r.table.renamed && !force, fails), when(r.doubtful, mayFail))
	if e.killed && e.either() {
		return max(v, e.copyUncommitted(name, t, r, force))
	}
	returned := false
	for p, files := range r.files {
		if files == nil {
			continue
		}
		to, fits := e.placeOf(t, r, p)
		lacking, strangers := compareFiles(files, e.files(to.folder))
		staying, refilled, known := e.withoutCopies(r.rests[p], e.files(to.folder), strangers)
		v = max(v, fits, known)
		if refilled && len(files) > 0 && !force {
			continue
		}
		if r.doubtful && e.either() {
			continue
		}
		e.setFiles(to.folder, staying)
		for _, f := range lacking {
			own := e.isOwn(name, f)
			v = max(v, when(e.reading && !own, mayFail), when(e.unknown(f), unspecified))
			if own {
				f.write, e.known[e.number] = e.number, true
			}
			e.setFiles(to.folder, append(slices.Clip(e.files(to.folder)), f))
		}
		e.add(to.folder, to.format, nil)
		t.partitions[p], r.files[p], returned = to, nil, true
	}
	e.moveFiles()
	return max(v, when(!returned, fails))
}

// copyUncommitted is the effect of an UNDELETE that is killed before its commit: any files that keep their names are back.
func (e *effect) copyUncommitted(name string, t *table, r *removal, force bool) verdict {
	for p, files := range r.files {
		to, _ := e.placeOf(t, r, p)
		lacking, strangers := compareFiles(files, e.files(to.folder))
		if _, refilled, _ := e.withoutCopies(r.rests[p], e.files(to.folder), strangers); refilled && !force {
			continue
		}
		for _, f := range lacking {
			if !e.isOwn(name, f) && e.either() {
				e.setFiles(to.folder, append(slices.Clip(e.files(to.folder)), f))
			}
		}
	}
	return succeeds
}

// placeOf returns the partition of t that gets the files of partition p of r.
func (e *effect) placeOf(t *table, r *removal, p int) (partition, verdict) {
	was, now := r.table.partitions[p], t.partitions[p]
	if now.folder != "" {
		otherKind := (was.format == columnar) != (now.format == columnar)
		return now, max(when(otherKind, fails), when(!otherKind && was.format != now.format, unspecified))
	}
	if below(was.folder, r.table.folder) {
		was.folder = t.folder + strings.TrimPrefix(was.folder, r.table.folder)
	}
	isShared := t.reads(was.folder) || e.readByOthers(*t, was.folder)
	isUnclear := t.reads(was.folder) || t.format != r.table.format
	return was, max(when(isShared && !t.external, mayFail), when(isUnclear, unspecified))
}

// compareFiles returns the removed files that a folder lacks, and the other files that it has.
func compareFiles(removed, present []file) (lacking, strangers []file) {
	present = slices.Clone(present)
	for _, f := range removed {
		isBack := func(other file) bool { return other.write == f.write && slices.Equal(other.rows, f.rows) }
		if i := slices.IndexFunc(present, isBack); i >= 0 {
			present = slices.Delete(present, i, i+1)
		} else {
			lacking = append(lacking, f)
		}
	}
	return lacking, present
}
