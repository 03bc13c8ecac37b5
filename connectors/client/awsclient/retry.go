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

// Class says how to react to a failed request.
type Class int

const (
	Final     Class = iota // the server has decided: say so to the user
	Throttled              // "slow down"
	Broken                 // lost, cut, stalled, an internal error, or not what was asked for
	Refused                // nobody there
	Moved                  // the bucket is in another region
	Renewed                // the credentials had ended, and there are new ones
)

// String returns the class as figures name it.
func (c Class) String() string {
	return [...]string{"rejected", "throttled", "broken", "refused", "moved", "renewed"}[c]
}

// Failure is the error of one attempt.
type Failure struct {
	Class Class
	After time.Duration // of the Retry-After header, or 0
	Stop  bool          // tried for long enough
	Err   error
}

func (f *Failure) Error() string { return f.Err.Error() }
func (f *Failure) Unwrap() error { return f.Err }

// How Tencent's and Alibaba's servers refuse a bucket's name in the path.
const (
	HostWanted   = "PathStyleDomainForbidden"
	DomainWanted = "SecondLevelDomainForbidden"
)

const (
	firstDelay = 50 * time.Millisecond
	slowDelay  = 250 * time.Millisecond // the first after "slow down"
	maxDelay   = 5 * time.Second
	maxAfter   = 30 * time.Second // no Retry-After above this is obeyed
)

// Retrier is the one retry loop: no other layer below it tries again.
type Retrier struct {
	total, refused time.Duration
	loop           backoff.Loop
}

// NewRetrier returns a Retrier that tries one request again for total. A refused connection or an unknown name is tried again only for refused: the
// user has probably mistyped it.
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

// Run calls attempt until it succeeds or returns anything but a *Failure that is worth another attempt.
func (r *Retrier) Run(ctx context.Context, attempt func(backoff.Progress) error) error {
	return r.loop(ctx, attempt)
}

// Enough reports whether f, the failure of an attempt, is the last one because of the time that has passed.
func (r *Retrier) Enough(exec backoff.Progress, f *Failure) bool {
	return exec.ElapsedTime() > r.total || f.Class == Refused && exec.ElapsedTime() > r.refused
}

// Unanswered returns err if the server has not responded at all. A refusal, or a request to slow down, is a response.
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

// isTransport reports whether the request or its response was lost on the way.
func isTransport(err error) bool {
	var op *net.OpError
	var send interface{ ConnectionError() bool }
	return errors.As(err, &op) || errors.As(err, &send) && send.ConnectionError()
}

// ClassOf returns the class of an answer by its status, which may be 0, and the code of its error document.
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

// retryAfter reads the header's seconds; its other form, a date, is not used by stores.
func retryAfter(header string) time.Duration {
	seconds, err := strconv.ParseFloat(header, 64)
	if err != nil || !(seconds > 0) {
		return 0
	}
	return time.Duration(min(seconds, maxAfter.Seconds()) * float64(time.Second))
}
