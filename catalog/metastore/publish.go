package metastore

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/hmspb"
)

// image is everything that the metastore has of a table.
type image struct {
	table      *hmspb.Table
	partitions []*hmspb.Partition
}

func (s *Source) imageOf(ctx context.Context, t *hmspb.Table) (*image, error) {
	if len(t.PartitionKeys) == 0 {
		return &image{table: t}, nil
	}
	names, err := s.service.PartitionNames(ctx, t)
	if err != nil {
		return nil, err
	}
	parts, err := s.partitionsNamed(ctx, t, names)
	return &image{t, parts}, err
}

func (d *definition) imageWith(specs []catalog.PartitionSpec) (*image, error) {
	out := &image{table: d.there}
	for _, spec := range specs {
		p := toPartition(d.there, spec)
		if err := d.redefinePartition(p, catalog.PartitionSpec{Values: spec.Values}, spec); err != nil {
			return nil, err
		}
		out.partitions = append(out.partitions, p)
	}
	return out, nil
}

// publication is a catalog.Publish in progress.
type publication struct {
	*Source
	c             catalog.Publish
	before, after *image // before is nil for a new table
	dropped       bool   // the old table has been dropped
	stored        bool   // the new definition may be in the metastore
}

// publish applies c, or else leaves the metastore as it was.
func (s *Source) publish(ctx context.Context, c catalog.Publish) (func(context.Context) error, error) {
	defer s.Refresh(c.Table)
	p := &publication{Source: s, c: c}
	if err := p.prepare(ctx); err != nil {
		return nil, err
	}
	flagged := len(p.after.partitions) > 0 || p.before != nil && len(p.before.partitions) > 0
	err := p.run(ctx, flagged)
	if mayNotAlter := p.stored && p.before == nil && diag.KindOf(err) == diag.Denied; mayNotAlter {
		if lost := p.undo(ctx); lost != nil {
			return nil, errors.Join(err, lost)
		}
		err = p.run(ctx, false) // creating a table has never needed that permission
	}
	if err == nil {
		return p.undo, nil
	}
	if lost := p.undo(ctx); lost != nil {
		return nil, errors.Join(err, lost)
	}
	return nil, err
}

func (p *publication) prepare(ctx context.Context) error {
	there, err := toTable(p.c.Table)
	if err != nil {
		return err
	}
	if p.after, err = (&definition{there, p.c.Table}).imageWith(p.c.Partitions); err != nil || p.c.Old == nil {
		return err
	}
	old, err := p.fresh(ctx, p.c.Old)
	if err != nil {
		return err
	}
	if err := alterable(old.there, old.Table); err != nil {
		return err
	}
	p.before, err = p.imageOf(ctx, old.there)
	return err
}

func (p *publication) run(ctx context.Context, flagged bool) error {
	t := *p.after.table
	t.Parameters = maps.Clone(t.Parameters)
	if flagged = flagged && p.c.Table.IsPartitioned(); flagged {
		t.Parameters[incompleteFlag] = "true"
	}
	err := p.store(ctx, &t)
	if p.stored = !isRefusal(err); err != nil {
		return err
	}
	if err := p.setPartitions(ctx, p.after); err != nil || !flagged {
		return err
	}
	return p.clearIncomplete(ctx, p.c.Table)
}

// isRefusal reports whether err is certain to mean that a call has changed nothing.
func isRefusal(err error) bool {
	refusals := []diag.Kind{diag.Exists, diag.Denied, diag.Conflict, diag.Unsupported, diag.Type}
	return isNone(err) || slices.Contains(refusals, diag.KindOf(err))
}

// store puts the definition in the metastore. It drops the old table first only if no update can replace that: a Hive
// metastore refuses most changes of types, and no catalog can change the keys of existing partitions.
func (p *publication) store(ctx context.Context, t *hmspb.Table) error {
	if p.before == nil {
		return p.service.CreateTable(ctx, t)
	}
	if slices.EqualFunc(p.c.Old.Partition, p.c.Table.Partition, sameColumn) {
		err := p.alterTable(ctx, p.c.Old, func(now *hmspb.Table) error {
			if now.Sd.GetLocation() != p.before.table.Sd.GetLocation() {
				return concurrentChange(p.c.Old)
			}
			overwrite(now, t)
			return nil
		})
		if hiveRefuses := p.cfg.Glue == "" && isRefusal(err) && diag.KindOf(err) != diag.Conflict; !hiveRefuses {
			return err
		}
	}
	err := p.service.DropTable(ctx, t.DbName, t.TableName)
	if p.dropped = !isRefusal(err); err != nil {
		return err
	}
	return p.service.CreateTable(ctx, t)
}

func overwrite(t, with *hmspb.Table) {
	t.TableType, t.Sd, t.PartitionKeys = with.TableType, with.Sd, with.PartitionKeys
	t.Parameters = map[string]string{}
	maps.Copy(t.Parameters, with.Parameters)
}

// undo looks at the metastore first, because a call whose response was lost may have taken effect.
func (p *publication) undo(ctx context.Context) error {
	if !p.stored && !p.dropped {
		return nil
	}
	defer p.Refresh(p.c.Table)
	if err := p.revert(ctx); err != nil {
		return diag.Errorf(diag.KindOf(err), "%w, so check %s: %s", catalog.ErrUndecided, p.c.Table.FullName(), messageOf(err))
	}
	return nil
}

