package s3

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"time"
	"unicode/utf8"

	"github.com/aws/aws-sdk-go-v2/feature/s3/transfermanager"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/client/awsclient"
	"github.com/winnowdb/winnow/connectors/stores/objectstore"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
)

const (
	partSize      = 8 << 20 // bytes of one request of a large upload
	uploadsAtOnce = 3
	abortTimeout  = 30 * time.Second
	// writerKey is the metadata key that identifies winnow's own upload if a response was lost.
	writerKey = "winnow-write"
)

// Create returns a writer for a new object, which replaces any existing object at path; see connectors.Store. The object is not visible before Close.
// Close sends a small object in one request; a large object uses a multipart upload, which Close completes. The writer implements connectors.Aborter.
func (s *Store) Create(ctx context.Context, path string) (io.WriteCloser, error) {
	return s.create(ctx, path, condition{})
}

// create is like Create, but the object appears only if the given condition holds.
func (s *Store) create(ctx context.Context, path string, only condition) (io.WriteCloser, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	b, key, err := s.object(path)
	if err != nil {
		return nil, err
	}
	return s.startUpload(ctx, b, path, key, only)
}

// PutFolder creates the empty object whose key is that of path with a slash, which S3 clients show as an empty folder.
func (s *Store) PutFolder(ctx context.Context, path string) error {
	b, key, err := s.object(path)
	if err != nil {
		return err
	}
	w, err := s.startUpload(ctx, b, path+"/", key+"/", condition{})
	if err != nil {
		return err
	}
	return w.Close()
}

func (s *Store) startUpload(ctx context.Context, b *bucket, path, key string, only condition) (io.WriteCloser, error) {
	if err := s.entries.CheckCoordinator(ctx, b.name); err != nil { // the cleanup after a failed upload lacks ctx
		return nil, err
	}
	if !utf8.ValidString(key) {
		return nil, diag.Errorf(diag.BadValue, "%q is not valid UTF-8, which S3 requires for keys", path)
	}
	u := &uploader{
		S3APIClient: b.conn.client, b: b, path: path, key: key, id: fmt.Sprintf("%016x", s.machine.Rand()), only: only, settings: settings.FromContext(ctx),
	}
	in := &transfermanager.UploadObjectInput{Bucket: &b.name, Key: &key, Metadata: map[string]string{writerKey: u.id}}
	if err := b.encrypt(ctx, in); err != nil {
		return nil, err
	}
	w := &writer{b: b, path: path, done: make(chan struct{})}
	w.ctx, w.cancel = context.WithCancel(ctx)
	var body *io.PipeReader
	body, w.pipe = io.Pipe()
	in.Body = body
	// The goroutine ends when the pipe is closed, by Close or Abort, or the upload has failed.
	go func() {
		defer close(w.done)
		w.err = u.upload(w.ctx, in)
		body.CloseWithError(fs.ErrClosed)
	}()
	return newSpool(ctx, s.machine, w), nil
}

// writer writes an object whose upload is in progress. The context is stored because Write and Close have no parameter for it.
type writer struct {
	ctx    context.Context
	cancel context.CancelFunc
	b      *bucket
	path   string
	pipe   *io.PipeWriter
	done   chan struct{} // closed when the upload has ended
	err    error         // of the upload; valid once done is closed
	closed bool
}

var errAborted = errors.New("the write was aborted")

// Write hands p to the upload.
func (w *writer) Write(p []byte) (int, error) {
	if w.closed {
		return 0, fs.ErrClosed
	}
	if err := w.ctx.Err(); err != nil {
		return 0, err
	}
	n, err := w.pipe.Write(p)
	if err != nil {
		<-w.done
		return n, w.b.Explain(w.err, w.path)
	}
	return n, nil
}

// Close completes the upload.
func (w *writer) Close() error {
	if w.closed {
		return w.err
	}
	w.closed = true
	err := w.ctx.Err()
	w.pipe.CloseWithError(err) // nil is the end of the data
	<-w.done
	w.cancel()
	if err == nil {
		err = w.b.Explain(w.err, w.path)
	}
	w.err = err
	return err
}

// Abort drops the object and deletes the parts that were sent. After Close it does nothing.
func (w *writer) Abort() error {
	if w.closed {
		return nil
	}
	w.closed = true
	w.pipe.CloseWithError(errAborted)
	w.cancel() // cancels the running requests; the manager deletes the parts with a context of its own
	<-w.done
	w.err = fs.ErrClosed
	return nil
}

// upload sends the object.
func (u *uploader) upload(ctx context.Context, in *transfermanager.UploadObjectInput) error {
	var client transfermanager.S3APIClient = u
	if report := connectors.UploadReporter(ctx); report != nil {
		client = heldUploader{u, report}
	}
	manager := transfermanager.New(client, func(o *transfermanager.Options) {
		o.PartSizeBytes = partSize
		o.Concurrency = uploadsAtOnce
		o.FailTimeout = abortTimeout
		o.RequestChecksumCalculation = u.b.conn.client.Options().RequestChecksumCalculation
	})
	_, err := manager.UploadObject(ctx, in)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return cmp.Or(u.overtaken, err)
}

