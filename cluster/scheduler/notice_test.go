package scheduler

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"io"
	"mime"
	"mime/multipart"
	"net"
	"net/http"
	"net/http/httptest"
	"net/mail"
	"net/url"
	"strings"
	"testing"
	"time"
)

var dialer net.Dialer

func errorsByDay() *Table {
	t := &Table{Columns: []string{"day", "errors", "<b>share</b>"}, Numbers: []bool{false, true, true}}
	for i := range 12 {
		t.Rows = append(t.Rows, []string{fmt.Sprintf("2011-12-%02d", i+1), fmt.Sprint(120 + i*i*7%90), fmt.Sprint(i % 5)})
	}
	return t
}

// TestMail: a real conversation with a mail server; what arrives is read by Go's own packages.
func TestMail(t *testing.T) {
	address, got := receiver(t, nil, false)
	s := &Senders{SMTP: &url.URL{Scheme: "smtp", Host: address, RawQuery: "from=reports@example.org"}, Dial: dialer.DialContext}
	n := &Notice{
		ID: "k7-58", Report: "errors_by_day", Planned: "2011-12-07 06:30", Status: "success", Written: 12,
		Table: errorsByDay(), File: &File{Name: "errors.csv", Data: []byte("day,errors\n")},
	}
	n.Table.Chart = &Picture{PNG: []byte("\x89PNG")}
	if err := s.Send(t.Context(), "ann@example.org", n, time.Date(2011, 12, 7, 6, 31, 0, 0, time.UTC)); err != nil {
		t.Fatal(err)
	}
	m, err := mail.ReadMessage(strings.NewReader(<-got))
	if err != nil {
		t.Fatal(err)
	}
	if id := m.Header.Get("Message-Id"); !strings.Contains(id, "k7-58@") {
		t.Errorf("Message-ID %s", id)
	}
	parts := map[string]string{}
	readParts(t, m.Header.Get("Content-Type"), m.Body, parts)
	for kind, want := range map[string]string{
		"text/plain": "2011-12-01     120", "text/html": "&lt;b&gt;share", "image/png": "\x89PNG", "text/csv": "day,errors",
	} {
		if !strings.Contains(parts[kind], want) {
			t.Errorf("%s has no %q:\n%.300s", kind, want, parts[kind])
		}
	}
}

func readParts(t *testing.T, contentType string, body io.Reader, parts map[string]string) {
	t.Helper()
	kind, params, err := mime.ParseMediaType(contentType)
	if err != nil {
		t.Fatal(err)
	}
	if !strings.HasPrefix(kind, "multipart/") {
		b, err := io.ReadAll(body)
		if err != nil {
			t.Fatal(err)
		}
		parts[kind] = string(b)
		return
	}
	r := multipart.NewReader(body, params["boundary"])
	for {
		p, err := r.NextPart()
		if err == io.EOF {
			return
		}
		if err != nil {
			t.Fatal(err)
		}
		var in io.Reader = p
		if p.Header.Get("Content-Transfer-Encoding") == "base64" {
			in = base64.NewDecoder(base64.StdEncoding, p)
		}
		readParts(t, p.Header.Get("Content-Type"), in, parts)
	}
}

// TestWebhook: the signature is that of the Standard Webhooks specification, and no error has the key of the address.
func TestWebhook(t *testing.T) {
	var body []byte
	var head http.Header
	status := http.StatusOK
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ = io.ReadAll(r.Body)
		head = r.Header
		w.WriteHeader(status)
	}))
	defer server.Close()
	s := &Senders{Secret: []byte("key"), Dial: dialer.DialContext}
	n := &Notice{ID: "k7-58", Report: "load", Planned: "2011-12-07 06:30", Status: "failure", Reason: "no <rows> & none", Table: errorsByDay()}
	now := time.Unix(1_300_000_000, 0)
	if err := s.Send(t.Context(), server.URL+"/T000/secret", n, now); err != nil {
		t.Fatal(err)
	}
	mac := hmac.New(sha256.New, s.Secret)
	fmt.Fprintf(mac, "k7-58.1300000000.%s", body)
	if want := "v1," + base64.StdEncoding.EncodeToString(mac.Sum(nil)); head.Get("Webhook-Signature") != want || head.Get("Webhook-Id") != "k7-58" {
		t.Errorf("headers %v, want %s", head, want)
	}
	if err := s.Send(t.Context(), "slack:"+server.URL+"/T000/secret", n, now); err != nil || !bytes.Contains(body, []byte(`no \u0026lt;rows\u0026gt;`)) {
		t.Errorf("%v: %s", err, body)
	}
	status = http.StatusForbidden
	for _, to := range []string{server.URL + "/T000/secret", "slack:" + server.URL + "/T000/secret", "http://127.0.0.1:1/secret"} {
		if err := s.Send(t.Context(), to, n, now); err == nil || strings.Contains(err.Error(), "secret") {
			t.Errorf("%v", err)
		}
	}
}

func TestReceivers(t *testing.T) {
	s := &Senders{SMTP: &url.URL{Scheme: "smtp", Host: "127.0.0.1:25"}}
	for to, good := range map[string]bool{
		"ann@example.org": true, "https://example.org/hook": true, "slack:https://example.org/x": true,
		"ann": false, "ftp://example.org": false, "https://": false,
	} {
		if err := s.CheckReceiver(to); (err == nil) != good {
			t.Errorf("%s: %v", to, err)
		}
	}
	if err := (&Senders{}).CheckReceiver("ann@example.org"); err == nil {
		t.Error("mail without a server")
	}
}
