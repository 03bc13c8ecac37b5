package s3

import (
	"errors"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/s3/s3test"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
)

func TestRelocate(t *testing.T) {
	const key, data = "t/a=1 +%2F?é", "0123456789"
	copies := func(r *http.Request) bool { return r.Header.Get("X-Amz-Copy-Source") != "" }
	puts := func(r *http.Request) bool { return r.Method == http.MethodPut }
	deletes := func(r *http.Request) bool { return r.URL.Query().Has("delete") }
	for name, c := range map[string]struct {
		refuses        func(*http.Request) bool
		status         int
		keys           []string
		downloads      int
		pinned, denied bool
	}{
		"plain":        {keys: []string{"to"}},
		"archived":     {keys: []string{key}, pinned: true},
		"changed":      {keys: []string{key}},
		"no copies":    {refuses: copies, status: 501, keys: []string{"to"}, downloads: 1},
		"ignores them": {refuses: copies, status: 200, keys: []string{"to"}, downloads: 1},
		"tagged":       {refuses: copies, status: 403, keys: []string{"to"}, downloads: 1},
		"no writes":    {refuses: puts, status: 403, keys: []string{key}, denied: true},
		"locked":       {refuses: deletes, status: 403, keys: []string{key, "to"}, pinned: true},
	} {
		for _, part := range []int64{copyPartSize, 3} {
			t.Run(name, func(t *testing.T) {
				f := newFake(t)
				s := f.store()
				s.copyPart = part
				session := map[string]string{"fs.s3a.encryption.algorithm": "SSE-KMS", "fs.s3a.encryption.key": "Logs"}
				w, err := s.Create(settings.NewContext(t.Context(), session), "s3://b/"+key)
				if err := fill([]byte(data), w, err); err != nil {
					t.Fatal(err)
				}
				from, err := connectors.Find(t.Context(), s, "s3://b/"+key)
				if err != nil {
					t.Fatal(err)
				}
				switch name {
				case "archived":
					f.Archive(key, "GLACIER", false)
				case "changed":
					f.Put(key, []byte("new"))
				}
				f.Before(func(w http.ResponseWriter, r *http.Request) bool {
					refused := c.refuses != nil && c.refuses(r)
					if refused && c.status == http.StatusOK {
						w.Header().Set("ETag", `"empty"`)
					} else if refused {
						s3test.Fail(w, c.status, strings.ReplaceAll(http.StatusText(c.status), " ", ""))
					}
					return refused
				})
				pinned, err := s.Relocate(t.Context(), *from, "s3://b/to")
				expected := err == nil
				if c.denied {
					expected = diag.KindOf(err) == diag.Denied
				} else if name == "changed" {
					expected = errors.Is(err, connectors.ErrChanged)
				}
				if !expected || pinned != c.pinned || !slices.Equal(f.Keys(), c.keys) {
					t.Fatalf("pinned: %v, error: %v, keys: %q", pinned, err, f.Keys())
				}
				if _, left := f.Uploads(); left > 0 || f.Requests("GET /b/t/") != c.downloads {
					t.Errorf("%d uploads are left after %d downloads", left, f.Requests("GET /b/t/"))
				}
				got := string(f.Object("to")) + f.Header("to", "X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id")
				if slices.Contains(c.keys, "to") && got != data+"Logs" {
					t.Errorf("the copy and its key are %q", got)
				}
			})
		}
	}
}
