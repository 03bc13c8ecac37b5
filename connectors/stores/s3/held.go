package s3

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/client/awsclient"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file implements connectors.Uploader with multipart uploads.

// endedAtOnce is the number of uploads that are completed or aborted concurrently.
const endedAtOnce = 64

// receipt has all that completing an upload needs, because ListParts would need another permission.
type receipt struct {
	Writer string // see writerKey
	Parts  []sentPart
}

type sentPart struct {
	ETag  *string
	CRC32 *string `json:",omitempty"` // the only checksum that the transfer manager asks for
}

// heldUploader is an uploader that sends no request which makes the object visible.
type heldUploader struct {
	*uploader
	report func(*winnowpb.Upload)
}

// CreateMultipartUpload reports the upload at once, so that it can be aborted if this process dies.
func (u heldUploader) CreateMultipartUpload(
	ctx context.Context, in *s3.CreateMultipartUploadInput, opts ...func(*s3.Options),
) (*s3.CreateMultipartUploadOutput, error) {
	patient, done := connectors.WithGrace(ctx) // without the ID of the upload, nobody could abort it
	defer done()
	out, err := u.uploader.CreateMultipartUpload(patient, in, opts...)
	if err == nil {
		u.report(&winnowpb.Upload{Path: u.path, Id: *out.UploadId})
	}
	return out, err
}

// PutObject sends a small object as an upload of one part.
func (u heldUploader) PutObject(
	ctx context.Context, in *s3.PutObjectInput, opts ...func(*s3.Options),
) (*s3.PutObjectOutput, error) {
	upload, err := u.CreateMultipartUpload(ctx, &s3.CreateMultipartUploadInput{
		Bucket: in.Bucket, Key: in.Key, Metadata: in.Metadata, ChecksumAlgorithm: in.ChecksumAlgorithm,
		ServerSideEncryption: in.ServerSideEncryption,
		SSEKMSKeyId:          in.SSEKMSKeyId, SSEKMSEncryptionContext: in.SSEKMSEncryptionContext,
	}, opts...)
	if err != nil {
		return nil, err
	}
	part, err := u.UploadPart(ctx, &s3.UploadPartInput{
		Bucket: in.Bucket, Key: in.Key, UploadId: upload.UploadId, PartNumber: aws.Int32(1),
		Body: in.Body, ChecksumAlgorithm: in.ChecksumAlgorithm,
	}, opts...)
	if err != nil {
		return nil, err
	}
	return &s3.PutObjectOutput{}, u.hold(*upload.UploadId, sentPart{part.ETag, part.ChecksumCRC32})
}

// CompleteMultipartUpload only reports the receipt.
func (u heldUploader) CompleteMultipartUpload(
	_ context.Context, in *s3.CompleteMultipartUploadInput, _ ...func(*s3.Options),
) (*s3.CompleteMultipartUploadOutput, error) {
	var parts []sentPart
	for _, p := range in.MultipartUpload.Parts {
		parts = append(parts, sentPart{p.ETag, p.ChecksumCRC32})
	}
	return &s3.CompleteMultipartUploadOutput{}, u.hold(*in.UploadId, parts...)
}

func (u heldUploader) hold(id string, parts ...sentPart) error {
	text, err := json.Marshal(receipt{u.id, parts})
	if err == nil {
		u.report(&winnowpb.Upload{Path: u.path, Id: id, Receipt: text})
	}
	return err
}

// CompleteUploads implements connectors.Uploader.
func (s *Store) CompleteUploads(ctx context.Context, uploads []*winnowpb.Upload) error {
	return s.endUploads(ctx, uploads, (*uploader).completeHeld)
}

// AbortUploads implements connectors.Uploader.
func (s *Store) AbortUploads(ctx context.Context, uploads []*winnowpb.Upload) error {
	return s.endUploads(context.WithoutCancel(ctx), uploads, (*uploader).abortHeld)
}

// endUploads stops at the first error, since in an outage each upload would wait for its own retries.
func (s *Store) endUploads(
	ctx context.Context, uploads []*winnowpb.Upload, end func(*uploader, context.Context, *winnowpb.Upload) error,
) error {
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(endedAtOnce)
	for _, held := range uploads {
		g.Go(func() error {
			b, key, err := s.object(held.Path)
			if err != nil {
				return err
			}
			u := &uploader{b: b, path: held.Path, key: key, settings: settings.FromContext(ctx)}
			return b.Explain(end(u, ctx, held), held.Path)
		})
	}
	return g.Wait()
}

func (u *uploader) completeHeld(ctx context.Context, held *winnowpb.Upload) error {
	var r receipt
	if err := json.Unmarshal(held.Receipt, &r); err != nil {
		return fmt.Errorf("invalid receipt of an upload: %w", err)
	}
	u.id = r.Writer
	parts := make([]types.CompletedPart, len(r.Parts))
	for i, p := range r.Parts {
		parts[i] = types.CompletedPart{PartNumber: aws.Int32(int32(i + 1)), ETag: p.ETag, ChecksumCRC32: p.CRC32}
	}
	_, err := u.CompleteMultipartUpload(ctx, &s3.CompleteMultipartUploadInput{
		Bucket: &u.b.name, Key: &u.key, UploadId: &held.Id, MultipartUpload: &types.CompletedMultipartUpload{Parts: parts},
	})
	return err
}

func (u *uploader) abortHeld(ctx context.Context, held *winnowpb.Upload) error {
	_, err := u.AbortMultipartUpload(ctx, &s3.AbortMultipartUploadInput{Bucket: &u.b.name, Key: &u.key, UploadId: &held.Id})
	return err
}

// ListUploads implements connectors.Uploader.
func (s *Store) ListUploads(ctx context.Context, folder string) (uploads []*winnowpb.Upload, _ error) {
	b, prefix, base, err := s.locate(strings.TrimSuffix(folder, "/") + "/")
	if err != nil {
		return nil, err
	}
	pages := s3.NewListMultipartUploadsPaginator(b.conn.client,
		&s3.ListMultipartUploadsInput{Bucket: &b.name, Prefix: &prefix})
	for pages.HasMorePages() {
		var page *s3.ListMultipartUploadsOutput
		err := b.do(ctx, "s3.list", 3*s.Stall, func(ctx context.Context, region func(*s3.Options)) (err error) {
			page, err = pages.NextPage(ctx, region)
			if awsclient.Status(err) == http.StatusNotImplemented {
				return nil
			}
			return err
		})
		if err := b.Explain(err, folder); connectors.IsOutage(err) {
			return nil, err
		}
		if refused := page == nil; refused || len(page.Uploads) == 0 {
			break
		}
		for _, u := range page.Uploads {
			uploads = append(uploads, &winnowpb.Upload{Path: base + aws.ToString(u.Key), Id: aws.ToString(u.UploadId)})
		}
	}
	return uploads, ctx.Err()
}
