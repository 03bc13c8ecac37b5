package commands

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/settings"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/serde"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// IDs of the columns that a write adds to a bound plan. They are above those of the binder.
const (
	castIDs  = 1 << 29 // added to the ID of a column that is cast to the table's type
	writeIDs = 1 << 30 // the IDs after it belong to the columns of the list of written files
)

// insertAll runs an INSERT of one or several branches.
func (s *Statement) insertAll(ctx context.Context, st ast.Statement) error {
	targets, err := Targets(s.env.Bind, st)
	if err != nil {
		return err
	}
	tx := s.begin()
	defer tx.end()
	for _, t := range targets {
		if err := s.insert(ctx, tx, t); err != nil {
			return err
		}
	}
	return tx.commit(ctx)
}

// Targets binds an INSERT of one or several branches.
func Targets(env *bind.Env, st ast.Statement) ([]*bind.Target, error) {
	switch st := st.(type) {
	case *ast.Insert:
		t, err := bind.Insert(env, st)
		return []*bind.Target{t}, err
	case *ast.MultiInsert:
		return bind.MultiInsert(env, st)
	}
	return nil, diag.Errorf(diag.Internal, "no insert: %T", st)
}

// target is the table, partition or folder that an insert writes to.
type target struct {
	table     *catalog.Table  // with the format in which files are written
	seen      *catalog.Table  // as it is in the catalog
	static    []catalog.Value // values of the leading partition columns
	dynamic   int             // number of partition columns whose values come from the rows
	overwrite bool
	location  string // folder of the table or of the static partition
}

// insert runs one target of an INSERT.
func (s *Statement) insert(ctx context.Context, tx *transaction, b *bind.Target) error {
	if b.Target.Dir != nil {
		return s.writeDirectory(ctx, b)
	}
	if err := writable(b.Table); err != nil {
		return err
	}
	t := target{table: b.Table, seen: b.Table, static: b.Static, dynamic: b.Dynamic, overwrite: b.Target.Overwrite}
	t.location = strings.TrimSuffix(b.Table.PartitionLocation(t.static), "/")
	if t.dynamic == 0 && b.Table.Handler == "" {
		to, err := s.staticDestination(ctx, b.Table, t.static)
		if err != nil || len(to.Existing) > 0 && b.Target.IfNotExists {
			return err
		}
		t.takeFormat(tx, &to)
		t.location = folderOf(to.PartitionSpec)
		if t.table, err = to.Defined(b.Table); err != nil {
			return err
		}
		if !slices.EqualFunc(t.table.Columns, b.Table.Columns, func(x, y catalog.Column) bool { return datatype.Equal(x.Type, y.Type) }) {
			return diag.Errorf(diag.Unsupported, "partition %s of %s has columns of its own: rows of the table do not fit", b.Table.PartitionName(t.static), b.Table.FullName()).
				WithHint("drop the partition and insert into a new one")
		}
		// Before the plan runs, so that files which others add meanwhile are not replaced.
		if err := s.fill(ctx, tx, b.Table, t.overwrite, to); err != nil {
			return err
		}
	}
	plan, err := s.HandOver(ctx, b.Plan)
	if err != nil {
		return err
	}
	return s.write(ctx, tx, plan, t)
}

// written is a file that a task has written.
type written struct {
	path, final string // where it is, and where it belongs
	partition   string // dynamic part of the partition's name, or ""
}

