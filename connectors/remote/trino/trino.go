// Package trino runs queries in Trino and PrestoSQL over their REST protocol.
//
// It does not use trino-go-client, because that client retries a GET whose response was lost: Presto 350 then omits the rows of that response without
// reporting an error. That client also requires Trino 372, reports no progress, and returns rows one value at a time.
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

// Config holds the address of an engine and the credentials for it.
type Config struct {
	URL             string // https://host:8443/catalog
	User            string
	Password, Token string // "": none; both need https
	Source          string // name of this program, for the engine's administrators
	Dial            func(ctx context.Context, network, addr string) (net.Conn, error)
}

// Engine is a remote.Engine for a Trino or PrestoSQL server.
type Engine struct {
	cfg     Config
	base    *url.URL // scheme and host
	catalog string
	http    *http.Client
	busyFor time.Duration // how long a request is retried while the engine or its load balancer is busy
}

const (
	// silence is how long to wait for a response to begin. The engine responds within about a second, even if it has no rows yet.
	silence = 2 * time.Minute
	// requestTime also ends a request whose response stops halfway.
	requestTime = silence + time.Minute
	// mostBytes is the maximum size of a response. The engine's responses are about 1 MB, unless a single row is larger.
	mostBytes = 1 << 30
	// firstTrino is the first version whose headers are named after Trino.
	firstTrino = 351
	// prestoPrefix is the prefix of header names in versions before firstTrino.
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
		// On a reused connection, Go automatically retries a GET if the server closes the connection.
		DisableKeepAlives: true,
	}
	return &Engine{
		cfg: cfg, base: &url.URL{Scheme: u.Scheme, Host: u.Host}, catalog: catalog, busyFor: 15 * time.Second,
		http: &http.Client{
			Transport: transport, Timeout: requestTime,
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		},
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
		a.Close() // err is the error to report
		return nil, err
	}
	return a, nil
}

// prefix returns the prefix of the protocol's HTTP header names, which depends on the server's version. It requests the version on every call, because
// the server may have been upgraded.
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

// post submits a statement. Submitting it twice is harmless, because it only reads, and the engine abandons a statement whose pages nobody fetches.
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

// response is an HTTP response whose body has been read completely.
type response struct {
	status int
	kind   string        // Content-Type
	after  time.Duration // Retry-After
	body   []byte
}

// send makes one request and never retries it.
func (e *Engine) send(ctx context.Context, method, path, body string, headers http.Header) (*response, error) {
	target, err := e.base.Parse(path)
	if err != nil {
		return nil, diag.Errorf(diag.Protocol, "trino at %s returned an invalid URL for the next result page", e.base.Host)
	}
	// The engine builds its URLs from the host that a proxy reports. Credentials must be sent only to the configured host.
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

// lost returns the error for a request that did not receive a complete response.
func (e *Engine) lost(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	var u *url.Error
	if errors.As(err, &u) {
		err = u.Err // the rest is the address, with the engine's key to the statement
	}
	// The cause is formatted and not wrapped: it can be io.EOF, which callers would take for the end of the rows.
	return diag.Errorf(diag.Unavailable, "trino at %s does not respond: %s", e.base.Host, err)
}

// garbage returns the error for a response that violates the Trino protocol.
func (e *Engine) garbage(res *response) error {
	return diag.Errorf(diag.Protocol, "%s does not respond like Trino: HTTP %d, %s", e.base.Host, res.status, cmp.Or(res.kind, "no content type")).
		WithHint("it may be a proxy, or another program at this address")
}

// read decodes a response from /v1/statement.
func (e *Engine) read(res *response) (*page, error) {
	switch {
	case res.status == http.StatusUnauthorized || res.status == http.StatusForbidden:
		return nil, diag.Errorf(diag.Auth, "trino at %s refuses to authenticate %q: HTTP %d", e.base.Host, e.cfg.User, res.status)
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
