package s3

import (
	"context"
	"errors"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/winnowdb/winnow/connectors/client/awsclient"
	"github.com/winnowdb/winnow/connectors/client/backoff"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

var (
	errBadResponse = errors.New("the response does not match the request")
	errStall       = errors.New("no data arrived")
	errCut         = errors.New("the response ended early")
)

// maxMoves is the maximum number of times that a request is redirected to another region.
const maxMoves = 2

// classify classifies the error of a request attempt, which determines whether the request is retried. It returns nil if err is nil.
func classify(err error) *awsclient.Failure {
	f := awsclient.Classify(err)
	if f != nil && f.Class == awsclient.Final && (errors.Is(err, errBadResponse) || errors.Is(err, errStall) || errors.Is(err, errCut)) {
		f.Class = awsclient.Broken
	}
	return f
}

// do runs call and retries it until it succeeds, the server refuses the request, or the retry period ends. The parameter point names the fault injection
// point for tests. The parameter limit is the timeout of one attempt, or 0 for none.
//
// do returns the SDK's error from the last attempt; use explain to convert it into a user-facing error.
func (b *bucket) do(ctx context.Context, point string, limit time.Duration, call func(ctx context.Context, o func(*s3.Options)) error) error {
	admitted, err := b.service.Enter(ctx)
	if err != nil {
		return err
	}
	moves, renewed, hasSlot, succeeded := 0, false, false, false
	defer func() {
		if hasSlot {
			b.limit.Leave(succeeded)
		}
	}()
	err = b.retry.Run(ctx, func(exec backoff.Progress) error {
		creds, err := b.authorize(ctx)
		if err != nil {
			return err
		}
		take := b.limit.Enter
		if hasSlot {
			take = b.limit.Again
		}
		err = take(ctx)
		if hasSlot = err == nil; !hasSlot {
			return err
		}
		admitted.Attempt()
		tried := b.knownRoute()
		err = b.s.machine.Fault(point)
		if err != nil {
			err = &awsclient.Failure{Class: awsclient.Broken, Err: err}
		} else {
			one, cancel := ctx, context.CancelFunc(func() {})
			if limit > 0 {
				one, cancel = context.WithTimeout(ctx, limit)
			}
			err = call(one, b.as(one, exec.Attempts() > 1))
			cancel()
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		f := classify(err)
		if f == nil {
			b.service.Tried(exec.Attempts(), "")
			succeeded = true
			return nil
		}
		b.service.Tried(exec.Attempts(), f.Class.String())
		if f.Class == awsclient.Throttled {
			b.limit.Refused()
		}
		if f.Class == awsclient.Moved {
			if moves++; moves > maxMoves || !b.moveTo(f.Err, tried) {
				f.Class = awsclient.Final
			}
		}
		if !renewed && b.conn.creds != nil && b.conn.creds.Renew(ctx, creds, f.Err) {
			f.Class, renewed = awsclient.Renewed, true
			return f
		}
		f.Stop = b.retry.Enough(exec, f) || admitted.GivesUp()
		return f
	})
	if ctx.Err() != nil {
		admitted.Leave(context.Canceled)
		return ctx.Err()
	}
	admitted.Leave(awsclient.Unanswered(err))
	return err
}

// expecting extracts the bucket's actual region from a server's error message.
var expecting = lazyregexp.New(`expecting '([a-z0-9-]+)'`)

// moveTo updates the bucket's route after a failed request. The response may show that the bucket is in another region, or that the bucket name must be
// part of the host name. The parameter tried is the route that the request used. moveTo reports whether the current route differs from it, even if a
// concurrent request made the change first.
func (b *bucket) moveTo(err error, tried route) bool {
	region := ""
	if re := awsclient.Response(err); re != nil {
		region = re.Header.Get("X-Amz-Bucket-Region")
	}
	if m := expecting().FindStringSubmatch(err.Error()); region == "" && m != nil {
		region = m[1]
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if code := awsclient.Code(err); code == awsclient.HostWanted || code == awsclient.DomainWanted {
		b.hosted = true
	} else if region != "" {
		b.region = region
	}
	return b.route != tried
}
