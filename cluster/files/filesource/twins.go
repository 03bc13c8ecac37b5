package filesource

import (
	"context"
	"slices"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/rotation"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// StandsForPath reports whether t is a path in FROM, or the temporary table that a client has made for one. grep and
// tail send definitions that they have inferred themselves, or read plain lines.
func StandsForPath(t *catalog.Table) bool {
	isLines := t.Format.SerDe == "lines" || t.Format.SerDe == serde.EnvelopeName
	isInferred := t.LikeFile || property.Exact.Get(t.Props) || isLines
	return t.ByPath || (t.Temporary && isInferred)
}

// WithoutTwins removes the twins (see package rotation) from files, which are sorted by path. A table that was not
// inferred keeps them, as in Hive, and gets a warning.
func (s *Source) WithoutTwins(
	ctx context.Context, store connectors.Store, files []connectors.Object,
) ([]connectors.Object, error) {
	if s.Table == nil || s.Links {
		return files, nil
	}
	read := files
	isUnread := func(o connectors.Object) bool {
		return !s.paths().All(o.Path) || o.Archive != connectors.Readable && (&archived{table: s.Table}).leavesOut(o)
	}
	if slices.ContainsFunc(files, isUnread) {
		read = slices.DeleteFunc(slices.Clone(files), isUnread)
	}
	twins, err := rotation.Twins(ctx, store, read)
	if len(twins) == 0 {
		return files, err
	}
	if StandsForPath(s.Table) || property.Exact.Get(s.Table.Props) {
		s.noteSkipped(files, twins)
		return slices.DeleteFunc(files, func(o connectors.Object) bool { return twins[o.Path].Of != "" }), nil
	}
	for _, o := range files {
		if twin, ok := twins[o.Path]; ok && !twin.Blank {
			s.warn(warning.ReadTwice.Newf("the rows of %s are also in %s, so they are read twice: "+
				"exclude one of the files with the table property '%s'", o.Path, twin.Of, property.Exclude.Key).InFile(o.Path))
		}
	}
	return files, nil
}

// noteSkipped names the twins that could be files in their own right: those of another name, and those whose bytes
// could not be compared.
func (s *Source) noteSkipped(files []connectors.Object, twins map[string]rotation.Twin) {
	for _, o := range files {
		twin, ok := twins[o.Path]
		if !ok || o.Size == 0 {
			continue
		}
		if twin.Blank || textfile.UncompressedName(o.Path) != textfile.UncompressedName(twin.Of) {
			s.warn(warning.Inferred.Newf("%s is skipped as a copy of %s", o.Path, twin.Of).InFile(o.Path))
		}
	}
}

// seeksTwins is false for TAIL, which compares only the files that it gets to.
func (w *walk) seeksTwins() bool { return w.Table != nil && !w.Following }

// decided adds files to those that wait, and returns the ones for which no path after next matters.
func (w *walk) decided(files []connectors.Object, next string) []connectors.Object {
	if !w.seeksTwins() || len(files)+len(w.waiting) == 0 {
		return files
	}
	if len(w.waiting) > 0 {
		files = append(w.waiting, files...)
	}
	n := rotation.Decided(files, next)
	w.waiting = files[n:]
	return files[:n:n]
}

// forListing returns the context in which the store lists. TAIL wants every change, and an overwrite has its own view.
func (w *walk) forListing(ctx context.Context) context.Context {
	if w.Following || w.visible == nil || w.set.View != nil {
		return ctx
	}
	return rotation.ForListing(ctx)
}

// markUnfinished sets Object.Unfinished in the sorted files of a survey.
func markUnfinished(ctx context.Context, set *connectors.Set, location string, files, empty []connectors.Object) error {
	store, err := set.Store(location)
	if err != nil {
		return err
	}
	all := files
	if len(empty) > 0 {
		all = sortedOnce(slices.Concat(files, empty), func(o connectors.Object) string { return o.Path })
	}
	twins, err := rotation.SomeTwins(ctx, store, all)
	for i, o := range files {
		twin, ok := twins[o.Path]
		files[i].Unfinished = ok && !twin.Whole
	}
	return err
}
