package s3

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/s3/s3test"
	"github.com/winnowdb/winnow/proto/scaletest"
	"github.com/winnowdb/winnow/proto/settings"
)

// matchBare makes the fake server match If-Match only without quotes.
func matchBare(r *http.Request) {
	if etag := r.Header.Get("If-Match"); etag != "" {
		r.Header.Set("If-Match", `"`+etag+`"`)
	}
}

// otherServers are departures from Amazon's behaviour. Each function reports whether it has sent the response.
var otherServers = map[string]func(fake, http.ResponseWriter, *http.Request) bool{
	"writes match without quotes": func(_ fake, _ http.ResponseWriter, r *http.Request) bool {
		if r.Method != http.MethodGet {
			matchBare(r)
		}
		return false
	},
	"all match without quotes": func(_ fake, _ http.ResponseWriter, r *http.Request) bool {
		matchBare(r)
		return false
	},
	"conditions without quotes are ignored": func(_ fake, _ http.ResponseWriter, r *http.Request) bool {
		if isBare(r.Header.Get("If-Match")) {
			r.Header.Del("If-Match")
		}
		return false
	},
	"listings have no quotes": func(f fake, w http.ResponseWriter, r *http.Request) bool {
		if !r.URL.Query().Has("list-type") {
			return false
		}
		listed := httptest.NewRecorder()
		f.Answer(listed, r)
		io.WriteString(w, regexp.MustCompile(`<ETag>.*?([0-9a-f]{32}).*?</ETag>`).ReplaceAllString(listed.Body.String(), "<ETag>$1</ETag>"))
		return true
	},
	"whole objects have status 200": func(f fake, _ http.ResponseWriter, r *http.Request) bool {
		size := len(f.Object(strings.TrimPrefix(r.URL.Path, "/b/")))
		if r.Header.Get("Range") == fmt.Sprint("bytes=0-", size-1) {
			r.Header.Del("Range")
		}
		return false
	},
	"only MD5": func(_ fake, w http.ResponseWriter, r *http.Request) bool {
		for name := range r.Header {
			if strings.Contains(name, "Checksum") || name == "X-Amz-Trailer" {
				s3test.Fail(w, http.StatusBadRequest, name)
				return true
			}
		}
		return false
	},
}

// TestOtherServers: the current version of an object can be read and replaced, and an earlier one cannot.
func TestOtherServers(t *testing.T) {
	for name, answer := range otherServers {
		for _, size := range []int{10, 2*partSize + 10} {
			t.Run(fmt.Sprint(name, " ", size), func(t *testing.T) {
				if size > partSize {
					scaletest.Sample(t)
				}
				f := newFake(t)
				f.Before(func(w http.ResponseWriter, r *http.Request) bool { return answer(f, w, r) })
				replaceVersions(t, f.store(), "s3://b/t/", size)
			})
		}
	}
}

func replaceVersions(t *testing.T, s *Store, folder string, size int) {
	put(t, s, folder+"a", []byte("first"))
	first, data := only(t, s, folder), noise(size)
	finish := func(w io.WriteCloser, err error) error {
		if err != nil {
			return err
		}
		_, err = w.Write(data)
		return errors.Join(err, w.Close())
	}
	if err := finish(connectors.Swap(t.Context(), s, first.Path, &first)); err != nil {
		t.Fatal(err)
	}
	wantBytes(t, s, only(t, s, folder), data)
	for _, old := range []*connectors.Object{&first, nil} {
		if err := finish(s.Swap(t.Context(), first.Path, old)); !errors.Is(err, connectors.ErrOvertaken) {
			t.Errorf("replacing the version %v: %v", old, err)
		}
	}
	if _, err := s.OpenRange(t.Context(), first, 0, first.Size); !errors.Is(err, connectors.ErrChanged) {
		t.Errorf("reading an earlier version: %v", err)
	}
	if err := s.Remove(t.Context(), folder); err != nil {
		t.Error(err)
	}
}

func TestPublicBucket(t *testing.T) {
	const (
		all, one  = "fs.s3a.aws.credentials.provider", "fs.s3a.bucket.b.aws.credentials.provider"
		anonymous = "org.apache.hadoop.fs.s3a.AnonymousAWSCredentialsProvider"
		chain     = "org.apache.hadoop.fs.s3a.SimpleAWSCredentialsProvider, " + anonymous
	)
	for _, c := range []struct {
		key    string
		values map[string]string
		want   string
	}{
		{"", map[string]string{all: anonymous}, "<nil>"},
		{"", map[string]string{all: chain}, "<nil>"},
		{"", nil, "no AWS credentials"},
		{"key", map[string]string{one: "anonymous"}, "<nil>"},
		{"key", map[string]string{all: chain}, "Signed"},
		{"key", map[string]string{all: anonymous, one: "default"}, "Signed"},
	} {
		f := newFake(t)
		t.Setenv("AWS_ACCESS_KEY_ID", c.key)
		f.Before(func(w http.ResponseWriter, r *http.Request) bool {
			signed := r.Header.Get("Authorization") != ""
			if signed {
				s3test.Fail(w, http.StatusForbidden, "Signed")
			}
			return signed
		})
		err := deal(settings.NewContext(t.Context(), c.values), f.store(), "x")
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
