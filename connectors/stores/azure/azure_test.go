package azure

import (
	"encoding/xml"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/client/azurename"
	"github.com/winnowdb/winnow/connectors/stores/objectstore"
	"github.com/winnowdb/winnow/connectors/stores/objectstore/cloudtest"
	"github.com/winnowdb/winnow/connectors/stores/reststore"
	"github.com/winnowdb/winnow/connectors/stores/storetest"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/diag"
)

func TestSpellings(t *testing.T) {
	cloudtest.Start(t).Put("t/a", cloudtest.Object{Data: []byte("one")})
	for location, want := range map[string]string{
		"az://b": "one <nil>", "az://shop.blob.core.windows.net/b": "one <nil>",
		"abfss://b@shop.dfs.core.windows.net/t/a": "one <nil>",
		"wasb://b@shop.blob.core.windows.net/t":   "one <nil>",
		"abfss://b@shop.dfs.localhost/t":          "is not in the Azure cloud",
		"az://shop.blob.core.windows.net/":        "names no container",
		"az://b/u/../t/a":                         "would rewrite",
		`az://b/t\a`:                              "would rewrite",
		"az://c/":                                 `no container "c"`,
	} {
		if got := fmt.Sprintln(storetest.ReadAll(t.Context(), newStore(), location)); !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", location, got, want)
		}
	}
}

func TestAppendBlobIsReadToItsListedLength(t *testing.T) {
	server, store := cloudtest.Start(t), newStore()
	server.Append("t/a", "one\n")
	var listed []connectors.Object
	for _, prefix := range []string{"az://b/t/", "az://b/t/a"} {
		for o, err := range store.List(t.Context(), prefix) {
			if err != nil {
				t.Fatal(err)
			}
			listed = append(listed, o)
		}
	}
	if len(listed) != 2 || listed[0] != listed[1] {
		t.Fatalf("the listing and HEAD differ: %v", listed)
	}
	server.Append("t/a", "two\n")
	if got, err := storetest.Read(t.Context(), store, listed[0], 0, 4); got != "one\n" || err != nil {
		t.Errorf("got %q, %v", got, err)
	}
	for _, other := range []string{"1\n", "uno\n", "uno\ndos\n"} {
		server.Put("t/a", cloudtest.Object{Data: []byte(other), IsAppendBlob: true})
		if got, err := storetest.Read(t.Context(), store, listed[0], 0, 4); !errors.Is(err, connectors.ErrChanged) {
			t.Errorf("replaced by %q: got %q, %v", other, got, err)
		}
	}
}

