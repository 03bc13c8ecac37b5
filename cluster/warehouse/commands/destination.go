package commands

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/discover"
	"github.com/winnowdb/winnow/catalog/layout"
	"github.com/winnowdb/winnow/catalog/projection"
	"github.com/winnowdb/winnow/catalog/tableformat"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/planner/ddl"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// placedByProjection is the message that explains why a table with projected partitions is read-only.
const placedByProjection = "storage.location.template or the format of a projected date sets the locations of its partitions"

// readOnly returns the reason why winnow cannot change the files of t, or "" if t is writable. The second result is a hint on how to add rows to the
// table instead.
func readOnly(t *catalog.Table) (why, instead string, err error) {
	if err := cmp.Or(tableformat.ReadOnly(t), t.Refused); err != nil {
		return "", "", err
	}
	if t.Catalog != "" && t.Bucketing.Buckets > 0 {
		return "it is bucketed, and other engines would treat a file without a bucket number as corrupt", "insert with the engine that created the table", nil
	}
	if provider := t.SparkProvider(); provider != "" && serde.Columnar(provider) == nil {
		return "winnow does not write " + provider + " in the form that Spark expects", "insert with Spark", nil
	}
	if t.Format.Links() {
		return "it is a symlink table, whose files only list the data files", "create a table over the listed files, and insert into that", nil
	}
	if folder, pattern := connectors.Glob(t.Location); pattern != nil && t.Kind == catalog.External && t.Handler == "" {
		return "its location is a glob pattern", "create a table with the location '" + folder + "', and insert into it", nil
	}
	if l, _ := layout.Of(t); l.Columns() != nil || property.Exclude.Get(t.Props) != "" { // DDL has checked the layout
		return "its properties choose among the files of other programs", "insert into a table with a folder of its own", nil
	}
	p, err := projection.Of(t)
	if p != nil && !p.Writable() {
		return placedByProjection, "write them with INSERT OVERWRITE DIRECTORY or UNLOAD", nil
	}
	return "", "", err
}

// writable returns an error if winnow cannot write to t, for example because queries of t would not read new files in its folders.
func writable(t *catalog.Table) error {
	why, instead, err := readOnly(t)
	switch why {
	case "":
		return err
	case placedByProjection:
		return diag.Errorf(diag.Unsupported, "rows cannot be inserted into %s, because %s", t.FullName(), why).WithHint("%s", instead)
	}
	return diag.Errorf(diag.Unsupported, "%s is read-only: %s", t.FullName(), why).WithHint("%s", instead)
}

// staticDestination returns the partition that receives the rows when the statement specifies values for all partition columns. A table without
// partitions is treated as a single partition.
func (s *Statement) staticDestination(ctx context.Context, t *catalog.Table, values []catalog.Value) (ddl.Destination, error) {
	if !t.IsPartitioned() {
		return ddl.Destination{PartitionSpec: catalog.PartitionSpec{Location: t.Location}}, nil
	}
	env := *s.env
	if s.pins != nil { // the query must not find a further folder of the partition, such as hour=06 for hour=6
		env.Source = discover.Source{Warehouse: s.Source, Set: s.pins.ForQueries(s.Set)}
	}
	found, err := env.Destinations(ctx, t, [][]catalog.Value{values})
	if err != nil {
		return ddl.Destination{}, err
	}
	return found[0], nil
}

// dynamicDestinations returns the partitions for which tasks have written files. Tasks always target a partition's default folder, so it redirects the
// files of partitions that have a custom location.
func (s *Statement) dynamicDestinations(ctx context.Context, tx *transaction, t target, files []written) ([]ddl.Destination, error) {
	names := partitionsOf(files)
	values := make([][]catalog.Value, len(names))
	for i, name := range names {
		values[i] = slices.Concat(t.static, catalog.ParsePartitionName(name))
	}
	found, err := s.env.Destinations(ctx, t.seen, values)
	if err != nil {
		return nil, err
	}
	for i := range found {
		if err := t.takeFormat(ctx, tx, &found[i]); err != nil {
			return nil, err
		}
		if found[i].Own != "" {
			return nil, diag.Errorf(diag.Unsupported, "cannot insert with dynamic partitioning: the format of partition %s of %s differs from that of the table", t.seen.PartitionName(found[i].Values), t.seen.FullName()).
				WithHint("specify the partition in the INSERT: partition (%s = …)", t.seen.Partition[0].Name)
		}
	}
	for i, f := range files {
		at, _ := slices.BinarySearch(names, f.partition)
		if folder := folderOf(found[at].PartitionSpec); folder+"/"+path.Base(f.final) != f.final {
			if files[i], err = tx.redirect(ctx, t.seen, f, folder); err != nil {
				return nil, err
			}
		}
	}
	return found, nil
}

