package filesource

import (
	"context"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/tableformat"
	"github.com/winnowdb/winnow/cluster/files/rotation"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file decides about the files and folders that this process may not open. They are entries of the listing, and
// so pass the same tests as other files. The files that remain and the warnings are both in the keys of cached results.

// MaySkipClosed reports whether a statement that allows it may skip the closed places in t, which may be nil.
func MaySkipClosed(t *catalog.Table) bool {
	return t != nil && StandsForPath(t) && !property.Strict.Get(t.Properties())
}

// MayName reports whether a selector names the closed place o, or something that may be in it.
func MayName(s *connectors.Selector, o connectors.Object) bool {
	mayBeFile, mayBeFolder := !strings.HasSuffix(o.Path, "/"), o.Access == connectors.Unlisted
	return (mayBeFile && s.Match(o.Path)) || (mayBeFolder && s.MayHold(connectors.WithSlash(o.Path)))
}

// namesUnlisted is walk.named for an entry that may be a folder.
func (w *walk) namesUnlisted(o connectors.Object) bool {
	excluded := w.selector != nil && !MayName(w.selector.Exclusions(), o)
	isTooDeep := !w.descends() && w.statesDepth() && strings.LastIndexByte(o.Path, '/') > len(w.top)
	return !excluded && !isTooDeep && MayName(w.names.selector, o)
}

// mayHideFiles reports whether a closed place may hold markers, without which the files beside it give wrong rows.
func (w *walk) mayHideFiles(o connectors.Object) bool {
	relative := strings.TrimPrefix(o.Path, w.top)
	hasMarkers := strings.Contains(relative, "/"+connectors.WritingFolder) || visibility.IsTombstoneEntry(o.Path)
	return hasMarkers || (visibility.Hidden(relative) && tableformat.HoldsMarkers(relative))
}

// withoutClosed removes the closed places from files, with a warning or an error for each that may have wanted rows.
func (w *walk) withoutClosed(ctx context.Context, files []connectors.Object) ([]connectors.Object, error) {
	if w.withClosed || !slices.ContainsFunc(files, connectors.Object.IsClosed) {
		return files, nil
	}
	skips := w.samples || (w.visible != nil && w.visible.SkipsClosed && MaySkipClosed(w.Table))
	kept := files[:0]
	for _, o := range files {
		// The scan reports a file itself. It may not need it, or run on a worker that may read it.
		if leftToScan := o.Access == connectors.Unreadable && !skips; leftToScan || !o.IsClosed() {
			kept = append(kept, o)
			continue
		}
		switch missed, err := w.isMissed(ctx, o); {
		case err != nil:
			return nil, err
		case missed && !skips:
			return nil, warning.ClosedError(o.Path)
		case missed:
			w.warn(warning.Closed(o.Path))
		}
	}
	return kept, nil
}

// isMissed reports whether the query may want rows of a closed place in its table.
func (w *walk) isMissed(ctx context.Context, o connectors.Object) (bool, error) {
	if o.Access == connectors.Unlisted {
		return w.paths().Some(o.Path), nil
	}
	isNamed := w.Table != nil && w.Table.Location == o.Path // grep reports such a file even if it is empty
	if isHarmless := o.Size == 0 && !w.Following && !isNamed; isHarmless || !w.paths().All(o.Path) {
		return false, nil
	}
	if search := rotation.Shared(ctx); search != nil && search.Selects != nil {
		return search.Selects(o.Path)
	}
	return true, nil
}
