package commands

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/ddl"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// UNDELETE copies files out of the trash, commits, and only then deletes them there. The table's own files are named
// after the write, so they appear with the commit. All others keep their names, by which their programs know them and by
// which DROP and overwrites spare them. They appear one by one, so after a kill the next attempt finds some of them in
// place, recognizes them by their contents and completes the partition. The lock of the entry keeps vacuum away, and a
// second UNDELETE, which would otherwise rely on copies that a failing one removes.

func undeleteCommand(t *catalog.Table, entry string) string {
	return "UNDELETE FROM " + ast.QuoteTable(t.Database, t.Name) + " ENTRY " + ast.Quote(entry)
}

// undelete runs UNDELETE, which returns the partitions that a DELETE, DROP PARTITION or TRUNCATE has moved to the trash.
func (s *Statement) undelete(ctx context.Context, st *ast.Undelete) (Outcome, error) {
	t, err := s.env.DataTable(st.Table)
	if err != nil {
		return Outcome{}, err
	}
	if err := writable(t); err != nil {
		return Outcome{}, diag.Place(err, st.Table.Span())
	}
	d, unlock, err := s.lockEntry(ctx, t, st)
	if err != nil {
		return Outcome{}, err
	}
	defer unlock()
	tx := s.begin()
	defer tx.end()
	if err := tx.join(ctx, t, tableFolder(t)); err != nil {
		return Outcome{}, err
	}
	asked, err := s.returnable(ctx, t, d, st)
	if err != nil {
		return Outcome{}, err
	}
	returned, err := s.chooseReturned(t, st, asked)
	if err != nil {
		return Outcome{}, err
	}
	if err := tx.putBack(ctx, t, d, returned); err != nil {
		return Outcome{}, err
	}
	if err := tx.commit(ctx); err != nil {
		return Outcome{}, err
	}
	s.finishReturn(ctx, t, d, returned)
	files := 0
	for _, p := range returned {
		files += p.found
	}
	text := "returned " + logical.Plural(files, "file")
	if t.IsPartitioned() {
		text += " of " + s.nameAll(t, returned)
	}
	return Outcome{Text: text}, nil
}

// entriesOf returns the entries of the trash that UNDELETE can return to t, oldest first.
func (s *Statement) entriesOf(ctx context.Context, t *catalog.Table) ([]*catalog.Discarded, error) {
	all, err := s.Source.Discarded(ctx)
	return slices.DeleteFunc(all, func(d *catalog.Discarded) bool { return !d.RemovedFrom(t) }), err
}

// lockEntry returns the entry that st names, once its files have gone as far as they can go now.
func (s *Statement) lockEntry(
	ctx context.Context, t *catalog.Table, st *ast.Undelete,
) (d *catalog.Discarded, unlock func(), err error) {
	unknown := diag.At(st.Span(), diag.Unknown, "the trash has no entry %s of %s", ast.Quote(st.Entry), t.FullName()).
		WithHint("SHOW TRASH %s lists its entries; an entry belongs to one table, and ends when it is returned or vacuumed",
			ast.QuoteTable(t.Database, t.Name))
	entries, err := s.entriesOf(ctx, t)
	if err != nil {
		return nil, nil, err
	}
	i := slices.IndexFunc(entries, func(d *catalog.Discarded) bool { return catalog.EntryID(d.Write) == st.Entry })
	if i < 0 {
		return nil, nil, unknown
	}
	if entries[i].Waits() {
		s.warnCleanUp(s.Trash.Tidy(ctx)) // the markers of a killed statement keep its files in place
		if err := s.finishDiscarding(ctx, entries[i]); err != nil {
			return nil, nil, err
		}
	}
	if d, unlock, err = s.Source.LockDiscarded(ctx, entries[i]); err != nil {
		return nil, nil, err
	}
	if d == nil || !d.RemovedFrom(t) {
		unlock()
		return nil, nil, unknown
	}
	return d, unlock, nil
}

