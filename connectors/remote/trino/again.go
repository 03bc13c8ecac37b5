package trino

import (
	"context"
	"net/http"
	"strconv"
	"time"

	"github.com/winnowdb/winnow/proto/diag"
)

const (
	firstPause   = 50 * time.Millisecond
	longestPause = 2 * time.Second
	// longestAfter is the longest Retry-After that the client honours.
	longestAfter = time.Minute
	// lostTries is how many times a request is sent if no response arrives.
	lostTries = 3
)

// repeat is a retry policy: it says after which kinds of failure a request may be sent again. Each value also allows the retries of all lower values.
type repeat int

const (
	afterThrottling repeat = iota // 429: the request has not been carried out
	afterGateway                  // 502, 503 and 504: it may have been
	afterLoss                     // no response, or an incomplete one
)

// again reports whether r allows a retry after a response with the given HTTP status.
func (r repeat) again(status int) bool {
	gateway := status == http.StatusBadGateway || status == http.StatusServiceUnavailable || status == http.StatusGatewayTimeout
	return status == http.StatusTooManyRequests || gateway && r >= afterGateway
}

// insist is like send, but retries the request for a limited time, as the protocol requires of clients behind a load balancer. The given retry policy
// selects which failures are retried. insist returns the outcome of the last attempt.
func (e *Engine) insist(ctx context.Context, when repeat, method, path, body string, headers http.Header) (*response, error) {
	begun, lost := time.Now(), 0
	for pause := min(firstPause, e.busyFor); ; pause = min(2*pause, longestPause) {
		res, err := e.send(ctx, method, path, body, headers)
		wait, again := pause, false
		if err == nil {
			wait, again = max(pause, res.after), when.again(res.status)
		} else {
			lost++
			again = when >= afterLoss && lost < lostTries && diag.KindOf(err) == diag.Unavailable
		}
		if !again || time.Since(begun) > e.busyFor || wait > longestAfter {
			return res, err
		}
		select {
		case <-time.After(wait):
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

// retryAfter returns the delay that a Retry-After header specifies, in seconds or as a date. The result is 0 or negative if it specifies none.
func retryAfter(header string) time.Duration {
	if seconds, err := strconv.ParseInt(header, 10, 32); err == nil {
		return time.Duration(seconds) * time.Second
	}
	if at, err := http.ParseTime(header); err == nil {
		return time.Until(at)
	}
	return 0
}
