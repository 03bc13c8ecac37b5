package hive

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"time"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/thriftsasl"
)

const (
	// loginTime is how long a server may take from the first packet to the end of authentication.
	loginTime = 20 * time.Second
	// maxMessage is the maximum size of a response, in bytes. A page of rows is far smaller, unless a single row is huge.
	maxMessage = 1 << 30
	// maxElements is the maximum length of a list in a response.
	maxElements = 1 << 24
)

// connection is a Thrift connection to a HiveServer2 server. It supports one call at a time.
type connection struct {
	*thrift.TStandardClient
	raw net.Conn // nil: over HTTP
	web *http.Transport
}

func (c *connection) close() {
	if c.raw != nil {
		c.raw.Close()
	} else {
		c.web.CloseIdleConnections()
	}
}

// connect opens a connection and authenticates. Over HTTP, the first call does both.
func (e *Engine) connect(ctx context.Context) (*connection, error) {
	strict := true
	limits := &thrift.TConfiguration{MaxMessageSize: maxMessage, MaxFrameSize: maxMessage, MaxContainerSize: maxElements, TBinaryStrictRead: &strict}
	over := func(t thrift.TTransport) *thrift.TStandardClient {
		p := thrift.NewTBinaryProtocolConf(t, limits)
		return thrift.NewTStandardClient(p, p)
	}
	if e.at.path != "" {
		web := &http.Transport{Proxy: http.ProxyFromEnvironment, DialContext: e.cfg.Dial, TLSClientConfig: e.cfg.TLS, TLSHandshakeTimeout: loginTime}
		t, err := e.web(web)
		if err != nil {
			return nil, diag.Errorf(diag.Config, "the address of Spark or Hive: %w", err)
		}
		return &connection{TStandardClient: over(thrift.NewTBufferedTransport(t, 64<<10)), web: web}, nil
	}
	ctx, cancel := context.WithTimeoutCause(ctx, loginTime, errSilent)
	defer cancel()
	raw, err := e.cfg.Dial(ctx, "tcp", e.at.host)
	if err != nil {
		return nil, e.lost(ctx, err)
	}
	c := &connection{raw: raw}
	err = c.until(ctx, func() error {
		if e.at.tls {
			cfg := &tls.Config{}
			if e.cfg.TLS != nil {
				cfg = e.cfg.TLS.Clone()
			}
			if cfg.ServerName == "" {
				cfg.ServerName, _, _ = net.SplitHostPort(e.at.host)
			}
			secure := tls.Client(raw, cfg)
			c.raw = secure
			if err := secure.HandshakeContext(ctx); err != nil {
				return err
			}
		}
		in := bufio.NewReader(c.raw)
		stream := thrift.NewStreamTransport(in, c.raw)
		if e.at.plain {
			c.TStandardClient = over(thrift.NewTBufferedTransport(stream, 64<<10))
			return nil
		}
		c.TStandardClient = over(thrift.NewTFramedTransportConf(stream, limits))
		return e.login(in, c.raw)
	})
	if err != nil {
		c.close()
		return nil, e.lost(ctx, err)
	}
	return c, nil
}

var errSilent = errors.New("accepts the connection but does not respond")

// web returns a Thrift transport that runs over HTTP.
func (e *Engine) web(over *http.Transport) (thrift.TTransport, error) {
	jar, err := cookiejar.New(nil) // a server may set an authentication cookie
	if err != nil {
		return nil, err
	}
	at := url.URL{Scheme: "http", Host: e.at.host, Path: e.at.path}
	if e.at.tls {
		at.Scheme = "https"
	}
	t, err := thrift.NewTHttpClientWithOptions(at.String(), thrift.THttpClientOptions{Client: &http.Client{
		Transport: over, Jar: jar, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}})
	if err != nil {
		return nil, err
	}
	user, password := e.credentials()
	t.(*thrift.THttpClient).SetHeader("Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(user+":"+password)))
	return t, nil
}

// credentials returns the user name and the password to send, substituting "anonymous" for an empty value. Hive's servers reject empty values, and
// Hive's own clients also send "anonymous" when no authentication is required.
func (e *Engine) credentials() (user, password string) {
	user, password = e.cfg.User, e.cfg.Password
	if user == "" {
		user = "anonymous"
	}
	if password == "" {
		password = "anonymous"
	}
	return user, password
}

// login authenticates with the SASL mechanism PLAIN.
func (e *Engine) login(in io.Reader, out io.Writer) error {
	user, password := e.credentials()
	refused, err := thriftsasl.Login(in, out, user, password)
	switch {
	case diag.KindOf(err) == diag.Protocol:
		return e.garbage("it did not respond to the authentication request")
	case refused != "":
		return diag.Errorf(diag.Auth, "the server at %s refuses to authenticate %q: %s", e.at.host, user, words(refused))
	}
	return err
}

// until calls the function do, and interrupts any I/O on the connection if ctx ends in the meantime.
func (c *connection) until(ctx context.Context, do func() error) error {
	if c.raw == nil { // an HTTP request carries the context itself
		return do()
	}
	raw := c.raw
	stop := context.AfterFunc(ctx, func() { raw.SetDeadline(time.Unix(1, 0)) }) // its error means that the connection is closed
	err := do()
	if !stop() && err != nil {
		return errors.Join(context.Cause(ctx), err)
	}
	return err
}
