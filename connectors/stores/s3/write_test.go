package s3

import (
	"encoding/base64"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/s3/s3test"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
)

// fill writes data to w, which Create or Swap has returned with err, and closes it.
func fill(data []byte, w io.WriteCloser, err error) error {
	if err != nil {
		return err
	}
	_, err = w.Write(data)
	return errors.Join(err, w.Close())
}

// overParts is the size of an object that is sent in parts.
const overParts = 2*partSize + 10

// TestSwap: something happens just before, or to, the request that makes an object appear.
func TestSwap(t *testing.T) {
	type event func(f fake, w http.ResponseWriter, r *http.Request)
	overtake := func(f fake, w http.ResponseWriter, r *http.Request) {
		f.Put("x", []byte("other"))
		f.Answer(w, r)
	}
	refuse := func(status int, code string) event {
		return func(_ fake, w http.ResponseWriter, _ *http.Request) { s3test.Fail(w, status, code) }
	}
	lose := func(then string) event {
		return func(f fake, _ http.ResponseWriter, r *http.Request) {
			if f.Answer(&discard{}, r); then != "" {
				f.Put("x", []byte(then))
			}
			panic(http.ErrAbortHandler)
		}
	}
	for _, c := range []struct {
		name   string
		exists bool
		size   int
		event  event
		kind   diag.Kind
	}{
		{"unchanged", true, 10, func(f fake, w http.ResponseWriter, r *http.Request) { f.Answer(w, r) }, ""},
		{"changed", true, 10, overtake, diag.Conflict},
		{"created", false, 10, overtake, diag.Conflict},
		{"changed while parts are sent", true, overParts, overtake, diag.Conflict},
		{"deleted", true, 10, refuse(404, "NoSuchKey"), diag.Conflict},
		{"written at the same time", true, 10, refuse(409, "ConditionalRequestConflict"), diag.Conflict},
		{"a server without conditions", true, 10, refuse(501, "NotImplemented"), ""},
		{"the answer is lost", true, 10, lose(""), ""},
		{"the answer is lost, and another writes", true, 10, lose("other"), diag.Unavailable},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := newFake(t)
			s := f.store()
			var old *connectors.Object
			if c.exists {
				f.Put("x", []byte("old"))
				old = new(only(t, s, "s3://b/x"))
			}
			conditional := func(r *http.Request) bool { return r.Header.Get("If-Match")+r.Header.Get("If-None-Match") != "" }
			f.Before(once(1, conditional, func(w http.ResponseWriter, r *http.Request) { c.event(f, w, r) }))
			w, err := s.Swap(t.Context(), "s3://b/x", old)
			err = fill(make([]byte, c.size), w, err)
			if diag.KindOf(err) != c.kind || errors.Is(err, connectors.ErrOvertaken) != (c.kind == diag.Conflict) || (len(f.Object("x")) == c.size) != (err == nil) {
				t.Errorf("%d bytes, %v", len(f.Object("x")), err)
			}
			if _, left := f.Uploads(); left > 0 {
				t.Errorf("%d uploads left", left)
			}
		})
	}
}

// TestEncryption: the headers that an object is created with, by the settings of the session.
func TestEncryption(t *testing.T) {
	f := newFake(t)
	s := f.store()
	for _, c := range []struct {
		settings string // without fs.s3a.
		size     int
		want     string
	}{
		{"", 1, ""},
		{"encryption.algorithm=SSE-KMS", 1, "aws:kms"},
		{"encryption.algorithm=sse-kms encryption.key=alias/Logs encryption.context=b=2,a=1", overParts, `aws:kms alias/Logs {"a":"1","b":"2"}`},
		{"server-side-encryption-algorithm=DSSE-KMS server-side-encryption.key=Old encryption.key=New", 0, "aws:kms:dsse New"},
		{"encryption.algorithm=SSE-KMS encryption.key=All bucket.b.server-side-encryption.key=Own bucket.c.encryption.key=Other", 1, "aws:kms Own"},
		{"encryption.algorithm=SSE-KMS encryption.key=All bucket.b.encryption.algorithm=AES256", 1, "AES256"},
		{"encryption.algorithm=AES256 encryption.key=All", 1, "CONFIG"},
		{"encryption.key=All", 1, "CONFIG"},
		{"bucket.b.encryption.algorithm=SSE-C", 1, "CONFIG"},
		{"encryption.algorithm=SSE-KMS encryption.context=a", 1, "CONFIG"},
	} {
		values := map[string]string{}
		for pair := range strings.FieldsSeq(c.settings) {
			name, value, _ := strings.Cut(pair, "=")
			values["fs.s3a."+name] = value
		}
		w, err := s.Create(settings.NewContext(t.Context(), values), "s3://b/x")
		err = fill(make([]byte, c.size), w, err)
		got := string(diag.KindOf(err))
		if err == nil {
			const name = "X-Amz-Server-Side-Encryption"
			pairs, err := base64.StdEncoding.DecodeString(f.Header("x", name+"-Context"))
			if err != nil {
				t.Fatal(err)
			}
			got = strings.TrimSpace(f.Header("x", name) + " " + f.Header("x", name+"-Aws-Kms-Key-Id") + " " + string(pairs))
		}
		if got != c.want {
			t.Errorf("%s: %q, %v; want %q", c.settings, got, err, c.want)
		}
	}
}
