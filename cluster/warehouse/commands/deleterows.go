package commands

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/smallfiles"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// A DELETE of single rows is an overwrite of some files, like CONCATENATE. A query finds the positions of the rows, so
// that the condition is evaluated once, and statistics rule out most files. matches.go checks the files that have a
// match, and the tasks of package concat copy each without those rows. A copy is named like a merged file, so all
// versions protect it like its original.

func (s *Statement) deleteRows(ctx context.Context, t *catalog.Table, st *ast.Delete) (Outcome, error) {
	s.env.Bind.Foreign = nil // no other engine knows the positions
	plan, err := bind.DeleteRows(s.env.Bind, st)
	if err != nil {
		return Outcome{}, err
	}
	if why := smallfiles.WhyNotMergeable(t); why != "" {
		return Outcome{}, diag.Place(errNoSingleRows(t.FullName(), why), st.Table.Span())
	}
	found, err := s.findMatches(ctx, plan)
	if err != nil {
		return Outcome{}, err
	}
	s.onlyRows = true
	if found.rows == 0 {
		return s.reportDeleted(t, 0, 0, 0), s.Apply(ctx) // a scheduled run is still recorded
	}
	tx := s.begin()
	defer tx.end()
	parts, err := s.partitionsToCut(ctx, tx, t, found)
	if err != nil {
		return Outcome{}, err
	}
	var specs []catalog.PartitionSpec
	for _, p := range parts {
		specs = append(specs, p.PartitionSpec)
	}
	if err := s.env.CheckDeletedRows(ctx, t, st, specs); err != nil {
		return Outcome{}, err
	}
	tx.undoable = &catalog.Undoable{Statement: "DELETE", Table: t, Partitions: specs, Rests: map[string]catalog.Rest{}}
	if err := s.cutAll(ctx, tx, t, parts); err != nil {
		return Outcome{}, err
	}
	if err := s.replaceCut(ctx, tx, t, parts); err != nil {
		return Outcome{}, err
	}
	s.Rows = found.rows
	out := s.reportDeleted(t, found.rows, len(found.files), len(s.added))
	if err := tx.commit(ctx); err != nil {
		return Outcome{}, err
	}
	s.warnCleanUp(s.warnUploadedAgain(ctx, t, parts))
	return out, nil
}

// warnUploadedAgain names the originals that another program has replaced after the last check. An object store cannot
// prevent that, and the move to the trash spares the new version.
func (s *Statement) warnUploadedAgain(ctx context.Context, t *catalog.Table, parts []*cutPartition) error {
	folders, originals := visibility.Folders{}, map[string]connectors.Object{}
	for _, p := range parts {
		for _, o := range slices.DeleteFunc(slices.Clone(p.files), s.mayGrow) {
			folders.Add(o.Path)
			originals[o.Path] = o
		}
	}
	return folders.List(ctx, s.Set, func(o connectors.Object) error {
		if was, isOriginal := originals[o.Path]; isOriginal && !sameVersion(was, o) {
			s.Warn(warning.NotDeleted.Newf("%s was uploaded again during the statement: it may have the deleted rows, "+
				"and the rows of its copy a second time", o.Path).OnTable(t.FullName()).InFile(o.Path))
		}
		return nil
	})
}

func errNoSingleRows(name, why string) error {
	return diag.Errorf(diag.Unsupported, "cannot delete single rows of %s: %s", name, why).
		WithHint("a condition on partition columns alone removes whole partitions, and a view with a condition hides rows")
}

// reportDeleted returns the outcome of a statement that has deleted rows from files, of which some have copies.
func (s *Statement) reportDeleted(t *catalog.Table, rows int64, files, copies int) Outcome {
	text := fmt.Sprintf("rows deleted: %d; files rewritten: %d; files removed: %d", rows, copies, files-copies)
	if spared := s.SparedRows(); spared > 0 {
		text += fmt.Sprintf("; bad records that stayed: %d", spared)
		s.Warn(warning.NotDeleted.Newf("%s of %s stayed, because the condition cannot be applied to corrupt records "+
			"and bad values: a condition on `$raw` alone can delete them", logical.Plural(int(spared), "bad record"),
			t.FullName()).OnTable(t.FullName()).Counting(spared))
	}
	return Outcome{Rows: rows, Text: text}
}

// cutPlan is what the files that one plan copies have in common.
type cutPlan struct {
	table    *catalog.Table
	location string
	foreign  bool
}

