package s3

import (
	"context"
	"errors"
	"net/http"
	"path"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/client/awsclient"
	"github.com/winnowdb/winnow/proto/diag"
)

const (
	copiesAtOnce    = 64
	downloadsAtOnce = 8 // copies through this process, which need buffers
	// sampleSize is how many objects of a batch are asked for their encryption, which listings do not show.
	sampleSize = 8
	// smallObject is the size up to which a request for metadata is a noticeable part of a copy.
	smallObject = 5 << 20
)

// CopyVersions copies listed objects within their bucket, with about one request for each, and returns those that it
// has copied. It leaves out objects that have changed, are gone, are archived or may not be read. The copies are
// encrypted like the originals (see usualEncryption), unless the session has encryption settings.
func (s *Store) CopyVersions(
	ctx context.Context, from []connectors.Object, to []string,
) (copied []connectors.Object, err error) {
	if len(from) == 0 {
		return nil, nil
	}
	b, _, base, err := s.locate(from[0].Path)
	if err != nil {
		return nil, err
	}
	all := &copyBatch{b: b, base: base, downloads: make(chan struct{}, downloadsAtOnce)}
	if all.usual, err = all.usualEncryption(ctx, from); err != nil {
		return nil, err
	}
	done := make([]bool, len(from))
	err = inParallel(ctx, len(from), func(ctx context.Context, i int) (err error) {
		done[i], err = all.copy(ctx, from[i], to[i])
		return err
	})
	for i, o := range from {
		if done[i] {
			copied = append(copied, o)
		}
	}
	return copied, err
}

// CopyIfAbsent is like CopyVersions for one object, but fails if the target exists and the server has conditional writes.
func (s *Store) CopyIfAbsent(ctx context.Context, from connectors.Object, to string) (copied bool, err error) {
	b, _, base, err := s.locate(from.Path)
	if err != nil {
		return false, err
	}
	one := &copyBatch{b: b, base: base, downloads: make(chan struct{}, 1), only: condition{ifNoneMatch: new("*")}}
	return one.copy(ctx, from, to)
}

func inParallel(ctx context.Context, n int, call func(ctx context.Context, i int) error) error {
	g, running := errgroup.WithContext(ctx)
	g.SetLimit(copiesAtOnce)
	for i := 0; i < n && running.Err() == nil; i++ {
		g.Go(func() error { return call(running, i) })
	}
	if err := g.Wait(); err != nil {
		return err
	}
	return ctx.Err()
}

// copyBatch holds the state of one call of CopyVersions.
type copyBatch struct {
	b         *bucket
	base      string               // of the paths of the originals
	usual     *s3.HeadObjectOutput // nil: each object is asked for its encryption
	downloads chan struct{}
	only      condition // on the target
}

// usualEncryption returns the metadata of one object if a sample of them is encrypted alike, and otherwise nil.
func (a *copyBatch) usualEncryption(ctx context.Context, objects []connectors.Object) (*s3.HeadObjectOutput, error) {
	if len(objects) <= sampleSize {
		return nil, nil
	}
	if e, err := a.b.encryptionOf(ctx); err != nil || e.method != "" {
		return &s3.HeadObjectOutput{ServerSideEncryption: e.method}, err
	}
	var sample []connectors.Object
	for i := range sampleSize {
		sample = append(sample, objects[i*(len(objects)-1)/(sampleSize-1)])
	}
	usual, err := a.sharedEncryption(ctx, sample)
	if usual == nil || !usesKMS(usual) {
		return usual, err
	}
	// Partitions can have keys of their own.
	sameFolder := func(a, b connectors.Object) bool { return path.Dir(a.Path) == path.Dir(b.Path) }
	return a.sharedEncryption(ctx, slices.CompactFunc(slices.Clone(objects), sameFolder))
}

func (a *copyBatch) sharedEncryption(ctx context.Context, objects []connectors.Object) (*s3.HeadObjectOutput, error) {
	heads := make([]*s3.HeadObjectOutput, len(objects))
	err := inParallel(ctx, len(objects), func(ctx context.Context, i int) (err error) {
		heads[i], err = a.readable(ctx, objects[i])
		return err
	})
	if err != nil || slices.Contains(heads, nil) || len(slices.CompactFunc(heads, encryptedAlike)) > 1 {
		return nil, err
	}
	return heads[0], nil
}

