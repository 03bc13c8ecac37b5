package hdfs

import (
	"context"
	"errors"
	"io/fs"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/colinmarc/hdfs/v2"

	"github.com/winnowdb/winnow/connectors/client/backoff"
	"github.com/winnowdb/winnow/connectors/client/breaker"
	"github.com/winnowdb/winnow/connectors/stores/prefetch"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/meter"
)

const (
	dialTimeout = 5 * time.Second
	// A name node that has never responded is not retried for long, because the user has probably mistyped its address.
	refusedFor = 5 * time.Second
	firstDelay = 100 * time.Millisecond
	maxDelay   = 3 * time.Second
)

// cluster holds the name nodes of one HDFS cluster, and the session with the active one.
type cluster struct {
	machine   *sys.Machine
	addresses []string
	options   hdfs.ClientOptions
	security  *security // nil if the cluster accepts any user name
	loop      backoff.Loop
	retryFor  time.Duration
	limit     *prefetch.Limit // for prefetching

	open sync.Map // the IDs of the files that were open when they were last listed

	connecting sync.Mutex            // held while a session is made
	failed     atomic.Pointer[error] // why the last session could not be made
	mu         sync.Mutex
	session    *session
	connected  bool                       // a session has been established at least once
	refused    atomic.Pointer[diag.Error] // why the last connection was denied; the library passes on only the message
	service    *breaker.Service
}

// session is one connection to a name node. It is closed once the cluster has dropped it and its last user has released it. A writer keeps its session,
// because the writer's lease is renewed through that connection.
type session struct {
	client *hdfs.Client
	c      *cluster
	users  int       // guarded by c.mu; the cluster itself counts as one
	until  time.Time // guarded by c.mu; a cluster with Kerberos gets a new session then
}

func newCluster(s *Store, at site, addresses []string, dial func(context.Context, string, string) (net.Conn, error)) *cluster {
	c := &cluster{machine: s.machine, addresses: addresses, retryFor: s.cfg.RetryFor, limit: prefetch.NewLimit(s.machine.Now)}
	c.service = s.machine.Outside.Of("hdfs", c.where())
	c.options = hdfs.ClientOptionsFromConf(at.conf)
	c.options.Addresses = addresses
	c.options.User = at.user
	if c.options.KerberosClient != nil {
		c.security = newSecurity(s.cfg.Login, at.conf)
	}
	connect := dialer(dial, s.machine.Now, s.cfg.Stall)
	dial = func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := connect(ctx, network, addr)
		if d := (*diag.Error)(nil); errors.As(err, &d) {
			c.refused.Store(d)
		}
		return conn, err
	}
	c.options.NamenodeDialFunc, c.options.DatanodeDialFunc = dial, dial
	c.loop = backoff.New(func(err error) bool {
		var l *lost
		return errors.As(err, &l) && !l.stop
	}, func(_ error, attempts int) time.Duration {
		return backoff.Delay(firstDelay, maxDelay, attempts, s.machine.Rand())
	})
	return c
}

// lost wraps a connection error, as opposed to an error that the name node returned.
type lost struct {
	err  error
	stop bool // the time for retries is used up
}

func (l *lost) Error() string { return l.err.Error() }
func (l *lost) Unwrap() error { return l.err }

// do invokes the callback with a session, and retries until the name node responds or the retry period ends. An attempt can succeed even though its
// response is lost, so the callback must check for that case itself.
func (c *cluster) do(ctx context.Context, purpose meter.Purpose, call func(*session) error) error {
	admitted, err := c.service.Enter(ctx)
	if err != nil {
		return err
	}
	err = c.loop(ctx, func(exec backoff.Progress) error {
		admitted.Attempt()
		meter.Of(ctx, purpose).Request()
		err := c.once(ctx, call)
		if err == nil || ctx.Err() != nil || isResponse(err) {
			c.service.Tried(exec.Attempts(), "")
			return err
		}
		c.service.Tried(exec.Attempts(), "broken")
		limit := c.retryFor
		if !c.known() {
			limit = min(limit, refusedFor)
		}
		return &lost{err: err, stop: exec.ElapsedTime() > limit || admitted.GivesUp()}
	})
	if ctx.Err() != nil {
		admitted.Leave(context.Canceled)
		return ctx.Err()
	}
	var l *lost
	if errors.As(err, &l) {
		admitted.Leave(l.err)
	} else {
		admitted.Leave(nil)
	}
	return err
}

