package execution

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/cluster/files/splits"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/optimize"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Arrive is called before binding a statement that will need an admission slot. If the user has more statements in progress than there are slots, Arrive
// waits for the slot now instead of after planning. Without this, a thousand statements from one user would all list their files concurrently, and keep
// the listings in memory while they wait.
func (s *Statement) Arrive(ctx context.Context) error {
	if !s.Tracked.Arrive() {
		return nil
	}
	if err := s.checkQuota(ctx, false); err != nil {
		return err
	}
	s.Release()
	s.admittedEarly = true
	return s.Tracked.WaitForSlot(ctx)
}

// partitionBytes is about what a partition takes in the logical plan and in its stage.
const partitionBytes = 400

// admit performs all checks that do not require reading data, and then waits for an admission slot.
func (s *Statement) admit(ctx context.Context, p *planner.Planned) error {
	if !s.executor.AllowTransform && hasTransform(p.Logical) {
		return diag.Errorf(diag.Denied, "TRANSFORM is refused, because running external commands is disabled").WithHint("start winnow with --allow-transform")
	}
	if err := s.narrow(ctx, p.Logical); err != nil {
		return err
	}
	limit := settings.MaxPartitions.Get(s.Session.Settings)
	for _, scan := range optimize.Partitions(p.Logical) {
		if scan.Pruned != nil && limit > 0 && int64(len(scan.Pruned.Partitions)) > limit {
			return s.tooManyPartitions(scan, limit)
		}
		if scan.Pruned != nil {
			if err := budget.FromContext(ctx).Take(partitionBytes * int64(len(scan.Pruned.Partitions))); err != nil {
				return err
			}
		}
		s.OnScan(scan)
		if scan.Table.Catalog != "" && !slices.Contains(s.attached, scan.Table) {
			s.attached = append(s.attached, scan.Table)
		}
		if scan.Table.Version != nil { // the rest is about folders
			continue
		}
		s.warnTwice(scan)
		s.warnStale(scan.Table)
		if err := s.warnUnread(ctx, scan); err != nil {
			return err
		}
		if err := s.warnDisplaced(ctx, scan); err != nil {
			return err
		}
		if scan.Table.IsPartitioned() && scan.Pruned != nil && len(scan.Pruned.Partitions) == 0 {
			if err := filesource.CheckEmpty(ctx, s.stores, scan.Table); err != nil {
				return err
			}
		}
		if scan.Table.Handler != "" || scan.Table.IsPartitioned() {
			continue
		}
		if err := s.checkFolder(ctx, scan.Table); err != nil {
			return err
		}
	}
	return s.takeSlot(ctx, p)
}

// takeSlot checks the quota and waits for an admission slot, unless the statement has one.
func (s *Statement) takeSlot(ctx context.Context, p *planner.Planned) error {
	if s.Tracked.Admitted() && !s.admittedEarly {
		return nil
	}
	s.admittedEarly = false
	readsFiles := slices.ContainsFunc(p.Plan.Stages, func(st *winnowpb.Stage) bool { return len(st.Scans) > 0 })
	if err := s.checkQuota(ctx, readsFiles); err != nil {
		return err
	}
	return s.Tracked.WaitForSlot(ctx)
}

func (s *Statement) tooManyPartitions(scan *logical.Scan, limit int64) error {
	if s.hidden { // their number is a hidden statistic
		return diag.Errorf(diag.Limit, "the query would read more partitions than %s allows", settings.MaxPartitions.Key)
	}
	err := diag.Errorf(diag.Limit, "the query would read %d partitions of %s; the limit is %d", len(scan.Pruned.Partitions), scan.Table.FullName(), limit).
		WithHint("add a filter on %s, or raise %s", scan.Table.Partition[0].Name, settings.MaxPartitions.Key)
	return withTimeRemedies(err, scan)
}

// checkQuota refuses a statement whose user has reached a quota.
func (s *Statement) checkQuota(ctx context.Context, readsFiles bool) error {
	if s.Scheduled || s.Tracked.Quiet {
		return nil
	}
	r, err := s.Privileges(ctx)
	if err != nil {
		return err
	}
	return s.Tracked.CheckQuota(r, readsFiles)
}

func hasTransform(n logical.Node) bool {
	if _, ok := n.(*logical.Transform); ok {
		return true
	}
	for _, in := range n.Inputs() {
		if hasTransform(in) {
			return true
		}
	}
	return false
}

