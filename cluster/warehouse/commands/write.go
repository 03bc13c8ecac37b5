package commands

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Base IDs for the columns that a write adds to a bound plan. They are higher than the column IDs that the binder assigns.
const (
	castIDs  = 1 << 29 // added to the ID of a column that is cast to the table's type
	writeIDs = 1 << 30 // the IDs after it belong to the columns of the list of written files
)

// insertAll runs an INSERT or a multi-table INSERT.
func (s *Statement) insertAll(ctx context.Context, st ast.Statement) error {
	if s.fillsOneTable(st) {
		if err := s.HoldNamed(ctx, s.env.Bind, st); err != nil {
			return err
		}
	}
	targets, err := Targets(s.env.Bind, st)
	if err != nil {
		return err
	}
	if err := s.checkPartitionsWritable(ctx, targets); err != nil {
		return err
	}
	tx := s.begin()
	defer tx.end()
	tx.appends = s.pins == nil
	var plans []logical.Node
	for _, t := range targets {
		plans = append(plans, t.Plan)
		if inFiles := t.Table != nil && t.Table.InFiles(); inFiles && s.overwrites(t.Target.Overwrite) {
			s.pins.Target(t.Table.Location)
			if err := tx.joinTable(ctx, t.Table); err != nil {
				return err
			}
		}
	}
	for i, t := range targets {
		s.later = plans[i+1:]
		if t.Table != nil && t.Table.Handler != "" {
			if t.Table, err = withOutline(t, st, i); err != nil {
				return err
			}
		}
		if known, err := tx.enterRun(ctx, t.Table); err != nil {
			return err
		} else if known {
			s.Scheduled.repeated = true
			s.Warn(warning.Schedule.Newf("%s got the rows of this run before the catalog was restored", t.Table.FullName()))
			continue
		}
		existing := existingOf(s.Session)
		if t.Target.Overwrite {
			existing = appendToExisting // the setting is about INSERT INTO
		}
		if err := s.insert(ctx, tx, t, existing); err != nil {
			return err
		}
	}
	return tx.commit(ctx)
}

// fillsOneTable reports whether st writes only the files of one table, so that it can start again until its plan runs.
func (s *Statement) fillsOneTable(st ast.Statement) bool {
	insert, ok := st.(*ast.Insert)
	if !ok || insert.Target.Table == nil {
		return false
	}
	name := insert.Target.Table
	t := s.env.Bind.Snapshot.Table(cmp.Or(name.Database(), s.Session.Database), name.Name())
	return t != nil && t.InFiles()
}

// Targets binds an INSERT or a multi-table INSERT, and returns one Target for each destination.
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
	existing  existing // what the session says about partitions that exist
	location  string   // folder of the table or of the static partition
}

