package metastore

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/winnowdb/winnow/connectors/client/breaker"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/hmspb"
	"github.com/winnowdb/winnow/proto/thriftsasl"
)

const (
	// defaultPort is the default port of a metastore.
	defaultPort = "9083"
	// dialTime is how long a server may take to accept a connection.
	dialTime = 3 * time.Second
	// callTime is how long a call may take, as in Hive's own client. Dropping a table with many partitions can take minutes on a slow database.
	callTime = 10 * time.Minute
	// mostConnections is the maximum number of concurrent calls. Further calls wait.
	mostConnections = 8
	// mostElements is the maximum length of a list in a response. A longer list is treated as corrupt.
	mostElements = 20_000_000
	// mostBytes is the maximum size of a response.
	mostBytes = 1 << 30
)

// client is a Hive metastore client that fails over between the metastore's servers.
type client struct {
	servers []string // HOST:PORT
	machine *sys.Machine
	service *breaker.Service
	cfg     HiveConfig
	slots   chan struct{} // one for each connection in use

	dialTime, lateTime, probeTime, stallTime time.Duration // the constants, unless a test shortens them

	mu    sync.Mutex
	idle  []*connection
	known bool            // a server has responded before
	first int             // index of the server that responded last
	lacks map[string]bool // names of calls that the servers do not support
}

// connection is a Thrift connection to one metastore server. It is used by one call at a time.
type connection struct {
	net.Conn
	server int
	*hmspb.ThriftHiveMetastoreClient
}

// servers returns the addresses in uris, such as thrift://a:9083,thrift://b:9083.
func servers(uris string) ([]string, error) {
	var out []string
	for uri := range strings.SplitSeq(uris, ",") {
		uri = strings.TrimSpace(uri)
		if uri == "" {
			continue
		}
		full := uri
		if !strings.Contains(uri, "://") {
			full = "thrift://" + uri
		}
		u, err := url.Parse(full)
		if err != nil || u.Scheme != "thrift" || u.Hostname() == "" || strings.Trim(u.Path, "/") != "" || u.User != nil || u.RawQuery != "" {
			return nil, diag.Errorf(diag.Config, "%q is not the address of a metastore", uri).WithHint("write thrift://HOST:PORT; separate several addresses with commas")
		}
		port := u.Port()
		if port == "" {
			port = defaultPort
		}
		out = append(out, net.JoinHostPort(u.Hostname(), port))
	}
	if len(out) == 0 {
		return nil, diag.Errorf(diag.Config, "the metastore address is missing").WithHint("write thrift://HOST:PORT; separate several addresses with commas")
	}
	return out, nil
}

func newClient(at []string, cfg HiveConfig, m *sys.Machine) *client {
	return &client{
		servers: at, machine: m, cfg: cfg, service: m.Outside.Of("metastore", strings.Join(at, ",")),
		slots: make(chan struct{}, mostConnections), lacks: map[string]bool{}, dialTime: dialTime, lateTime: lateTime, probeTime: probeTime,
		stallTime: cmp.Or(cfg.Stall, stallTime),
	}
}

