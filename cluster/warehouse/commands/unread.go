package commands

import (
	"context"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/discover"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/planner/ddl"
	"github.com/winnowdb/winnow/proto/warning"
)

// DELETE removes only the files that its table reads. This file warns of other files of the same days, because whoever
// expires a day expects its records to be gone.

// warnUnread gives those warnings. env has the partitions of the table, and removed are those that st has chosen.
// stores keeps the listings of the statement.
func (t *transaction) warnUnread(
	ctx context.Context, env *ddl.Env, stores *connectors.Set, st *ast.Delete, table *catalog.Table,
	all, removed []catalog.PartitionSpec,
) error {
	s := t.s
	if !s.seesAll(table) {
		return nil
	}
	var beside, unlisted []connectors.Object
	err := s.Quietly(func() (err error) {
		if beside, err = s.filesBesidePartitions(ctx, env, stores, st, table, all, removed); err == nil {
			unlisted, err = s.filesOfUnlisted(ctx, env, stores, st, table, all)
		}
		return unlessBeyondCredentials(err)
	})
	if err != nil { // the advice must not stop the statement
		s.Warn(warning.OldFiles.Newf("cannot tell whether files that %s does not read stay behind: %v", table.FullName(), err))
	}
	var nested []connectors.Object
	for _, c := range t.rewritten {
		nested = append(nested, c.nested...)
	}
	isPartition := map[string]bool{}
	for _, p := range all {
		isPartition[folderOf(p)] = true
	}
	isRead := func(o connectors.Object) bool {
		if bind.Recursive(s.env.Bind, table) {
			return slices.ContainsFunc(catalog.Upwards(o.Path), func(folder string) bool { return isPartition[folder] })
		}
		return isPartition[connectors.Parent(o.Path)]
	}
	leaving := t.replacedPaths()
	tell := func(files []connectors.Object, where, remedy string) {
		isLeft := func(o connectors.Object) bool { return !leaving[o.Path] && !isRead(o) }
		if i := slices.IndexFunc(files, isLeft); i >= 0 {
			s.Warn(warning.OldFiles.Newf("DELETE leaves files that %s does not read, %s, such as %s: %s",
				table.FullName(), where, files[i].Path, remedy))
		}
	}
	// No remedy is to delete the files by hand, because another table may read them.
	tell(nested, "in subfolders", "set 'recursive'='true' to include subfolders")
	tell(beside, "beside the folders of its partitions", "move them into such folders")
	if table.PathPartitioned() {
		tell(unlisted, "in matching folders outside its projection", "widen the projection")
	} else {
		tell(unlisted, "in matching folders that are not registered", "register them with MSCK REPAIR TABLE")
	}
	return context.Cause(ctx)
}

// filesBesidePartitions returns files such as day=1/a.log in a table that has folders for hours, if st removes all hours
// of that day, or matches a day that has none.
func (s *Statement) filesBesidePartitions(
	ctx context.Context, env *ddl.Env, stores *connectors.Set, st *ast.Delete, t *catalog.Table,
	all, removed []catalog.PartitionSpec,
) ([]connectors.Object, error) {
	if len(t.Partition) < 2 {
		return nil, nil
	}
	staying := map[string]int{} // the number of partitions, by the folder above them
	for _, p := range all {
		staying[connectors.Parent(folderOf(p))]++
	}
	bare, err := foldersWithoutPartitions(ctx, stores, t, staying)
	if err != nil {
		return nil, err
	}
	folders, err := s.matchingFolders(ctx, env, st, t, bare)
	if err != nil {
		return nil, err
	}
	for _, p := range removed {
		above := connectors.Parent(folderOf(p))
		if staying[above]--; staying[above] == 0 && folderOf(p) == t.PartitionLocation(p.Values) {
			folders = append(folders, above)
		}
	}
	lastKey := t.Partition[len(t.Partition)-1].Name + "="
	for _, folder := range folders {
		files, err := s.objectsIn(ctx, t, folder, true)
		files = slices.DeleteFunc(files, func(o connectors.Object) bool {
			return strings.HasPrefix(strings.ToLower(o.Path[len(folder)+1:]), lastKey)
		})
		if len(files) > 0 || err != nil {
			return files, err
		}
	}
	return nil, nil
}

// foldersWithoutPartitions returns the folders of the level above the partitions of t that are not in used. Each has the
// form of a partition whose last value is NULL.
func foldersWithoutPartitions(
	ctx context.Context, stores *connectors.Set, t *catalog.Table, used map[string]int,
) (bare []catalog.PartitionSpec, _ error) {
	upper := t.Clone()
	upper.Partition = t.Partition[:len(t.Partition)-1]
	found, err := discover.Walk(ctx, stores, upper, nil)
	if err != nil {
		return nil, err
	}
	for _, p := range found.Partitions {
		if used[folderOf(p)] == 0 {
			p.Values = append(p.Values, catalog.Value{Null: true})
			bare = append(bare, p)
		}
	}
	return bare, nil
}

// filesOfUnlisted returns the files of the first folder that is no partition of t, although st would match it. known are
// the partitions.
func (s *Statement) filesOfUnlisted(
	ctx context.Context, env *ddl.Env, stores *connectors.Set, st *ast.Delete, t *catalog.Table,
	known []catalog.PartitionSpec,
) ([]connectors.Object, error) {
	if !t.IsPartitioned() || discover.ByFolders(t) {
		return nil, nil
	}
	found, err := discover.Walk(ctx, stores, t, nil)
	if err != nil {
		return nil, err
	}
	isKnown := map[string]bool{}
	for _, p := range known {
		isKnown[catalog.Canonical(p.Location)] = true
	}
	others := slices.DeleteFunc(found.Partitions, func(p catalog.PartitionSpec) bool {
		return isKnown[catalog.Canonical(p.Location)]
	})
	folders, err := s.matchingFolders(ctx, env, st, t, others)
	for _, folder := range folders {
		if files, err := s.objectsIn(ctx, t, folder, true); len(files) > 0 || err != nil {
			return files, err
		}
	}
	return nil, err
}

// matchingFolders returns the folders of the candidates that st would remove if they were partitions of t.
func (s *Statement) matchingFolders(
	ctx context.Context, env *ddl.Env, st *ast.Delete, t *catalog.Table, candidates []catalog.PartitionSpec,
) (folders []string, _ error) {
	if len(candidates) == 0 {
		return nil, nil
	}
	given := *env
	given.Source = givenPartitions{env.Source, candidates}
	_, matching, _, err := s.deleted(ctx, &given, ddl.ByFolders(t), st)
	for _, p := range matching {
		folders = append(folders, folderOf(p))
	}
	return folders, err
}
