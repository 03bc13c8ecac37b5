package s3

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/client/awsclient"
	"github.com/winnowdb/winnow/connectors/stores/objectstore"
	"github.com/winnowdb/winnow/proto/settings"
)

// metadata sends a HEAD request for the object with the given key. It returns nil if the object does not exist.
func (b *bucket) metadata(ctx context.Context, key string) (out *s3.HeadObjectOutput, err error) {
	err = b.do(ctx, "s3.list", 3*b.s.Stall, func(ctx context.Context, region func(*s3.Options)) (err error) {
		out, err = b.conn.client.HeadObject(ctx, &s3.HeadObjectInput{Bucket: &b.name, Key: &key}, region)
		return err
	})
	if awsclient.Status(err) == http.StatusNotFound {
		return nil, nil
	}
	return out, err
}

// Head implements objectstore.Protocol.
func (b *bucket) Head(ctx context.Context, key string) (connectors.Object, error) {
	out, err := b.metadata(ctx, key)
	if err != nil || out == nil {
		return connectors.Object{}, err
	}
	return connectors.Object{
		Path: key, Size: aws.ToInt64(out.ContentLength), ETag: version(out.ETag), ModTime: aws.ToTime(out.LastModified).UTC(),
	}, nil
}

// ListPage implements objectstore.Protocol.
func (b *bucket) ListPage(ctx context.Context, r objectstore.PageRequest) (objectstore.Page, error) {
	in := &s3.ListObjectsV2Input{
		Bucket: &b.name, Prefix: &r.Prefix,
		Delimiter: optional(r.Delimiter), StartAfter: optional(r.After), ContinuationToken: optional(r.Token),
		EncodingType: types.EncodingTypeUrl, // XML cannot hold every character of a key
	}
	archive, _ := settings.OfBucket(settings.Archived, b.name).Lookup(b.s.Settings(ctx))
	// Not all servers support this attribute, so it is requested only where it can matter.
	restores := archive == settings.ReadRestored || archive == "" && b.archives.Load()
	if restores {
		in.OptionalObjectAttributes = []types.OptionalObjectAttributes{types.OptionalObjectAttributesRestoreStatus}
	}
	reserveStack(-1)
	var out *s3.ListObjectsV2Output
	var c contents
	err := b.do(ctx, "s3.list", 3*b.s.Stall, func(ctx context.Context, region func(*s3.Options)) (err error) {
		c = contents{}
		out, err = b.conn.client.ListObjectsV2(ctx, in, region, func(o *s3.Options) { o.Interceptors.AddAfterTransmit(&c) })
		// The SDK accepts any document, even <Error>, as an empty listing.
		if err == nil && out.Name == nil && out.IsTruncated == nil {
			err = objectstore.ErrBadResponse
		}
		return err
	})
	if err != nil {
		return objectstore.Page{}, err
	}
	objects := append(c.objects, objectsOf(out.Contents)...) // one of the two is empty
	if !restores && archive == "" && slices.ContainsFunc(objects, inArchive) {
		b.archives.Store(true)
		return b.ListPage(ctx, r)
	}
	return pageOf(out, objects, archive)
}

// reserveStack grows the stack to what the SDK needs, while few frames have to be moved. Most pages of a long listing
// are requested by new goroutines. It does not touch its frame for a negative i.
//
//go:noinline
func reserveStack(i int) byte {
	if i < 0 {
		return 0
	}
	var frame [40 << 10]byte
	return frame[i]
}

func optional(text string) *string {
	if text == "" {
		return nil
	}
	return &text
}

// objectsOf converts the objects of a response. Their keys may still be escaped.
func objectsOf(contents []types.Object) (objects []connectors.Object) {
	for _, c := range contents {
		isRestored := c.RestoreStatus != nil && c.RestoreStatus.RestoreExpiryDate != nil
		objects = append(objects, connectors.Object{
			Path: aws.ToString(c.Key), Size: aws.ToInt64(c.Size), ETag: version(c.ETag),
			ModTime: aws.ToTime(c.LastModified).UTC(), Archive: archiveOf(c.StorageClass, isRestored),
		})
	}
	return objects
}

// pageOf converts a response with its objects. archive is the session's value of settings.Archived, if any.
func pageOf(out *s3.ListObjectsV2Output, objects []connectors.Object, archive string) (_ objectstore.Page, err error) {
	unescape := func(key string) (string, error) { return key, nil }
	if out.EncodingType == types.EncodingTypeUrl {
		unescape = unescapeKey
	}
	page := objectstore.Page{
		Objects: objects, More: aws.ToBool(out.IsTruncated), Token: aws.ToString(out.NextContinuationToken),
	}
	for _, folder := range out.CommonPrefixes {
		key, err := unescape(aws.ToString(folder.Prefix))
		if err != nil {
			return page, err
		}
		page.Folders = append(page.Folders, key)
	}
	for i := range objects {
		o := &objects[i]
		if o.Path, err = unescape(o.Path); err != nil {
			return page, err
		}
		if inArchive(*o) {
			o.Archive = objectstore.ArchiveState(archive, o.Archive == connectors.Restored)
		}
	}
	return page, nil
}

// unescapeKey is url.QueryUnescape, but faster for the usual key that has nothing escaped.
func unescapeKey(key string) (string, error) {
	if !strings.Contains(key, "%") && !strings.Contains(key, "+") {
		return key, nil
	}
	return url.QueryUnescape(key)
}

// archiveOf returns the state of an object in a session without a rule for archived objects.
func archiveOf(class types.ObjectStorageClass, isRestored bool) connectors.Archive {
	if class != types.ObjectStorageClassGlacier && class != types.ObjectStorageClassDeepArchive {
		return connectors.Readable
	}
	return objectstore.ArchiveState("", isRestored)
}

func inArchive(o connectors.Object) bool { return o.Archive != connectors.Readable }

// version returns the ETag unchanged, except that it converts an empty quoted ETag (`""`) to the empty string.
func version(etag *string) string {
	if v := aws.ToString(etag); v != `""` {
		return v
	}
	return ""
}