// call runs the given function, which must make one metastore call. A read-only call is retried on the next server if there is no response. The error is
// ErrNone if the object does not exist, and a *diag.Error otherwise.
func (c *client) call(ctx context.Context, reads bool, do func(context.Context, *hmspb.ThriftHiveMetastoreClient) error) error {
	select {
	case c.slots <- struct{}{}:
		defer func() { <-c.slots }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	call, err := c.enter(ctx)
	if err != nil {
		return err
	}
	answered, err := c.attempts(ctx, reads, do)
	switch {
	case answered:
		call.Leave(nil)
		return c.explain(err)
	case ctx.Err() != nil:
		if call.Leave(context.Canceled); !errors.Is(ctx.Err(), context.DeadlineExceeded) {
			return context.Cause(ctx)
		}
	case errors.Is(err, errHangs):
		call.Hangs(err)
	default:
		call.Leave(failure(err))
	}
	return c.unavailable(err)
}

// attempts retries a call until a server responds. If a server responds, ok is true and err is the error in the response, if any. Otherwise err is the
// reason why no server responded.
func (c *client) attempts(ctx context.Context, reads bool, do func(context.Context, *hmspb.ThriftHiveMetastoreClient) error) (ok bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, callTime)
	defer cancel()
	var hung []error
	for try := 1; try <= len(c.servers)+1 && len(hung) < len(c.servers); try++ {
		var conn *connection
		if conn, err = c.connect(ctx, reads && try == 1); err != nil {
			c.service.Tried(try, "connect")
			break // every server was tried
		}
		if reads {
			err = c.watch(ctx, conn, try == 1, do)
		} else {
			err = conn.run(ctx, do) // a change can block the server's database for other calls, and must not be abandoned for that
		}
		if answered(err) {
			c.service.Tried(try, "")
			c.release(conn)
			return true, err
		}
		c.service.Tried(try, "no response")
		conn.Close()
		if ctx.Err() != nil {
			break
		}
		if !reads {
			return false, breaker.Unavailable("metastore %s: the connection was lost before the response arrived: %w", c.servers[conn.server], err).
				WithHint("the change may or may not have been made: check before you run the statement again")
		}
		if errors.Is(err, errHangs) {
			hung = append(hung, err)
		}
		c.next(conn.server)
	}
	if len(hung) > 0 {
		err = hung[0]
	}
	return false, err
}

// unavailable wraps err in the error that is returned when no server is left to try.
func (c *client) unavailable(err error) error {
	at := strings.Join(c.servers, " and ")
	if d := (*diag.Error)(nil); errors.As(err, &d) && d.Kind != diag.Protocol { // an error from authentication or from a change
		return d
	}
	c.mu.Lock()
	dropped := c.known && errors.Is(err, io.EOF)
	c.mu.Unlock()
	if garbage(err) && !dropped {
		return diag.Errorf(diag.Protocol, "%s does not respond like a Hive metastore: %v", at, err).
			WithHint("use the port of the metastore's Thrift service, usually %s; if it requires TLS, a password or Kerberos, pass a hive-site.xml with those settings", defaultPort)
	}
	return breaker.Unavailable("the metastore at %s does not respond: %w", at, err)
}

// garbage reports whether err means that the server responded, but not in the metastore protocol.
func garbage(err error) bool {
	var other thrift.TApplicationException // for another call
	if errors.As(err, &other) {
		return true
	}
	var p thrift.TProtocolException // errors of the connection have the same methods, and their own numbers
	return !timedOut(err) && errors.As(err, &p) && slices.Contains([]int{thrift.BAD_VERSION, thrift.INVALID_DATA, thrift.NEGATIVE_SIZE, thrift.SIZE_LIMIT}, p.TypeId())
}

func timedOut(err error) bool {
	return errors.Is(err, context.DeadlineExceeded) || errors.Is(err, os.ErrDeadlineExceeded)
}

// connect returns a connection to the metastore. If idle is true, it reuses an idle connection when one is available. Otherwise it dials the servers in
// turn until one accepts.
func (c *client) connect(ctx context.Context, idle bool) (*connection, error) {
	c.mu.Lock()
	if n := len(c.idle); idle && n > 0 {
		conn := c.idle[n-1]
		c.idle = c.idle[:n-1]
		c.mu.Unlock()
		return conn, nil
	}
	first := c.first
	c.mu.Unlock()
	var errs []error
	for i := range c.servers {
		at := (first + i) % len(c.servers)
		conn, err := c.dial(ctx, at)
		if err == nil {
			return conn, nil
		}
		errs = append(errs, err)
	}
	return nil, errors.Join(errs...)
}