// insert runs one target of an INSERT.
func (s *Statement) insert(ctx context.Context, tx *transaction, b *bind.Target, existing existing) error {
	if b.Target.Dir != nil {
		return s.writeDirectory(ctx, tx, b)
	}
	if err := writable(b.Table); err != nil {
		return err
	}
	s.warnOrder(b)
	t := target{table: b.Table, seen: b.Table, static: b.Static, dynamic: b.Dynamic, overwrite: b.Target.Overwrite || existing == overwriteExisting, existing: existing}
	if r := s.env.Bind.Rights; existing == refuseExisting && r != nil && !r.SeesAll(b.Table) { // the error would reveal which partitions exist
		return diag.Errorf(diag.Denied, "cannot insert while %s is ERROR, because %s may not see all of %s", settings.ExistingPartitions.Key, r.User(), b.Table.FullName()).
			WithHint("set it to APPEND")
	}
	if err := t.refuseExisting(); err != nil {
		return err
	}
	if err := s.checkStatic(ctx, t); err != nil {
		return err
	}
	changes, rows := len(tx.changes), s.Rows
	t.location = strings.TrimSuffix(b.Table.PartitionLocation(t.static), "/")
	if t.dynamic == 0 && b.Table.Handler == "" {
		to, err := s.staticDestination(ctx, b.Table, t.static)
		if err != nil || len(to.Existing) > 0 && b.Target.IfNotExists {
			return err
		}
		if err := t.refuseExisting(to); err != nil {
			return err
		}
		if err := t.takeFormat(ctx, tx, &to); err != nil {
			return err
		}
		t.location = folderOf(to.PartitionSpec)
		if t.table, err = to.Defined(b.Table); err != nil {
			return err
		}
		if err := t.checkOwnFormat(); err != nil {
			return err
		}
		if !slices.EqualFunc(t.table.Columns, b.Table.Columns, func(x, y catalog.Column) bool { return datatype.Equal(x.Type, y.Type) }) {
			return diag.Errorf(diag.Unsupported, "cannot insert into partition %s of %s: its columns differ from those of the table", b.Table.PartitionName(t.static), b.Table.FullName()).
				WithHint("drop the partition and insert into a new one")
		}
		// This comes before the plan runs, so that files which other writers add meanwhile are not replaced.
		if err := s.fill(ctx, tx, b.Table, t.overwrite, to); err != nil {
			return err
		}
	}
	plan, err := tx.offload(ctx, b.Plan, t)
	if err != nil {
		return err
	}
	if plan, err = s.assignAll(plan, t, declaredTypes); err != nil {
		return err
	}
	if err := s.write(ctx, tx, plan, t); err != nil {
		return err
	}
	if existing == overwriteExisting && s.Rows == rows { // as in Trino, only what gets rows is replaced
		tx.changes = tx.changes[:changes]
	}
	if s.Rows > rows {
		s.checkZone(ctx, tx, b.Table, b.Plan)
	}
	return nil
}

// warnOrder warns if PARTITION (…) lists its dynamic columns in a different order than the table does. As in Hive, the table's order is used, unless the
// statement has an explicit column list.
func (s *Statement) warnOrder(b *bind.Target) {
	if b.Target.Partition == nil || len(b.Target.Columns) > 0 {
		return
	}
	var written, wanted []string
	for _, p := range b.Target.Partition.Items {
		if p.Value == nil {
			written = append(written, p.Key.Name)
		}
	}
	for _, c := range b.Table.Partition[len(b.Static):] {
		wanted = append(wanted, c.Name)
	}
	if !slices.Equal(written, wanted) {
		s.Warn(warning.SuspiciousSQL.Newf("the last columns of the query are used as %s, in the order of the table, "+
			"and not as %s", strings.Join(wanted, ", "), strings.Join(written, ", ")))
	}
}

// written is a file that a task has written.
type written struct {
	path, final string // where it is, and where it belongs
	partition   string // dynamic part of the partition's name, or ""
	rows, size  int64  // no rows are counted in a copy
}

