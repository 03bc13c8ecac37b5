package systables

import (
	"context"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/op/supplied"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
)

// aboutTable returns a scan of "t$partitions", "t$files" or "t$errors", or nil if what is another word.
func (r Reader) aboutTable(env *bind.Env, t *catalog.Table, what string) (logical.Node, error) {
	table := catalog.Table{Database: t.Database, Name: t.Name + "$" + what}
	switch what {
	case "partitions":
		if !t.IsPartitioned() {
			return nil, diag.Errorf(diag.Unknown, "cannot list partitions: %s is not partitioned", t.FullName())
		}
		table.Columns = t.Partition
		open := func(s *scan, ctx context.Context) (supplied.Batches, error) { return s.openPartitions(ctx, t) }
		return r.scanOf(env, table, open), nil
	case "files":
		t, err := env.WithFiles(t)
		if err != nil {
			return nil, err
		}
		table.Columns = columnsOf("path partition_name size:bigint modified:timestamp")
		fill := func(s *scan, ctx context.Context, out *batcher) error { return s.addFiles(ctx, out, t) }
		return r.scanOf(env, table, atOnce(fill)), nil
	case "errors":
		return r.Host.Inspect(t).Errors(), nil
	}
	return nil, nil
}

// addFiles adds a row for each data file of t.
func (s *scan) addFiles(ctx context.Context, out *batcher, t *catalog.Table) error {
	files, err := s.Host.FilesOf(ctx, t)
	for _, f := range files {
		var modified time.Time
		if f.Listed == nil {
			modified = f.ModTime.UTC()
		}
		out.add(f.Path, f.Partition, f.Size, modified)
	}
	return err
}
