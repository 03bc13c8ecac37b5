package gsheets

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/winnowdb/winnow/connectors/client/backoff"
	"github.com/winnowdb/winnow/connectors/client/breaker"
	"github.com/winnowdb/winnow/connectors/client/egress"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
)

const (
	driveURL       = "https://www.googleapis.com"
	sheetsURL      = "https://sheets.googleapis.com"
	dialTimeout    = 5 * time.Second
	requestTimeout = 190 * time.Second // the service itself gives up after 180
	firstDelay     = 500 * time.Millisecond
	maxDelay       = 30 * time.Second
	// After a refused connection there are few retries, because the machine is probably offline.
	refusedFor = 5 * time.Second
	// quietTime is how long a connection is trusted without a sign of life.
	quietTime = 10 * time.Second
)

// client calls the Google Sheets and Drive APIs with one set of credentials.
type client struct {
	machine       *sys.Machine
	http          *http.Client
	sheets, drive string // base URLs
	quotaProject  string
	loop          backoff.Loop
	retryFor      time.Duration
	watched       *breaker.Service
}

// client returns the client for the given credentials file, creating it on first use. If file is "", the credentials come from the Handler's
// configuration or from the environment.
func (h *Handler) client(ctx context.Context, file string) (*client, error) {
	if file == "" {
		file = h.cfg.Credentials
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if c, ok := h.clients[file]; ok {
		return c, nil
	}
	c, err := h.connect(context.WithoutCancel(ctx), file)
	if err == nil {
		h.clients[file] = c
	}
	return c, err
}

// connect creates a client for the given credentials file. It sends no request.
func (h *Handler) connect(ctx context.Context, file string) (*client, error) {
	endpoint := h.cfg.Endpoint
	if endpoint == "" {
		endpoint = os.Getenv("WINNOW_GSHEETS_ENDPOINT")
	}
	base := http.DefaultTransport.(*http.Transport).Clone()
	// With HTTP/2, all requests share one connection, which stays in use even if they time out.
	base.HTTP2 = &http.HTTP2Config{SendPingTimeout: quietTime, PingTimeout: quietTime}
	base.IdleConnTimeout = cmp.Or(h.cfg.Timeout, quietTime)
	base.DialContext = func(ctx context.Context, network, addr string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, dialTimeout)
		defer cancel()
		return h.machine.Dial(ctx, network, addr)
	}
	c := &client{machine: h.machine, sheets: sheetsURL, drive: driveURL, retryFor: h.cfg.RetryFor, loop: newLoop(h.machine)}
	if endpoint != "" {
		c.sheets = strings.TrimSuffix(endpoint, "/")
		c.drive = c.sheets
	}
	c.http = &http.Client{Transport: base, Timeout: cmp.Or(h.cfg.Timeout, requestTimeout), CheckRedirect: func(*http.Request, []*http.Request) error {
		return http.ErrUseLastResponse // credentials go to no other host
	}}
	if !loopback(endpoint) {
		var err error
		if c.http.Transport, c.quotaProject, err = authenticate(ctx, base, file); err != nil {
			return nil, diag.Errorf(diag.Auth, "no Google credentials: %w", err).
				WithHint("set %q or GOOGLE_APPLICATION_CREDENTIALS to the file of a service account, and share the spreadsheet with it", property.Credentials.Key)
		}
	}
	c.watched = h.machine.Outside.Of("google sheets", "")
	return c, nil
}

// loopback reports whether the service at address is on this machine.
func loopback(address string) bool {
	u, err := url.Parse(address)
	return err == nil && egress.IsLoopback(u)
}

// failure wraps a transient error, after which a retry may succeed.
type failure struct {
	err       error
	throttled bool
	refused   bool
	after     time.Duration
	stop      bool // the time for retries is over
}

func (f *failure) Error() string { return f.err.Error() }
func (f *failure) Unwrap() error { return f.err }

// reason returns a one-word reason for the failure, for metrics.
func (f *failure) reason() string {
	switch {
	case f.throttled:
		return "throttled"
	case f.refused:
		return "refused"
	}
	return "broken"
}

func newLoop(m *sys.Machine) backoff.Loop {
	return backoff.New(func(err error) bool {
		var f *failure
		return errors.As(err, &f) && !f.stop
	}, func(err error, attempts int) time.Duration {
		var f *failure
		if errors.As(err, &f) && f.after > 0 {
			return f.after
		}
		return backoff.Delay(firstDelay, maxDelay, attempts, m.Rand())
	})
}

// do runs the given function, and retries it until the service responds or the time for retries runs out. An attempt may take effect even though its
// response is lost, so a function that modifies data must check for that itself. The string argument identifies the spreadsheet in error messages.
func (c *client) do(ctx context.Context, what string, call func(ctx context.Context) error) error {
	admitted, err := c.watched.Enter(ctx)
	if err != nil {
		return err
	}
	err = c.loop(ctx, func(exec backoff.Progress) error {
		admitted.Attempt()
		err := c.machine.Fault("gsheets.call")
		if err != nil {
			err = &failure{err: err}
		} else {
			err = call(ctx)
		}
		f := classify(err)
		if f == nil || ctx.Err() != nil {
			c.watched.Tried(exec.Attempts(), "")
			return err
		}
		c.watched.Tried(exec.Attempts(), f.reason())
		f.stop = exec.ElapsedTime() > c.retryFor || f.refused && exec.ElapsedTime() > refusedFor || admitted.GivesUp()
		return f
	})
	if ctx.Err() != nil {
		admitted.Leave(context.Canceled)
		return ctx.Err()
	}
	if f := classify(err); f != nil && !f.throttled {
		admitted.Leave(f.err)
	} else {
		admitted.Leave(nil)
	}
	return explain(err, what)
}