// write runs plan and adds the new files to tx, with their dynamic partitions.
func (s *Statement) write(ctx context.Context, tx *transaction, plan logical.Node, t target) error {
	if t.table.Handler != "" {
		handler, err := s.Set.Handler(t.table.Handler)
		if err != nil {
			return err
		}
		if _, ok := handler.(connectors.Replacer); t.overwrite && !ok {
			return diag.Errorf(diag.Unsupported, "existing rows of %s cannot be replaced", t.table.FullName()).
				WithHint("use INSERT INTO")
		}
		if documents, ok := handler.(connectors.Documents); ok && t.replacesRegion() {
			if err := s.checkOwnInput(ctx, documents, plan, t.table); err != nil {
				return err
			}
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
		if err := t.refuseExisting(destinations...); err != nil {
			return err
		}
		if err := s.spareNew(ctx, t, destinations); err != nil {
			return err
		}
		if err := s.fill(ctx, tx, t.seen, t.overwrite, destinations...); err != nil {
			return err
		}
	}
	tx.add(files)
	return nil
}

// writeFiles runs plan and returns the files that it has written. tx.end removes those files unless they have been added to tx and committed.
func (s *Statement) writeFiles(ctx context.Context, tx *transaction, plan logical.Node, t target) (files []written, err error) {
	node := s.writeNode(plan, t)
	if node.Staging, node.Name, err = tx.into(ctx, t.table, t.location); err != nil {
		return nil, err
	}
	if files, err = s.runWrite(ctx, node); err != nil {
		return files, err
	}
	return files, s.checkWrittenTimes(ctx, t, files)
}

func (s *Statement) writeNode(plan logical.Node, t target) *logical.Write {
	props := t.table.Properties()
	if serde.HasRecords(t.table.Format.Reader()) && props[property.Compression.Key] == "" {
		props[property.Compression.Key] = props[property.WriteCompression.Key] // Athena's name
	}
	if props[property.Compression.Key] == "" && settings.CompressOutput.Get(s.Session.Settings) {
		props[property.Compression.Key] = settings.OutputCodec.Get(s.Session.Settings)
	}
	if f := serde.Columnar(t.table.Format.Reader()); f != nil && f.Output != nil {
		if text := f.Output.Substitution(props); text != "" {
			s.Warn(warning.NoEffect.New(text))
		}
	}
	if strings.HasSuffix(t.table.Format.InputFormat, "LzoTextInputFormat") {
		s.Warn(warning.Definition.Newf("Hive ignores the new files of %s, because its input format reads only .lzo files, "+
			"which winnow does not write: in Hive, set lzo.text.input.format.ignore.nonlzo=false", t.table.FullName()))
	}
	most, _ := settings.DynamicPartitions.Lookup(s.Session.Settings)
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
		Format: t.table.Format.Reader(), Properties: props, MaxPartitions: most,
		Out: []logical.Field{
			out("path", datatype.String), out("rows", datatype.BigInt), out("bytes", datatype.BigInt),
			out("partition", datatype.String), out("final", datatype.String),
		},
	}
}

// tooMany returns an error if the tasks of an insert have together created more than limit partitions. A limit of 0 means unlimited.
func tooMany(files []written, limit int64) error {
	partitions := map[string]bool{}
	for _, f := range files {
		partitions[f.partition] = true
	}
	if limit <= 0 || int64(len(partitions)) <= limit {
		return nil
	}
	return diag.Errorf(diag.Limit, "the insert would create more than %d partitions", limit).
		WithHint("raise the limit with SET %s", settings.DynamicPartitions.Key)
}

// runWrite runs the plan, counts the rows and returns the files that were written.
func (s *Statement) runWrite(ctx context.Context, node *logical.Write) ([]written, error) {
	if err := s.WillRun(ctx, node, s.later...); err != nil {
		return nil, err
	}
	changedBefore := s.Changed
	// Handlers and the single file of COPY are outside the transaction, so they can keep rows whatever happens next.
	s.Changed = s.Changed || node.Table.Handler != "" || node.File
	var files []written
	err := s.Execute(ctx, node, func(rec arrow.Record) {
		text := func(col, i int) string { return strings.Clone(rec.Column(col).(*array.String).Value(i)) }
		number := func(col, i int) int64 { return rec.Column(col).(*array.Int64).Value(i) }
		for i := range int(rec.NumRows()) {
			files = append(files, written{
				path: text(0, i), rows: number(1, i), size: number(2, i), partition: text(3, i), final: text(4, i),
			})
			s.Rows += number(1, i)
			s.Handed = s.Handed || node.Table.Handler != ""
		}
	})
	if s.MayRestart(err) && len(files) == 0 { // they keep nothing of an input that has failed
		s.Changed = changedBefore
	}
	if err == nil && node.Name != "" {
		err = s.removeLostAttempts(ctx, node, files)
	}
	if err == nil {
		err = s.annotate(ctx, node)
	}
	if err != nil {
		return files, err
	}
	slices.SortFunc(files, func(a, b written) int { return strings.Compare(a.final, b.final) })
	return files, tooMany(files, node.MaxPartitions)
}