// warnTwice warns if two partitions of a scan have the same folder.
func (s *Statement) warnTwice(scan *logical.Scan) {
	if scan.Pruned == nil {
		return
	}
	root := strings.TrimSuffix(scan.Table.Location, "/") + "/"
	folder := func(p logical.Partition) string { return strings.TrimSuffix(p.Location, "/") }
	if !slices.ContainsFunc(scan.Pruned.Partitions, func(p logical.Partition) bool { return folder(p) != root+p.Name }) {
		return // the common case
	}
	seen := map[string]string{}
	for _, p := range scan.Pruned.Partitions {
		at := folder(p)
		if other, ok := seen[at]; ok {
			s.Warn(warning.ReadTwice.Newf("partitions %s and %s of %s have the same folder, so its rows are read twice: %s",
				other, p.Name, scan.Table.FullName(), at).OnTable(scan.Table.FullName()))
		}
		seen[at] = p.Name
	}
}

// warnStale warns if the cached definition of t can be out of date.
func (s *Statement) warnStale(t *catalog.Table) {
	if t.Catalog != "" && t.Found {
		s.Warn(warning.Partitions.Newf("the creation of %[1]s has not finished, so other engines may lack partitions: "+
			"MSCK REPAIR TABLE %[1]s finishes it", t.FullName()).OnTable(t.FullName()))
	}
	if s.executor.metastore != nil && t.Catalog != "" {
		if age := s.executor.metastore.Old(t); age > 0 {
			s.Warn(warning.StaleCatalog.Newf("the metastore does not respond: %s is read as it was %s ago",
				t.FullName(), age.Round(time.Second)).OnTable(t.FullName()))
		}
	}
}

// checkFolder returns an error if the location of an external table does not exist.
//
// In Glue, and for a metastore's table in a bucket, that only causes a warning, because a new table has no object yet.
//
// So it does for a managed table outside the warehouse. The folder is created with the table, even if the table has no
// rows, so it must have been moved or its disk is not mounted. After a take-over, one inside the warehouse was lost with its disk.
func (s *Statement) checkFolder(ctx context.Context, t *catalog.Table) error {
	folder := catalog.Canonical(t.Location)
	if t.Kind == catalog.External {
		attached := t.Catalog != "" && !t.Temporary && !t.ByPath
		if mayBeNew := attached && (t.Glue != "" || connectors.InObjectStore(folder)); mayBeNew {
			return s.warnMissing(ctx, t)
		}
		return splits.Missing(ctx, s.stores, t.FullName(), t.Location, s.skipsClosed(t), filesource.SelectionOf(t).Exclude...)
	}
	if t.Kind != catalog.Managed || t.Catalog != "" || s.hidden || connectors.Scheme(folder) != "" {
		return nil
	}
	tookOver := s.snap != nil && s.snap.Files != nil && len(s.snap.Files.Predecessors) > 0
	if s.executor.trash.InWarehouse(folder) && !tookOver {
		return nil
	}
	return s.warnMissing(ctx, t)
}

// warnMissing warns if the location of t does not exist.
func (s *Statement) warnMissing(ctx context.Context, t *catalog.Table) error {
	err := splits.Missing(ctx, s.stores, t.FullName(), t.Location, false, filesource.SelectionOf(t).Exclude...)
	if diag.KindOf(err) != diag.NotFound {
		return err
	}
	s.Warn(warning.FolderMissing.Newf("%s has no rows, because its folder %s does not exist", t.FullName(), t.Location).
		OnTable(t.FullName()).InFile(t.Location))
	return nil
}

// warnDisplaced warns if a scan reads from the former folder of a managed table. It checks the locations of external and path-partitioned tables, and of
// the partitions that the scan reads.
func (s *Statement) warnDisplaced(ctx context.Context, scan *logical.Scan) error {
	t := scan.Table
	if t.Kind != catalog.External && !t.PathPartitioned() || t.Catalog != "" || s.hidden || s.snap == nil {
		return nil
	}
	managed := s.snap.Displaced(t.Location)
	for i := 0; managed == nil && scan.Pruned != nil && i < len(scan.Pruned.Partitions); i++ {
		if location := scan.Pruned.Partitions[i].Location; !connectors.Below(location, t.Location) {
			managed = s.snap.Displaced(location)
		}
	}
	if managed == nil {
		return nil
	}
	r, err := s.Privileges(ctx)
	if err == nil && (r == nil || r.SeesAll(managed)) {
		s.Warn(warning.SharedFolder.New(catalog.DisplacedWarning(managed)))
	}
	return err
}
