package s3

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/feature/s3/transfermanager"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/aws/smithy-go/encoding/httpbinding"
	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/client/awsclient"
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

// copier creates an object from another one.
type copier struct {
	uploader
	from       connectors.Object
	head       *s3.HeadObjectOutput
	source     string                            // bucket and key, escaped
	encryption transfermanager.UploadObjectInput // only those fields
	downloads  chan struct{}                     // limits byUpload
	asNew      bool                              // the copy gets no tags or metadata of its source
	ifMatch    *string                           // for the parts
}

// copier returns a copier that encrypts like head, and the context for its methods.
func (a *copyBatch) copier(
	ctx context.Context, from connectors.Object, to, key string, head *s3.HeadObjectOutput,
) (context.Context, *copier, error) {
	ctx, err := a.b.encryptLike(ctx, head)
	if err != nil {
		return nil, nil, err
	}
	c, err := a.b.newCopier(ctx, from, to, key)
	c.head, c.downloads, c.only = head, a.downloads, a.only
	return ctx, c, err
}

// newCopier returns a copier into b, which encrypts as an upload would.
func (b *bucket) newCopier(ctx context.Context, from connectors.Object, to, key string) (*copier, error) {
	_, source, _ := strings.Cut(from.Path, "://")
	c := &copier{from: from, head: &s3.HeadObjectOutput{}, source: httpbinding.EscapePath(source, false), uploader: uploader{
		b: b, path: to, key: key, id: fmt.Sprintf("%016x", b.s.machine.Rand()), settings: settings.FromContext(ctx),
	}}
	return c, b.encrypt(ctx, &c.encryption)
}

func isArchived(err error) bool {
	code := awsclient.Code(err)
	return code == "InvalidObjectState" || code == "ObjectNotInActiveTierError"
}

func (c *copier) copy(ctx context.Context) (archived bool, err error) {
	if c.from.Size > c.b.s.copyPart {
		err = c.inParts(ctx)
	} else {
		_, err = c.whole(ctx, "")
	}
	if isArchived(err) {
		return true, nil
	}
	if c.only != (condition{}) && awsclient.Status(err) == http.StatusPreconditionFailed {
		return false, connectors.Overtaken(c.path)
	}
	// The copy of an object with tags needs permissions that an upload does not.
	refused := awsclient.Status(err) == http.StatusForbidden || awsclient.Status(err) == http.StatusMethodNotAllowed
	if refused || errors.Is(err, errNoCopy) {
		return false, c.byUpload(ctx)
	}
	return false, c.b.Explain(err, c.path)
}

// request sends a request that makes the server copy. call returns the ETag of the copy.
func (c *copier) request(
	ctx context.Context, call func(context.Context, ...func(*s3.Options)) (*string, error),
) (etag *string, err error) {
	err = c.b.do(ctx, "s3.put", 0, func(ctx context.Context, region func(*s3.Options)) (err error) {
		ctx, wait := newIdleTimeout(ctx, 3*c.b.s.Stall)
		defer wait.end()
		etag, err = call(ctx, region, func(o *s3.Options) { o.Interceptors.AddAfterTransmit(wait) })
		re := awsclient.Response(err)
		takenForUpload := re != nil && re.ContentLength == 0 && re.Header.Get("ETag") != ""
		if takenForUpload || awsclient.Status(err) == http.StatusNotImplemented {
			return nil
		}
		return err
	})
	if err == nil && etag == nil {
		err = errNoCopy
	}
	return etag, err
}

// whole copies in one request, and returns the ETag of the copy. ifMatch may be "".
func (c *copier) whole(ctx context.Context, ifMatch string) (string, error) {
	in := &s3.CopyObjectInput{
		Bucket: &c.b.name, Key: &c.key, CopySource: &c.source, IfNoneMatch: c.only.ifNoneMatch,
		ServerSideEncryption: types.ServerSideEncryption(c.encryption.ServerSideEncryption),
		SSEKMSKeyId:          c.encryption.SSEKMSKeyID, SSEKMSEncryptionContext: c.encryption.SSEKMSEncryptionContext,
	}
	if c.asNew {
		in.MetadataDirective, in.TaggingDirective = types.MetadataDirectiveReplace, types.TaggingDirectiveReplace
	}
	if ifMatch != "" {
		in.CopySourceIfMatch = &ifMatch
	}
	etag, err := c.request(ctx, func(ctx context.Context, opts ...func(*s3.Options)) (*string, error) {
		out, err := c.b.conn.client.CopyObject(ctx, in, opts...)
		if err != nil || out.CopyObjectResult == nil {
			return nil, err
		}
		return out.CopyObjectResult.ETag, nil
	})
	return aws.ToString(etag), err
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
			CopySourceRange:   aws.String(fmt.Sprintf("bytes=%d-%d", first, min(first+size, c.from.Size)-1)),
			CopySourceIfMatch: c.ifMatch,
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
	c.downloads <- struct{}{}
	defer func() { <-c.downloads }()
	if err := c.put(ctx, c.path+probeSuffix, http.NoBody); err != nil {
		return err
	}
	if err := c.b.remove(ctx, []string{c.key + probeSuffix}); err != nil {
		return c.b.Explain(err, c.path)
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
