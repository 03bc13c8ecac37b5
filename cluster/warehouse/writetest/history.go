package writetest

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
)

// Change is what a write does to the table.
type Change struct {
	Rows       []int
	Overwrites bool // the rows replace those of their partitions
}

// Folder returns the folder of the partition of a row.
func Folder(row int) string { return fmt.Sprint(Table, "/p=", row/100) }

func (c Change) appliedTo(rows []int) []int {
	isReplaced := func(old int) bool {
		return c.Overwrites && slices.ContainsFunc(c.Rows, func(row int) bool { return row/100 == old/100 })
	}
	rows = append(slices.DeleteFunc(slices.Clone(rows), isReplaced), c.Rows...)
	slices.Sort(rows)
	return rows
}

// write is a write that has committed, or was killed and may have.
type write struct {
	Change
	begun time.Time
	known time.Time // when it was acknowledged, or a reader first returned one of its rows
}

type read struct {
	rows         []int
	begun, ended time.Time
}

// isRefusal reports whether err tells the user that nothing was done, and to run the statement again.
func isRefusal(err error) bool {
	kind := diag.KindOf(connectors.ExplainChange(err))
	return kind == diag.Conflict || kind == diag.Changed
}

// RecordWrite calls do, which tries to make the change, and adds the outcome to the history. It reports success.
func (p *Process) RecordWrite(c Change, do func() error) bool {
	w, begun := p.world, time.Now()
	err := do()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.logf("%s wrote %+v: %v", p.Name, c, err)
	switch {
	case err == nil:
		w.writes = append(w.writes, write{c, begun, time.Now()})
	case p.killed:
		never := begun.AddDate(1, 0, 0)
		w.writes = append(w.writes, write{c, begun, never})
	case !isRefusal(err):
		w.t.Errorf("%s: %v", p.Name, err)
	}
	return err == nil
}

// RecordRead calls do, which returns a line for each row of the table, and adds them to the history. It reports
// success.
func (p *Process) RecordRead(do func() (string, error)) bool {
	w, begun := p.world, time.Now()
	lines, err := do()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.logf("%s read %v: %v", p.Name, w.rowsOf(lines), err)
	if err == nil {
		w.reads = append(w.reads, read{w.rowsOf(lines), begun, time.Now()})
	} else if !isRefusal(err) {
		w.t.Errorf("%s: %v", p.Name, err)
	}
	return err == nil
}

func (w *World) rowsOf(lines string) (rows []int) {
	for line := range strings.FieldsSeq(lines) {
		row, err := strconv.Atoi(line)
		if err != nil {
			w.t.Error(err)
		}
		rows = append(rows, row)
	}
	slices.Sort(rows)
	return rows
}

// CheckTidy checks that a program which ignores markers finds the rows of the last read, and that no write is pending.
// It passes over the files of void writes, which a process can add when it wakes up, just before it is killed.
func (w *World) CheckTidy() {
	w.mu.Lock()
	defer w.mu.Unlock()
	objects, lines := w.below(Table), ""
	marks := visibility.ByWrite(objects)
	for _, o := range objects {
		switch m := marks[visibility.WriterOf(o.Path)]; {
		case m.Has(visibility.Void):
		case m.Has(visibility.Lease), m.Has(visibility.Claim), visibility.Replaces(o.Path):
			w.t.Errorf("%s is left", o.Path)
		case !visibility.Hidden(o.Path):
			lines += textOf(o)
		}
	}
	if got, want := w.rowsOf(lines), w.reads[len(w.reads)-1].rows; !slices.Equal(got, want) {
		w.t.Errorf("other programs find %v, and winnow %v", got, want)
	}
}

// check checks the laws. Each read returns the rows of a serial order of whole writes. That order has all writes that
// were acknowledged or seen before the read, and none that was refused. The files of other programs stay.
func (w *World) check() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, r := range w.reads {
		if !r.followsFrom([]int{foreignRow}, w.writes) {
			w.t.Errorf("no serial order of the writes gives the rows %v", r.rows)
		}
		for i, write := range w.writes {
			if slices.Contains(r.rows, write.Rows[0]) && r.ended.Before(write.known) {
				w.writes[i].known = r.ended
			}
		}
	}
	for _, path := range foreignFiles {
		if textOf(w.objects[path]) != fmt.Sprintln(foreignRow) {
			w.t.Errorf("%s, the file of another program, is lost", path)
		}
	}
	if w.t.Failed() {
		w.t.Log(strings.Join(w.log, "\n"))
	}
}

// followsFrom reports whether some of the remaining writes, in an order that their times allow, turn rows into r.rows.
func (r read) followsFrom(rows []int, remaining []write) bool {
	mustWait := func(begun time.Time) bool {
		return slices.ContainsFunc(remaining, func(w write) bool { return !w.known.After(begun) })
	}
	if slices.Equal(rows, r.rows) && !mustWait(r.begun) {
		return true
	}
	for i, next := range remaining {
		mayBeNext := next.begun.Before(r.ended) && !mustWait(next.begun)
		if mayBeNext && r.followsFrom(next.appliedTo(rows), slices.Concat(remaining[:i], remaining[i+1:])) {
			return true
		}
	}
	return false
}
