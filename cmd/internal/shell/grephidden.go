package shell

import (
	"context"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/cluster/inference/sample"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/warning"
)

// mostHidden limits the hidden files and folders that grep -r searches, because each needs a table of its own.
const mostHidden = 100

// hiddenKinds returns tables for the hidden files and folders below paths, or else warns of them.
func (src *logTables) hiddenKinds(ctx context.Context, paths []string) ([]sample.Named, error) {
	var found []string
	for _, p := range paths {
		below, err := src.hiddenBelow(ctx, p)
		if err != nil {
			return nil, err
		}
		found = append(found, below...)
	}
	slices.Sort(found)
	found = slices.DeleteFunc(slices.Compact(found), func(p string) bool {
		return slices.ContainsFunc(src.arguments, func(a argument) bool { return a.absolute == p })
	})
	if len(found) > mostHidden || len(found) > 0 && src.needsFormat {
		src.warn(warning.NotSearched.Newf("hidden files and folders are skipped (%d, such as %s): name or exclude them",
			len(found), src.asWritten(found[0])))
		return nil, nil
	}
	kinds := sample.Unsorted(found)
	for i := range kinds {
		kinds[i].NoData = true
		kinds[i].Exclude = strings.Join(src.exclude, ",")
	}
	return kinds, nil
}

// hiddenBelow returns the path of each wanted hidden file in a folder, up to its last hidden name.
func (src *logTables) hiddenBelow(ctx context.Context, folder string) (found []string, err error) {
	_, wildcards := connectors.Glob(folder)
	if wildcards != nil || folder == connectors.Stdin || src.isLocal(folder) && !src.isFolder(folder) {
		return nil, nil
	}
	if folder, err = connectors.Absolute(folder); err != nil {
		return nil, err
	}
	folder = strings.TrimRight(folder, "/") + "/"
	store, err := src.shell.opts.Stores.Store(folder)
	if err != nil {
		return nil, err
	}
	for o, err := range connectors.WithClosed(store).List(src.unwantedBelow(folder).Context(ctx), folder) {
		if err != nil {
			return nil, err
		}
		isHidden, isEmpty := hiddenPart(folder, o.Path) != "", o.Size == 0 && o.Access != connectors.Unlisted
		switch {
		case connectors.InIndex(o.Path):
		case o.IsClosed() && (isHidden || isEmpty): // no table reports it
			src.warn(warning.Closed(o.Path))
		case isHidden && !isEmpty:
			found = append(found, o.Path)
		}
	}
	found, err = src.hidden.Select(folder, found)
	for i, file := range found {
		found[i] = hiddenPart(folder, file)
	}
	return found, err
}

// hiddenPart returns the path of a file up to its last hidden name below folder, or "" if it has none.
func hiddenPart(folder, file string) string {
	names := strings.Split(strings.TrimPrefix(file, folder), "/")
	for i, name := range slices.Backward(names) {
		if connectors.Hidden(name) {
			return folder + strings.Join(names[:i+1], "/")
		}
	}
	return ""
}
