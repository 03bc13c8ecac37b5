package optimize

import (
	"context"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/planner/logical"
)

// This file is the part of deriveKeys for a join of two large tables: the partitions of one are the small input.

// partitionValues returns the partitions of s as rows, if l reads no other column of s. Otherwise it finds out
// whether their files are small, and returns nil.
func (d *deriver) partitionValues(ctx context.Context, s *logical.Scan, l *lead) (*keyRows, error) {
	if s.Pruned != nil || s.Table.Version != nil || d.env.Files == nil || d.env.Files.Deferred(s.Table) {
		return nil, nil
	}
	k, err := newKeyFilter(ctx, d.env, s, nil, true)
	if err != nil {
		return nil, unlessRefusal(err)
	}
	if err := k.relyOnConditions(ctx); err != nil {
		return nil, err
	}
	listed := k.unlisted()
	if l.way == listWhole { // s may be the archive, which the other side is about to prune
		all := newQueue(d.env.Files.Partitions(ctx, listed))
		defer all.stop()
		if first, err := all.peek(fewFiles + 1); len(first) > fewFiles || err != nil {
			return nil, nil // prunePartitions reports the error, if it needs the same listing
		}
	}
	if err := k.list(ctx, listed); err != nil {
		return nil, err
	}
	if err := k.checkDerivedFilter(ctx, listed.Pruned); err != nil {
		return nil, unlessRefusal(err)
	}
	parts := make([]catalog.PartitionSpec, len(listed.Pruned.Partitions))
	for i, p := range listed.Pruned.Partitions {
		parts[i] = catalog.PartitionSpec{Values: p.Values, Location: p.Location, Own: p.Own}
	}
	d.env.pin(s, parts, listed.Pruned.Total)
	use := &keyFilter{env: d.env, scan: s, conds: l.chosen}
	if parts, err = catalog.Prune(ctx, use.keepQuietly, s.Table, parts, len(s.Table.Partition)); err != nil {
		return nil, err
	}
	rows := &keyRows{fields: set{}.add(l.over...).keep(s.Fields()), count: len(parts)}
	if !allOf(logical.Columns(rows.fields), k.takes) {
		d.peeked[s.ID] = d.env.peek(ctx, listed)
		return nil, nil
	}
	typed, err := k.typed(ctx, catalog.PartitionRecord(s.Table, parts))
	if err != nil {
		return nil, err
	}
	for _, f := range rows.fields {
		rows.columns = append(rows.columns, typed.Column(k.key(f.ID)))
	}
	return rows, nil
}

// pinnedList holds the partitions of a scan from whose values a condition was derived. A partition that appears later
// must not be read, since the condition does not allow for it.
type pinnedList struct {
	parts []catalog.PartitionSpec
	total int
}

func (env *Env) pin(s *logical.Scan, parts []catalog.PartitionSpec, total int) {
	if env.pinned == nil {
		env.pinned = map[uint32]pinnedList{}
	}
	env.pinned[s.ID] = pinnedList{parts, total}
}

// candidates is catalog.Source.Partitions for the scan, whose table is t.
func (k *keyFilter) candidates(ctx context.Context, t *catalog.Table) (_ arrow.Record, total int, _ error) {
	if list, ok := k.env.pinned[k.scan.ID]; ok {
		return catalog.PartitionRecord(t, list.parts), list.total, nil
	}
	return k.env.Source.Partitions(ctx, t, k.keep)
}
