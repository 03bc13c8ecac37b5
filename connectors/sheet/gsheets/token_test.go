package gsheets

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"

	"golang.org/x/oauth2"
)

// stalledTokens cancels the request, and returns no token until the test ends.
type stalledTokens struct {
	cancel func()
	end    <-chan struct{}
}

func (s stalledTokens) Token() (*oauth2.Token, error) {
	s.cancel()
	<-s.end
	return nil, errors.New("no token")
}

func TestCancelWhileFetchingToken(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	transport := tokenTransport{tokens: &tokenService{source: stalledTokens{cancel, t.Context().Done()}}}
	if _, err := transport.RoundTrip(httptest.NewRequestWithContext(ctx, http.MethodGet, "/", nil)); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}