// write runs plan and adds the new files to tx, with their dynamic partitions.
func (s *Statement) write(ctx context.Context, tx *transaction, plan logical.Node, t target) error {
	if t.table.Handler != "" {
		handler, err := s.Set.Handler(t.table.Handler)
		if err != nil {
			return err
		}
		if _, ok := handler.(connectors.Replacer); t.overwrite && !ok {
			return diag.Errorf(diag.Unsupported, "existing rows of %s cannot be replaced", t.table.FullName()).WithHint("use INSERT INTO")
		}
		if s.Scheduled != nil {
			return s.save(ctx, plan, t.table, &t)
		}
		_, err = s.runWrite(ctx, s.writeNode(plan, t))
		return err
	}
	files, err := s.writeFiles(ctx, tx, plan, t)
	if err != nil {
		return err
	}
	if t.dynamic > 0 {
		destinations, err := s.dynamicDestinations(ctx, tx, t, files)
		if err != nil {
			return err
		}
		if err := s.fill(ctx, tx, t.seen, t.overwrite, destinations...); err != nil {
			return err
		}
	}
	tx.add(files)
	return nil
}

// writeFiles runs plan and returns the files that it has written. The end of tx removes them unless they are added to it and committed.
func (s *Statement) writeFiles(ctx context.Context, tx *transaction, plan logical.Node, t target) (files []written, err error) {
	node := s.writeNode(plan, t)
	if node.Staging, node.Name, err = tx.into(ctx, t.location); err != nil {
		return nil, err
	}
	return s.runWrite(ctx, node)
}

func (s *Statement) writeNode(plan logical.Node, t target) *logical.Write {
	props := t.table.Properties()
	if f, err := serde.Lookup(t.table.Format.Reader()); err == nil && f.Name != serde.ParquetName && props["compression"] == "" {
		props["compression"] = props["write.compression"] // Athena's name
	}
	if props["compression"] == "" && strings.EqualFold(s.setting("hive.exec.compress.output", "false"), "true") {
		props["compression"] = s.setting("mapreduce.output.fileoutputformat.compress.codec",
			s.setting("mapred.output.compression.codec", "org.apache.hadoop.io.compress.DefaultCodec"))
	}
	id := uint32(writeIDs)
	out := func(name string, typ arrow.DataType) logical.Field {
		id++
		return logical.Field{ID: id, Name: name, T: typ}
	}
	var run *winnowpb.Run
	if t.table.Handler != "" && t.table.Handler != SavedHandler {
		run = s.NextRun()
	}
	return &logical.Write{
		Run: run, Replace: t.overwrite, Input: plan, Table: t.table, Static: t.static, Dynamic: t.dynamic, Location: t.location,
		Format: t.table.Format.Reader(), Properties: props, MaxPartitions: s.number(settings.DynamicPartitions),
		Out: []logical.Field{
			out("path", datatype.String), out("rows", datatype.BigInt), out("bytes", datatype.BigInt),
			out("partition", datatype.String), out("final", datatype.String),
		},
	}
}

// tooMany returns an error if the tasks of an insert have together created more than limit partitions. 0: no limit.
func tooMany(files []written, limit int64) error {
	partitions := map[string]bool{}
	for _, f := range files {
		partitions[f.partition] = true
	}
	if limit <= 0 || int64(len(partitions)) <= limit {
		return nil
	}
	return diag.Errorf(diag.Limit, "the insert creates more than %d partitions", limit).
		WithHint("%s sets the limit", settings.DynamicPartitions)
}

// runWrite runs the plan, counts the rows and returns the files that were written.
func (s *Statement) runWrite(ctx context.Context, node *logical.Write) ([]written, error) {
	var files []written
	err := s.Execute(ctx, node, func(rec arrow.Record) {
		text := func(col, i int) string { return strings.Clone(rec.Column(col).(*array.String).Value(i)) }
		for i := range int(rec.NumRows()) {
			files = append(files, written{path: text(0, i), partition: text(3, i), final: text(4, i)})
			s.Rows += rec.Column(1).(*array.Int64).Value(i)
		}
	})
	if err != nil {
		return files, err
	}
	slices.SortFunc(files, func(a, b written) int { return strings.Compare(a.final, b.final) })
	return files, tooMany(files, node.MaxPartitions)
}

