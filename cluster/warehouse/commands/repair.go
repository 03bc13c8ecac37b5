package commands

import (
	"context"
	"fmt"
	"path"
	"slices"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/discover"
	"github.com/winnowdb/winnow/cluster/files/splits"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
)

// repair runs MSCK. It registers the folders that are named like partitions. With DROP, it removes the partitions that have no folder.
func (s *Statement) repair(ctx context.Context, st *ast.Msck) (Outcome, error) {
	t, err := s.env.DataTable(st.Name)
	if err != nil {
		return Outcome{}, err
	}
	if !t.IsPartitioned() || t.PathPartitioned() && !t.Found { // there is no list of partitions to repair
		return Outcome{}, nil
	}
	var specs []ast.PartSpec
	if st.Partition != nil {
		specs = append(specs, *st.Partition)
	}
	var have []catalog.PartitionSpec
	if !t.Found {
		if have, err = s.env.Partitions(ctx, t.ForNames(), specs...); err != nil {
			return Outcome{}, err
		}
	}
	locations := []string{t.Location}
	for _, p := range have {
		if p.Location != "" && !connectors.Below(p.Location, t.Location) {
			locations = append(locations, p.Location)
		}
	}
	if err := s.WillRead(ctx, locations...); err != nil {
		return Outcome{}, err
	}
	found, err := discover.Walk(ctx, s.Set, t, nil)
	if err != nil {
		return Outcome{}, err
	}
	for _, w := range found.Warnings {
		skipped := catalog.Canonical(w.File)
		isWithin := func(p catalog.PartitionSpec) bool { return connectors.Below(catalog.Canonical(p.Location), skipped) }
		if isRead := w.File != "" && slices.ContainsFunc(have, isWithin); !isRead {
			s.Warn(w)
		}
	}
	wanted := found.Partitions
	if _, files := discover.FilePattern(t); files != "" { // a registered partition has only its own location
		for i := range wanted {
			wanted[i].Location += "/**/" + files
		}
	}
	if st.Partition != nil {
		if wanted, err = s.env.Among(ctx, t, wanted, specs...); err != nil {
			return Outcome{}, err
		}
	}
	missing, gone := difference(have, wanted)
	registered := map[string]bool{} // folders that are read already, under other values or another spelling of them
	for _, p := range have {
		registered[catalog.Canonical(p.Location)] = true
	}
	missing = slices.DeleteFunc(missing, func(p catalog.PartitionSpec) bool { return registered[catalog.Canonical(p.Location)] })
	if missing, err = s.withoutDropped(ctx, t, missing); err != nil {
		return Outcome{}, err
	}
	var lines []string
	for _, p := range missing {
		lines = append(lines, fmt.Sprintf("Partitions not in metastore: %s:%s", t.Name, t.PartitionName(p.Values)))
	}
	added, dropped := 0, 0
	if st.Repair && st.Add && len(missing) > 0 {
		if err := s.adoptFormats(ctx, t, missing); err != nil {
			return Outcome{}, err
		}
		if err := s.env.WarnUnreadable(ctx, t, missing); err != nil {
			return Outcome{}, err
		}
		add := catalog.AddPartitions{Database: t.Database, Name: t.Name, Partitions: missing, IfNotExists: true, Found: true}
		if err := s.addFound(ctx, t, add); err != nil {
			return Outcome{}, err
		}
		added = len(missing)
	}
	if st.Repair && st.Drop && len(gone) > 0 {
		drop := catalog.DropPartitions{Database: t.Database, Name: t.Name}
		for _, p := range gone {
			if p.Location != t.PartitionLocation(p.Values) { // it may be stored outside the listed folders
				if err := splits.Missing(ctx, s.Set, t.FullName(), p.Location, false); err == nil {
					continue
				} else if diag.KindOf(err) != diag.NotFound {
					return Outcome{}, err
				}
			}
			drop.Values = append(drop.Values, p.Values)
		}
		if err := s.Apply(ctx, drop); err != nil {
			return Outcome{}, err
		}
		dropped = len(drop.Values)
	}
	if st.Repair {
		return Outcome{Text: fmt.Sprintf("partitions found %d, added %d, dropped %d", len(wanted), added, dropped)}, nil
	}
	return Outcome{Column: RepairColumn, Lines: lines}, nil
}

// addFound registers partitions that were found as folders of t. If they are the table's first registered partitions, the commit conflicts with
// concurrent writes to the table, because t would not read a folder that is added in the meantime.
func (s *Statement) addFound(ctx context.Context, t *catalog.Table, add catalog.AddPartitions) error {
	tx := s.begin()
	defer tx.end()
	if t.Found {
		if err := tx.move(ctx, t, t.Location); err != nil {
			return err
		}
	}
	tx.change(append(listed(t), add)...)
	return tx.commit(ctx)
}

// difference compares the registered partitions (first argument) with the partitions found in storage (second argument). It returns the partitions that
// exist only in storage, and those that exist only in the catalog. Both inputs must be sorted.
func difference(have, found []catalog.PartitionSpec) (missing, gone []catalog.PartitionSpec) {
	missing, gone = nil, nil
	i, j := 0, 0
	for i < len(have) || j < len(found) {
		switch c := order(have, i, found, j); {
		case c < 0:
			gone = append(gone, have[i])
			i++
		case c > 0:
			missing = append(missing, found[j])
			j++
		default:
			i, j = i+1, j+1
		}
	}
	return missing, gone
}

func order(a []catalog.PartitionSpec, i int, b []catalog.PartitionSpec, j int) int {
	if i == len(a) {
		return 1
	}
	if j == len(b) {
		return -1
	}
	return catalog.CompareValues(a[i].Values, b[j].Values)
}

// withoutDropped filters the partitions that were found in storage. It omits a dropped partition if its folder still exists only because it contains a
// trash folder.
func (s *Statement) withoutDropped(ctx context.Context, t *catalog.Table, found []catalog.PartitionSpec) (kept []catalog.PartitionSpec, err error) {
	if t.Kind != catalog.Managed || len(found) == 0 {
		return found, nil
	}
	discarded, err := s.Source.Discarded(ctx)
	if err != nil {
		return nil, err
	}
	dropped := map[string]bool{} // by the last folder's name, since the table's folder may have moved
	for _, d := range discarded {
		for _, f := range d.Folders {
			if f.Gone && !s.Trash.InWarehouse(f.Path) {
				dropped[path.Base(f.Path)] = true
			}
		}
	}
	for _, p := range found {
		if dropped[path.Base(folderOf(p))] {
			if files, err := s.objectsIn(ctx, t, folderOf(p), true); err != nil {
				return nil, err
			} else if len(files) == 0 {
				continue
			}
		}
		kept = append(kept, p)
	}
	return kept, nil
}
