package awsclient

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"strconv"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/smithy-go"

	"github.com/winnowdb/winnow/connectors/client/backoff"
	"github.com/winnowdb/winnow/connectors/sys"
)

// Class is the category of a failed request. It determines whether and how the request is retried.
type Class int

const (
	Final     Class = iota // the server has rejected the request; report that to the user
	Throttled              // the server asks the client to slow down
	Broken                 // the response was lost, truncated, stalled or unexpected, or was an internal error
	Refused                // no connection could be made
	Moved                  // the bucket is in another region
	Renewed                // the credentials had expired, and there are new ones
)

// String returns the name of the class in metrics.
func (c Class) String() string {
	return [...]string{"rejected", "throttled", "broken", "refused", "moved", "renewed"}[c]
}

// Failure is the error of one attempt.
type Failure struct {
	Class Class
	After time.Duration // of the Retry-After header, or 0
	Stop  bool          // the time for retries is used up
	Err   error
}

func (f *Failure) Error() string { return f.Err.Error() }
func (f *Failure) Unwrap() error { return f.Err }

// The error codes with which Tencent's and Alibaba's servers reject path-style requests, which have the bucket name in the URL path.
const (
	HostWanted   = "PathStyleDomainForbidden"
	DomainWanted = "SecondLevelDomainForbidden"
)

const (
	firstDelay = 50 * time.Millisecond
	slowDelay  = 250 * time.Millisecond // the first delay after throttling
	maxDelay   = 5 * time.Second
	maxAfter   = 30 * time.Second // the longest Retry-After that is obeyed
)

// Retrier retries failed requests. It is the only retry loop: the layers below it do not retry.
type Retrier struct {
	total, refused time.Duration
	loop           backoff.Loop
}

// NewRetrier returns a Retrier. The argument total is the time limit for retrying one request. The second argument is a separate limit that applies
// after a refused connection or an unknown host, because the user has then probably mistyped the address.
func NewRetrier(total, refused time.Duration, m *sys.Machine) *Retrier {
	retryable := func(err error) bool {
		var f *Failure
		return errors.As(err, &f) && f.Class != Final && !f.Stop
	}
	delay := func(err error, attempts int) time.Duration {
		var f *Failure
		first := firstDelay
		if errors.As(err, &f) {
			switch {
			case f.Class == Moved, f.Class == Renewed:
				return 0
			case f.After > 0:
				return f.After
			case f.Class == Throttled:
				first = slowDelay
			}
		}
		return backoff.Delay(first, maxDelay, attempts, m.Rand())
	}
	return &Retrier{total: total, refused: refused, loop: backoff.New(retryable, delay)}
}

// Run calls attempt until it succeeds or returns an error other than a retryable *Failure.
func (r *Retrier) Run(ctx context.Context, attempt func(backoff.Progress) error) error {
	return r.loop(ctx, attempt)
}

// Enough reports whether the time for retries is used up after the failure f.
func (r *Retrier) Enough(exec backoff.Progress, f *Failure) bool {
	return exec.ElapsedTime() > r.total || f.Class == Refused && exec.ElapsedTime() > r.refused
}

// Unanswered returns err if the server has not responded at all, and nil otherwise. A rejection or a throttling error counts as a response.
func Unanswered(err error) error {
	if f := Classify(err); f != nil && (f.Class == Broken || f.Class == Refused) {
		return Reason(f.Err)
	}
	return nil
}

// Classify returns how to handle the error of an attempt, or nil if there is no error.
func Classify(err error) *Failure {
	var f *Failure
	if err == nil || errors.As(err, &f) {
		return f
	}
	f = &Failure{Err: err}
	re := Response(err)
	if re != nil {
		f.Class = ClassOf(re.StatusCode, Code(err))
		if f.Class == Throttled || f.Class == Broken {
			f.After = retryAfter(re.Header.Get("Retry-After"))
		}
		if f.Class != Final || re.StatusCode >= 300 {
			return f
		}
	}
	var dial *net.OpError
	var dns *net.DNSError
	var decode *smithy.DeserializationError
	var netErr net.Error
	switch {
	case errors.As(err, &dns), errors.As(err, &dial) && dial.Op == "dial":
		f.Class = Refused
	case errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, io.EOF),
		errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded), // of the attempt, not of the caller
		errors.As(err, &decode), errors.As(err, &netErr), isTransport(err):
		f.Class = Broken
	}
	return f
}

// isTransport reports whether err is a network error, which means that the request or its response was lost in transit.
func isTransport(err error) bool {
	var op *net.OpError
	var send interface{ ConnectionError() bool }
	return errors.As(err, &op) || errors.As(err, &send) && send.ConnectionError()
}

// ClassOf classifies a response by its HTTP status, which may be 0, and its AWS error code.
func ClassOf(status int, code string) Class {
	switch code {
	case "ServiceUnavailable", "TooManyRequests", "KMS.ThrottlingException":
		return Throttled
	case "InternalError", "RequestTimeout", "OperationAborted", "InternalServiceException", "OperationTimeoutException", "KMS.KMSInternalException":
		return Broken
	case HostWanted, DomainWanted, "PermanentRedirect", "AuthorizationHeaderMalformed", "IllegalLocationConstraintException":
		return Moved
	}
	if _, ok := retry.DefaultThrottleErrorCodes[code]; ok {
		return Throttled
	}
	switch status {
	case http.StatusServiceUnavailable, http.StatusTooManyRequests:
		return Throttled
	case http.StatusInternalServerError, http.StatusBadGateway, http.StatusGatewayTimeout, http.StatusRequestTimeout:
		return Broken
	case http.StatusMovedPermanently, http.StatusTemporaryRedirect, http.StatusPermanentRedirect:
		return Moved
	}
	return Final
}

// retryAfter parses a Retry-After header that gives a number of seconds. Object stores do not use the header's other form, a date.
func retryAfter(header string) time.Duration {
	seconds, err := strconv.ParseFloat(header, 64)
	if err != nil || !(seconds > 0) {
		return 0
	}
	return time.Duration(min(seconds, maxAfter.Seconds()) * float64(time.Second))
}
