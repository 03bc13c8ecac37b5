package reststore

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"github.com/aws/smithy-go"

	"github.com/winnowdb/winnow/connectors/client/awsclient"
	"github.com/winnowdb/winnow/connectors/client/breaker"
	"github.com/winnowdb/winnow/connectors/stores/objectstore"
	"github.com/winnowdb/winnow/proto/diag"
)

// longestError and longestDocument limit the bytes that are read of an error response, and of a page of a listing.
const longestError, longestDocument = 64 << 10, 128 << 20

// Client sends the requests to one bucket. It follows no redirect, so credentials go only to its endpoint.
type Client struct {
	Endpoint string // a URL without a trailing slash
	Order    objectstore.Order
	Login    *Login // nil if requests carry no access token
	// Finish adds the headers that the service wants in each request, and any credentials other than a token.
	Finish func(*http.Request)
	// Reason returns the code and the message of an error response.
	Reason func(header http.Header, body []byte) (code, message string)

	store  *Store
	limits *objectstore.Bucket

	isPublic   atomic.Bool // the last request without a token was accepted
	takesToken atomic.Bool // a request with a token was accepted
}

// Sender implements Bucket.
func (c *Client) Sender() *Client { return c }

// Request is a request that can be sent several times.
type Request struct {
	Method string
	Path   string // escaped, and relative to the endpoint
	Query  url.Values
	Header http.Header
	Body   []byte
}

// Do sends r with retries. Unless parse is nil, it gets the response, and any error from it causes another attempt.
func (c *Client) Do(ctx context.Context, r Request, parse func(header http.Header, body []byte) error) error {
	limit := 3*c.store.Stall + time.Duration(len(r.Body)/objectstore.SlowestUpload)*time.Second
	return c.limits.Do(ctx, c.store.kind+".call", limit, func(ctx context.Context, _ bool) error {
		resp, err := c.Try(ctx, r)
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		body, err := io.ReadAll(io.LimitReader(resp.Body, longestDocument))
		if err == nil && parse != nil {
			err = parse(resp.Header, body)
		}
		if err != nil {
			return fmt.Errorf("%w: %w", objectstore.ErrBadResponse, err)
		}
		return nil
	})
}

// Try makes one attempt. A public bucket needs no setting: a read goes without a token if there is none, or if the
// bucket has never accepted it, as Azure does not for another tenant's container.
func (c *Client) Try(ctx context.Context, r Request) (*http.Response, error) {
	if c.Login == nil {
		return c.send(ctx, r, "")
	}
	isRead := r.Method == http.MethodGet || r.Method == http.MethodHead
	if isRead && c.isPublic.Load() {
		if resp, err := c.sendPublic(ctx, r); !IsRefusal(err) {
			return resp, err
		}
	}
	var resp *http.Response
	token, err := c.Login.token(ctx)
	if err == nil {
		if resp, err = c.sendWithToken(ctx, r, token); !IsRefusal(err) {
			return resp, err
		}
	}
	if isRead && !c.takesToken.Load() {
		if resp, err := c.sendPublic(ctx, r); !IsRefusal(err) {
			return resp, err
		}
	}
	return nil, err
}

func (c *Client) sendPublic(ctx context.Context, r Request) (*http.Response, error) {
	resp, err := c.send(ctx, r, "")
	c.isPublic.Store(err == nil || IsMissing(err))
	return resp, err
}

func (c *Client) sendWithToken(ctx context.Context, r Request, token string) (*http.Response, error) {
	resp, err := c.send(ctx, r, token)
	if awsclient.Status(err) == http.StatusUnauthorized {
		if fresh := c.Login.replace(ctx, token); fresh != token {
			resp, err = c.send(ctx, r, fresh)
		}
	}
	if err == nil {
		c.takesToken.Store(true)
	}
	return resp, err
}

