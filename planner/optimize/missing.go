package optimize

import (
	"context"
	"slices"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/timecolumn"
)

// Missing checks whether the partitions that s selects exist. If s selects a value with = or IN and no partition has that value, Missing returns it in
// the form day=2011-12-07. Otherwise, if s matches no partition at all, it returns "of " followed by the table's name. It returns "" if nothing is
// missing, and if a range of time lacks no period that has ended by now.
func Missing(ctx context.Context, env *Env, s *logical.Scan, now time.Time) (string, error) {
	if s.Pruned == nil || !s.Table.IsPartitioned() {
		return "", nil
	}
	k := &keyFilter{env: env, scan: &logical.Scan{Table: s.Table, Columns: s.Pruned.Columns}}
	for _, cond := range expr.Conjuncts(s.Pruned.Conditions...) {
		call, ok := cond.(*expr.Call)
		if !ok || call.Name != "=" && call.Name != "in" {
			continue
		}
		for i, column := range s.Table.Partition {
			values, err := k.constants(ctx, call, column.Name)
			if err != nil {
				return "", err
			}
			for _, v := range values {
				if !slices.ContainsFunc(s.Pruned.Partitions, func(p logical.Partition) bool { return sameKey(p.Values[i].Text, v) }) {
					return column.Name + "=" + v, nil
				}
			}
		}
	}
	if len(s.Pruned.Partitions) == 0 {
		return "of " + s.Table.FullName(), nil
	}
	return k.missingPeriod(ctx, s.Pruned, now)
}

// missingPeriod looks for a gap in a range of time: a partition that would follow a selected one, and that the query
// would select too. What precedes the first partition is no gap, since every table begins at some time.
func (k *keyFilter) missingPeriod(ctx context.Context, p *logical.Pruned, now time.Time) (string, error) {
	k.conds = p.Conditions
	t := k.scan.Table
	times := timecolumn.OfFolders(t, now.Location())
	if times == nil {
		return "", nil
	}
	depth := k.timeDepth(times)
	if p.Filter.Times != nil {
		depth, times.Zone = len(t.Partition), p.Filter.Time.Zone
	}
	present, following, exists := []catalog.PartitionSpec{}, []catalog.PartitionSpec{}, map[int64]bool{}
	for _, part := range p.Partitions {
		present = append(present, catalog.PartitionSpec{Values: part.Values})
		exists[times.Folder(part.Values[:depth]).From.Unix()] = true
	}
	watched, err := k.watchedForGaps(ctx, p, times)
	if err != nil {
		return "", err
	}
	for _, part := range watched {
		next := times.Next(part.Values[:depth])
		period := times.Folder(next)
		if isDue := period.Known() && !period.To.After(now); isDue && !exists[period.From.Unix()] {
			following = append(following, catalog.PartitionSpec{Values: append(next, part.Values[depth:]...)})
		}
	}
	wanted, err := k.asksFor(ctx, p, times, slices.Concat(following, present))
	if err != nil {
		return "", err
	}
	switch at := slices.Index(wanted, true); {
	case at < 0: // all were selected only for their late rows
		return "of " + t.FullName(), nil
	case at < len(following):
		return t.PartitionName(following[at].Values[:depth]), nil
	}
	return "", nil
}

// longRangeDays is more than a month, so that a monthly report waits for each of its days.
const longRangeDays = 40

// watchedForGaps returns the partitions whose successors must exist. In a long range that is only the newest, or one
// day without logs would stop a cumulative report for good.
func (k *keyFilter) watchedForGaps(ctx context.Context, p *logical.Pruned, times *timecolumn.Column,
) ([]logical.Partition, error) {
	start := func(part logical.Partition) time.Time { return times.Folder(part.Values).From }
	newest := slices.MaxFunc(p.Partitions, func(a, b logical.Partition) int { return start(a).Compare(start(b)) })
	longAgo := times.At(start(newest).In(times.Zone).AddDate(0, 0, -longRangeDays), newest.Values)
	isLong, err := k.asksFor(ctx, p, times, []catalog.PartitionSpec{{Values: longAgo}})
	if err == nil && isLong[0] {
		return []logical.Partition{newest}, nil
	}
	return p.Partitions, err
}

// timeDepth returns the number of partition columns up to the last one with a time that the conditions use. A range of
// days asks for days, and not for each of their hours.
func (k *keyFilter) timeDepth(times *timecolumn.Column) (depth int) {
	for _, cond := range k.conds {
		for _, id := range expr.Columns(cond) {
			if times.IsKey(k.key(id)) {
				depth = max(depth, k.key(id)+1)
			}
		}
	}
	return depth
}

// asksFor reports which of the partitions the query selects for their own time, without the slack.
func (k *keyFilter) asksFor(ctx context.Context, p *logical.Pruned, times *timecolumn.Column,
	parts []catalog.PartitionSpec,
) ([]bool, error) {
	keys := catalog.PartitionRecord(k.scan.Table, parts)
	defer keys.Release()
	wanted, err := k.keep(ctx, keys)
	if err != nil || p.Filter.Times == nil {
		return wanted, err
	}
	periods := make([]timecolumn.Range, len(parts))
	for i, part := range parts {
		periods[i] = times.Folder(part.Values)
	}
	inTime, err := p.Filter.Times(ctx, periods)
	for i, ok := range inTime {
		wanted[i] = wanted[i] && ok
	}
	return wanted, err
}