// uploader sends the SDK transfer manager's requests through the bucket's retry loop.
type uploader struct {
	transfermanager.S3APIClient
	b             *bucket
	path, key, id string
	only          condition
	lost          bool              // a request that commits the object got no valid response
	overtaken     error             // why the parts were not joined
	settings      map[string]string // the session's, also for requests that the manager sends after the session has ended
}

// send sends one request, with retries. If body is not nil, it is rewound before each attempt.
func (u *uploader) send(ctx context.Context, body io.Reader, call func(context.Context, func(*s3.Options)) error) error {
	ctx = settings.NewContext(ctx, u.settings)
	limit := 3 * u.b.s.Stall
	seeker, ok := body.(io.ReadSeeker)
	if ok {
		size, err := seeker.Seek(0, io.SeekEnd)
		if err != nil {
			return err
		}
		limit += time.Duration(size) * time.Second / objectstore.SlowestUpload
	}
	return u.b.do(ctx, "s3.put", limit, func(ctx context.Context, region func(*s3.Options)) error {
		if err := rewind(body); err != nil {
			return err
		}
		return call(ctx, region)
	})
}

// rewind prepares the body of a request to be sent again.
func rewind(body io.Reader) (err error) {
	if seeker, ok := body.(io.Seeker); ok {
		_, err = seeker.Seek(0, io.SeekStart)
	}
	return err
}

// PutObject sends a small object in one request. Its output is unused.
func (u *uploader) PutObject(ctx context.Context, in *s3.PutObjectInput, opts ...func(*s3.Options)) (*s3.PutObjectOutput, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	ctx, done := connectors.WithGrace(ctx) // or the object could arrive after the statement has removed its files
	defer done()
	return &s3.PutObjectOutput{}, u.send(ctx, in.Body, func(ctx context.Context, region func(*s3.Options)) error {
		return u.commit(ctx, region, func(only condition) error {
			if err := rewind(in.Body); err != nil {
				return err
			}
			in.IfMatch, in.IfNoneMatch = only.ifMatch, only.ifNoneMatch
			_, err := u.b.conn.client.PutObject(ctx, in, with(opts, region, u.b.sum)...)
			return err
		})
	})
}

// UploadPart sends one part.
func (u *uploader) UploadPart(ctx context.Context, in *s3.UploadPartInput, opts ...func(*s3.Options)) (out *s3.UploadPartOutput, err error) {
	err = u.send(ctx, in.Body, func(ctx context.Context, region func(*s3.Options)) (err error) {
		out, err = u.b.conn.client.UploadPart(ctx, in, with(opts, region, u.b.sum)...)
		return err
	})
	return out, err
}

// CreateMultipartUpload starts the upload of a large object.
func (u *uploader) CreateMultipartUpload(ctx context.Context, in *s3.CreateMultipartUploadInput, opts ...func(*s3.Options)) (out *s3.CreateMultipartUploadOutput, err error) {
	err = u.send(ctx, nil, func(ctx context.Context, region func(*s3.Options)) (err error) {
		out, err = u.b.conn.client.CreateMultipartUpload(ctx, in, with(opts, region)...)
		if err == nil && out.UploadId == nil {
			err = objectstore.ErrBadResponse
		}
		return err
	})
	return out, err
}

// CompleteMultipartUpload makes the object visible. Its output is unused.
func (u *uploader) CompleteMultipartUpload(ctx context.Context, in *s3.CompleteMultipartUploadInput, opts ...func(*s3.Options)) (*s3.CompleteMultipartUploadOutput, error) {
	ctx = settings.NewContext(ctx, u.settings)
	// A server may take minutes to join the parts, and sends spaces meanwhile.
	err := u.b.do(ctx, "s3.put", 0, func(ctx context.Context, region func(*s3.Options)) error {
		ctx, wait := newIdleTimeout(ctx, 3*u.b.s.Stall)
		defer wait.end()
		return u.commit(ctx, region, func(only condition) error {
			in.IfMatch, in.IfNoneMatch = only.ifMatch, only.ifNoneMatch
			_, err := u.b.conn.client.CompleteMultipartUpload(ctx, in, with(opts, region, func(o *s3.Options) { o.Interceptors.AddAfterTransmit(wait) })...)
			return err
		})
	})
	if errors.Is(err, connectors.ErrOvertaken) { // the manager would log it on stderr, although the caller begins again
		u.overtaken = err
		_, err = u.AbortMultipartUpload(ctx, &s3.AbortMultipartUploadInput{Bucket: in.Bucket, Key: in.Key, UploadId: in.UploadId}, opts...)
	}
	return &s3.CompleteMultipartUploadOutput{}, err
}

// AbortMultipartUpload deletes the parts of an aborted upload.
func (u *uploader) AbortMultipartUpload(ctx context.Context, in *s3.AbortMultipartUploadInput, opts ...func(*s3.Options)) (out *s3.AbortMultipartUploadOutput, err error) {
	err = u.send(ctx, nil, func(ctx context.Context, region func(*s3.Options)) (err error) {
		out, err = u.b.conn.client.AbortMultipartUpload(ctx, in, with(opts, region)...)
		if awsclient.Code(err) == "NoSuchUpload" {
			err = nil
		}
		return err
	})
	return out, err
}

// with returns the concatenation of opts and more. It does not append in place, because the uploads of several parts share opts.
func with(opts []func(*s3.Options), more ...func(*s3.Options)) []func(*s3.Options) {
	return append(opts[:len(opts):len(opts)], more...)
}
