package gsheets

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"os"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/google"
)

const (
	sheetsScope = "https://www.googleapis.com/auth/spreadsheets"
	driveScope  = "https://www.googleapis.com/auth/drive.metadata.readonly"
)

// authenticate returns a transport that adds access tokens to the requests of base, and the project whose quota they use, if one is configured.
//
// file must be the key of a service account: it can come from a table property, and other kinds of credentials can name programs and URLs to call.
// Without a file, Google's Application Default Credentials are used, which can be of any kind.
func authenticate(ctx context.Context, base http.RoundTripper, file string) (_ http.RoundTripper, quotaProject string, err error) {
	ctx = context.WithValue(ctx, oauth2.HTTPClient, &http.Client{Transport: base, Timeout: requestTimeout})
	creds, err := findCredentials(ctx, file)
	if err != nil {
		return nil, "", err
	}
	var key struct {
		QuotaProject string `json:"quota_project_id"`
	}
	if creds.JSON != nil { // the metadata server has none
		if err := json.Unmarshal(creds.JSON, &key); err != nil {
			return nil, "", err
		}
	}
	return &oauth2.Transport{Base: base, Source: creds.TokenSource}, cmp.Or(os.Getenv("GOOGLE_CLOUD_QUOTA_PROJECT"), key.QuotaProject), nil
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
