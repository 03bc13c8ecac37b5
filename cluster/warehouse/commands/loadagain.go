package commands

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/warning"
)

// Hive moves the files that it loads, so its scripts load the same folder every day. winnow leaves them, and warns when
// it meets one again: a file with the same name, size and checksum. The evidence is in the names of the table's files,
// so every warehouse sees it, and it disappears with the rows. A copy has the name of its source, and a file of
// converted rows has fingerprints of some of its sources.
//
// Strict mode refuses to append a source that has stayed in place since its load. The check passes over what it cannot
// list or read, because a load does not need those permissions.

// loadedFiles indexes the files of a table by what they tell about their sources.
type loadedFiles struct {
	bySize  map[int64][]connectors.Object
	byLabel map[string][]convertedFile
}

type convertedFile struct {
	connectors.Object
	sourceChecksum string
}

// foldersRead returns the folders that have the rows of t. That of a dropped partition can still have files.
func (s *Statement) foldersRead(ctx context.Context, t *catalog.Table) (folders []string) {
	if !t.IsPartitioned() || t.PathPartitioned() {
		return []string{tableFolder(t)}
	}
	parts, err := s.env.Partitions(ctx, t.ForNames())
	if err != nil {
		return nil
	}
	for _, p := range parts {
		folders = append(folders, folderOf(p))
	}
	return folders
}

// loadedIn lists the given folders of t. If they are several, one listing serves all those in the table's folder.
func (s *Statement) loadedIn(ctx context.Context, t *catalog.Table, folders map[string]bool) loadedFiles {
	roots := map[string]bool{}
	for folder := range folders {
		if len(folders) > 1 && connectors.Below(folder, tableFolder(t)) {
			folder = tableFolder(t)
		}
		roots[folder] = true
	}
	l := loadedFiles{map[int64][]connectors.Object{}, map[string][]convertedFile{}}
	for root := range roots {
		for _, o := range s.filesAt(ctx, t, root, t.IsPartitioned()) {
			if folders[root] || folders[connectors.Parent(o.Path)] {
				l.add(o)
			}
		}
	}
	return l
}

func (l loadedFiles) add(o connectors.Object) {
	l.bySize[o.Size] = append(l.bySize[o.Size], o)
	for _, fingerprint := range fingerprintsIn(o) {
		label := fingerprint[:labelDigits]
		l.byLabel[label] = append(l.byLabel[label], convertedFile{o, fingerprint[labelDigits:]})
	}
}

// hasRowsOf reports whether one of the chosen files has the rows of source.
func (s *Statement) hasRowsOf(
	ctx context.Context, l loadedFiles, source connectors.Object, chosen func(connectors.Object) bool,
) bool {
	sum := sync.OnceValue(func() string { return s.checksum(ctx, source) })
	suffix := "-" + originalName(source)
	isCopy := func(o connectors.Object) bool {
		mayBe := strings.HasSuffix(o.Path, suffix) && chosen(o)
		return mayBe && sum() != "" && sum() == s.checksum(ctx, o)
	}
	isConverted := func(f convertedFile) bool { return chosen(f.Object) && sum() == f.sourceChecksum }
	return slices.ContainsFunc(l.byLabel[labelOf(source)], isConverted) ||
		slices.ContainsFunc(l.bySize[source.Size], isCopy)
}

// warnLoadedAgain warns if the table had the rows of one of sources before the transaction wrote them.
func (t *transaction) warnLoadedAgain(
	ctx context.Context, table *catalog.Table, st *ast.Load, sources []connectors.Object,
) {
	s, rights := t.s, t.s.env.Bind.Rights
	revealsRows := rights != nil && !rights.SeesAll(table)
	if revealsRows || st.Local && st.Overwrite {
		return
	}
	filled := t.filledFolders()
	folders := maps.Clone(filled)
	if !st.Local { // Hive also keeps local sources, so scripts load them into several partitions on purpose
		for _, folder := range s.foldersRead(ctx, table) {
			folders[folder] = true
		}
	}
	loaded := s.loadedIn(ctx, table, folders)
	sources = nonEmpty(sources)
	// To overwrite with the same files is a harmless retry, but beside new files the old ones are left over.
	anywhere := func(connectors.Object) bool { return true }
	isNew := func(o connectors.Object) bool { return !s.hasRowsOf(ctx, loaded, o, anywhere) }
	isRetry := st.Overwrite && !slices.ContainsFunc(filesource.Spread(sources, maxFingerprints), isNew)
	counts := func(o connectors.Object) bool { return !isRetry || !filled[connectors.Parent(o.Path)] }
	loadedAgain := func(source connectors.Object) warning.Warning {
		return warning.NoEffect.Newf("%s was loaded into %s before, so this load repeats it: LOAD DATA does not move "+
			"its source files, so remove them after each load", source.Path, table.FullName()).
			OnTable(table.FullName()).InFile(source.Path)
	}
	first := slices.IndexFunc(sources, func(o connectors.Object) bool { return s.hasRowsOf(ctx, loaded, o, counts) })
	if first < 0 {
		return
	}
	if hiveWouldHaveMoved := t.appends && !st.Local; hiveWouldHaveMoved {
		for _, source := range sources[first:] {
			isItsLoad := func(o connectors.Object) bool { return predates(source, o) && mayBeFrom(source, o) }
			if s.hasRowsOf(ctx, loaded, source, isItsLoad) && s.mayHaveRows(ctx, table, []connectors.Object{source}) {
				s.Warn(loadedAgain(source).AsMistake())
				return
			}
		}
	}
	s.Warn(loadedAgain(sources[first]))
}

// predates reports whether source is unchanged since its rows were written to the file loaded. A later source is a new
// delivery, even if it has the same name and contents.
func predates(source, loaded connectors.Object) bool {
	modified := source.ModTime
	if wholeSeconds := loaded.ModTime.Nanosecond() == 0; wholeSeconds { // as in S3
		modified = modified.Truncate(time.Second)
	}
	return !modified.After(loaded.ModTime)
}

// filledFolders returns the folders that get new files.
func (t *transaction) filledFolders() map[string]bool {
	folders := map[string]bool{}
	for _, p := range t.placed {
		folders[connectors.Parent(p)] = true
	}
	for _, m := range t.moves {
		folders[connectors.Parent(m.To)] = true
	}
	return folders
}
