package commands

import (
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/logical"
)

// maxRead is the maximum number of partitions of a scan that are listed individually in a write's read set. Above that, the table's folder is listed
// instead.
const maxRead = 64

// NoteRead adds the folders of a scan to the read set that a write declares at its commit. The table's folder represents all partitions in it, including
// new ones.
func (s *Statement) NoteRead(scan *logical.Scan) {
	if scan.ForDelete {
		s.searched = append(s.searched, scan)
	}
	if scan.Table.Location == "" {
		return
	}
	p := scan.Pruned
	whole := p == nil || len(p.Conditions) == 0 || len(p.Partitions) > maxRead || len(p.Partitions) == p.Total || len(p.Partitions) == 0
	if whole {
		s.read = append(s.read, scan.Table.Location)
	}
	if p == nil {
		return
	}
	for _, part := range p.Partitions {
		if !whole || !connectors.Below(part.Location, scan.Table.Location) {
			s.read = append(s.read, part.Location)
		}
	}
}