// classify returns a failure if the next attempt could succeed, and nil if err is a final response.
func classify(err error) *failure {
	var f *failure
	var api *apiError
	var dial *net.OpError
	var dns *net.DNSError
	var d *diag.Error
	switch {
	case err == nil:
		return nil
	case errors.As(err, &f):
		return f
	case errors.As(err, &d), strings.Contains(err.Error(), "oauth2:"): // an outage of the token service is a *failure
		return nil
	case errors.As(err, &api):
		f = &failure{err: err}
		if seconds, err := strconv.Atoi(api.retryAfter); err == nil && seconds > 0 {
			f.after = min(time.Duration(seconds)*time.Second, time.Minute)
		}
		switch {
		case api.throttled():
			f.throttled = true
			return f
		case api.Code >= 500, api.Code == http.StatusRequestTimeout:
			return f
		}
		return nil
	case errors.As(err, &dns), errors.As(err, &dial) && dial.Op == "dial":
		return &failure{err: err, refused: true}
	}
	return &failure{err: err} // the response was lost or truncated, or did not come from the service
}

// explain turns err into a user-facing error. The string argument identifies the spreadsheet in the message.
func explain(err error, what string) error {
	var d *diag.Error
	var f *failure
	var api *apiError
	switch {
	case err == nil, errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded) && !errors.As(err, &f):
		return err
	case errors.As(err, &d):
		return d
	case errors.As(err, &f) && f.throttled:
		return diag.Errorf(diag.Throttled, "spreadsheet %s: Google refused the request because its quota is exceeded: %w", what, short{f.err})
	case errors.As(err, &f):
		return breaker.Unavailable("spreadsheet %s: the request to Google Sheets failed: %w", what, short{f.err})
	case errors.As(err, &api):
		switch api.Code {
		case http.StatusUnauthorized:
			return diag.Errorf(diag.Auth, "spreadsheet %s: the Google credentials are not accepted: %w", what, short{err})
		case http.StatusForbidden:
			return diag.Errorf(diag.Denied, "spreadsheet %s: %w", what, short{err}).WithHint("share the spreadsheet with the service account")
		case http.StatusNotFound:
			return diag.Errorf(diag.NotFound, "there is no spreadsheet %s, or it is not shared with these credentials", what)
		}
		return diag.Errorf(diag.Protocol, "spreadsheet %s: %w", what, short{err})
	}
	return diag.Errorf(diag.Auth, "spreadsheet %s: cannot get an access token from Google: %w", what, err)
}

// short wraps an error of the service and keeps only the first line of its message.
type short struct{ error }

func (e short) Unwrap() error { return e.error }

func (e short) Error() string {
	var api *apiError
	if errors.As(e.error, &api) && api.Message != "" {
		return api.Error()
	}
	line, _, _ := strings.Cut(e.error.Error(), "\n")
	return line[:min(len(line), 300)]
}

// findByName returns the ID of the spreadsheet with the given title.
func (c *client) findByName(ctx context.Context, name string) (string, error) {
	escaped := strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace(name)
	query := url.Values{
		"q":      {"name = '" + escaped + "' and mimeType = 'application/vnd.google-apps.spreadsheet' and trashed = false"},
		"fields": {"nextPageToken,files(id)"},
		// These include spreadsheets on shared drives.
		"supportsAllDrives": {"true"}, "includeItemsFromAllDrives": {"true"},
	}
	var ids []string
	for { // a page may have few files or none, and still be followed by others
		page, err := c.searchDrive(ctx, name, query)
		if err != nil {
			return "", err
		}
		for _, f := range page.Files {
			ids = append(ids, f.ID)
		}
		if page.NextPageToken == "" {
			break
		}
		if page.NextPageToken == query.Get("pageToken") {
			return "", diag.Errorf(diag.Protocol, "spreadsheet %q: Google Drive returned the same page of search results twice", name)
		}
		query.Set("pageToken", page.NextPageToken)
	}
	slices.Sort(ids)
	switch ids = slices.Compact(ids); len(ids) {
	case 0:
		return "", diag.Errorf(diag.NotFound, "there is no spreadsheet called %q, or it is not shared with these credentials", name)
	case 1:
		return ids[0], nil
	}
	return "", diag.Errorf(diag.Conflict, "the name is ambiguous: %d spreadsheets are called %q", len(ids), name).
		WithHint("set %q to one of %s", property.SpreadsheetID.Key, strings.Join(ids, ", "))
}

// drivePage is a page of the result of a search in Google Drive.
type drivePage struct {
	Files         []struct{ ID string }
	NextPageToken string
}

// searchDrive runs a search in Google Drive and returns one page of its results. name is used in error messages.
func (c *client) searchDrive(ctx context.Context, name string, query url.Values) (page drivePage, err error) {
	err = c.do(ctx, strconv.Quote(name), func(ctx context.Context) error {
		return c.send(ctx, http.MethodGet, c.drive+"/drive/v3/files?"+query.Encode(), nil, &page)
	})
	return page, err
}
