package gsheets

import (
	"cmp"
	"context"
	"encoding/json"
	"encoding/pem"
	"errors"
	"net/http"
	"os"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/google"
)

const (
	sheetsScope = "https://www.googleapis.com/auth/spreadsheets"
	driveScope  = "https://www.googleapis.com/auth/drive.metadata.readonly"
)

// authenticate wraps the transport base so that it adds an access token to each request. It also returns the Google Cloud project whose quota the
// requests use, if one is configured.
//
// file must contain a service account key. Other kinds of credentials are refused because they can name programs and URLs to call, and file can come
// from a table property. If file is "", Google's Application Default Credentials are used, which can be of any kind.
func authenticate(ctx context.Context, base http.RoundTripper, file string) (_ http.RoundTripper, quotaProject string, err error) {
	ctx = context.WithValue(ctx, oauth2.HTTPClient, &http.Client{Transport: base, Timeout: requestTimeout})
	creds, err := findCredentials(ctx, file)
	if err != nil {
		return nil, "", err
	}
	var key struct {
		Type         string `json:"type"`
		PrivateKey   string `json:"private_key"`
		QuotaProject string `json:"quota_project_id"`
	}
	if creds.JSON != nil { // the metadata server has none
		if err := json.Unmarshal(creds.JSON, &key); err != nil {
			return nil, "", err
		}
	}
	if key.Type == string(google.ServiceAccount) {
		if block, _ := pem.Decode([]byte(key.PrivateKey)); block == nil { // oauth2 would only fail with the first request, which is retried
			return nil, "", errors.New("the service account file contains no valid private_key")
		}
	}
	return tokenTransport{base, creds.TokenSource}, cmp.Or(os.Getenv("GOOGLE_CLOUD_QUOTA_PROJECT"), key.QuotaProject), nil
}

// tokenTransport adds an access token to each request. Unlike oauth2.Transport, it stops waiting for a token when the request is cancelled.
type tokenTransport struct {
	base   http.RoundTripper
	tokens oauth2.TokenSource
}

func (t tokenTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	var token *oauth2.Token
	fetched := make(chan error, 1)
	go func() { // ends within requestTimeout
		var err error
		token, err = t.tokens.Token()
		fetched <- err
	}()
	var err error
	select {
	case err = <-fetched:
	case <-req.Context().Done():
		err = req.Context().Err()
	}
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

func findCredentials(ctx context.Context, file string) (*google.Credentials, error) {
	if file == "" {
		return google.FindDefaultCredentials(ctx, sheetsScope, driveScope)
	}
	key, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	return google.CredentialsFromJSONWithType(ctx, key, google.ServiceAccount, sheetsScope, driveScope)
}
