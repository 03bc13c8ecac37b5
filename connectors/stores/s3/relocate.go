package s3

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/feature/s3/transfermanager"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/aws/smithy-go/encoding/httpbinding"
	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/client/awsclient"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
)

const (
	// copyPartSize is how much one request copies. S3 allows 5 GB, but some servers are silent until they are done.
	copyPartSize = 128 << 20
	maxParts     = 10_000
	maxKeyBytes  = 1024
	probeSuffix  = ".probe"
)

// errNoCopy means that the server does not copy objects.
var errNoCopy = errors.New("the server has not copied the object")

// Relocate moves an object within its bucket: the server copies it, and then it is deleted. The copy is encrypted like
// the original, unless the session has encryption settings. pinned reports that the object cannot go anywhere, because
// it is archived or may not be read or deleted. It is not an error if the object is gone.
func (s *Store) Relocate(ctx context.Context, from connectors.Object, to string) (pinned bool, err error) {
	b, source, err := s.object(from.Path)
	if err != nil {
		return false, err
	}
	_, key, err := s.object(to)
	if err != nil {
		return false, err
	}
	head, err := b.unchanged(ctx, source, from)
	if diag.KindOf(err) == diag.Denied || len(key+probeSuffix) > maxKeyBytes {
		return true, nil
	}
	if head == nil {
		return false, err
	}
	if ctx, err = b.encryptLike(ctx, head); err != nil {
		return false, err
	}
	c := &copier{from: from, head: head, source: httpbinding.EscapePath(b.name+"/"+source, false), uploader: uploader{
		b: b, path: to, key: key, id: fmt.Sprintf("%016x", s.machine.Rand()), settings: settings.FromContext(ctx),
	}}
	if pinned, err := c.copy(ctx); pinned || err != nil {
		return pinned, err
	}
	if tookLong := from.Size > s.copyPart; tookLong {
		if head, err := b.unchanged(ctx, source, from); head == nil {
			return false, err
		}
	}
	err = b.explain(b.remove(ctx, []string{source}), from.Path)
	if diag.KindOf(err) == diag.Denied {
		return true, nil
	}
	return false, err
}

// unchanged returns the metadata of a listed object, nil if it is gone, and an error if it has another version by now.
func (b *bucket) unchanged(ctx context.Context, key string, o connectors.Object) (*s3.HeadObjectOutput, error) {
	head, err := b.metadata(ctx, key)
	if head == nil || err != nil {
		return nil, b.explain(err, o.Path)
	}
	if now := version(head.ETag); now != "" && o.ETag != "" && !connectors.SameETag(now, o.ETag) {
		return nil, fmt.Errorf("%s: %w", o.Path, connectors.ErrChanged)
	}
	return head, nil
}

// copier creates an object from another one.
type copier struct {
	uploader
	from       connectors.Object
	head       *s3.HeadObjectOutput
	source     string                            // bucket and key, escaped
	encryption transfermanager.UploadObjectInput // only those fields
}

func (c *copier) copy(ctx context.Context) (archived bool, err error) {
	if err := c.b.encrypt(ctx, &c.encryption); err != nil {
		return false, err
	}
	if c.from.Size > c.b.s.copyPart {
		err = c.inParts(ctx)
	} else {
		err = c.whole(ctx)
	}
	code := awsclient.Code(err)
	if code == "InvalidObjectState" || code == "ObjectNotInActiveTierError" {
		return true, nil
	}
	// The copy of an object with tags needs permissions that an upload does not.
	refused := status(err) == http.StatusForbidden || status(err) == http.StatusMethodNotAllowed
	if refused || errors.Is(err, errNoCopy) {
		return false, c.byUpload(ctx)
	}
	return false, c.b.explain(err, c.path)
}

// request sends a request that makes the server copy. call returns the ETag of the copy.
func (c *copier) request(
	ctx context.Context, call func(context.Context, ...func(*s3.Options)) (*string, error),
) (etag *string, err error) {
	err = c.b.do(ctx, "s3.put", 0, func(ctx context.Context, region func(*s3.Options)) (err error) {
		ctx, wait := newIdleTimeout(ctx, 3*c.b.s.cfg.Stall)
		defer wait.end()
		etag, err = call(ctx, region, func(o *s3.Options) { o.Interceptors.AddAfterTransmit(wait) })
		re := awsclient.Response(err)
		takenForUpload := re != nil && re.ContentLength == 0 && re.Header.Get("ETag") != ""
		if takenForUpload || status(err) == http.StatusNotImplemented {
			return nil
		}
		return err
	})
	if err == nil && etag == nil {
		err = errNoCopy
	}
	return etag, err
}

