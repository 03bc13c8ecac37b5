package metastore

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/hmspb"
)

// partitionBatch is a catalog.Change that replaces several partitions of one table, in few calls.
type partitionBatch struct {
	catalog.ReplacePartition // the first one
	all                      []catalog.ReplacePartition
}

// batched replaces each run of catalog.ReplacePartition for one table by a partitionBatch.
func batched(changes []catalog.Change) (out []catalog.Change) {
	var batch *partitionBatch
	for _, change := range changes {
		c, ok := change.(catalog.ReplacePartition)
		if !ok {
			batch = nil
			out = append(out, change)
			continue
		}
		if batch == nil || batch.Database != c.Database || batch.Name != c.Name {
			batch = &partitionBatch{ReplacePartition: c}
			out = append(out, batch)
		}
		batch.all = append(batch.all, c)
	}
	return out
}

// alterPartitions calls Service.AlterPartitions, and drops the partitions of d from the cache.
func (s *Source) alterPartitions(
	ctx context.Context, d *definition, names []string, edit func(*hmspb.Partition) error,
) error {
	s.altering.Lock()
	defer s.altering.Unlock()
	defer s.Refresh(d.Table)
	err := s.service.AlterPartitions(ctx, d.there, names, edit)
	if isNone(err) {
		return concurrentChange(d.Table)
	}
	return err
}

// replacePartitions makes all changes of a batch, or reverts those that it has made. The error is catalog.ErrStale if
// the statement has seen a cached partition that is out of date.
func (s *Source) replacePartitions(ctx context.Context, b *partitionBatch) (func(context.Context) error, error) {
	d, err := s.whole(ctx, b.Database, b.Name)
	if err != nil {
		return nil, err
	}
	if err := alterable(d.there, d.Table); err != nil {
		return nil, err
	}
	changes := map[string]catalog.ReplacePartition{}
	for _, c := range b.all {
		if err := s.checkRename(ctx, d, c); err != nil {
			return nil, err
		}
		changes[d.PartitionName(c.Old)] = c
	}
	before, after := map[string]hmspb.Partition{}, map[string]catalog.PartitionSpec{} // by their new names
	err = s.alterPartitions(ctx, d, slices.Sorted(maps.Keys(changes)), func(p *hmspb.Partition) error {
		now, err := s.specOf(d, p)
		if err != nil {
			return err
		}
		c, asked := changes[d.PartitionName(now.Values)]
		if !asked || c.Was != nil && !sameSpec(*c.Was, now) {
			return catalog.ErrStale
		}
		name := d.PartitionName(c.New.Values)
		before[name] = *p
		if err := d.redefinePartition(p, now, c.New); err != nil {
			delete(before, name)
			return err
		}
		after[name], err = s.specOf(d, p)
		return err
	})
	undo := func(ctx context.Context) error {
		return s.alterPartitions(ctx, d, slices.Sorted(maps.Keys(before)), func(p *hmspb.Partition) error {
			now, err := s.specOf(d, p)
			if err != nil {
				return err
			}
			if name := d.PartitionName(now.Values); sameSpec(now, after[name]) { // else the definition is not this one's
				p.Values, p.Sd = before[name].Values, before[name].Sd
			}
			return nil
		})
	}
	if err == nil && len(before) < len(changes) { // some were dropped
		err = catalog.ErrStale
	}
	if err != nil && len(changes) > 1 {
		if lost := undo(ctx); lost != nil {
			return nil, diag.Errorf(diag.KindOf(lost), "some partitions of %s may have been altered, and others not: %s",
				d.FullName(), messageOf(errors.Join(err, lost))).WithHint("DESCRIBE FORMATTED … PARTITION shows each")
		}
	}
	return undo, err
}

// checkRename returns an error if c gives a partition other values, and must not.
func (s *Source) checkRename(ctx context.Context, d *definition, c catalog.ReplacePartition) error {
	if catalog.CompareValues(c.Old, c.New.Values) == 0 {
		return nil
	}
	if movesFolders(d.there) {
		return cannotMove(d.Table)
	}
	name := d.PartitionName(c.New.Values)
	taken, err := s.service.Partitions(ctx, d.there, []string{name})
	if len(taken) > 0 {
		return diag.Errorf(diag.Exists, "partition %s of %s already exists", name, d.FullName()).
			WithHint("drop it first, or choose other values")
	}
	return err
}

// specOf converts a partition, even if its files cannot be read.
func (s *Source) specOf(d *definition, p *hmspb.Partition) (catalog.PartitionSpec, error) {
	values, at, err := d.placeOf(p, s.cfg.Check)
	if err != nil {
		return catalog.PartitionSpec{}, err
	}
	return d.specAt(values, at), nil
}

func sameSpec(a, b catalog.PartitionSpec) bool { return a.Location == b.Location && a.Own == b.Own }

// redefinePartition applies the differences between old and next to p. It changes nothing that p refers to.
func (d *definition) redefinePartition(p *hmspb.Partition, old, next catalog.PartitionSpec) error {
	if p.Sd == nil || p.Sd.SerdeInfo == nil {
		p.Sd = toPartition(d.there, next).Sd
	}
	p.Sd, p.Parameters = new(*p.Sd), maps.Clone(p.Parameters)
	if catalog.CompareValues(old.Values, next.Values) != 0 {
		p.Values = textsOf(next.Values)
	}
	if fromLocation(p.Sd.GetLocation()) != next.Location {
		p.Sd.Location = new(toLocation(next.Location))
		dropStatistics(p.Parameters)
	}
	if old.Own == next.Own {
		return nil
	}
	if d.SparkProvider() != "" {
		return cannotAlter(d.Table, "Spark reads all partitions of a data source table with the table's definition")
	}
	from, err := old.Defined(d.Table)
	if err != nil {
		return err
	}
	to, err := next.Defined(d.Table)
	if err != nil {
		return err
	}
	doubtStatistics(p.Parameters)
	if err := setColumns(p.Sd, from, to); err != nil {
		return err
	}
	return setFormat(p.Sd, from.Format, to.Format)
}

// cascade gives all partitions the columns of their table. former is the result of formerNames.
func (s *Source) cascade(ctx context.Context, d *definition, former map[string]string) error {
	names, err := s.service.PartitionNames(ctx, d.there)
	if err == nil {
		err = s.alterPartitions(ctx, d, names, func(p *hmspb.Partition) error {
			if p.Sd == nil {
				return nil
			}
			have := fieldsByName(p.Sd.Cols)
			p.Sd.Cols = nil
			for _, c := range d.there.Sd.Cols {
				field, name := *c, strings.ToLower(c.Name)
				if own := cmp.Or(have[former[name]], have[name]); own != nil {
					field.Unknown, field.Comment = own.Unknown, cmp.Or(c.Comment, own.Comment)
				}
				p.Sd.Cols = append(p.Sd.Cols, &field)
			}
			renameBuckets(p.Sd, former)
			doubtStatistics(p.Parameters)
			return nil
		})
	}
	if err != nil {
		return diag.Errorf(diag.KindOf(err), "%s has its new columns, but not all of its partitions: %s",
			d.FullName(), messageOf(err)).
			WithHint("to finish, run ALTER TABLE … CHANGE COLUMN … CASCADE with the present name and type of any column")
	}
	return nil
}
