package cloudtest_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/azure"
	"github.com/winnowdb/winnow/connectors/stores/gcs"
	"github.com/winnowdb/winnow/connectors/stores/objectstore"
	"github.com/winnowdb/winnow/connectors/stores/objectstore/cloudtest"
	"github.com/winnowdb/winnow/connectors/stores/reststore"
	"github.com/winnowdb/winnow/connectors/stores/storetest"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/diag"
)

// cloud is a store with its server.
type cloud struct {
	*cloudtest.Server
	store *reststore.Store
	root  string
}

func inBothClouds(t *testing.T, test func(*testing.T, cloud)) {
	stores := map[string]func(objectstore.Config, *sys.Machine) *reststore.Store{"gs": gcs.New, "az": azure.New}
	for scheme, open := range stores {
		t.Run(scheme, func(t *testing.T) {
			test(t, cloud{cloudtest.Start(t), open(objectstore.Config{}, sys.Host("")), scheme + "://b/"})
		})
	}
}

// faults answer a request in the place of the server.
var faults = map[string]func(cloud, http.ResponseWriter, *http.Request){
	"throttled": func(_ cloud, w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Retry-After", "0.001")
		w.WriteHeader(http.StatusTooManyRequests)
	},
	"lost reply": func(c cloud, _ http.ResponseWriter, r *http.Request) {
		c.Respond(r)
		panic(http.ErrAbortHandler)
	},
	"cut reply": func(c cloud, w http.ResponseWriter, r *http.Request) {
		whole := c.Respond(r)
		maps.Copy(w.Header(), whole.Header())
		w.WriteHeader(whole.Code)
		w.Write(whole.Body.Bytes()[:whole.Body.Len()/2])
	},
	"page of a proxy": func(_ cloud, w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "<html>Welcome</html>") },
}

// failFirst applies a fault to the first attempt of each request.
func (c cloud) failFirst(fault string) {
	var seen sync.Map
	c.Before(func(w http.ResponseWriter, r *http.Request) bool {
		_, isRetry := seen.LoadOrStore(r.Method+r.RequestURI+r.Header.Get("Content-Range"), true)
		if !isRetry {
			faults[fault](c, w, r)
		}
		return !isRetry
	})
}

func TestReadsSurviveFaults(t *testing.T) {
	inBothClouds(t, func(t *testing.T, c cloud) {
		c.PageSize = 1
		c.Put("t", cloudtest.Object{Data: []byte("one ")})
		c.Put("t/a", cloudtest.Object{Data: []byte("two ")})
		c.Put("t/b", cloudtest.Object{Data: []byte("three")})
		for fault := range faults {
			c.failFirst(fault)
			if got, err := storetest.ReadAll(t.Context(), c.store, c.root+"t"); got != "one two three" || err != nil {
				t.Errorf("%s: got %q, %v", fault, got, err)
			}
		}
	})
}

func TestEmptyPageWithContinuation(t *testing.T) {
	empty := map[string]string{
		"gs://b/": `{"nextPageToken": "a"}`,
		"az://b/": `<EnumerationResults><Blobs /><NextMarker>a</NextMarker></EnumerationResults>`,
	}
	inBothClouds(t, func(t *testing.T, c cloud) {
		c.Put("a", cloudtest.Object{Data: []byte("one")})
		for emptyPages, want := range map[int32]string{1: "one <nil>", 2: "repeated or missing continuation"} {
			var requests atomic.Int32
			c.Before(func(w http.ResponseWriter, _ *http.Request) bool {
				isEmpty := requests.Add(1) <= emptyPages
				if isEmpty {
					fmt.Fprint(w, empty[c.root])
				}
				return isEmpty
			})
			if got := fmt.Sprintln(storetest.ReadAll(t.Context(), c.store, c.root)); !strings.Contains(got, want) {
				t.Errorf("got %q, want %q", got, want)
			}
		}
	})
}

func TestOneObjectNeedsNoListing(t *testing.T) {
	inBothClouds(t, func(t *testing.T, c cloud) {
		c.Put("file", cloudtest.Object{Data: []byte("one")})
		c.Put("marker", cloudtest.Object{})
		c.Before(func(w http.ResponseWriter, r *http.Request) bool {
			isListing := r.URL.Query().Has("prefix")
			if isListing {
				w.WriteHeader(http.StatusForbidden)
			}
			return isListing
		})
		for name, want := range map[string]string{"file": "one <nil>", "marker": "Forbidden", "folder": "Forbidden"} {
			if got := fmt.Sprintln(storetest.ReadAll(t.Context(), c.store, c.root+name)); !strings.Contains(got, want) {
				t.Errorf("%s: got %q, want %q", name, got, want)
			}
		}
	})
}

func TestRedirectIsNotFollowed(t *testing.T) {
	inBothClouds(t, func(t *testing.T, c cloud) {
		c.Before(func(w http.ResponseWriter, r *http.Request) bool {
			if r.URL.Path == "/elsewhere" {
				t.Error("the redirect was followed")
			}
			http.Redirect(w, r, "/elsewhere?sig=secret", http.StatusTemporaryRedirect)
			return true
		})
		_, err := storetest.ReadAll(t.Context(), c.store, c.root)
		if diag.KindOf(err) != diag.Denied || strings.Contains(err.Error(), "secret") {
			t.Errorf("got %v", err)
		}
	})
}

func TestUploadSurvivesLostReplies(t *testing.T) {
	data := make([]byte, 16<<20)
	rand.NewChaCha8([32]byte{}).Read(data)
	inBothClouds(t, func(t *testing.T, c cloud) {
		c.failFirst("lost reply")
		w, err := c.store.Create(t.Context(), c.root+connectors.IndexFolder+"/a")
		if err != nil {
			t.Fatal(err)
		}
		if _, err = w.Write(data); err != nil || len(c.Keys()) > 0 {
			t.Fatalf("before Close: %v, %q", err, c.Keys())
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
		if got, err := storetest.ReadAll(t.Context(), c.store, c.root); got != string(data) || err != nil {
			t.Errorf("got %d bytes, %v", len(got), err)
		}
	})
}

func TestOnlyIndexesChange(t *testing.T) {
	inBothClouds(t, func(t *testing.T, c cloud) {
		c.Put("t/a", cloudtest.Object{})
		_, created := c.store.Create(t.Context(), c.root+"t/b")
		removed := c.store.Remove(t.Context(), c.root+"t/")
		if diag.KindOf(created) != diag.Unsupported || diag.KindOf(removed) != diag.Unsupported || len(c.Keys()) != 1 {
			t.Errorf("got %v, %v, %q", created, removed, c.Keys())
		}
	})
}
