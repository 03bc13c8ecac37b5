package s3

import (
	"cmp"
	"context"
	"io"
	"io/fs"
	"net/http"
	"sync"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/protection"
)

var _ protection.Store = (*Store)(nil)

// observedKey is the context key of a *sync.Map from the paths of objects to their protection.Protection.
type observedKey struct{}

// ObserveProtection implements protection.Observer.
func (s *Store) ObserveProtection(ctx context.Context) context.Context {
	return context.WithValue(ctx, observedKey{}, new(sync.Map))
}

// noteEncryption keeps what the response to a GET says about an object, if ctx asks for that.
func noteEncryption(ctx context.Context, path string, h http.Header) {
	const header = "X-Amz-Server-Side-Encryption"
	if observed, ok := ctx.Value(observedKey{}).(*sync.Map); ok {
		observed.Store(path, protectionIn(encryptedBy(h.Get(header), h.Get(header+"-Aws-Kms-Key-Id"))))
	}
}

func encryptedBy(method, key string) *s3.HeadObjectOutput {
	return &s3.HeadObjectOutput{ServerSideEncryption: types.ServerSideEncryption(method), SSEKMSKeyId: &key}
}

// protectionIn ignores the keys that S3 manages. They keep nobody out, and the bucket may have a better default by now.
func protectionIn(head *s3.HeadObjectOutput) protection.Protection {
	if !usesKMS(head) {
		return protection.Protection{}
	}
	return protection.Protection{Encryption: string(head.ServerSideEncryption), KMSKey: aws.ToString(head.SSEKMSKeyId)}
}

// ProtectionOf implements protection.Store.
func (s *Store) ProtectionOf(ctx context.Context, o connectors.Object) (p protection.Protection, _ error) {
	if observed, ok := ctx.Value(observedKey{}).(*sync.Map); ok {
		if seen, ok := observed.Load(o.Path); ok {
			return seen.(protection.Protection), nil
		}
	}
	b, key, err := s.object(o.Path)
	if err != nil {
		return p, err
	}
	head, err := b.unchanged(ctx, key, o)
	if head == nil {
		return p, cmp.Or(err, fs.ErrNotExist)
	}
	return protectionIn(head), nil
}

// CreateProtected implements protection.Store. The encryption settings of the session take precedence.
func (s *Store) CreateProtected(ctx context.Context, path string, p protection.Protection) (io.WriteCloser, error) {
	b, _, err := s.object(path)
	if err != nil {
		return nil, err
	}
	if ctx, err = b.encryptLike(ctx, encryptedBy(p.Encryption, p.KMSKey)); err != nil {
		return nil, err
	}
	return s.Create(ctx, path)
}
