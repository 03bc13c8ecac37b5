// Package trino runs questions in Trino and in PrestoSQL by their REST protocol.
//
// It is a client of its own, since trino-go-client repeats a GET whose answer was lost: Presto 350 then leaves out the rows of that answer, and
// no error says so. That client also needs Trino 372, knows no progress, and hands over rows one value at a time.
//
// Read Engine first.
package trino

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/winnowdb/winnow/connectors/remote"
	"github.com/winnowdb/winnow/proto/diag"
)

// Config says where an engine is, and who asks.
type Config struct {
	URL             string // https://host:8443/catalog
	User            string
	Password, Token string // "": none; both need https
	Source          string // name of this program, for the engine's administrators
	Dial            func(ctx context.Context, network, addr string) (net.Conn, error)
}

// Engine is a Trino or PrestoSQL.
type Engine struct {
	cfg     Config
	base    *url.URL // scheme and host
	catalog string
	http    *http.Client
	busyFor time.Duration // how long a request is repeated that the engine, or a load balancer before it, cannot take now
}

const (
	// silence is how long an answer may take to begin. The engine answers within a second or so, also when it has no rows yet.
	silence = 2 * time.Minute
	// mostBytes is the largest answer; the engine makes them of about 1 MB, and larger if a single row is.
	mostBytes = 1 << 30
	// firstTrino is the first version whose headers are named after Trino.
	firstTrino = 351
	// prestoPrefix begins the names of the headers before that.
	prestoPrefix = "X-Presto-"
)

// New returns an engine. It does not connect.
func New(cfg Config) (*Engine, error) {
	u, err := url.Parse(cfg.URL)
	if err != nil {
		return nil, diag.Errorf(diag.Config, "the Trino address is not a valid URL").WithHint("write https://HOST:PORT/CATALOG")
	}
	catalog := strings.Trim(u.Path, "/")
	switch {
	case u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || catalog == "" || strings.Contains(catalog, "/"):
		return nil, diag.Errorf(diag.Config, "the Trino address must have the form https://HOST:PORT/CATALOG, not %q", u.Redacted())
	case u.User != nil:
		if _, has := u.User.Password(); has {
			return nil, diag.Errorf(diag.Config, "the Trino address must not contain the password")
		}
		cfg.User = u.User.Username()
	}
	if u.Scheme == "http" && cfg.Password+cfg.Token != "" {
		return nil, diag.Errorf(diag.Config, "a password or token is sent to Trino only over https, not to %q", u.Redacted())
	}
	transport := &http.Transport{
		Proxy: http.ProxyFromEnvironment, DialContext: cfg.Dial, ResponseHeaderTimeout: silence, TLSHandshakeTimeout: 10 * time.Second,
		// On a connection that has served before, Go repeats a GET by itself if the server hangs up.
		DisableKeepAlives: true,
	}
	return &Engine{
		cfg: cfg, base: &url.URL{Scheme: u.Scheme, Host: u.Host}, catalog: catalog, busyFor: 15 * time.Second,
		http: &http.Client{Transport: transport, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }},
	}, nil
}

// Name implements remote.Engine.
func (e *Engine) Name() string { return "trino" }

// Billed implements remote.Engine.
func (e *Engine) Billed() bool { return false }

// Run implements remote.Engine.
func (e *Engine) Run(ctx context.Context, sql string) (remote.Answer, error) {
	prefix, err := e.prefix(ctx)
	if err != nil {
		return nil, err
	}
	headers := http.Header{}
	for name, value := range map[string]string{
		"User": e.cfg.User, "Source": e.cfg.Source, "Catalog": e.catalog, "Time-Zone": "UTC", "Client-Capabilities": "PARAMETRIC_DATETIME",
		"Session": e.catalog + ".timestamp_precision=NANOSECONDS", // else the Hive connector rounds times to milliseconds
	} {
		if value != "" {
			headers.Set(prefix+name, value)
		}
	}
	first, err := e.post(ctx, sql, headers)
	if err != nil {
		return nil, err
	}
	a := &answer{e: e, headers: headers, id: first.ID, pages: afterLoss}
	if prefix == prestoPrefix {
		a.pages = afterThrottling
	}
	if err := a.take(first); err != nil {
		a.Close() // err is the one to tell
		return nil, err
	}
	return a, nil
}

// prefix returns how the names of the engine's headers begin. It asks each time, since an engine may be replaced by a newer one.
func (e *Engine) prefix(ctx context.Context) (string, error) {
	var info struct {
		NodeVersion struct{ Version string }
	}
	res, err := e.insist(ctx, afterLoss, http.MethodGet, "/v1/info", "", nil)
	if err != nil {
		return "", err
	}
	if res.status == http.StatusOK && json.Unmarshal(res.body, &info) != nil {
		return "", e.garbage(res)
	}
	digits := info.NodeVersion.Version
	if end := strings.IndexFunc(digits, func(r rune) bool { return r < '0' || r > '9' }); end >= 0 {
		digits = digits[:end]
	}
	if n, err := strconv.Atoi(digits); err == nil && n < firstTrino {
		return prestoPrefix, nil
	}
	return "X-Trino-", nil
}

