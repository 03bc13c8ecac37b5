package azure

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"strconv"
	"strings"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/objectstore"
	"github.com/winnowdb/winnow/connectors/stores/reststore"
)

const appendBlob = "AppendBlob"

// createdMark separates the ETag of an append blob from its time of creation in connectors.Object.ETag. Each append
// changes the ETag but no listed byte, so a read is pinned to the creation; see also growth.go. Caches still see a
// new version.
const createdMark = " created "

// properties has the metadata of a blob as text, from a listing or from headers.
type properties struct {
	name, size, etag, created, modified, blobType, tier string
	// isFolder is set for the folders of a hierarchical account, and for the markers that Hadoop writes in a flat one.
	isFolder bool
}

// object converts p. archive is the session's value of settings.Archived, if any.
func (p properties) object(archive string) (connectors.Object, error) {
	size, sizeErr := strconv.ParseInt(p.size, 10, 64)
	modified, timeErr := http.ParseTime(p.modified)
	o := connectors.Object{Path: p.name, Size: size, ETag: strings.Clone(connectors.BareETag(p.etag)), ModTime: modified}
	if p.blobType == appendBlob {
		o.ETag += createdMark + p.created
		o.Appendable = true
	}
	if p.tier == "Archive" { // a rehydrated blob has another tier
		o.Archive = objectstore.ArchiveState(archive, false)
	}
	return o, cmp.Or(sizeErr, timeErr)
}

func propertiesIn(h http.Header) properties {
	return properties{
		size: h.Get("Content-Length"), etag: h.Get("Etag"), blobType: h.Get("X-Ms-Blob-Type"),
		created: h.Get("X-Ms-Creation-Time"), modified: h.Get("Last-Modified"),
		isFolder: h.Get("X-Ms-Resource-Type") == "directory" || strings.EqualFold(h.Get("X-Ms-Meta-Hdi_isfolder"), "true"),
	}
}

// Head implements objectstore.Protocol.
func (c *container) Head(ctx context.Context, blob string) (o connectors.Object, _ error) {
	if strings.Contains(blob+"/", "./") { // Azure drops such dots from a URL, but not from the prefix of a listing
		return o, errors.ErrUnsupported
	}
	request := reststore.Request{Method: http.MethodHead, Path: c.pathOf(blob)}
	err := c.Do(ctx, request, func(h http.Header, _ []byte) (err error) {
		if p := propertiesIn(h); !p.isFolder {
			p.name = blob
			o, err = p.object("")
		}
		return err
	})
	if reststore.IsMissing(err) {
		return connectors.Object{}, nil
	}
	return o, err
}

// Get implements objectstore.Protocol.
func (c *container) Get(
	ctx context.Context, blob string, o connectors.Object, first, last int64,
) (*http.Response, error) {
	if err := c.service.account.CheckCoordinator(ctx, o.Path); err != nil {
		return nil, err
	}
	if strings.Contains(o.ETag, createdMark) {
		return c.getGrowing(ctx, blob, o, first, last)
	}
	return c.getRange(ctx, blob, o.ETag, first, last)
}

// getRange requests bytes of the version with the given ETag, or of any version if that is empty.
func (c *container) getRange(ctx context.Context, blob, etag string, first, last int64) (*http.Response, error) {
	header := http.Header{"X-Ms-Range": {objectstore.RangeHeader(first, last)}}
	if etag != "" {
		header.Set("If-Match", `"`+etag+`"`)
	}
	return c.Try(ctx, reststore.Request{Method: http.MethodGet, Path: c.pathOf(blob), Header: header})
}

// HasVersion implements objectstore.Protocol.
func (c *container) HasVersion(o connectors.Object, response http.Header, size int64) bool {
	now := propertiesIn(response)
	etag, created, canGrow := strings.Cut(o.ETag, createdMark)
	if canGrow && size > o.Size {
		isUndated := created == "" || now.created == "" // Azure does not promise that header in the response to a range
		return now.blobType == appendBlob && (isUndated || now.created == created)
	}
	o.ETag = etag
	return objectstore.SameVersion(o, now.etag, response, size)
}