// once invokes the callback with the current session, without retries. It discards the session after a connection error.
func (c *cluster) once(ctx context.Context, call func(*session) error) error {
	if err := c.machine.Fault("hdfs.call"); err != nil {
		return err
	}
	return await(ctx, func() error {
		u, err := c.acquire()
		if err != nil {
			return err
		}
		defer u.release()
		err = call(u)
		if err != nil && !isResponse(err) {
			u.discard()
		}
		return err
	})
}

// await runs f and returns its error, or the error of ctx as soon as ctx ends. f then continues in its goroutine until its connection responds or
// times out, so f must not change variables that the caller still uses.
func await(ctx context.Context, f func() error) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	done := make(chan error, 1)
	go func() { done <- f() }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (c *cluster) known() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.connected
}

// current returns the current session and increments its user count. It returns nil if there is no session. Unless aged is true, it also returns nil if
// the session is due for replacement.
func (c *cluster) current(aged bool) *session {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.session == nil || !aged && c.security != nil && c.machine.Now().After(c.session.until) {
		return nil
	}
	c.session.users++
	return c.session
}

// acquire returns the cluster's current session, or starts a new one. The caller must release it.
func (c *cluster) acquire() (*session, error) {
	if u := c.current(false); u != nil {
		return u, nil
	}
	earlier := c.failed.Load()
	c.connecting.Lock()
	defer c.connecting.Unlock()
	if u := c.current(false); u != nil {
		return u, nil
	}
	if failed := c.failed.Load(); failed != earlier { // or each waiting call would add a timeout of its own
		return nil, *failed
	}
	client, err := c.connect()
	if err != nil {
		if u := c.current(true); u != nil {
			c.mu.Lock()
			defer c.mu.Unlock()
			u.until = c.machine.Now().Add(sessionLife / 60)
			return u, nil
		}
		c.failed.Store(&err)
		return nil, err
	}
	u := &session{client: client, c: c, users: 2, until: c.machine.Now().Add(sessionLife)}
	c.mu.Lock()
	old := c.session
	c.session, c.connected = u, true
	c.mu.Unlock()
	if old != nil {
		old.release()
	}
	return u, nil
}

// connect opens a connection to the active name node.
func (c *cluster) connect() (*hdfs.Client, error) {
	options := c.options
	if c.security != nil {
		var err error
		if options, err = c.security.logIn(options); err != nil {
			return nil, err
		}
	}
	client, err := hdfs.NewClient(options)
	if err != nil {
		if refused := c.refused.Swap(nil); refused != nil {
			return nil, refused
		}
		if c.security != nil {
			err = c.security.explain(err)
		}
		return nil, err
	}
	// The library reads the server defaults later without a lock, from concurrent readers and writers, so they are loaded now.
	if _, err := client.ServerDefaults(); err != nil {
		client.Close()
		if c.security == nil && strings.Contains(err.Error(), "unexpected sequence number") { // the server responded to a missing authentication step
			return nil, diag.Errorf(diag.Auth, "the name node at %s refuses %s before the first call: it may require Kerberos", c.where(), c.options.User).
				WithHint("set HADOOP_CONF_DIR to the cluster's configuration, in which hadoop.security.authentication is kerberos")
		}
		return nil, err
	}
	return client, nil
}

// discard makes the next operation start a new session.
func (u *session) discard() {
	u.c.mu.Lock()
	mine := u.c.session == u
	if mine {
		u.c.session = nil
	}
	u.c.mu.Unlock()
	if mine {
		u.release()
	}
}

