package egress

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/proto/diag"
)

// closed are 64 spellings of hosts that no user may reach.
var closed = strings.Fields(`
	127.0.0.1 127.0.0.2 127.255.255.254 localhost LOCALHOST localhost. LocalHost. 0.0.0.0 0.1.2.3 [::] [::1] [0:0:0:0:0:0:0:1] [0000::0001]
	[::ffff:127.0.0.1] [::FFFF:7f00:1] [::127.0.0.1] [::ffff:0:127.0.0.1] [64:ff9b::127.0.0.1] [64:ff9b::7f00:1] [2002:7f00:1::] [64:ff9b:1::10.0.0.1]
	127.1 127.0.1 2130706433 0x7f000001 0x7f.0.0.1 0x7f.1 017700000001 0177.0.0.1 127.0.0.01 0x7F000001 127.0.0.1.
	10.0.0.1 10.255.255.255 172.16.0.1 172.31.255.255 192.168.0.1 192.168.1.1. [::ffff:10.0.0.1] [fc00::1] [fd12:3456::1] [fec0::1]
	169.254.0.1 169.254.10.20 [fe80::1] [fe80::1%25eth0] [::ffff:169.254.0.1] [64:ff9b::169.254.0.1] [2002:a9fe:1::]
	100.64.0.1 100.127.255.255 192.0.0.8 198.18.0.1 224.0.0.1 239.1.1.1 255.255.255.255 240.0.0.1 [ff02::1] [ff01::1]
	inside.example INSIDE.example. carried.example 127.0.0.1.names.example ①②⑦.⓪.⓪.①`)

// names are what the test's resolver knows: no test asks a name server.
var names = map[string][]string{
	"inside.example": {"10.1.2.3"}, "mixed.example": {"198.51.100.7", "192.168.1.1"}, "carried.example": {"::ffff:172.16.0.1"},
	"127.0.0.1.names.example": {"127.0.0.1"}, "open.example": {"198.51.100.7"}, "nn1.corp.example": {"10.9.9.9"},
}

func lookup(_ context.Context, _, host string) ([]netip.Addr, error) {
	var out []netip.Addr
	for _, a := range names[normalizeHost(host)] {
		out = append(out, netip.MustParseAddr(a))
	}
	if out == nil {
		return nil, errors.New("no such host")
	}
	return out, nil
}

// recorder is a dialer that connects to nothing.
type recorder struct{ to []string }

var errRecorded = errors.New("recorded")

func (r *recorder) dial(_ context.Context, _, address string) (net.Conn, error) {
	r.to = append(r.to, address)
	return nil, errRecorded
}

func guard(t *testing.T, allow ...string) *Guard {
	t.Helper()
	g, err := New(allow, lookup)
	if err != nil {
		t.Fatal(err)
	}
	return g
}

// TestJudge judges addresses without any dialer.
func TestJudge(t *testing.T) {
	g := guard(t)
	for _, host := range closed {
		at, err := netip.ParseAddr(strings.ReplaceAll(strings.Trim(host, "[]"), "%25", "%"))
		if err != nil {
			continue // a name, or what only some take for an address: TestClosed
		}
		if err := g.Judge(host, netip.AddrPortFrom(at, 80)); diag.KindOf(err) != diag.Denied {
			t.Errorf("%s is open: %v", host, err)
		}
	}
	for _, host := range []string{"198.51.100.7", "8.8.8.8", "172.32.0.1", "100.128.0.1", "2001:db8::1", "64:ff9b::8.8.8.8", "2002:808:808::"} {
		if err := g.Judge(host, netip.AddrPortFrom(netip.MustParseAddr(host), 80)); err != nil {
			t.Errorf("%s is closed: %v", host, err)
		}
	}
}

// TestClosed asks for each spelling as a URL, by a dialer that records and connects to nothing: it must not be called.
func TestClosed(t *testing.T) {
	if len(closed) < 50 {
		t.Fatalf("only %d spellings", len(closed))
	}
	for _, port := range []string{"", ":80", ":9000"} {
		for _, host := range closed {
			r := &recorder{}
			client := &http.Client{Transport: &http.Transport{DialContext: guard(t).Dial(r.dial)}}
			resp, err := client.Get("http://" + host + port + "/a")
			if err == nil {
				resp.Body.Close()
			}
			if err == nil || len(r.to) > 0 {
				t.Errorf("%s%s: dialled %v, %v", host, port, r.to, err)
			}
		}
	}
	r := &recorder{}
	if _, err := guard(t).Dial(r.dial)(t.Context(), "tcp", "open.example:443"); !errors.Is(err, errRecorded) || len(r.to) != 1 || r.to[0] != "198.51.100.7:443" {
		t.Errorf("what is open: dialled %v, %v", r.to, err)
	}
}

