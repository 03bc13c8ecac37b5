package commands

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/cluster/warehouse/ownership"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// CONCATENATE is an overwrite of some files. mergeable.go chooses them, and the tasks of package concat merge them.

func hasForeignRows(file string) bool { return ownership.MarksOf(file).ForeignRows }

// prefixFor adapts the prefix of a write to a copy of file. That of a merged file keeps its start and its ForeignMark.
func prefixFor(file, prefix string) string {
	start, _, _ := catalog.SplitName(file)
	if start != "" {
		prefix = start + catalog.MergedMark + strings.TrimPrefix(prefix, catalog.FilePrefix)
	}
	if hasForeignRows(file) {
		prefix += ownership.ForeignMark
	}
	return prefix
}

// mergePlan is what the partitions that one plan merges have in common.
type mergePlan struct {
	location string
	own      catalog.Own
	foreign  bool
}

func (s *Statement) concatenate(ctx context.Context, st *ast.AlterTable) (Outcome, error) {
	t, err := s.env.DataTable(st.Name)
	if st.IfExists && diag.KindOf(err) == diag.Unknown {
		return Outcome{}, s.Apply(ctx)
	} else if err != nil {
		return Outcome{}, err
	}
	tx := s.begin()
	defer tx.end()
	tx.keepsRows = true
	parts, err := s.mergeable(ctx, tx, t, st)
	if err != nil {
		return Outcome{}, err
	}
	plans := map[mergePlan][]*mergedPartition{}
	for _, p := range parts {
		plan := mergePlan{location: p.folder, own: p.Own}
		if len(parts) > 1 {
			plan.location = visibility.Root(t, p.folder)
		}
		if plan.foreign, err = s.mergesForeign(ctx, "concatenate", t, p); err != nil {
			return Outcome{}, err
		}
		plans[plan] = append(plans[plan], p)
	}
	sources := map[string]bool{}
	for plan, parts := range plans {
		if err := s.merge(ctx, tx, plan, parts, sources); err != nil {
			return Outcome{}, err
		}
	}
	for plan, parts := range plans {
		for _, p := range parts {
			p.files = slices.DeleteFunc(p.files, func(o connectors.Object) bool { return !sources[o.Path] })
			if err := s.replaceMerged(ctx, tx, t, p, plan.foreign); err != nil {
				return Outcome{}, err
			}
		}
	}
	if len(sources) == 0 {
		tx.end()
		return Outcome{Text: "no files to merge"}, s.Apply(ctx) // a scheduled run is still recorded
	}
	if err := s.checkMerged(ctx, parts); err != nil {
		return Outcome{}, err
	}
	tx.change(catalog.Into{Table: t})
	err = tx.commit(ctx)
	return Outcome{Text: fmt.Sprintf("merged %d files into %d", len(sources), len(s.Files))}, err
}

// mergesForeign reports whether the files of p include some of other programs or users. It refuses them where an
// overwrite would, with an error that says what the statement cannot do.
func (s *Statement) mergesForeign(ctx context.Context, action string, t *catalog.Table, p *mergedPartition) (bool, error) {
	if s.managedOutside(t) && owns(t, p.folder) {
		_, found, err := s.splitOwn(ctx, t, p.files)
		return len(found) > 0, err
	}
	files, exported := make([]catalog.File, len(p.files)), false
	for i, o := range p.files {
		files[i].Name = strings.TrimPrefix(o.Path, p.folder+"/")
		commit, err := s.env.Bind.Snapshot.Files.Commit(catalog.WriteOf(o.Path), o.Path)
		if err != nil {
			return false, err
		}
		exported = exported || commit.Export && commit.User != ""
	}
	if owns(t, p.folder) && t.Catalog == "" {
		own, err := s.ownFiles(p.folder, files)
		return len(own) < len(files), err
	}
	own, err := s.allOwn(outputOf(t), p.folder, files)
	if err != nil {
		return false, err
	}
	if !own && !s.force() {
		return false, diag.Errorf(diag.Denied, "cannot %s %s: %s contains files that this warehouse did not write",
			action, t.FullName(), p.folder).WithReason(diag.ForeignFiles).
			WithHint("set winnow.force.overwrite=true to rewrite them, and to move the originals to the trash")
	}
	return !own || exported, s.checkWriter(p.folder, files, false)
}