func (c *client) dial(ctx context.Context, server int) (*connection, error) {
	mechanism, err := c.mechanism(server) // it may have to wait for a KDC
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, c.dialTime)
	defer cancel()
	raw, err := c.machine.Dial(ctx, "tcp", c.servers[server])
	if err != nil {
		return nil, err
	}
	if c.cfg.TLS != nil {
		secure := c.cfg.TLS.Clone()
		secure.ServerName, _, _ = net.SplitHostPort(c.servers[server])
		over := tls.Client(raw, secure)
		if err := over.HandshakeContext(ctx); err != nil {
			raw.Close()
			return nil, fmt.Errorf("TLS: %w", err)
		}
		raw = over
	}
	strict := true
	limits := &thrift.TConfiguration{
		MaxContainerSize: mostElements, MaxMessageSize: mostBytes, MaxFrameSize: mostBytes, TBinaryStrictRead: &strict, TBinaryStrictWrite: &strict,
	}
	var stream io.ReadWriter = raw
	if mechanism != nil {
		stream = &thriftsasl.Conn{Conn: raw, Mechanism: mechanism}
	}
	protocol := hmspb.NewProtocol(stream, limits)
	conn := &connection{raw, server, hmspb.NewThriftHiveMetastoreClient(thrift.NewTStandardClient(protocol, protocol))}
	if mechanism != nil { // folders are created as the authenticated user
		if err := c.login(ctx, conn, mechanism); err != nil {
			raw.Close()
			return nil, err
		}
		return conn, nil
	}
	// Folders that the metastore creates belong to this user.
	err = conn.run(ctx, func(ctx context.Context, m *hmspb.ThriftHiveMetastoreClient) error {
		_, err := m.SetUgi(ctx, c.cfg.User, []string{c.cfg.User})
		return err
	})
	if err != nil && !answered(err) {
		raw.Close()
		return nil, err
	}
	return conn, nil
}

// mechanism returns the SASL mechanism for a server, or nil if it requires no authentication.
func (c *client) mechanism(server int) (thriftsasl.Mechanism, error) {
	switch {
	case c.cfg.Kerberos != nil:
		session, err := c.cfg.Kerberos.Session()
		if err != nil {
			return nil, err
		}
		host, _, _ := net.SplitHostPort(c.servers[server])
		return session.GSSAPI(c.cfg.Principal, host)
	case c.cfg.Login:
		return thriftsasl.Plain(c.cfg.User, c.cfg.Password), nil
	}
	return nil, nil
}

func (c *client) login(ctx context.Context, conn *connection, mechanism thriftsasl.Mechanism) error {
	return conn.run(ctx, func(context.Context, *hmspb.ThriftHiveMetastoreClient) error {
		refused, err := thriftsasl.Negotiate(conn, conn, mechanism)
		if refused != "" && c.cfg.Kerberos != nil {
			return diag.Errorf(diag.Auth, "the metastore at %s refuses the Kerberos ticket: %s", c.servers[conn.server], refused).
				WithHint("see the metastore's log: the clocks may differ, or its keytab may be out of date")
		}
		if refused != "" {
			return diag.Errorf(diag.Auth, "the metastore at %s refuses to authenticate %q: %s", c.servers[conn.server], c.cfg.User, refused)
		}
		return err
	})
}

// run calls the given function with the connection's Thrift client, and interrupts the call when ctx is done.
func (c *connection) run(ctx context.Context, do func(context.Context, *hmspb.ThriftHiveMetastoreClient) error) error {
	past := time.Unix(1, 0)
	stop := context.AfterFunc(ctx, func() { c.SetDeadline(past) }) // its error means that the connection is closed
	err := do(ctx, c.ThriftHiveMetastoreClient)
	switch {
	case stop():
		return err
	case err == nil:
		return context.Cause(ctx)
	}
	return fmt.Errorf("%w: %w", context.Cause(ctx), err)
}