// replace adds the files in folder, as the statement sees them, to the files that tx replaces. It returns an error for files that winnow does not
// own: those of an external table, and those of a partition outside the folder of its managed table.
func (s *Statement) replace(ctx context.Context, tx *transaction, t *catalog.Table, folder string) error {
	files, err := s.filesIn(ctx, folder, bind.Recursive(s.env.Bind, t))
	if err != nil {
		return err
	}
	if len(files) > 0 && !owns(t, folder) && !s.force() {
		return diag.Errorf(diag.Denied, "%s is external and has files: external data is never moved or deleted", t.FullName()).
			WithHint("insert into it, write to an empty partition, or set winnow.force.overwrite=true to move the old files to the trash")
	}
	store, err := s.Set.Store(folder)
	if err != nil {
		return err
	}
	if _, ok := store.(connectors.Mover); !ok && len(files) > 0 {
		s.Warn(fmt.Sprintf("the old files stay at %s until winnow vacuum: other programs still see them", folder))
	}
	tx.change(catalog.Replace{At: s.Session.Now, Table: t.FullName(), Folder: catalog.Folder{Path: folder, Files: files}})
	return nil
}

// force reports whether the user allows external data to be moved to the trash.
func (s *Statement) force() bool { return s.setting("winnow.force.overwrite", "false") == "true" }

// owns reports whether winnow may move the files in a folder of t.
func owns(t *catalog.Table, folder string) bool {
	return t.Catalog == "" && t.Kind == catalog.Managed && connectors.Below(catalog.Canonical(folder), catalog.Canonical(t.Location))
}

// filesIn returns the files in folder, as the statement sees them; with deep also those in the folders below it.
func (s *Statement) filesIn(ctx context.Context, folder string, deep bool) ([]catalog.File, error) {
	objects, err := s.objectsIn(ctx, folder, deep)
	out := make([]catalog.File, len(objects))
	for i, o := range objects {
		out[i] = catalog.FileOf(o)
		out[i].Name = strings.TrimPrefix(o.Path, folder+"/")
	}
	return out, err
}

func (s *Statement) objectsIn(ctx context.Context, folder string, deep bool) ([]connectors.Object, error) {
	snap, err := s.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	store, err := s.Set.Store(folder)
	if err != nil {
		return nil, err
	}
	var out []connectors.Object
	for o, err := range store.List(ctx, folder+"/") {
		if err != nil {
			return nil, fmt.Errorf("list %s: %w", folder, err)
		}
		rest := strings.TrimPrefix(o.Path, folder+"/")
		if !deep && strings.Contains(rest, "/") || slices.ContainsFunc(strings.Split(rest, "/"), connectors.Hidden) || !snap.Counts(o) {
			continue
		}
		out = append(out, o)
	}
	return out, nil
}

// truncate removes the rows of a managed table, or of some of its partitions.
func (s *Statement) truncate(ctx context.Context, st *ast.Truncate) error {
	t, err := s.env.DataTable(st.Name)
	if err != nil {
		return err
	}
	if t.Kind == catalog.External || t.Catalog != "" {
		return diag.At(st.Name.Span(), diag.Denied, "%s is external: its data is never moved or deleted", t.FullName())
	}
	folders := []string{t.Location}
	if t.IsPartitioned() {
		var specs []ast.PartSpec
		if st.Partition != nil {
			specs = append(specs, *st.Partition)
		}
		parts, err := s.env.Partitions(ctx, t, specs...)
		if err != nil {
			return err
		}
		if st.Partition != nil && len(parts) == 0 {
			return diag.At(st.Partition.Span(), diag.Unknown, "no partition of %s matches", t.FullName())
		}
		folders = nil
		for _, p := range parts {
			folders = append(folders, p.Location)
		}
	}
	tx := s.begin()
	for _, f := range folders {
		if err := s.replace(ctx, tx, t, strings.TrimSuffix(f, "/")); err != nil {
			return err
		}
	}
	return tx.commit(ctx)
}