func (p *publication) revert(ctx context.Context) error {
	t := p.after.table
	now, err := p.service.Table(ctx, t.DbName, t.TableName)
	switch {
	case isNone(err):
	case err != nil:
		return err
	case p.before != nil && !p.dropped:
		if err := p.setPartitions(ctx, p.before); err != nil {
			return err
		}
		return p.alterTable(ctx, p.c.Old, func(now *hmspb.Table) error {
			overwrite(now, p.before.table)
			return nil
		})
	case !p.stored || !sameFolder(now.Sd, t.Sd): // it is the old table, or someone else's
		return nil
	default:
		// Glue deletes the partitions of a dropped table only later, when the name may be in use again.
		if err := p.setPartitions(ctx, &image{table: t}); err != nil {
			return err
		}
		if err := p.service.DropTable(ctx, t.DbName, t.TableName); err != nil {
			return err
		}
	}
	if !p.dropped {
		return nil
	}
	return p.restore(ctx, p.before)
}

// sameFolder ignores the address of the file system, which a Hive metastore completes.
func sameFolder(a, b *hmspb.StorageDescriptor) bool {
	folder := func(sd *hmspb.StorageDescriptor) string {
		location := catalog.Canonical(fromLocation(sd.GetLocation()))
		if rest, ok := strings.CutPrefix(location, "hdfs://"); ok {
			_, location, _ = strings.Cut(rest, "/")
		}
		return location
	}
	return a != nil && b != nil && folder(a) == folder(b)
}

// restore creates a dropped table again.
func (s *Source) restore(ctx context.Context, was *image) error {
	t := *was.table
	t.Unknown = nil // a Hive metastore refuses a new table that has an ID
	if err := s.service.CreateTable(ctx, &t); err != nil {
		return err
	}
	return s.setPartitions(ctx, was)
}

// setPartitions gives a table exactly the partitions of want. The others are dropped first, so that no engine reads
// old and new rows together.
func (s *Source) setPartitions(ctx context.Context, want *image) error {
	have, err := s.imageOf(ctx, want.table)
	if err != nil {
		return err
	}
	keys, err := fromColumns(want.table.PartitionKeys)
	if err != nil {
		return err
	}
	nameOf := func(p *hmspb.Partition) string {
		return (&catalog.Table{Partition: keys}).PartitionName(valuesOf(p.Values))
	}
	missing := map[string]*hmspb.Partition{}
	for _, p := range want.partitions {
		missing[nameOf(p)] = p
	}
	var others []string
	for _, p := range have.partitions {
		if wanted := missing[nameOf(p)]; wanted != nil && sameFolder(p.Sd, wanted.Sd) {
			delete(missing, nameOf(p))
		} else {
			others = append(others, nameOf(p))
		}
	}
	if err := s.service.DropPartitions(ctx, want.table, others); err != nil {
		return err
	}
	_, err = s.service.AddPartitions(ctx, want.table, slices.Collect(maps.Values(missing)), true)
	return err
}

func (s *Source) clearIncomplete(ctx context.Context, t *catalog.Table) error {
	return s.alterTable(ctx, t, func(t *hmspb.Table) error {
		delete(t.Parameters, incompleteFlag)
		return nil
	})
}

func (s *Source) completeTable(ctx context.Context, c catalog.CompleteTable) error {
	defer s.Refresh(c.Table)
	d, err := s.fresh(ctx, c.Table)
	if err != nil || !d.Found {
		return err
	}
	want, err := d.imageWith(c.Partitions)
	if err != nil {
		return err
	}
	if err := s.setPartitions(ctx, want); err != nil {
		return err
	}
	return s.clearIncomplete(ctx, c.Table)
}

// reversibly runs drop, which removes a table, or some of its partitions if there are values. For a table whose files
// the commit is going to remove, it returns a function that brings back what was dropped.
func (s *Source) reversibly(
	ctx context.Context, db, name string, values [][]catalog.Value, drop func() error,
) (func(context.Context) error, error) {
	d, _, known := s.table(db, name).definition.last(s.cfg.Machine.Now)
	if !known || !d.OwnsFolder() {
		return nil, drop()
	}
	if values == nil {
		was, err := s.imageOf(ctx, d.there)
		if err != nil {
			return nil, err
		}
		return func(ctx context.Context) error {
			defer s.Refresh(d.Table)
			return s.restore(ctx, was)
		}, drop()
	}
	names := make([]string, len(values))
	for i, v := range values {
		names[i] = d.PartitionName(v)
	}
	was, err := s.partitionsNamed(ctx, d.there, names)
	if err != nil {
		return nil, err
	}
	undo := func(ctx context.Context) error {
		added, err := s.service.AddPartitions(ctx, d.there, was, true)
		s.changedPartitions(d, added, nil)
		return err
	}
	if err := drop(); err != nil { // some may be gone
		return nil, errors.Join(err, undo(ctx))
	}
	return undo, nil
}

// hasCommitted reports whether the warehouse has stored the commit of w, which may be nil, in spite of an error.
func (s *Source) hasCommitted(ctx context.Context, w *catalog.Write) bool {
	if w == nil {
		return false
	}
	snap, err := s.Warehouse.Load(context.WithoutCancel(ctx))
	if err != nil {
		return false
	}
	commit, err := snap.Files.Commit(w.Name, w.Folder)
	return err == nil && commit.State == catalog.Committed
}