// next fails over to the next server. The argument is the index of the server that failed; idle connections to that server are closed.
func (c *client) next(failed int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.first = (failed + 1) % len(c.servers)
	c.idle = slices.DeleteFunc(c.idle, func(conn *connection) bool {
		if conn.server == failed {
			conn.Close()
		}
		return conn.server == failed
	})
}

func (c *client) release(conn *connection) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.first, c.known = conn.server, true
	c.idle = append(c.idle, conn)
	if len(c.idle) > mostConnections { // each change has opened a new one
		c.idle[0].Close()
		c.idle = slices.Delete(c.idle, 0, 1)
	}
}

// answered reports whether a call that returned err got a response from the metastore. If so, the connection can be reused. err may be nil.
func answered(err error) bool {
	switch err.(type) {
	case nil, *hmspb.MetaException, *hmspb.NoSuchObjectException, *hmspb.AlreadyExistsException, *hmspb.InvalidObjectException,
		*hmspb.InvalidOperationException, *hmspb.UnknownDBException:
		return true
	}
	return unknownCall(err) || isApplication(err, thrift.INTERNAL_ERROR)
}

// unknownCall reports whether err means that the server does not implement the Thrift method.
func unknownCall(err error) bool { return isApplication(err, thrift.UNKNOWN_METHOD) }

func isApplication(err error, kind int32) bool {
	var e thrift.TApplicationException
	return errors.As(err, &e) && e.TypeId() == kind
}

// explain converts an exception from the metastore to the error that callers see.
func (c *client) explain(err error) error {
	kind, message := diag.Unavailable, ""
	switch e := err.(type) {
	case nil:
		return nil
	case *hmspb.NoSuchObjectException:
		return fmt.Errorf("%w: %s", ErrNone, e.Message)
	case *hmspb.UnknownDBException:
		return fmt.Errorf("%w: %s", ErrNone, e.Message)
	case *hmspb.AlreadyExistsException:
		kind, message = diag.Exists, e.Message
	case *hmspb.InvalidObjectException:
		kind, message = diag.Type, e.Message
	case *hmspb.InvalidOperationException:
		kind, message = diag.Denied, e.Message
	case *hmspb.MetaException:
		message = e.Message
	default:
		if unknownCall(err) {
			return err
		}
		message = err.Error()
	}
	if kind == diag.Unavailable && slices.ContainsFunc(refusals, func(mark string) bool { return strings.Contains(message, mark) }) {
		kind = diag.Denied
	}
	return diag.Errorf(kind, "metastore: %s", message)
}

// refusals are substrings of the messages with which metastore authorizers deny a call. The protocol has no dedicated exception for that.
var refusals = []string{"Permission denied", "AccessControlException", "AuthorizationException", "does not have privileges"}

// either makes a call that has two variants. It tries the function newer first, and falls back to the function older if the server does not implement
// the newer Thrift method.
func either[T any](ctx context.Context, c *client, reads bool, name string, newer, older func(context.Context, *hmspb.ThriftHiveMetastoreClient) (T, error)) (out T, err error) {
	c.mu.Lock()
	old := c.lacks[name]
	c.mu.Unlock()
	with := func(f func(context.Context, *hmspb.ThriftHiveMetastoreClient) (T, error)) error {
		return c.call(ctx, reads, func(ctx context.Context, m *hmspb.ThriftHiveMetastoreClient) error {
			var err error
			out, err = f(ctx, m)
			return err
		})
	}
	if !old {
		if err = with(newer); !unknownCall(err) {
			return out, err
		}
		c.mu.Lock()
		c.lacks[name] = true
		c.mu.Unlock()
	}
	if err = with(older); unknownCall(err) {
		c.mu.Lock()
		delete(c.lacks, name) // another server may support it
		c.mu.Unlock()
		err = diag.Errorf(diag.Unsupported, "the metastore does not support the call %s: %w", name, err)
	}
	return out, err
}