func TestBusyAppendBlob(t *testing.T) {
	server, store := cloudtest.Start(t), newStore()
	server.Append("a", "one\n")
	listed, err := connectors.Find(t.Context(), store, "az://b/a")
	if err != nil {
		t.Fatal(err)
	}
	server.Append("a", "two\n")
	var hasFailed atomic.Bool
	server.Before(func(w http.ResponseWriter, r *http.Request) bool {
		if r.Header.Get("X-Ms-Range") == "" {
			return false
		}
		if !hasFailed.Swap(true) {
			cloudtest.FailAsAzure(w, http.StatusConflict, "BlobModifiedWhileReading")
			return true
		}
		w.Header().Set("X-Ms-Blob-Type", appendBlob) // but no time of creation
		w.Header().Set("Content-Range", "bytes 0-3/8")
		w.WriteHeader(http.StatusPartialContent)
		fmt.Fprint(w, "one\n")
		return true
	})
	if got, err := storetest.Read(t.Context(), store, *listed, 0, 4); got != "one\n" || err != nil {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestFoldersAreNoFiles(t *testing.T) {
	server := cloudtest.Start(t)
	server.Put("t", cloudtest.Object{IsFolder: true})
	server.Put("t/d=1", cloudtest.Object{IsFolder: true})
	for o, err := range newStore().List(t.Context(), "az://b/t") {
		t.Errorf("got %v, %v", o, err)
	}
}

func TestParsePage(t *testing.T) {
	const usual = "<Properties><Content-Length>3</Content-Length><Content-MD5 />" +
		"<Last-Modified>Fri, 03 May 2024 00:00:00 GMT</Last-Modified></Properties>"
	for blob, want := range map[string]string{
		`<Name> a&amp;b+%20&#x85;</Name>`:                                                 " a&b+%20\u0085 3",
		`<Name Encoded="true">a%EF%BF%BE</Name>`:                                          "a\ufffe 3",
		`<Name>a</Name><Metadata><Name>b</Name><Blob>c</Blob><Blobs>d</Blobs></Metadata>`: "a 3",
		`<Name>a</Name><Metadata><Hdi_isfolder>true</Hdi_isfolder></Metadata>`:            "",
	} {
		document := xml.Header + "<EnumerationResults>\n <Blobs><Blob>" + blob + usual + "</Blob></Blobs></EnumerationResults>"
		page, err := parsePage(document, "")
		got := ""
		for _, o := range page.Objects {
			got += fmt.Sprint(o.Path, " ", o.Size)
		}
		if got != want || err != nil {
			t.Errorf("%s: got %q, %v", blob, got, err)
		}
		for n := range len(document) {
			if _, err := parsePage(document[:n], ""); err == nil {
				t.Errorf("a cut listing was accepted: %s", document[:n])
			}
		}
	}
}

func TestErrors(t *testing.T) {
	const key, sas = "AccountKey=dGVzdA==", "SharedAccessSignature=?sig=dGVzdA%3D%3D&se="
	for _, c := range []struct {
		credentials string
		status      int
		code        string
		kind        diag.Kind
		want        string
	}{
		{key, 403, "AuthenticationFailed", diag.Auth, "account's key"},
		{key, 403, "KeyBasedAuthenticationNotPermitted", diag.Auth, "az login"},
		{key, 400, "InvalidAuthenticationInfo", diag.Auth, "account's key"},
		{key, 403, "", diag.Denied, "proxy"},
		{key, 409, "BlobArchived", diag.Denied, "rehydrate"},
		{key, 503, "ServerBusy", diag.Throttled, "throttling"},
		{key + "!", 500, "", diag.Config, "Base64"},
		{sas + "2020-01-01", 403, "AuthenticationFailed", diag.Auth, "expired at 2020-01-01"},
		{sas + "2999-01-01T00:00:00Z", 403, "AuthorizationPermissionMismatch", diag.Denied, "read and list"},
		{"SharedAccessSignature=sv=2021", 500, "", diag.Config, "in quotes"},
		{"", 404, "ResourceNotFound", diag.Auth, "needs a key"},
	} {
		server := cloudtest.Start(t)
		t.Setenv("AZURE_STORAGE_CONNECTION_STRING", "BlobEndpoint="+server.URL+"/shop;"+c.credentials)
		server.Before(func(w http.ResponseWriter, _ *http.Request) bool {
			cloudtest.FailAsAzure(w, c.status, c.code)
			return true
		})
		_, err := storetest.ReadAll(t.Context(), New(objectstore.Config{RetryFor: 1}, sys.Host("")), "az://b/")
		d, ok := errors.AsType[*diag.Error](err)
		if !ok || d.Kind != c.kind {
			t.Errorf("%+v: got %v", c, err)
		} else if text := d.Error() + d.Hint; !strings.Contains(text, c.want) || strings.Contains(text, "dGVzdA") {
			t.Errorf("%+v: got %s", c, text)
		}
	}
}

func TestOtherAccountsGetNoSecret(t *testing.T) {
	s := &service{
		account: azurename.Account{Name: "shop", Suffix: "core.windows.net", Endpoint: "https://localhost"},
		secret:  secret{key: []byte("key")}, login: &reststore.Login{},
	}
	own, other := s.Open("shop/b").(*container), s.Open("other/b").(*container)
	if own.secret.isEmpty() || own.Login != nil {
		t.Error("the default account does not use its key")
	}
	if !other.secret.isEmpty() || other.Login == nil || other.Endpoint != "https://other.blob.core.windows.net" {
		t.Errorf("got %+v at %s", other.secret, other.Endpoint)
	}
	failure := other.Explain(diag.Errorf(diag.Auth, "cannot log in"), "").(*diag.Error)
	if !strings.Contains(failure.Hint, "serves only https://localhost") {
		t.Errorf("got the hint %q", failure.Hint)
	}
}

func TestWorkerWithAnotherDefaultAccount(t *testing.T) {
	cloudtest.Start(t).Append("a", "one")
	for _, c := range []struct{ coordinator, location, want string }{
		{"shop", "az://b/", "one <nil>"},
		{"prod", "az://b/", `"prod" on the coordinator, but "shop" on a worker`},
		{"prod", "abfss://b@shop.dfs.core.windows.net/", "one <nil>"},
	} {
		ctx := azurename.WithCoordinator(t.Context(), c.coordinator)
		if got := fmt.Sprintln(storetest.ReadAll(ctx, newStore(), c.location)); !strings.Contains(got, c.want) {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestDefaultChainWithoutCredentials(t *testing.T) {
	t.Setenv("AZURE_TOKEN_CREDENTIALS", "EnvironmentCredential") // it then asks no service
	t.Setenv("AZURE_TENANT_ID", "")
	_, err := defaultToken(t.Context(), nil)
	if !errors.Is(err, reststore.ErrNoCredentials) || !strings.Contains(err.Error(), "\tEnvironment: missing") {
		t.Errorf("got %v", err)
	}
}