func usesKMS(head *s3.HeadObjectOutput) bool {
	return strings.HasPrefix(string(head.ServerSideEncryption), string(types.ServerSideEncryptionAwsKms))
}

func encryptedAlike(a, b *s3.HeadObjectOutput) bool {
	return a.ServerSideEncryption == b.ServerSideEncryption && aws.ToString(a.SSEKMSKeyId) == aws.ToString(b.SSEKMSKeyId)
}

// readable is like bucket.unchanged, but also returns nil for an object that may not be read.
func (a *copyBatch) readable(ctx context.Context, o connectors.Object) (*s3.HeadObjectOutput, error) {
	head, err := a.b.unchanged(ctx, o.Path[len(a.base):], o)
	if diag.KindOf(err) == diag.Denied {
		return nil, nil
	}
	return head, err
}

// unchanged returns the metadata of a listed object, or nil if it is gone or has another version by now.
func (b *bucket) unchanged(ctx context.Context, key string, o connectors.Object) (*s3.HeadObjectOutput, error) {
	head, err := b.metadata(ctx, key)
	if head == nil || err != nil {
		return nil, b.Explain(err, o.Path)
	}
	if now := version(head.ETag); now != "" && o.ETag != "" && !connectors.SameETag(now, o.ETag) {
		return nil, nil
	}
	return head, nil
}

// copy tries one conditional request. Only if that leaves a doubt does it ask for the object's metadata.
func (a *copyBatch) copy(ctx context.Context, from connectors.Object, to string) (copied bool, err error) {
	_, key, err := a.b.s.object(to)
	if err != nil || len(key+probeSuffix) > maxKeyBytes {
		return false, err
	}
	if a.usual != nil && from.Size <= min(smallObject, a.b.s.copyPart) {
		ctx, c, err := a.copier(ctx, from, to, key, a.usual)
		if err != nil {
			return false, err
		}
		etag, err := c.whole(ctx, a.b.reads.of(from.ETag))
		if isArchived(err) {
			return false, nil
		}
		if err := a.b.Explain(err, to); connectors.IsOutage(err) {
			return false, err
		}
		copied = err == nil
		// Without KMS, the ETag of an object of one part is its checksum. So another ETag reveals an original with KMS.
		isChecksum := !usesKMS(a.usual) && from.ETag != "" && !strings.Contains(from.ETag, "-")
		if copied && (!isChecksum || connectors.SameETag(etag, from.ETag)) {
			return true, nil
		}
	}
	head, err := a.readable(ctx, from)
	if head == nil {
		return false, err
	}
	if copied && encryptedAlike(head, a.usual) {
		return true, nil
	}
	ctx, c, err := a.copier(ctx, from, to, key, head)
	if err != nil {
		return false, err
	}
	archived, err := c.copy(ctx)
	if err == nil || connectors.IsOutage(err) {
		return err == nil && !archived, err
	}
	if head, failed := a.readable(ctx, from); head == nil && failed == nil { // another process has just moved it
		return false, nil
	}
	return false, err
}

// RemoveVersions deletes up to 1,000 listed objects of one bucket. It spares those that have another ETag by now, if
// the server supports that condition.
func (s *Store) RemoveVersions(ctx context.Context, objects []connectors.Object) error {
	if len(objects) == 0 {
		return nil
	}
	b, _, base, err := s.locate(objects[0].Path)
	if err != nil {
		return err
	}
	var keys []string
	etags := map[string]string{}
	for _, o := range objects {
		keys = append(keys, o.Path[len(base):])
		etags[o.Path[len(base):]] = b.writes.of(o.ETag)
	}
	spared, err := b.removeMatching(ctx, keys, etags)
	if errors.Is(err, errNoCondition) || awsclient.Status(err) == http.StatusBadRequest {
		spared, err = nil, b.remove(ctx, keys)
	}
	if err != nil {
		return b.Explain(err, objects[0].Path)
	}
	return inParallel(ctx, len(spared), func(ctx context.Context, i int) error { // the reason may be the quoting
		o := connectors.Object{Path: base + spared[i], ETag: etags[spared[i]]}
		if head, err := b.unchanged(ctx, spared[i], o); head == nil {
			return err
		}
		return b.Explain(b.remove(ctx, spared[i:i+1]), o.Path)
	})
}
