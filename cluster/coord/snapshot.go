package coord

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/planner/ast"
)

// snapshot returns the catalog as the statement sees it. Its files are not removed before the statement ends.
func (s *statement) snapshot(ctx context.Context) (*catalog.Snapshot, error) {
	if s.run == nil { // it reads nothing
		return s.conn.source.Load(ctx)
	}
	if s.snap != nil {
		return s.snap, nil
	}
	snap, release, err := s.conn.source.Hold(ctx)
	if err != nil {
		return nil, err
	}
	if s.snap = snap; snap.Files != nil && snap.Files.Older {
		older := catalog.OlderError("the catalog is older than the files of the warehouse, so tables may lack rows")
		s.warned = append(s.warned, older.Msg+": "+older.Hint)
	}
	s.c.mu.Lock()
	defer s.c.mu.Unlock()
	s.run.release = release
	return snap, nil
}

// release drops the snapshot of the statement. The next call of snapshot returns the newest one.
func (s *statement) release() {
	s.snap = nil
	s.c.release(s.run)
}

// release drops the snapshot of r, if it has one.
func (c *Coordinator) release(r *Running) (held bool) {
	c.mu.Lock()
	release := r.release
	r.release = nil
	c.mu.Unlock()
	if release != nil {
		release()
	}
	return release != nil
}

// replaced returns a function that lists the folders in which replaced files are still in place.
func (s *statement) replaced(ctx context.Context) func() ([]string, error) {
	return sync.OnceValues(func() (folders []string, err error) {
		all, err := s.conn.source.Discarded(ctx)
		for _, d := range all {
			for _, f := range d.Folders {
				if len(f.Files) > 0 && (d.Stays || len(d.Trash) == 0) {
					folders = append(folders, catalog.Canonical(f.Path))
				}
			}
		}
		return folders, err
	})
}

// remembers is a Source that caches the tables of another catalog.
type remembers interface {
	// Old returns the age of the cached definition of t if it should have been refreshed and the other catalog does not respond; else 0.
	Old(t *catalog.Table) time.Duration
	// Refresh drops t from the cache.
	Refresh(t *catalog.Table)
}

// warnOld warns if the cached definition of t can be out of date.
func (s *statement) warnOld(t *catalog.Table) {
	if r, ok := s.c.cfg.Source.(remembers); ok && t.Catalog != "" {
		if age := r.Old(t); age > 0 {
			s.warned = append(s.warned, fmt.Sprintf("the metastore does not answer: %s is read as it was %s ago", t.FullName(), age.Round(time.Second)))
		}
	}
}

// refresh runs REFRESH TABLE. Only tables of another catalog are cached.
func (s *statement) refresh(ctx context.Context, name ast.QName) error {
	r, ok := s.c.cfg.Source.(remembers)
	if !ok {
		return nil
	}
	env, err := s.ddlEnv(ctx)
	if err != nil {
		return err
	}
	t, err := env.Table(name)
	if err == nil && t.Catalog != "" {
		r.Refresh(t)
	}
	return err
}
