package gsheets

import (
	"cmp"
	"context"
	"encoding/json"
	"encoding/pem"
	"errors"
	"net/http"
	"os"
	"time"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/google"
)

const (
	sheetsScope = "https://www.googleapis.com/auth/spreadsheets"
	driveScope  = "https://www.googleapis.com/auth/drive.metadata.readonly"
	// tokenTimeout is short, because all requests wait for the same token.
	tokenTimeout = 15 * time.Second
)

// authenticate wraps the transport base so that it adds an access token to each request. It also returns the Google Cloud project whose quota the
// requests use, if one is configured.
//
// file must contain a service account key. Other kinds of credentials are refused because they can name programs and URLs to call, and file can come
// from a table property. If file is "", Google's Application Default Credentials are used, which can be of any kind.
func authenticate(ctx context.Context, base http.RoundTripper, file string) (_ http.RoundTripper, quotaProject string, err error) {
	tokens := &tokenService{base: base}
	ctx = context.WithValue(ctx, oauth2.HTTPClient, &http.Client{Transport: tokens, Timeout: tokenTimeout})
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
	tokens.source = creds.TokenSource
	return tokenTransport{base, tokens}, cmp.Or(os.Getenv("GOOGLE_CLOUD_QUOTA_PROJECT"), key.QuotaProject), nil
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