// post sends a statement. It may arrive twice, since it only reads, and the engine gives up one whose pages nobody asks for.
func (e *Engine) post(ctx context.Context, sql string, headers http.Header) (*page, error) {
	res, err := e.insist(ctx, afterGateway, http.MethodPost, "/v1/statement", sql, headers)
	if err != nil {
		return nil, err
	}
	if afterGateway.again(res.status) {
		return nil, diag.Errorf(diag.Unavailable, "trino at %s is not accepting queries: HTTP %d", e.base.Host, res.status)
	}
	return e.read(res)
}

// response is an answer over HTTP, read to its end.
type response struct {
	status int
	kind   string        // Content-Type
	after  time.Duration // Retry-After
	body   []byte
}

// send makes one request and never repeats it.
func (e *Engine) send(ctx context.Context, method, path, body string, headers http.Header) (*response, error) {
	target, err := e.base.Parse(path)
	if err != nil {
		return nil, diag.Errorf(diag.Protocol, "trino at %s returned an invalid URL for the next result page", e.base.Host)
	}
	// The engine builds addresses from what a proxy tells it of itself. Name and password go to the configured host only.
	target.Scheme, target.Host, target.User = e.base.Scheme, e.base.Host, nil
	req, err := http.NewRequestWithContext(ctx, method, target.String(), strings.NewReader(body))
	if err != nil {
		return nil, diag.Errorf(diag.Internal, "request to trino: %w", err)
	}
	for name, values := range headers {
		req.Header[name] = values
	}
	req.Header.Set("User-Agent", cmp.Or(e.cfg.Source, "winnow"))
	switch {
	case e.cfg.Token != "":
		req.Header.Set("Authorization", "Bearer "+e.cfg.Token)
	case e.cfg.Password != "":
		req.SetBasicAuth(e.cfg.User, e.cfg.Password)
	}
	res, err := e.http.Do(req)
	if err != nil {
		return nil, e.lost(ctx, err)
	}
	defer res.Body.Close()
	b, err := io.ReadAll(io.LimitReader(res.Body, mostBytes+1))
	if err != nil {
		return nil, e.lost(ctx, err)
	}
	if len(b) > mostBytes {
		return nil, diag.Errorf(diag.Limit, "trino at %s sent a response of more than %d bytes", e.base.Host, mostBytes)
	}
	return &response{status: res.StatusCode, kind: res.Header.Get("Content-Type"), after: retryAfter(res.Header.Get("Retry-After")), body: b}, nil
}

// lost returns the error of a request without a whole answer.
func (e *Engine) lost(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	var u *url.Error
	if errors.As(err, &u) {
		err = u.Err // the rest is the address, with the engine's key to the statement
	}
	// The cause is told and not wrapped: it can be io.EOF, which would be the end of the rows.
	return diag.Errorf(diag.Unavailable, "trino at %s does not respond: %s", e.base.Host, err)
}

// garbage returns the error for what no Trino sends.
func (e *Engine) garbage(res *response) error {
	return diag.Errorf(diag.Protocol, "%s does not respond like Trino: HTTP %d, %s", e.base.Host, res.status, cmp.Or(res.kind, "no content type")).
		WithHint("it may be a proxy, or another program at this address")
}

// read returns what is in an answer of /v1/statement.
func (e *Engine) read(res *response) (*page, error) {
	switch {
	case res.status == http.StatusUnauthorized || res.status == http.StatusForbidden:
		return nil, diag.Errorf(diag.Auth, "trino at %s refuses the login of %q: HTTP %d", e.base.Host, e.cfg.User, res.status)
	case res.status == http.StatusNotFound || res.status == http.StatusGone:
		return nil, diag.Errorf(diag.Unavailable, "trino at %s no longer knows the query: it may have restarted", e.base.Host)
	case res.status >= 300 && res.status < 400:
		return nil, diag.Errorf(diag.Protocol, "%s redirects queries to another address: HTTP %d", e.base.Host, res.status).
			WithHint("use the address of Trino itself")
	case res.status == http.StatusTooManyRequests:
		return nil, diag.Errorf(diag.Throttled, "trino at %s is throttling requests: HTTP %d", e.base.Host, res.status)
	case res.status >= 500:
		return nil, diag.Errorf(diag.Unavailable, "trino at %s returned a server error: HTTP %d", e.base.Host, res.status)
	case res.status != http.StatusOK:
		return nil, e.garbage(res)
	}
	var p page
	d := json.NewDecoder(bytes.NewReader(res.body))
	if err := d.Decode(&p); err != nil || p.ID == "" || d.More() {
		return nil, e.garbage(res)
	}
	return &p, nil
}