func (c *Client) send(ctx context.Context, r Request, token string) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, r.Method, c.Endpoint+r.Path, bytes.NewReader(r.Body))
	if err != nil {
		return nil, err
	}
	req.URL.RawQuery = strings.ReplaceAll(r.Query.Encode(), "+", "%20")
	maps.Copy(req.Header, r.Header)
	req.Header.Set("User-Agent", "winnow")
	if token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	c.Finish(req)
	// Unlike an http.Client, a transport does not quote a signed URL in its errors.
	resp, err := awsclient.Metered{Base: c.store.transport()}.RoundTrip(req)
	if err != nil {
		return nil, err
	}
	// Google acknowledges a part of an upload with the status of a redirect.
	wantsNextPart := resp.StatusCode == http.StatusPermanentRedirect && r.Header.Get("Content-Range") != ""
	if resp.StatusCode >= http.StatusMultipleChoices && !wantsNextPart {
		return nil, c.errorOf(resp)
	}
	return resp, nil
}

func (c *Client) errorOf(resp *http.Response) error {
	defer resp.Body.Close()
	body, _ := io.ReadAll(io.LimitReader(resp.Body, longestError)) // the status is enough if the body is cut
	code, message := c.Reason(resp.Header, body)
	reason := &smithy.GenericAPIError{Code: cmp.Or(code, resp.Status), Message: message}
	return awsclient.ResponseError(resp, reason)
}

// NewCall implements objectstore.Protocol.
func (c *Client) NewCall() objectstore.Call { return call{} }

// call has no state, since buckets do not move, and Try deals with tokens.
type call struct{}

func (call) Prepare(context.Context) error { return nil }

func (call) Review(_ context.Context, f *awsclient.Failure) {
	if f.Class == awsclient.Moved {
		f.Class = awsclient.Final
	}
	if awsclient.Code(f.Err) == "BlobModifiedWhileReading" { // Azure's 409 for the read of a busy append blob
		f.Class = awsclient.Broken
	}
}

// IsRefusal reports whether a server has refused a request for its credentials, or for their absence.
func IsRefusal(err error) bool {
	status, code := awsclient.Status(err), awsclient.Code(err)
	isAzures := code == "ResourceNotFound" || code == "PublicAccessNotPermitted" || code == "InvalidAuthenticationInfo"
	isForbidden := status == http.StatusForbidden && awsclient.ClassOf(status, code) != awsclient.Throttled
	return status == http.StatusUnauthorized || isForbidden || isAzures
}

// IsMissing reports whether a server has said that an object or its bucket does not exist.
func IsMissing(err error) bool {
	return awsclient.Status(err) == http.StatusNotFound && !IsRefusal(err)
}

// Explain is objectstore.Protocol.Explain for the errors that are alike in both clouds.
func (c *Client) Explain(err error, path string) error {
	if isRedirect := awsclient.Status(err)/100 == 3; isRedirect { // its target is not shown, since it may be signed
		return diag.Errorf(diag.Denied, "%s: %s answers with a redirect, which is not followed", path, c.Endpoint).
			WithHint("check the endpoint and the proxy")
	}
	_, isExplained := errors.AsType[*diag.Error](err)
	if f := awsclient.Classify(err); f != nil && f.Class == awsclient.Refused && !isExplained {
		return breaker.Unavailable("%s: cannot reach %s: %w", path, c.Endpoint, awsclient.Reason(err)).WithHint(networkHint)
	}
	return awsclient.Explain(err, path, c.Endpoint)
}

// Refusal returns a user-facing error with the server's reason for err.
func Refusal(kind diag.Kind, err error, path, remedy string) error {
	return diag.Errorf(kind, "%s: %w", path, awsclient.Reason(err)).WithHint("%s", remedy)
}

// Query returns the parameters that have a value.
func Query(parameters map[string]string) url.Values {
	query := url.Values{}
	for name, value := range parameters {
		if value != "" {
			query.Set(name, value)
		}
	}
	return query
}