// cutAll writes the copies, and adds them to tx and to their partitions.
func (s *Statement) cutAll(ctx context.Context, tx *transaction, t *catalog.Table, parts []*cutPartition) error {
	var order []cutPlan
	splits, partitionOf := map[cutPlan][]*winnowpb.Split{}, map[string]*cutPartition{}
	for _, p := range parts {
		for _, f := range p.matched {
			plan := cutPlan{table: p.table, location: p.folder, foreign: f.foreign}
			if len(parts) > 1 {
				plan.location = visibility.Root(t, p.folder)
			}
			if splits[plan] == nil {
				order = append(order, plan)
			}
			name := &winnowpb.MergedName{Start: f.name.Start, End: f.name.End}
			splits[plan] = append(splits[plan], &winnowpb.Split{Merged: name, Files: wholeFiles(f.name.Files), Deleted: f.positions.Encoded})
			partitionOf[f.path] = p
		}
	}
	for _, plan := range order {
		if err := s.cut(ctx, tx, plan, splits[plan], partitionOf); err != nil {
			return err
		}
	}
	return nil
}

// cut runs one plan. partitionOf is by the paths of the originals.
func (s *Statement) cut(
	ctx context.Context, tx *transaction, plan cutPlan, splits []*winnowpb.Split, partitionOf map[string]*cutPartition,
) error {
	node, err := tx.copyNode(ctx, plan.table, plan.location, plan.foreign)
	if err != nil {
		return err
	}
	node.Cut = true
	for _, f := range []logical.Field{
		{Name: "bytes", T: datatype.BigInt}, {Name: "rows", T: datatype.BigInt}, {Name: "sha256", T: datatype.String},
	} {
		f.ID = uint32(writeIDs + len(node.Out))
		node.Out = append(node.Out, f)
	}
	var files []written
	var done int
	err = s.ExecuteSplits(ctx, node, splits, func(rec arrow.Record) {
		text := func(col, i int) string { return strings.Clone(rec.Column(col).(*array.String).Value(i)) }
		number := func(col, i int) int64 { return rec.Column(col).(*array.Int64).Value(i) }
		for i := range int(rec.NumRows()) {
			f := written{path: text(0, i), final: text(1, i), size: number(3, i), rows: number(4, i)}
			if done++; f.rows == 0 {
				continue
			}
			files = append(files, f)
			rest := &partitionOf[text(2, i)].rest
			rest.Copies = append(rest.Copies, catalog.Copy{Size: f.size, SHA256: text(5, i)})
		}
	})
	if err != nil {
		return err
	}
	if done != len(splits) { // a file without a report would go without a copy
		return diag.Errorf(diag.Internal, "%d tasks have reported on %d files", len(splits), done)
	}
	tx.add(files)
	return s.removeLostAttempts(ctx, node, files)
}

// replaceCut adds the removal of the originals to tx, and completes its record for UNDELETE.
func (s *Statement) replaceCut(ctx context.Context, tx *transaction, t *catalog.Table, parts []*cutPartition) error {
	var merged []*mergedPartition
	for _, p := range parts {
		if len(p.rest.Copies) == 0 {
			if err := s.checkEmptied(ctx, t, p); err != nil {
				return err
			}
			if len(p.others) > 0 {
				p.rest.Other = strings.TrimPrefix(p.others[0].Path, p.folder+"/")
			}
		}
		isForeign := func(f *matchedFile) bool { return f.foreign }
		// A registered partition stays, so that it still shows the files that arrive later.
		if p.gone = t.PathPartitioned() && len(p.rest.Copies) == 0 && len(p.others) == 0; p.gone {
			if err := tx.move(ctx, t, p.folder); err != nil {
				return err
			}
		}
		if err := s.replaceMerged(ctx, tx, t, &p.mergedPartition, slices.ContainsFunc(p.matched, isForeign)); err != nil {
			return err
		}
		tx.undoable.Rests[p.folder] = p.rest
		merged = append(merged, &p.mergedPartition)
	}
	tx.change(catalog.Into{Table: t})
	tx.outdate(t, tx.undoable.Partitions...)
	return s.checkMerged(ctx, merged)
}

// checkEmptied applies winnow.keep to a partition whose matched files go without a copy.
func (s *Statement) checkEmptied(ctx context.Context, t *catalog.Table, p *cutPartition) error {
	refusal := s.env.CheckKept(ctx, t, []catalog.PartitionSpec{p.PartitionSpec})
	if refusal == nil || len(p.others) == 0 {
		return refusal
	}
	// Its other files may have nothing but a header.
	scan := &logical.Scan{Table: p.table, Pruned: &logical.Pruned{}, Limit: 1}
	hasRows := false
	err := s.ExecuteSplits(ctx, scan, []*winnowpb.Split{{Files: wholeFiles(p.others)}}, func(arrow.Record) { hasRows = true })
	if err != nil || hasRows {
		return err
	}
	return refusal
}