func TestAllowed(t *testing.T) {
	for _, c := range []struct {
		allow, to, dialled string
	}{
		{"inside.example", "INSIDE.example.:80", "10.1.2.3:80"}, {"inside.example:81", "inside.example:80", ""}, {"inside.example:80", "inside.example:80", "10.1.2.3:80"},
		{".corp.example", "nn1.corp.example:8020", "10.9.9.9:8020"}, {".corp.example", "corp.example.inside.example:1", ""}, {"10.0.0.0/8", "inside.example:80", "10.1.2.3:80"},
		{"10.1.2.3:80", "inside.example:80", "10.1.2.3:80"}, {"127.0.0.1:9000", "localhost:9000", "127.0.0.1:9000"}, {"127.0.0.1:9000", "[::ffff:127.0.0.1]:9000", "[::ffff:127.0.0.1]:9000"},
		{"inside.example", "10.1.2.3:80", ""}, {"[fd00::1]:80", "[fd00::1]:80", "[fd00::1]:80"}, {"localhost", "127.0.0.1:80", ""},
		{"nn1", "mixed.example:80", "198.51.100.7:80"}, // which also has a private one
	} {
		r := &recorder{}
		_, err := guard(t, c.allow).Dial(r.dial)(t.Context(), "tcp", c.to)
		if got := strings.Join(r.to, " "); got != c.dialled {
			t.Errorf("%s for %s: dialled %q, want %q: %v", c.allow, c.to, got, c.dialled, err)
		}
	}
	for _, bad := range []string{"", "a/b", "http://x", "x:0", "x:y", "*", "10.0.0.0/99", "a@b"} {
		if _, err := New([]string{bad}, lookup); err == nil {
			t.Errorf("%q is a rule", bad)
		}
	}
	var none *Guard
	r := &recorder{}
	if _, err := none.Dial(r.dial)(t.Context(), "tcp", "127.0.0.1:1"); !errors.Is(err, errRecorded) {
		t.Errorf("no guard: %v", err)
	}
}

// TestServer reaches a server of the test only where it is allowed.
func TestServer(t *testing.T) {
	asked := 0
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		asked++
		io.WriteString(w, "ok")
	}))
	defer server.Close()
	at, err := url.Parse(server.URL)
	if err != nil {
		t.Fatal(err)
	}
	if at.Hostname() != "127.0.0.1" {
		t.Fatalf("the test's server listens at %s", at.Host)
	}
	var d net.Dialer
	for _, allow := range []string{"", at.Host} {
		var list []string
		if allow != "" {
			list = []string{allow}
		}
		client := &http.Client{Transport: &http.Transport{DialContext: guard(t, list...).Dial(d.DialContext), DisableKeepAlives: true}}
		resp, err := client.Get(server.URL)
		if err == nil {
			resp.Body.Close()
		}
		if (err == nil) != (allow != "") {
			t.Errorf("allowed %q: %v", allow, err)
		}
	}
	if asked != 1 {
		t.Errorf("the server was asked %d times, want 1", asked)
	}
}

func TestCheck(t *testing.T) {
	g := guard(t, "127.0.0.1:9000")
	for text, open := range map[string]bool{
		"http://127.0.0.1/": false, "https://LOCALHOST/a": false, "http://a.localhost/": false, "http://2130706433/": false, "http://127.0.0.1:9000/": true, "http://localhost:9000/": true,
		"http://example.org/": true, "http://inside.example/": true, "http://8.8.8.8/": true,
	} {
		u, err := url.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		if err := g.Check(u); (err == nil) != open {
			t.Errorf("%s: %v", text, err)
		}
	}
}

// TestProxy: the proxies of the environment are hosts with a port.
func TestProxy(t *testing.T) {
	t.Setenv("HTTPS_PROXY", "proxy.example:3128")
	if got := Proxies(); len(got) != 1 || got[0] != "proxy.example:3128" {
		t.Errorf("got %v", got)
	}
}