// chooseReturned returns the partitions that come back, and names the others. It fails if none does.
func (s *Statement) chooseReturned(t *catalog.Table, st *ast.Undelete, asked []*removedPartition) ([]*removedPartition, error) {
	var returned, refilled, changed, incomplete []*removedPartition
	for _, p := range asked {
		switch {
		case p.missing > 0:
			incomplete = append(incomplete, p)
		case p.refilled:
			refilled = append(refilled, p)
		case p.changed:
			changed = append(changed, p)
		}
		if st.Force || (p.missing == 0 && !p.refilled && !p.changed) {
			returned = append(returned, p)
		}
	}
	var reasons []string
	if len(refilled) > 0 {
		reasons = append(reasons, "there are new files in "+s.nameAll(t, refilled)+", which may have the same rows")
	}
	if len(changed) > 0 {
		reasons = append(reasons, "the files that the DELETE wrote in "+s.nameAll(t, changed)+
			" have been rewritten, merged or removed, so their rows can count twice")
	}
	if len(incomplete) > 0 {
		reasons = append(reasons, "the trash has lost files of "+s.nameAll(t, incomplete))
	}
	if len(reasons) == 0 {
		return returned, nil
	}
	why := strings.Join(reasons, ", and ")
	if st.Force {
		s.Warn(warning.Partitions.New("returned although " + why).OnTable(t.FullName()))
		return returned, nil
	}
	remedy := "to add the files from the trash all the same, run " + undeleteCommand(t, st.Entry) +
		ast.PrintPartition(st.Partition) + " FORCE"
	if len(changed) > 0 {
		remedy = "first undo any later DELETE, which SHOW TRASH lists; " + remedy
	}
	if len(returned) == 0 {
		return nil, diag.Errorf(diag.Conflict, "nothing was returned: %s", why).WithHint("%s", remedy)
	}
	s.Warn(warning.NotReturned.Newf("not all was returned: %s; %s", why, remedy).OnTable(t.FullName()))
	return returned, nil
}

// nameAll names a few partitions one by one, and many by their range.
func (s *Statement) nameAll(t *catalog.Table, parts []*removedPartition) string {
	const mostNamed = 5
	var values [][]catalog.Value
	var names []string
	for _, p := range parts {
		values, names = append(values, p.Values), append(names, t.PartitionName(p.Values))
	}
	switch {
	case !t.IsPartitioned():
		return t.FullName()
	case !s.seesAll(t):
		return "partitions of " + t.FullName()
	case len(parts) <= mostNamed:
		return strings.Join(names, ", ")
	}
	return ddl.RangeOf(t, values).String()
}

// finishReturn creates the folders of empty partitions, and deletes the entry d once all its files are in the table.
func (s *Statement) finishReturn(ctx context.Context, t *catalog.Table, d *catalog.Discarded, returned []*removedPartition) {
	ctx = context.WithoutCancel(ctx)
	for _, p := range returned {
		if p.Registers && owns(t, folderOf(p.PartitionSpec)) {
			s.warnCleanUp(s.makeFolder(ctx, p.Location))
		}
	}
	hasFiles := func(f catalog.Folder) bool { return len(f.Files) > 0 }
	hidesFiles := d.Waits() || (d.Stays && slices.ContainsFunc(d.Folders, hasFiles))
	if len(d.Removal.Partitions) > 0 || hidesFiles {
		return
	}
	err := s.Trash.RemoveRestored(ctx, d)
	if err == nil {
		err = s.Source.Forget(ctx, d)
	}
	s.warnCleanUp(err)
}

// ShowTrash runs SHOW TRASH, which lists the entries that UNDELETE can return to a table.
func (s *Statement) ShowTrash(ctx context.Context, st *ast.Show) (*ddl.Rows, error) {
	env, err := s.Env(ctx)
	if err != nil {
		return nil, err
	}
	t, err := env.DataTable(*st.Table)
	if err != nil {
		return nil, err
	}
	entries, err := s.entriesOf(ctx, t)
	rows := &ddl.Rows{Columns: []string{
		"entry", "removed_at", "statement", "partitions", "first_partition", "last_partition", "files", "bytes",
	}}
	for _, d := range entries {
		var values [][]catalog.Value
		var files, bytes int64
		for _, p := range d.Removal.Partitions {
			values = append(values, p.Values)
			for _, f := range d.FilesOf(p) {
				files, bytes = files+1, bytes+f.Size
			}
		}
		var count, first, last *string
		if t.IsPartitioned() {
			r := ddl.RangeOf(t, values)
			count, first, last = new(fmt.Sprint(len(values))), &r.First, &r.Last
		}
		rows.Cells = append(rows.Cells, []*string{
			new(catalog.EntryID(d.Write)), new(d.When.In(s.Session.Zone).Format(time.DateTime)), &d.Removal.Statement,
			count, first, last, new(fmt.Sprint(files)), new(fmt.Sprint(bytes)),
		})
	}
	return rows, err
}