func (c *copier) whole(ctx context.Context) error {
	in := &s3.CopyObjectInput{
		Bucket: &c.b.name, Key: &c.key, CopySource: &c.source,
		ServerSideEncryption: types.ServerSideEncryption(c.encryption.ServerSideEncryption),
		SSEKMSKeyId:          c.encryption.SSEKMSKeyID, SSEKMSEncryptionContext: c.encryption.SSEKMSEncryptionContext,
	}
	_, err := c.request(ctx, func(ctx context.Context, opts ...func(*s3.Options)) (*string, error) {
		out, err := c.b.conn.client.CopyObject(ctx, in, opts...)
		if err != nil || out.CopyObjectResult == nil {
			return nil, err
		}
		return out.CopyObjectResult.ETag, nil
	})
	return err
}

func (c *copier) inParts(ctx context.Context) error {
	upload, err := c.CreateMultipartUpload(ctx, &s3.CreateMultipartUploadInput{
		Bucket: &c.b.name, Key: &c.key, Metadata: map[string]string{writerKey: c.id},
		ContentType: c.head.ContentType, ContentEncoding: c.head.ContentEncoding,
		ServerSideEncryption: types.ServerSideEncryption(c.encryption.ServerSideEncryption),
		SSEKMSKeyId:          c.encryption.SSEKMSKeyID, SSEKMSEncryptionContext: c.encryption.SSEKMSEncryptionContext,
	})
	if err != nil {
		return err
	}
	parts, err := c.parts(ctx, upload.UploadId)
	if err == nil {
		_, err = c.CompleteMultipartUpload(ctx, &s3.CompleteMultipartUploadInput{
			Bucket: &c.b.name, Key: &c.key, UploadId: upload.UploadId,
			MultipartUpload: &types.CompletedMultipartUpload{Parts: parts},
		})
	}
	if err == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), abortTimeout)
	defer cancel()
	abort := &s3.AbortMultipartUploadInput{Bucket: &c.b.name, Key: &c.key, UploadId: upload.UploadId}
	_, left := c.AbortMultipartUpload(ctx, abort)
	return errors.Join(err, left)
}

func (c *copier) parts(ctx context.Context, upload *string) ([]types.CompletedPart, error) {
	size := max(c.b.s.copyPart, c.from.Size/maxParts+1)
	parts := make([]types.CompletedPart, (c.from.Size+size-1)/size)
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(uploadsAtOnce)
	for i := range parts {
		first := int64(i) * size
		parts[i].PartNumber = aws.Int32(int32(i + 1))
		in := &s3.UploadPartCopyInput{
			Bucket: &c.b.name, Key: &c.key, UploadId: upload, PartNumber: parts[i].PartNumber, CopySource: &c.source,
			CopySourceRange: aws.String(fmt.Sprintf("bytes=%d-%d", first, min(first+size, c.from.Size)-1)),
		}
		g.Go(func() (err error) {
			parts[i].ETag, err = c.request(ctx, func(ctx context.Context, opts ...func(*s3.Options)) (*string, error) {
				out, err := c.b.conn.client.UploadPartCopy(ctx, in, opts...)
				if err != nil || out.CopyPartResult == nil {
					return nil, err
				}
				return out.CopyPartResult.ETag, nil
			})
			return err
		})
	}
	return parts, g.Wait()
}

// byUpload copies the object through this process, once an empty object has shown that the upload is allowed.
func (c *copier) byUpload(ctx context.Context) error {
	if err := c.put(ctx, c.path+probeSuffix, http.NoBody); err != nil {
		return err
	}
	if err := c.b.remove(ctx, []string{c.key + probeSuffix}); err != nil {
		return c.b.explain(err, c.path)
	}
	r, err := c.b.s.OpenRange(ctx, c.from, 0, c.from.Size)
	if err != nil {
		return err
	}
	defer r.Close()
	return c.put(ctx, c.path, r)
}

func (c *copier) put(ctx context.Context, path string, r io.Reader) error {
	set := connectors.Set{Stores: map[string]connectors.Store{connectors.Scheme(path): c.b.s}}
	return set.Put(ctx, path, r)
}