func (u *session) release() {
	u.c.mu.Lock()
	u.users--
	last := u.users == 0
	u.c.mu.Unlock()
	if last {
		u.client.Close()
	}
}

// isResponse reports whether err is a reply from a name node. A retry would get the same reply.
func isResponse(err error) bool {
	var remote hdfs.Error
	if errors.As(err, &remote) {
		switch exception := remote.Exception(); {
		case strings.HasSuffix(exception, ".StandbyException"), strings.HasSuffix(exception, ".RetriableException"),
			strings.HasSuffix(exception, ".SafeModeException"), strings.HasSuffix(exception, ".ServerTooBusyException"):
			return false
		}
		return true
	}
	var d *diag.Error
	return errors.As(err, &d) || errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrExist) ||
		errors.Is(err, fs.ErrPermission) || errors.Is(err, fs.ErrInvalid) || errors.Is(err, syscall.ENOTEMPTY) ||
		hdfs.IsErrReplicating(err)
}

// explain converts err to a user-facing error that names location.
func (c *cluster) explain(err error, location string) error {
	var l *lost
	var d *diag.Error
	var remote hdfs.Error
	switch {
	case err == nil, errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded) && !errors.As(err, &l):
		return err
	case errors.As(err, &d):
		return d
	case errors.As(err, &l) && errors.As(err, &remote):
		return diag.Errorf(diag.Unavailable, "%s: the name node at %s is not ready: %w", location, c.where(), brief{remote})
	case errors.As(err, &l):
		return breaker.Unavailable("%s: cannot reach HDFS at %s: %w", location, c.where(), l.err).
			WithHint("check the host and the port of the location")
	case errors.Is(err, fs.ErrPermission):
		return diag.Errorf(diag.Denied, "%s: user %q has no permission: %w", location, c.who(), fs.ErrPermission)
	case errors.As(err, &remote) && strings.HasSuffix(remote.Exception(), ".InvalidPathException"):
		return diag.Errorf(diag.BadValue, "%s: HDFS does not accept this name: %w", location, brief{remote})
	case errors.As(err, &remote):
		return diag.Errorf(diag.Unavailable, "%s: %w", location, brief{remote})
	}
	return err
}

// who returns the user name under which the cluster knows this client.
func (c *cluster) who() string {
	if c.security != nil {
		return *c.security.user.Load()
	}
	return c.options.User
}

func (c *cluster) where() string { return strings.Join(c.addresses, ", ") }

// brief is an error that shows a Java exception without its stack trace.
type brief struct{ remote hdfs.Error }

func (b brief) Error() string {
	name := b.remote.Exception()
	line, _, _ := strings.Cut(b.remote.Message(), "\n")
	return name[strings.LastIndexByte(name, '.')+1:] + ": " + line
}

// dialer wraps a dial function so that its connections time out when they are idle. The parameter stall is the idle timeout.
func dialer(next func(context.Context, string, string) (net.Conn, error), now func() time.Time, stall time.Duration) func(context.Context, string, string) (net.Conn, error) {
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, dialTimeout)
		defer cancel()
		conn, err := next(ctx, network, addr)
		if err != nil {
			return nil, err
		}
		return &idleConn{Conn: conn, stall: stall, now: now}, nil
	}
}

// idleConn is a connection on which each read and write has a timeout.
type idleConn struct {
	net.Conn
	stall time.Duration
	now   func() time.Time
}

// Read reads with the idle timeout.
func (c *idleConn) Read(p []byte) (int, error) {
	if err := c.SetReadDeadline(c.now().Add(c.stall)); err != nil {
		return 0, err
	}
	return c.Conn.Read(p)
}

// Write writes with the idle timeout.
func (c *idleConn) Write(p []byte) (int, error) {
	if err := c.SetWriteDeadline(c.now().Add(c.stall)); err != nil {
		return 0, err
	}
	return c.Conn.Write(p)
}
