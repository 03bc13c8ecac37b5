package s3

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/s3/s3test"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
)

func TestMoveOfVersions(t *testing.T) {
	const key, data = "t/a=1 +%2F?é", "0123456789"
	copies := func(r *http.Request) bool { return r.Header.Get("X-Amz-Copy-Source") != "" }
	puts := func(r *http.Request) bool { return r.Method == http.MethodPut }
	deletes := func(r *http.Request) bool { return r.URL.Query().Has("delete") }
	conditional := func(r *http.Request) bool {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(body))
		return deletes(r) && bytes.Contains(body, []byte("<ETag>"))
	}
	for name, c := range map[string]struct {
		refuses   func(*http.Request) bool
		status    int
		keys      []string
		downloads int
		denied    bool
	}{
		"plain":        {keys: []string{"to"}},
		"archived":     {keys: []string{key}},
		"changed":      {keys: []string{key}},
		"no copies":    {refuses: copies, status: 501, keys: []string{"to"}, downloads: 1},
		"ignores them": {refuses: copies, status: 200, keys: []string{"to"}, downloads: 1},
		"tagged":       {refuses: copies, status: 403, keys: []string{"to"}, downloads: 1},
		"no writes":    {refuses: puts, status: 403, keys: []string{key}, denied: true},
		"no condition": {refuses: conditional, status: 501, keys: []string{"to"}},
		"strict XML":   {refuses: conditional, status: 400, keys: []string{"to"}},
		"locked":       {refuses: deletes, status: 403, keys: []string{key, "to"}, denied: true},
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
				copied, err := s.CopyVersions(t.Context(), []connectors.Object{*from}, []string{"s3://b/to"})
				err = errors.Join(err, s.RemoveVersions(t.Context(), copied))
				expected := err == nil
				if c.denied {
					expected = diag.KindOf(err) == diag.Denied
				}
				if !expected || !slices.Equal(f.Keys(), c.keys) {
					t.Fatalf("error: %v, keys: %q", err, f.Keys())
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

func TestCopiesOfABatchKeepTheirKeys(t *testing.T) {
	const objects, inFolder = 60, 4
	for name, c := range map[string]struct {
		usual string
		other []int // these have another key
		heads int
	}{
		"plain":             {"", nil, sampleSize},
		"one among plain":   {"", []int{1}, sampleSize + 1},
		"one key":           {"usual", nil, sampleSize + objects/inFolder},
		"key was changed":   {"usual", []int{58, 59}, sampleSize + objects},
		"key of one folder": {"usual", []int{4, 5, 6, 7}, sampleSize + objects/inFolder + objects},
	} {
		f := newFake(t)
		s := f.store()
		var from []connectors.Object
		var to, keys []string
		for i := range objects {
			ctx, key, p := t.Context(), c.usual, fmt.Sprintf("s3://b/t/%d/%d", i/inFolder, i)
			if slices.Contains(c.other, i) {
				key = "other"
			}
			if key != "" {
				ctx = settings.NewContext(ctx, map[string]string{"fs.s3a.encryption.algorithm": "SSE-KMS", "fs.s3a.encryption.key": key})
			}
			w, err := s.Create(ctx, p)
			if err := fill([]byte("1"), w, err); err != nil {
				t.Fatal(err)
			}
			o, err := connectors.Find(ctx, s, p)
			if err != nil {
				t.Fatal(err)
			}
			from, to, keys = append(from, *o), append(to, fmt.Sprint("s3://b/", i)), append(keys, key)
		}
		before := f.Requests("HEAD")
		copied, err := s.CopyVersions(t.Context(), from, to)
		if heads := f.Requests("HEAD") - before; err != nil || len(copied) != objects || heads != c.heads {
			t.Errorf("%s: %d copies with %d HEAD requests: %v", name, len(copied), heads, err)
		}
		for i, want := range keys {
			if got := f.Header(fmt.Sprint(i), "X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id"); got != want {
				t.Errorf("%s: copy %d has the key %q, want %q", name, i, got, want)
			}
		}
	}
}
