package trash

import (
	"context"
	"os"
	"path"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/protection"
	"github.com/winnowdb/winnow/connectors/sys"
)

// duplicator is an object store that copies an object unless the target exists; see s3.Store.CopyIfAbsent.
type duplicator interface {
	CopyIfAbsent(ctx context.Context, from connectors.Object, to string) (copied bool, err error)
}

// Duplicate copies a file whose original is going to be deleted, if possible without reading it. The copy is protected
// like the original.
func (t *Trash) Duplicate(ctx context.Context, from connectors.Object, to string) error {
	store, err := t.Set.Store(to)
	if err != nil {
		return err
	}
	source, target := catalog.Canonical(from.Path), catalog.Canonical(to)
	if bucketOf(source) != bucketOf(target) {
		return t.Set.Copy(ctx, from, to)
	}
	if server, ok := store.(duplicator); ok {
		version := from
		version.Path = source
		if copied, err := server.CopyIfAbsent(ctx, version, target); copied || err != nil {
			return err // otherwise reading it gives the reason
		}
	}
	if connectors.Scheme(source) == "" {
		if err := sys.MakeFolder(path.Dir(target)); err != nil {
			return err
		}
		if err := os.Link(source, target); err == nil { // not all file systems have links
			return nil
		}
	}
	return protection.Copy(ctx, store, from, to)
}

// bucketOf returns a URL without its path, and "" for a local path.
func bucketOf(url string) string {
	scheme, rest, isURL := strings.Cut(url, "://")
	if !isURL {
		return ""
	}
	bucket, _, _ := strings.Cut(rest, "/")
	return scheme + "://" + bucket
}
