package estimator

import (
	"context"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/slots"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/optimize"
	"github.com/winnowdb/winnow/proto/warning"
)

// Peek implements optimize.Files.Peek, and may be called from several goroutines. The scan itself reports the errors and
// warnings of the listing.
func (l *Lister) Peek(ctx context.Context, scan *logical.Scan) (found optimize.Peek) {
	const mostFiles = 256
	slots.GrowStack()
	locations := probed(scan, mostFiles+1)
	source := filesource.New(l.stores, l.config().Unconfirmed().Visible, filesource.RequestOf(scan), warning.Discard)
	if len(locations) > mostFiles || (len(locations) > 1 && source.Expect(ctx, locations) != nil) {
		return found
	}
	var size filesource.Size
	count := func(files []connectors.Object) error {
		size.AddFiles(files)
		found.Bytes = size.Bytes
		if found.Files += len(files); found.Files > mostFiles {
			return filesource.ErrStop
		}
		return nil
	}
	for _, location := range locations {
		if source.List(ctx, location, count) != nil {
			return found
		}
	}
	found.Complete = true
	if key, ok := keyOfFolders(source, locations); ok {
		l.folders.Store(key, size)
	}
	return found
}

// foldersKey identifies all files of a table in some folders.
type foldersKey struct {
	table     *catalog.Table
	recursive bool
	locations string
}

// keyOfFolders returns false if conditions or metadata choose among the files of source.
func keyOfFolders(source *filesource.Source, locations []string) (key foldersKey, ok bool) {
	isChosen := source.Selective() || source.Filter.Files != nil || source.Table.Version != nil
	return foldersKey{source.Table, source.Recursive, strings.Join(locations, "\x00")}, !isChosen
}

// sizeOfFolders is source.Size, but does not list again what Peek or another scan of the table has measured.
func (l *Lister) sizeOfFolders(ctx context.Context, source *filesource.Source, locations []string) (filesource.Size, error) {
	key, ok := keyOfFolders(source, locations)
	if known, found := l.folders.Load(key); ok && found {
		return known.(filesource.Size), nil
	}
	size, err := source.Size(ctx, locations)
	if ok && err == nil {
		l.folders.Store(key, size)
	}
	return size, err
}
