package commands

import (
	"context"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// foreignFilesHint is the error hint for an overwrite that would replace files written by other programs.
const foreignFilesHint = "use INSERT INTO, write to an empty partition, or set winnow.force.overwrite=true to move the old files to the trash"

// replace schedules the files in a folder of t for removal when tx commits. Only the files visible in the statement's snapshot are affected.
func (s *Statement) replace(ctx context.Context, tx *transaction, t *catalog.Table, folder string) error {
	old, err := s.replaceable(ctx, tx, t, folder)
	if err != nil {
		return err
	}
	return tx.replace(ctx, t, old)
}

// replaceable lists the files in a folder of t that is about to be emptied. If t is external, or the folder is outside the location of t, this warehouse
// must have written all the files. Any other file is then an error.
func (s *Statement) replaceable(ctx context.Context, tx *transaction, t *catalog.Table, folder string) (catalog.Folder, error) {
	if err := tx.join(ctx, t, folder); err != nil {
		return catalog.Folder{}, err
	}
	c, err := s.pinnedContents(ctx, outputOf(t), folder, bind.Recursive(s.env.Bind, t))
	if err != nil {
		return catalog.Folder{}, err
	}
	files, err := tx.toReplace(ctx, c)
	if err != nil {
		return catalog.Folder{}, err
	}
	old := catalog.Folder{Path: folder, Files: files}
	if !owns(t, folder) || t.Catalog != "" {
		if old.Copy, err = s.allOwn(c.of, folder, files); err != nil {
			return catalog.Folder{}, err
		}
		if !old.Copy && t.Kind == catalog.Managed && s.Trash.InWarehouse(folder) { // a restore may have brought the files there
			own, err := s.ownFiles(folder, files)
			if err != nil {
				return catalog.Folder{}, err
			}
			old.Copy = len(own) == len(files)
		}
		if !old.Copy && !s.force() {
			if err := s.Trash.Fence(ctx, visibility.Root(t, folder)); err != nil { // the files may be those of an heir
				return catalog.Folder{}, err
			}
			what := t.FullName() + " is external"
			if t.Kind == catalog.Managed && t.Catalog != "" {
				what = t.FullName() + " is shared with other engines"
			} else if t.Kind == catalog.Managed {
				what = "the partition of " + t.FullName() + " in " + folder + " is external"
			}
			return catalog.Folder{}, diag.Errorf(diag.Denied, "cannot overwrite: %s and contains files that this warehouse did not write", what).
				WithReason(diag.ForeignFiles).WithHint(foreignFilesHint)
		}
		if err := s.checkWriter(folder, files, false); err != nil {
			return catalog.Folder{}, err
		}
	}
	debris, err := tx.sweep(ctx, c)
	old.Files = append(old.Files, debris...)
	return old, err
}

// replace adds a change to the transaction that removes the files listed in old from the table.
func (t *transaction) replace(ctx context.Context, table *catalog.Table, old catalog.Folder) error {
	return t.remove(ctx, catalog.Replace{Of: table, Folder: old})
}

// remove completes c and adds it to the transaction.
func (t *transaction) remove(ctx context.Context, c catalog.Replace) error {
	table, old := c.Of, &c.Folder
	if err := t.open(ctx); err != nil {
		return err
	}
	if !t.s.Trash.InWarehouse(old.Path) {
		old.Root = visibility.Root(table, old.Path)
		t.root(old.Root) // even without files, the statement must not succeed behind a fence
	}
	old.Header = int(property.Header.Get(table.Properties()))
	c.At, c.Table = t.s.Session.Now, table.FullName()
	if len(old.Files) > 0 {
		if err := t.pend(ctx, table, old.Path); err != nil {
			return err
		}
		old.Lease = t.homeOf(table, old.Path)
	}
	t.change(c)
	return nil
}

// force reports whether the user allows external data to be moved to the trash.
func (s *Statement) force() bool { return settings.ForceOverwrite.Get(s.Session.Settings) }

// owns reports whether winnow may move the files in a folder of t. That is the case if t is a managed table of winnow and the folder is inside
// its location.
func owns(t *catalog.Table, folder string) bool {
	return t.OwnsFolder() && connectors.Below(catalog.Canonical(folder), catalog.Canonical(t.Location))
}

// ownFiles returns the files in folder that this warehouse has written.
func (s *Statement) ownFiles(folder string, files []catalog.File) (own []catalog.File, err error) {
	for _, f := range files {
		if wrote, err := s.env.Bind.Snapshot.Files.Wrote(folder + "/" + f.Name); err != nil {
			return nil, err
		} else if wrote && !hasForeignRows(f.Name) {
			own = append(own, f)
		}
	}
	return own, nil
}

// allOwn reports whether this warehouse wrote all the given files in folder, and they are still at the paths where it wrote them.
// The files of earlier runs for o count as its own.
func (s *Statement) allOwn(o output, folder string, files []catalog.File) (bool, error) {
	files, err := s.withoutEarlierRuns(o, folder, files)
	if err != nil {
		return false, err
	}
	own, err := s.ownFiles(folder, files)
	if err != nil || len(own) < len(files) || len(files) == 0 {
		return len(files) == 0, err
	}
	paths := make([]string, len(files))
	for i, f := range files {
		paths[i] = folder + "/" + f.Name
	}
	return s.env.Bind.Snapshot.Files.Writes.Added(paths)
}

// filesIn returns catalog records for the files that contentsOf finds visible and for their indexes, with names
// relative to folder.
func (s *Statement) filesIn(ctx context.Context, t *catalog.Table, folder string, deep bool) ([]catalog.File, error) {
	c, err := s.contentsOf(ctx, output{table: t}, folder, deep)
	if err != nil {
		return nil, err
	}
	return s.records(ctx, folder, append(c.visible, c.visibleIndexes()...))
}

// records converts objects in or below folder to catalog.File records, with names relative to folder.
func (s *Statement) records(ctx context.Context, folder string, objects []connectors.Object) (out []catalog.File, err error) {
	out = make([]catalog.File, len(objects))
	for i, o := range objects {
		if out[i] = catalog.FileOf(o); connectors.Scheme(folder) == "" || s.Trash.InWarehouse(folder) {
			if out[i].Sum, err = visibility.Checksum(ctx, s.Set, o); err != nil {
				return nil, err
			}
		}
		out[i].Name = strings.TrimPrefix(o.Path, folder+"/")
	}
	return out, nil
}

// objectsIn returns the files in a folder of t that are visible in the statement's snapshot. If deep is set, it includes the files in subfolders. t may
// be nil.
func (s *Statement) objectsIn(ctx context.Context, t *catalog.Table, folder string, deep bool) ([]connectors.Object, error) {
	visible := &visibility.Filter{Snapshot: s.env.Bind.Snapshot}
	objects, err := visible.List(ctx, s.Set, t, folder+"/", s.Warn)
	if !deep {
		objects = directlyIn(folder, objects)
	}
	return objects, err
}

// directlyIn removes the files in subfolders of folder from objects.
func directlyIn(folder string, objects []connectors.Object) []connectors.Object {
	return slices.DeleteFunc(objects, func(o connectors.Object) bool { return strings.Contains(strings.TrimPrefix(o.Path, folder+"/"), "/") })
}

// truncate removes the rows of a managed table, or of some of its partitions.
func (s *Statement) truncate(ctx context.Context, st *ast.Truncate) error {
	t, err := s.env.DataTable(st.Name)
	if err != nil {
		return err
	}
	if t.Kind == catalog.External {
		refusal := diag.At(st.Name.Span(), diag.Denied, "cannot truncate %s: it is external, so its data is never moved or deleted", t.FullName())
		if t.Handler != "" {
			return refusal.WithHint("%s", removalHint(t))
		}
		return refusal
	}
	if st.Partition != nil && !t.IsPartitioned() {
		return diag.At(st.Partition.Span(), diag.Type, "table %s is not partitioned", t.FullName()).
			WithHint("to remove all of its rows, omit the PARTITION clause")
	}
	tx := s.begin()
	defer tx.end()
	env, err := tx.withEarlierPartitions(ctx, t)
	if err != nil {
		return err
	}
	parts := []catalog.PartitionSpec{{Location: t.Location}}
	if t.IsPartitioned() {
		var specs []ast.PartSpec
		if st.Partition != nil {
			specs = append(specs, *st.Partition)
		}
		parts, err = env.Partitions(ctx, t, specs...)
		if err != nil {
			return err
		}
		if st.Partition != nil && len(parts) == 0 {
			return diag.At(st.Partition.Span(), diag.Unknown, "no partition of %s matches the PARTITION clause", t.FullName())
		}
		if st.Partition == nil { // it would also empty a partition that another statement adds meanwhile
			s.read = append(s.read, t.Location)
		}
	}
	if t.Catalog != "" {
		if err := writable(t); err != nil {
			return err
		}
		tx.change(catalog.Unchanged{Table: t})
	}
	if err := tx.removePartitions(ctx, env, "TRUNCATE", t, parts); err != nil {
		return err
	}
	tx.outdate(t, parts...)
	adopted := catalog.DropPartitions{Database: t.Database, Name: t.Name, OnlyAdopted: true}
	for _, p := range parts {
		if err := s.replace(ctx, tx, t, folderOf(p)); err != nil {
			return err
		}
		adopted.Values = append(adopted.Values, p.Values)
	}
	if s.registersOutside(t) { // only their rows made them partitions
		tx.change(adopted)
	}
	return tx.commit(ctx)
}
