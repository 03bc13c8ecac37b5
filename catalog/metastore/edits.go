package metastore

import (
	"cmp"

	"github.com/winnowdb/winnow/proto/hmspb"
)

// changedPartitions invalidates the cached partitions of d. It also notes the changes in the old list, which queries
// read if the metastore fails before it has sent a new one.
func (s *Source) changedPartitions(d *definition, added []*hmspb.Partition, dropped []string) {
	kept := &s.table(d.Database, d.Name).partitions
	kept.change()
	p, _, ok := kept.last(s.cfg.Machine.Now)
	if !ok || p.of.Changed != d.Changed {
		return
	}
	p.editing.Lock()
	defer p.editing.Unlock()
	if p.edits == nil {
		p.edits = map[string]*hmspb.Partition{}
	}
	for _, part := range added {
		p.edits[d.PartitionName(valuesOf(part.Values))] = part
	}
	for _, name := range dropped {
		p.edits[name] = nil
	}
	p.edited = nil
}

// withEdits returns p with the changes that this process has made since it was fetched.
func (p *partitions) withEdits(cfg Config) (*partitions, error) {
	p.editing.Lock()
	defer p.editing.Unlock()
	if len(p.edits) == 0 || p.edited != nil {
		return cmp.Or(p.edited, p), nil
	}
	var names []string
	for row := range int(p.keys.NumRows()) {
		if _, edited := p.edits[p.of.PartitionName(p.values(row))]; !edited {
			names = append(names, p.name(row))
		}
	}
	var added []*hmspb.Partition
	for name, part := range p.edits {
		if part != nil {
			names = append(names, name)
			added = append(added, part)
		}
	}
	edited, err := newPartitions(p.of, names, p)
	if err != nil {
		return nil, err
	}
	rows := make([]int, len(added))
	for i, part := range added {
		rows[i], _ = edited.find(valuesOf(part.Values))
	}
	if err := edited.keep(rows, added, cfg.Machine.Now(), cfg.Check); err != nil {
		return nil, err
	}
	p.edited = edited
	return edited, nil
}
