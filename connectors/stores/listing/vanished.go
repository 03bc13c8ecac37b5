package listing

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/sharing"
)

// subfolders are the sorted folders that a listing of their parent has shown.
type subfolders struct {
	then []string
	now  func() ([]string, error) // lists the parent again, once
}

func foldersAmong(entries []connectors.Object) (paths []string) {
	for _, o := range entries {
		if strings.HasSuffix(o.Path, "/") {
			paths = append(paths, o.Path)
		}
	}
	return paths
}

// noteLevel records the entries of dir for CheckEmpty.
func (s *Store) noteLevel(dir string, entries []connectors.Object) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.levels[dir] = subfolders{foldersAmong(entries), sync.OnceValues(func() ([]string, error) {
		again, err := sorted(s.Pager.ListDir(sharing.Alone(s.ctx), dir))
		return foldersAmong(again), err
	})}
}

// CheckEmpty is called for a folder in which no files were found. It returns connectors.ErrChanged if the folder has
// vanished since the statement saw it, because its rows may now be in a folder that the statement has not seen.
func CheckEmpty(set *connectors.Set, folder string) error {
	s, ok := set.Stores[connectors.Scheme(folder)].(*Store)
	if !ok {
		return nil
	}
	folder = connectors.WithSlash(folder)
	s.mu.Lock()
	level := s.levels[above(folder)]
	s.mu.Unlock()
	if _, seen := slices.BinarySearch(level.then, folder); !seen {
		return nil
	}
	if t, _ := s.known(folder); t != nil {
		if ignored, err := t.wait(s.ctx, folder); err != errFull && (err != nil || len(ignored) > 0) {
			return err
		}
	}
	now, err := level.now()
	if _, exists := slices.BinarySearch(now, folder); exists || err != nil {
		return err
	}
	return fmt.Errorf("%s: %w", folder, connectors.ErrChanged)
}
