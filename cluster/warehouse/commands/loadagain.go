package commands

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/cluster/warehouse/trash"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/lazyregexp"
	"github.com/winnowdb/winnow/proto/warning"
)

// Hive moves the files that it loads, so its scripts load the same folder every day. winnow leaves them, and warns when
// it meets one again: a file with the same name, size and checksum. The evidence is in the names of the table's files,
// so every warehouse sees it, and it disappears with the rows. A copy has the name of its source, and a file of
// converted rows has fingerprints of some of its sources.
//
// The check is advice. It passes over what it cannot list or read, because a load does not need those permissions.

// A fingerprint is a label, which saves reading most files, and a checksum. Both are decimal, so that they pass for a
// part of the number of the target in a file name.
const (
	labelDigits       = 4
	fingerprintDigits = labelDigits + 10
	maxFingerprints   = 4 // a name has at most 255 bytes, and grows when its partition is renamed

	checkedBytes = 4 << 20 // at each end of a file
)

var fingerprintsInName = lazyregexp.New(fmt.Sprintf(`-0((?:\d{%d})+)[-t]`, fingerprintDigits))

// originalName returns the end of the name of a copy of o. Its extension can name the compression.
func originalName(o connectors.Object) string {
	return strings.TrimSuffix(catalog.Bare(o.Path), trash.Suffix)
}

func labelOf(o connectors.Object) string {
	return fmt.Sprintf("%04d", crc32.ChecksumIEEE(fmt.Append(nil, originalName(o), "/", o.Size))%10_000)
}

// checksum returns ten digits, or "" if o cannot be read.
func (s *Statement) checksum(ctx context.Context, o connectors.Object) string {
	store, err := s.Set.Store(o.Path)
	if err != nil {
		return ""
	}
	sum := crc32.NewIEEE()
	for from := int64(0); from < o.Size; from = max(from+checkedBytes, o.Size-checkedBytes) {
		r, err := store.OpenRange(ctx, o, from, min(checkedBytes, o.Size-from))
		if err != nil {
			return ""
		}
		_, err = io.Copy(sum, r)
		if errors.Join(err, r.Close()) != nil {
			return ""
		}
	}
	return fmt.Sprintf("%010d", sum.Sum32())
}

// fingerprints returns the digits that record the sources of converted rows.
func (s *Statement) fingerprints(ctx context.Context, sources []connectors.Object) (digits string) {
	for _, o := range filesource.Spread(nonEmpty(sources), maxFingerprints) {
		if sum := s.checksum(ctx, o); sum != "" {
			digits += labelOf(o) + sum
		}
	}
	return digits
}

func nonEmpty(files []connectors.Object) []connectors.Object {
	return slices.DeleteFunc(slices.Clone(files), func(o connectors.Object) bool { return o.Size == 0 })
}

// loadedFiles indexes the files of a table by what they tell about their sources.
type loadedFiles struct {
	bySize  map[int64][]connectors.Object
	byLabel map[string][]convertedFile
}

type convertedFile struct{ path, sourceChecksum string }

// loadedIn lists the given folders of t.
func (s *Statement) loadedIn(ctx context.Context, t *catalog.Table, folders ...string) loadedFiles {
	l := loadedFiles{map[int64][]connectors.Object{}, map[string][]convertedFile{}}
	for _, folder := range folders {
		for _, o := range s.filesAt(ctx, t, folder, t.IsPartitioned()) {
			l.add(o)
		}
	}
	return l
}

func (l loadedFiles) add(o connectors.Object) {
	l.bySize[o.Size] = append(l.bySize[o.Size], o)
	match := fingerprintsInName().FindStringSubmatch(path.Base(o.Path))
	if match == nil {
		return
	}
	for rest := match[1]; rest != ""; rest = rest[fingerprintDigits:] {
		label := rest[:labelDigits]
		l.byLabel[label] = append(l.byLabel[label], convertedFile{o.Path, rest[labelDigits:fingerprintDigits]})
	}
}

// hasRowsOf reports whether a file in one of the chosen folders has the rows of source.
func (s *Statement) hasRowsOf(
	ctx context.Context, l loadedFiles, source connectors.Object, chosen func(folder string) bool,
) bool {
	sum := sync.OnceValue(func() string { return s.checksum(ctx, source) })
	suffix := "-" + originalName(source)
	isCopy := func(o connectors.Object) bool {
		mayBe := strings.HasSuffix(o.Path, suffix) && chosen(connectors.Parent(o.Path))
		return mayBe && sum() != "" && sum() == s.checksum(ctx, o)
	}
	isConverted := func(f convertedFile) bool { return chosen(connectors.Parent(f.path)) && sum() == f.sourceChecksum }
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
	folders := slices.Sorted(maps.Keys(filled))
	if !st.Local { // Hive also keeps local sources, so scripts load them into several partitions on purpose
		root := tableFolder(table)
		folders = slices.DeleteFunc(folders, func(folder string) bool { return connectors.Below(folder, root) })
		folders = append(folders, root)
	}
	loaded := s.loadedIn(ctx, table, folders...)
	sources = nonEmpty(sources)
	// To overwrite with the same files is a harmless retry, but beside new files the old ones are left over.
	anywhere := func(string) bool { return true }
	isNew := func(o connectors.Object) bool { return !s.hasRowsOf(ctx, loaded, o, anywhere) }
	isRetry := st.Overwrite && !slices.ContainsFunc(filesource.Spread(sources, maxFingerprints), isNew)
	counts := func(folder string) bool { return !isRetry || !filled[folder] }
	for _, o := range sources {
		if s.hasRowsOf(ctx, loaded, o, counts) {
			s.Warn(warning.NoEffect.Newf("%s was loaded into %s before, and is loaded again: LOAD DATA does not move "+
				"its source files, so remove them after each load", o.Path, table.FullName()).
				OnTable(table.FullName()).InFile(o.Path))
			return
		}
	}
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