// takeFormat resets an overwritten partition to the format of its table, as Hive does.
func (t target) takeFormat(ctx context.Context, tx *transaction, to *ddl.Destination) error {
	if to.Own != "" && t.seen.Catalog != "" {
		return t.takeColumns(tx, to)
	}
	if to.Own == "" || !t.overwrite {
		return nil
	}
	own, err := to.Defined(t.seen)
	if err != nil {
		return err
	}
	if !serde.ShowsInNames(own.Format.SerDe, t.seen.Format.SerDe) {
		tx.redefine(t.seen)
	}
	to.Own = ""
	tx.change(catalog.ReplacePartition{Database: t.seen.Database, Name: t.seen.Name, Old: to.Values, New: to.PartitionSpec})
	return tx.move(ctx, t.seen, to.Location) // files that others add meanwhile would have the old format
}

// takeColumns gives a partition in a metastore the columns of its table, so that it can hold all new values. It keeps
// its format, because the metastore changes before the files do.
func (t target) takeColumns(tx *transaction, to *ddl.Destination) error {
	own, err := to.Defined(t.seen)
	if err != nil {
		return err
	}
	if only, fits := ddl.OnlyColumnsDiffer(t.seen, own); fits || only && t.overwrite {
		was := to.PartitionSpec
		to.Own = ""
		tx.change(catalog.ReplacePartition{
			Database: t.seen.Database, Name: t.seen.Name, Old: to.Values, New: to.PartitionSpec, Was: &was,
		})
	}
	return nil
}

// fill adds to tx the catalog changes that make the new files in the destination partitions part of t. If overwrite is set, the new files replace the
// existing ones.
func (s *Statement) fill(ctx context.Context, tx *transaction, t *catalog.Table, overwrite bool, destinations ...ddl.Destination) error {
	if err := tx.open(ctx); err != nil {
		return err
	}
	tx.change(catalog.Into{Table: t})
	tx.register(t, destinations)
	var changed []catalog.PartitionSpec
	for _, to := range destinations {
		changed = append(append(changed, to.PartitionSpec), to.Existing...)
		tx.begun[folderOf(to.PartitionSpec)] = len(to.Existing) == 0
	}
	tx.outdate(t, changed...)
	tx.notePartitions(changed...)
	if !overwrite {
		return nil
	}
	var folders []string
	for _, p := range changed {
		folders = append(folders, folderOf(p))
	}
	slices.Sort(folders)
	for _, folder := range slices.Compact(folders) {
		tx.overwritten[folder] = true
		if err := s.replace(ctx, tx, t, folder); err != nil {
			return err
		}
	}
	return nil
}

// register adds the partitions that received new files to the catalog. It does nothing unless the table uses registered partitions.
func (t *transaction) register(table *catalog.Table, destinations []ddl.Destination) {
	if !table.IsPartitioned() || table.PathPartitioned() || len(destinations) == 0 {
		return
	}
	add := catalog.AddPartitions{Database: table.Database, Name: table.Name, IfNotExists: true, Written: true}
	for _, to := range destinations {
		add.Partitions = append(add.Partitions, to.PartitionSpec)
	}
	t.change(add)
}

// partitionsOf returns the sorted, distinct names of the dynamic partitions that the files belong to.
func partitionsOf(files []written) []string {
	var names []string
	for _, f := range files {
		names = append(names, f.partition)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func folderOf(p catalog.PartitionSpec) string { return strings.TrimSuffix(p.Location, "/") }
