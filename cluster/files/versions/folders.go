package versions

import (
	"context"
	"math"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/iceberg"
	"github.com/winnowdb/winnow/catalog/tableformat"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/meter"
)

const (
	// foldersAge is how long the folders of a table are cached if no catalog tells when its metadata changes.
	foldersAge = 30 * time.Second
	// concurrentReads is the number of tables whose metadata is read at a time.
	concurrentReads = 8
)

// Folders finds the Iceberg tables that keep files at a location. A catalog cannot, because only the metadata of such
// a table declares its folders. It is shared by all statements.
type Folders struct {
	Source catalog.Source
	Set    *connectors.Set
	Now    func() time.Time

	known sync.Map // of declared, by key
}

// declared is what the metadata of a table says.
type declared struct {
	folders  []string
	metadata string    // the file that an attached catalog has named
	until    time.Time // zero: as long as it names that file
}

// Owners answers q for the tables that are wanted.
func (f *Folders) Owners(ctx context.Context, q catalog.Question, wanted func(*catalog.Table) bool) ([]catalog.Owner, error) {
	tables, err := f.tables(ctx, q, wanted)
	if err != nil {
		return nil, err
	}
	// The settings of a session could make a read fail, and so hide the folders from everybody's checks.
	plain := budget.NewContext(context.Background(), budget.FromContext(ctx))
	plain, cancel := context.WithCancel(meter.NewContext(plain, meter.FromContext(ctx)))
	defer cancel()
	defer context.AfterFunc(ctx, cancel)()
	found := make([][]catalog.Owner, len(tables))
	var g errgroup.Group
	g.SetLimit(concurrentReads)
	for i, t := range tables {
		g.Go(func() error {
			folders, err := f.of(plain, t)
			for _, folder := range slices.Concat(folders, definedFolders(t)) {
				found[i] = append(found[i], catalog.Owner{Kind: catalog.OfLinked, Location: folder, Table: t, Since: math.MaxUint64})
			}
			return err
		})
	}
	if err := g.Wait(); ctx.Err() != nil {
		return nil, context.Cause(ctx)
	} else if err != nil && !q.Partial { // its text names a table that the user may not see
		return nil, diag.Errorf(diag.KindOf(err),
			"cannot check access to the path, because the metadata of an Iceberg table cannot be read at the moment")
	}
	return q.Filter(&catalog.Resolver{}, slices.Concat(found...)), nil
}

func (f *Folders) tables(ctx context.Context, q catalog.Question, wanted func(*catalog.Table) bool) ([]*catalog.Table, error) {
	snap, err := f.Source.Load(catalog.WithHorizon(ctx, time.Time{}))
	if err != nil {
		return nil, err
	}
	all, err := snap.Tables(q.Searches)
	return slices.DeleteFunc(all, func(t *catalog.Table) bool { return !tableformat.Of(t).Readable() || !wanted(t) }), err
}

// Root returns the folder of t, whose location may be one of its metadata files.
func Root(t *catalog.Table) string { return iceberg.Root(t.Location) }

// definedFolders returns the folders that are known without the metadata of t.
func definedFolders(t *catalog.Table) []string {
	folders := append(iceberg.FoldersIn(t.Props), Root(t), connectors.Parent(metadataOf(t)))
	return slices.DeleteFunc(folders, func(folder string) bool { return folder == "" })
}

func metadataOf(t *catalog.Table) string {
	if t.Catalog == "" {
		return ""
	}
	return t.Props[tableformat.MetadataProperty]
}

// of returns the folders that the metadata of t declares. Those of earlier reads stay, since their files do.
func (f *Folders) of(ctx context.Context, t *catalog.Table) (_ []string, err error) {
	k, now := key{t.FullName(), t.Location}, declared{metadata: metadataOf(t)}
	cached, isKnown := f.known.Load(k)
	old, _ := cached.(declared)
	if isKnown && old.metadata == now.metadata && (old.until.IsZero() || f.Now().Before(old.until)) {
		return old.folders, nil
	}
	storage := iceberg.Storage{Set: f.Set, Table: t.FullName()}
	if now.metadata != "" {
		now.folders, err = storage.ReadFolders(ctx, now.metadata)
	} else if t.Location != "" {
		now.folders, err = storage.FindFolders(ctx, t.Location)
	}
	if err != nil && !isLasting(err) {
		return old.folders, err
	}
	if err != nil || now.metadata == "" {
		now.until = f.Now().Add(foldersAge)
	}
	now.folders = slices.Compact(slices.Sorted(slices.Values(append(now.folders, old.folders...))))
	f.known.Store(k, now)
	return now.folders, nil
}

// isLasting reports whether err shows a table that the server cannot read for anybody. A company's catalog has many,
// and they must not close all paths.
func isLasting(err error) bool {
	return slices.Contains([]diag.Kind{diag.NotFound, diag.Denied, diag.BadFile, diag.BadValue, diag.Config}, diag.KindOf(err))
}