// merge runs one plan. It adds the new files to tx, and the paths of the files that they contain to sources.
func (s *Statement) merge(
	ctx context.Context, tx *transaction, plan mergePlan, parts []*mergedPartition, sources map[string]bool,
) error {
	node, err := tx.copyNode(ctx, parts[0].table, plan.location, plan.foreign)
	if err != nil {
		return err
	}
	var files []written
	err = s.ExecuteSplits(ctx, node, splitsOf(parts), func(rec arrow.Record) {
		text := func(col, i int) string { return strings.Clone(rec.Column(col).(*array.String).Value(i)) }
		for i := range int(rec.NumRows()) {
			f := written{path: text(0, i), final: text(1, i)}
			files = append(files, f)
			for name := range strings.SplitSeq(text(2, i), "/") {
				sources[connectors.Parent(f.final)+"/"+name] = true
			}
		}
	})
	if err != nil {
		return err
	}
	tx.add(files)
	return s.removeLostAttempts(ctx, node, files)
}

// copyNode returns the plan of package concat for files of table at or below location.
func (t *transaction) copyNode(
	ctx context.Context, table *catalog.Table, location string, foreign bool,
) (*logical.Write, error) {
	staging, name, err := t.into(ctx, table, location)
	if err != nil {
		return nil, err
	}
	node := &logical.Write{
		Concatenate: true, Input: &logical.Scan{Table: table, Pruned: &logical.Pruned{}}, Table: table, Location: location,
		Staging: staging, Name: catalog.MergedMark + strings.TrimPrefix(name, catalog.FilePrefix),
	}
	if foreign {
		node.Name += ownership.ForeignMark
	}
	for i, column := range []string{"path", "final", "sources"} {
		node.Out = append(node.Out, logical.Field{ID: uint32(writeIDs + i), Name: column, T: datatype.String})
	}
	return node, nil
}

func splitsOf(parts []*mergedPartition) (splits []*winnowpb.Split) {
	for _, p := range parts {
		for _, g := range p.groups {
			name := &winnowpb.MergedName{Start: g.Start, End: g.End}
			splits = append(splits, &winnowpb.Split{Merged: name, Files: wholeFiles(g.Files)})
		}
	}
	return splits
}

// replaceMerged adds the removal of the files of p to tx.
func (s *Statement) replaceMerged(
	ctx context.Context, tx *transaction, t *catalog.Table, p *mergedPartition, foreign bool,
) error {
	if len(p.files) == 0 {
		return nil
	}
	files, err := s.records(ctx, p.folder, p.files)
	if err != nil {
		return err
	}
	isExternal := !owns(t, p.folder) || t.Catalog != ""
	tx.overwritten[p.folder] = true
	tx.notePartitions(p.PartitionSpec)
	return tx.replace(ctx, t, catalog.Folder{Path: p.folder, Files: files, Gone: p.gone, Copy: isExternal && !foreign})
}

// checkMerged makes the statement start again if one of the merged files has changed.
func (s *Statement) checkMerged(ctx context.Context, parts []*mergedPartition) error {
	folders := visibility.Folders{}
	for _, p := range parts {
		if err := s.checkClosed(p.files); err != nil {
			return err
		}
		for _, o := range p.files {
			folders.Add(o.Path)
		}
	}
	now, err := folders.Files(ctx, s.Trash.Set)
	if err != nil {
		return err
	}
	for _, p := range parts {
		for _, was := range p.files {
			if !sameVersion(was, now[was.Path]) {
				return changedError(was.Path)
			}
		}
	}
	return nil
}
