package gsheets

import (
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// TestCredentials reads a worksheet with each kind of credentials. One server plays the token endpoint, the metadata server and the Sheets API.
func TestCredentials(t *testing.T) {
	f := newFake(t, "One")
	f.Tabs[0].Cells = [][]any{{"a"}, {"x"}}
	sent := make(chan string, 10)
	failures := make(chan int, 1) // the status of the next response of the token service; 0: none
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		switch {
		case strings.HasPrefix(r.URL.Path, "/v4/"):
			sent <- r.Header.Get("Authorization") + "," + r.Header.Get("X-Goog-User-Project")
			f.ServeHTTP(w, r)
		case len(failures) > 0:
			status := <-failures
			if status == 0 {
				panic(http.ErrAbortHandler)
			}
			w.WriteHeader(status)
		case r.URL.Path == "/revoked":
			http.Error(w, `{"error":"invalid_grant"}`, http.StatusBadRequest)
		default:
			grant := r.FormValue("grant_type")
			fmt.Fprintf(w, `{"access_token":"t-%s","token_type":"Bearer","expires_in":3600}`, grant[strings.LastIndexByte(grant, ':')+1:])
		}
	}))
	defer server.Close()
	m := sys.Host("")
	m.Dial = func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, server.Listener.Addr().String())
	}
	dir := t.TempDir()
	t.Setenv("HOME", dir)
	t.Setenv("GCE_METADATA_HOST", server.Listener.Addr().String())
	t.Setenv("GOOGLE_CLOUD_QUOTA_PROJECT", "")
	write := func(name string, v map[string]any) string {
		path := filepath.Join(dir, name)
		b, err := json.Marshal(v)
		if err == nil {
			err = os.WriteFile(path, b, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
		return path
	}
	key, err := rsa.GenerateKey(rand.Reader, 1024)
	if err != nil {
		t.Fatal(err)
	}
	pemKey := string(pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)}))
	account := write("account", map[string]any{"type": "service_account", "client_email": "a@example.org", "private_key": pemKey, "token_uri": server.URL})
	revoked := write("revoked", map[string]any{"type": "service_account", "client_email": "a@example.org", "private_key": pemKey, "token_uri": server.URL + "/revoked"})
	user := write("user", map[string]any{"type": "authorized_user", "refresh_token": "r", "token_uri": server.URL, "quota_project_id": "billed"})
	external := write("external", map[string]any{
		"type": "external_account", "audience": "pool", "subject_token_type": "jwt", "token_url": server.URL, "credential_source": map[string]any{"file": user},
	})
	for file, status := range map[string]int{account: 0, user: http.StatusTooManyRequests, external: http.StatusServiceUnavailable} {
		t.Setenv("GOOGLE_APPLICATION_CREDENTIALS", file)
		failures <- status
		rows, err := read(t, New(Config{Endpoint: "http://sheets.test"}, m), map[string]string{property.SpreadsheetID.Key: "id", "columns": "a"})
		if err != nil || len(rows) != 1 {
			t.Fatalf("%s after status %d: %q, %v", file, status, rows, err)
		}
		for len(sent) > 0 {
			<-sent
		}
	}
	for _, c := range []struct{ name, property, env, headers, refusal string }{
		{name: "service account", property: account, headers: "Bearer t-jwt-bearer,"},
		{name: "default service account", env: account, headers: "Bearer t-jwt-bearer,"},
		{name: "authorized user", env: user, headers: "Bearer t-refresh_token,billed"},
		{name: "external account", env: external, headers: "Bearer t-token-exchange,"},
		{name: "metadata server", headers: "Bearer t-,"},
		{name: "external account in a table property", property: external, refusal: "service_account"},
		{name: "revoked key", property: revoked, refusal: "invalid_grant"},
	} {
		t.Setenv("GOOGLE_APPLICATION_CREDENTIALS", c.env)
		props := map[string]string{property.SpreadsheetID.Key: "id", "columns": "a", property.Credentials.Key: c.property}
		rows, err := read(t, New(Config{Endpoint: "http://sheets.test"}, m), props)
		if c.refusal != "" {
			if diag.KindOf(err) != diag.Auth || !strings.Contains(err.Error(), c.refusal) || len(sent) > 0 {
				t.Errorf("%s: %v after %d requests", c.name, err, len(sent))
			}
			continue
		}
		if err != nil || len(rows) != 1 {
			t.Errorf("%s: %q, %v", c.name, rows, err)
		}
		for len(sent) > 0 {
			if got := <-sent; got != c.headers {
				t.Errorf("%s: sent %q, want %q", c.name, got, c.headers)
			}
		}
	}
}
