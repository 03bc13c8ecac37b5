package commands

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/ddl"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file tells the user what a transaction moves to the trash. Most mistaken removals are well-formed statements, so
// only their effect can show the mistake.

// trashedFiles sums up the files that leave one table or export folder.
type trashedFiles struct {
	name       string
	table      *catalog.Table // nil for an export
	folders    map[string]bool
	partitions map[string][]catalog.Value // the values of the partitions, by their names
	files      int
	bytes      int64
	modified   [2]time.Time // the earliest and the latest time of a file
	command    string       // brings them back; "": none does
}

// describeTrashed returns a message for each table of which the commit moves files to the trash.
func (t *transaction) describeTrashed(ctx context.Context) (messages warning.List, _ error) {
	dropped, err := t.droppedFolders(ctx)
	if err != nil {
		return nil, err
	}
	byName := map[string]*trashedFiles{}
	for _, r := range append(t.replaced(), dropped...) {
		if len(r.Files) == 0 {
			continue
		}
		name := r.Table
		if r.Of == nil {
			name = r.Path
		}
		if byName[name] == nil {
			byName[name] = &trashedFiles{
				name: name, table: r.Of, command: t.undoCommand(r),
				folders: map[string]bool{}, partitions: map[string][]catalog.Value{},
			}
		}
		byName[name].add(r.Folder, t.partitions[r.Path])
	}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		messages = append(messages, warning.Trashed.New(t.textOf(byName[name])).OnTable(name))
	}
	return messages, nil
}

// droppedFolders lists the folders in the warehouse that go to the trash as a whole, with their tables.
func (t *transaction) droppedFolders(ctx context.Context) (all []catalog.Replace, _ error) {
	for _, table := range t.droppedTables() {
		if !managed(table) || table.Damaged != nil || !t.s.Trash.InWarehouse(table.Location) {
			continue
		}
		if alone, err := t.s.Trash.HasFolderAlone(ctx, table); !alone || err != nil {
			continue // warnReader has said why it stays
		}
		folder := catalog.Folder{Path: tableFolder(table)}
		files, err := t.s.Trash.FilesBelow(ctx, folder.Path)
		if err != nil { // a folder can be moved without the permission to list it
			t.s.Warn(warning.CleanUp.Newf("the files of %s go to the trash uncounted: %v", table.FullName(), err))
		}
		for name, o := range files {
			if !visibility.Hidden(name) {
				folder.Files = append(folder.Files, catalog.File{Name: name, Size: o.Size, Modified: o.ModTime.UnixNano()})
			}
		}
		all = append(all, catalog.Replace{Table: table.FullName(), Of: table, Folder: folder})
	}
	return all, context.Cause(ctx)
}

// droppedTables returns the tables that the transaction drops or replaces. Some may be nil.
func (t *transaction) droppedTables() (all []*catalog.Table) {
	for _, change := range t.changes {
		switch c := change.(type) {
		case catalog.DropTable, catalog.DropDatabase:
			tables, _ := t.redefinedBy(t.s.env.Bind.Snapshot, c)
			all = append(all, tables...)
		case catalog.CreateTable:
			if c.Replace && !c.Table.Temporary {
				all = append(all, t.s.env.Bind.Snapshot.Table(c.Table.Database, c.Table.Name))
			}
		}
	}
	return all
}

// undoCommand returns the statement that brings the files of r back, or "".
func (t *transaction) undoCommand(r catalog.Replace) string {
	dropsTable := func(c catalog.Change) bool { _, ok := c.(catalog.DropTable); return ok }
	switch {
	case t.undoable != nil:
		return undeleteCommand(r.Of, catalog.EntryID(t.write.Name))
	case slices.ContainsFunc(t.changes, dropsTable):
		return "UNDROP TABLE " + ast.QuoteTable(r.Of.Database, r.Of.Name)
	}
	return ""
}

// add counts the files of a folder. values are those of its partition, or nil if the paths of the files must tell them.
func (f *trashedFiles) add(folder catalog.Folder, values []catalog.Value) {
	if f.folders[folder.Path] { // partitions can share a folder
		return
	}
	f.folders[folder.Path] = true
	for _, file := range folder.Files {
		modified := time.Unix(0, file.Modified)
		if f.files == 0 || modified.Before(f.modified[0]) {
			f.modified[0] = modified
		}
		if f.files == 0 || modified.After(f.modified[1]) {
			f.modified[1] = modified
		}
		f.files++
		f.bytes += file.Size
		if f.table != nil && f.table.IsPartitioned() && values == nil {
			below := strings.TrimPrefix(connectors.Parent(folder.Path+"/"+file.Name), tableFolder(f.table))
			f.addPartition(catalog.ParsePartitionName(below))
		}
	}
	f.addPartition(values)
}

func (f *trashedFiles) addPartition(values []catalog.Value) {
	if len(values) > 0 && len(values) == len(f.table.Partition) {
		f.partitions[f.table.PartitionName(values)] = values
	}
}

// textOf returns the message about f. It ends with the command, so that people and scripts can copy it.
func (t *transaction) textOf(f *trashedFiles) string {
	text := "moved files of " + f.name + " to the trash"
	if t.s.seesAll(f.table) {
		text = fmt.Sprintf("moved %s (%s) of %s to the trash: %s; %s", logical.Plural(f.files, "file"),
			logical.Plural(int(f.bytes), "byte"), f.name, f.extent(t.s.Session.Zone), t.replacementOf(f))
	}
	if f.command != "" {
		text += "; to get them back, run " + f.command
	}
	return text
}

// seesAll reports whether a message may name the partitions and files of t, which is nil for an export.
func (s *Statement) seesAll(t *catalog.Table) bool {
	rights := s.env.Bind.Rights
	return t == nil || rights == nil || rights.SeesAll(t)
}

// extent names the first and the last partition of the files, or else the first and the last day on which one was written.
func (f *trashedFiles) extent(zone *time.Location) string {
	if len(f.partitions) > 0 {
		return ddl.RangeOf(f.table, slices.Collect(maps.Values(f.partitions))).String()
	}
	first, last := f.modified[0].In(zone).Format(time.DateOnly), f.modified[1].In(zone).Format(time.DateOnly)
	if first == last {
		return "written on " + first
	}
	return "written from " + first + " to " + last
}

// replacementOf describes the new files that take the place of f: those in the same folders, or all of them if the
// statement moves rows to other folders, as RENAME does.
func (t *transaction) replacementOf(f *trashedFiles) string {
	inPlace := false
	for folder := range f.folders {
		inPlace = inPlace || t.overwritten[folder]
	}
	isEmptied := func(folder string) bool { return f.folders[folder] }
	var files int
	var bytes, rows int64
	for _, file := range t.s.added {
		if !inPlace || slices.ContainsFunc(catalog.Upwards(file.final), isEmptied) {
			files, bytes, rows = files+1, bytes+file.size, rows+file.rows
		}
	}
	text, size := "replaced by "+logical.Plural(files, "file"), logical.Plural(int(bytes), "byte")
	switch {
	case files == 0:
		return "replaced by nothing"
	case t.keepsRows:
		return text + " with the same rows"
	case rows == 0: // copies are not read
		return text + " (" + size + ")"
	}
	return text + " (" + size + ", " + logical.Plural(int(rows), "row") + ")"
}
