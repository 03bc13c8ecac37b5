package visibility

import (
	"context"
	"fmt"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/connectors"
	cached "github.com/winnowdb/winnow/connectors/stores/listing"
	"github.com/winnowdb/winnow/proto/diag"
)

// removals finds the partitions that leave during a long listing. A finished removal has no markers, but a listing that
// has seen only a part of it has one folder without files, and another whose files have gone since.
type removals struct {
	set     *connectors.Set   // of the first listing
	samples map[string]string // the path of one listed file, by folder
	empty   map[string]bool   // the folders in which the long listing has found nothing
	passed  map[string]bool   // the folders with files that the listing has passed over
	nested  bool              // partitions are read as mere subfolders, so an empty one does not show
}

// sample notes a part of the visible files of a folder.
func (w *watch) sample(folder string, files []connectors.Object) {
	w.mu.Lock()
	defer w.mu.Unlock()
	r := &w.removals
	if len(files) == 0 {
		if w.long.Load() && r.samples[folder] == "" && !r.passed[folder] {
			r.empty[folder] = true
		}
		return
	}
	delete(r.empty, folder)
	r.keep(folder, files[0].Path)
	if parent := connectors.Parent(files[0].Path); len(parent) > len(folder) && strings.Contains(parent[len(folder):], "=") {
		r.nested = true
		for _, o := range files {
			r.keep(connectors.Parent(o.Path), o.Path)
		}
	}
}

func (r *removals) keep(folder, file string) {
	if r.samples[folder] == "" {
		r.samples[folder] = file
	}
}

// checkRemovals returns connectors.ErrChanged if a long listing may have seen a part of a removal.
func (w *watch) checkRemovals(ctx context.Context) error {
	r := &w.removals
	if mayLackFolder := r.nested || len(r.empty) > 0; !mayLackFolder || !w.long.Load() {
		return nil
	}
	store, _ := w.set.Store(w.root) // it has been listed
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(4 * marksAtOnce)
	for folder := range r.empty {
		g.Go(func() error { return cached.CheckEmpty(r.set, folder) })
	}
	for _, file := range r.samples {
		if ctx.Err() != nil {
			g.Go(ctx.Err)
			break
		}
		g.Go(func() error {
			found, err := connectors.Find(ctx, store, file)
			if found == nil && err == nil {
				return fmt.Errorf("%s: %w", file, connectors.ErrChanged)
			}
			if diag.KindOf(err) == diag.Denied { // the query may have no need to read it
				return nil
			}
			return err
		})
	}
	if err := g.Wait(); err != nil {
		return err
	}
	clear(r.empty)
	r.nested = false
	return nil
}
