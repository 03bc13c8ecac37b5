package local

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/winnowdb/winnow/connectors"
)

// This file lists a folder of logs for a connectors.Snapshot. An ordinary listing takes time, so it can miss a file
// that is renamed meanwhile, or show it twice.

// Rotations knows how logs are rotated.
type Rotations interface {
	// Origin returns the name that a file had before it was rotated and compressed.
	Origin(name string) string
	// Logs returns those of the sorted names that belong to a rotated log.
	Logs(names []string) []string
	// IsCompressed reports whether name is that of a compressed file.
	IsCompressed(name string) bool
	// Decompress returns the bytes that a file had before it was compressed.
	Decompress(ctx context.Context, name string, raw io.Reader) (io.ReadCloser, error)
}

const (
	mostNames = 20_000      // a larger folder is an archive, whose listing must be able to end early
	fewNames  = 64          // in such a folder, logs that were never rotated are looked for too
	mostLooks = 20          // attempts to see a folder between two steps of a rotation
	fewLooks  = 3           // of these, the attempts to see it without new files
	inUseFor  = time.Minute // the age up to which a file is taken to be in use
)

// logsAmong returns the sorted names of the logs among the names of a folder.
func (s *Store) logsAmong(names []string) []string {
	if len(names) > mostNames {
		return nil
	}
	logs := s.Rotations.Logs(names)
	if len(names) <= fewNames {
		for _, name := range names {
			if strings.HasSuffix(name, "log") {
				logs = append(logs, name)
			}
		}
	}
	slices.Sort(logs)
	return slices.Compact(logs)
}

func (s *Store) takesSnapshots(ctx context.Context) bool {
	return s.Rotations != nil && connectors.SnapshotOf(ctx) != nil
}

func isInUse(o connectors.Object) bool { return time.Since(o.ModTime) < inUseFor }

// look is one pass over a folder.
type look struct {
	entries []connectors.Object // the path of a folder ends with a slash
	logs    []int               // positions in entries
	torn    bool                // a log has vanished during the pass
}

func (w *walk) look(ctx context.Context, dir folder, prefix string, names, logs []string) (l look, err error) {
	l.entries, l.logs = make([]connectors.Object, 0, len(names)), make([]int, 0, len(logs))
	for _, name := range names {
		if strings.HasSuffix(name, "/") {
			l.entries = append(l.entries, connectors.Object{Path: prefix + name})
			continue
		}
		_, isLog := slices.BinarySearch(logs, name)
		v, err := dir.version(name)
		if w.passes(err) {
			l.entries = append(l.entries, unlisted(prefix+name))
			continue
		}
		if err != nil && !absent(err) {
			return l, err
		}
		if err != nil || !v.regular {
			l.torn = l.torn || isLog
			continue
		}
		if isLog {
			l.logs = append(l.logs, len(l.entries))
		}
		l.entries = append(l.entries, w.store.listed(prefix+name, v))
	}
	return l, nil
}

func (w *walk) lookAgain(ctx context.Context, name, prefix string) (look, error) {
	dir, err := openFolder(name)
	if err != nil {
		return look{}, err
	}
	defer dir.close()
	names, err := w.names(ctx, dir)
	if err != nil {
		return look{}, err
	}
	return w.look(ctx, dir, prefix, names, w.store.logsAmong(names))
}

// snapshot returns the entries of dir in a state that it has had, or nil if it has no logs.
func (w *walk) snapshot(ctx context.Context, dir folder, prefix string, names []string) ([]connectors.Object, error) {
	s := w.store
	logs := s.logsAmong(names)
	if len(logs) == 0 {
		return nil, nil
	}
	before, err := w.look(ctx, dir, prefix, names, logs)
	if err != nil {
		return nil, err
	}
	isIdle := !before.torn && !slices.ContainsFunc(before.entries, isInUse)
	if isIdle && len(s.Rotations.Logs(names)) == 0 {
		return before.entries, nil
	}
	for try := range mostLooks {
		release := s.keepLogs(&before)
		after, err := w.lookAgain(ctx, dir.name, prefix)
		// A new name may be that of a missed file. If names keep coming, a program is filling the folder.
		isWhole := len(after.logs) == len(before.logs) || try >= fewLooks
		if err == nil && isWhole && s.onlyGrew(before, after) {
			return connectors.SnapshotOf(ctx).Add(prefix, before.entries, release), nil
		}
		release()
		if err != nil {
			return nil, err
		}
		before = after
	}
	return nil, fmt.Errorf("%s: %w", prefix, connectors.ErrChanged)
}

// snapshotOfFile is like snapshot, for a file that is listed by its own name.
func (s *Store) snapshotOfFile(ctx context.Context, o connectors.Object) connectors.Object {
	if !s.takesSnapshots(ctx) || !isInUse(o) || len(s.logsAmong([]string{path.Base(o.Path)})) == 0 {
		return o
	}
	l := look{entries: []connectors.Object{o}, logs: []int{0}}
	release := s.keepLogs(&l)
	return connectors.SnapshotOf(ctx).Add(o.Path, l.entries, release)[0]
}

// listedBefore returns the version of a file that the snapshot of ctx has, by its own name or in its folder.
func listedBefore(ctx context.Context, file string) (connectors.Object, bool) {
	folder, name := path.Split(file)
	for _, key := range []string{file, folder} {
		for _, o := range connectors.SnapshotOf(ctx).Listing(key) {
			if name != "" && o.Path == file {
				return o, true
			}
		}
	}
	return connectors.Object{}, false
}

// keepLogs keeps the logs of l open, and updates their versions. A copy has a longer name than its source and comes
// first, so that it is never ahead of the source.
func (s *Store) keepLogs(l *look) (release func()) {
	byLength := func(a, b int) int { return len(l.entries[b].Path) - len(l.entries[a].Path) }
	var all []*kept
	for _, i := range slices.SortedFunc(slices.Values(l.logs), byLength) {
		k, err := s.keep(l.entries[i])
		l.torn = l.torn || errors.Is(err, connectors.ErrChanged) // a query that reads the file meets other errors again
		if k != nil {
			l.entries[i] = k.Object
			all = append(all, k)
		}
	}
	return func() {
		for _, k := range all {
			s.kept.release(k)
		}
	}
}

// onlyGrew reports whether the logs of one look have at most grown until the next.
func (s *Store) onlyGrew(before, after look) bool {
	byPath := func(o connectors.Object, path string) int { return strings.Compare(o.Path, path) }
	for _, i := range before.logs {
		was := before.entries[i]
		at, exists := slices.BinarySearchFunc(after.entries, was.Path, byPath)
		if !exists || after.entries[at].Size < was.Size || s.FileID(after.entries[at]) != s.FileID(was) {
			return false
		}
	}
	return !before.torn && !after.torn
}
