package objectstore

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/winnowdb/winnow/connectors/stores/sharing"
	"github.com/winnowdb/winnow/proto/settings"
)

// entryBytes is about what an entry of a page takes in memory, besides its strings.
const entryBytes = 128

// pageKey has all that a page depends on. A Bucket has one set of credentials, and settings decide how they are used.
type pageKey struct {
	bucket   *Bucket
	request  PageRequest
	settings string
}

// listPage requests a page, or takes it from a query that runs at the same time. The caller must not change the page.
func (p *pager) listPage(ctx context.Context, r PageRequest) (Page, error) {
	key := pageKey{p.b, r, storeSettings(ctx)}
	response, err := sharing.Do(ctx, key, &p.previous, func() (*sharing.Response, error) {
		page, err := p.b.protocol.ListPage(ctx, r)
		bytes := entryBytes * (1 + len(page.Objects) + len(page.Folders))
		for _, o := range page.Objects {
			bytes += len(o.Path) + len(o.ETag)
		}
		return &sharing.Response{Value: page, Bytes: int64(bytes)}, err
	})
	if err != nil {
		return Page{}, err
	}
	return response.Value.(Page), nil
}

// storeSettings returns the session's settings for stores, such as those for signing and for archived objects.
func storeSettings(ctx context.Context) string {
	var pairs []string
	for key, value := range settings.FromContext(ctx) {
		if strings.HasPrefix(strings.ToLower(key), "fs.") {
			pairs = append(pairs, key+"="+strconv.Quote(value))
		}
	}
	slices.Sort(pairs)
	return strings.Join(pairs, " ")
}
