package gsheets

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"

	"golang.org/x/oauth2"
	"golang.org/x/sync/singleflight"
)

// maxTokenBytes is the maximum number of bytes that are read from a response of the token service.
const maxTokenBytes = 1 << 20

// tokenTransport adds an access token to each request. Unlike oauth2.Transport, it stops waiting for a token when the request is cancelled.
type tokenTransport struct {
	base   http.RoundTripper
	tokens *tokenService
}

func (t tokenTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	token, err := t.tokens.token(req.Context())
	if err != nil {
		if req.Body != nil {
			req.Body.Close() // as a RoundTripper must
		}
		return nil, err
	}
	req = req.Clone(req.Context())
	token.SetAuthHeader(req)
	return t.base.RoundTrip(req)
}

// tokenService gets access tokens. Package oauth2 reduces most errors to text, so tokenService also carries its
// requests, to tell an outage from refused credentials.
type tokenService struct {
	base     http.RoundTripper
	source   oauth2.TokenSource
	fetching singleflight.Group
	outage   *failure // of the running fetch
}

// token returns a valid token. The error is a *failure if another attempt could succeed.
func (s *tokenService) token(ctx context.Context) (*oauth2.Token, error) {
	fetched := s.fetching.DoChan("", func() (any, error) {
		s.outage = nil
		token, err := s.source.Token()
		if err != nil && s.outage != nil {
			err = s.outage
		}
		return token, err
	})
	select {
	case r := <-fetched:
		if shared, ok := r.Err.(*failure); ok {
			own := *shared
			own.err = fmt.Errorf("cannot get an access token: %v", short{shared.err})
			return nil, &own
		}
		return r.Val.(*oauth2.Token), r.Err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (s *tokenService) RoundTrip(req *http.Request) (*http.Response, error) {
	var body []byte
	resp, err := s.base.RoundTrip(req)
	if err == nil {
		body, err = io.ReadAll(io.LimitReader(resp.Body, maxTokenBytes))
		resp.Body.Close()
	}
	if err != nil {
		s.outage = classify(err)
		return nil, err
	}
	s.outage = classify(&apiError{Code: resp.StatusCode, body: string(body), retryAfter: resp.Header.Get("Retry-After")})
	resp.Body = io.NopCloser(bytes.NewReader(body))
	return resp, nil
}
