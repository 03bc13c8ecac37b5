package metastore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"syscall"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors/client/breaker"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/hmspb"
)

const (
	// lateTime is how long a read-only call waits for its response before the server is probed. It is also the interval between probes.
	lateTime = 5 * time.Second
	// probeTime is how long a server may take to respond to a probe.
	probeTime = 10 * time.Second
	// stallTime is how long the first attempt of a read may take.
	stallTime = 20 * time.Second
)

// errHangs is returned when a server responds neither to a call nor to a health probe.
var errHangs = errors.New("the metastore responded neither to the request nor to a connection test")

// failure returns err if the failed call counts toward opening the circuit breaker, and nil otherwise. Authentication failures and malformed responses
// do not count: they arrive immediately, and their messages say what to fix.
func failure(err error) error {
	if d := (*diag.Error)(nil); errors.As(err, &d) && d.Kind != diag.Unavailable || garbage(err) && !errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// enter asks the circuit breaker for permission to make a call, and returns an error if the call is rejected.
//
// When the breaker is half-open, enter sends a probe as the trial call, and callers wait for it only briefly. A metastore that has refused connections
// is probed without the breaker's usual pause, so that it is used as soon as it has restarted.
func (c *client) enter(ctx context.Context) (*breaker.Call, error) {
	c.service.EndPauseAfter(syscall.ECONNREFUSED)
	return c.service.EnterProbing(ctx, func() error { return c.probeAny(context.WithoutCancel(ctx)) })
}

// probeAny returns nil if one of the servers responds. That server is tried first from then on.
func (c *client) probeAny(ctx context.Context) (err error) {
	for server := range c.servers {
		if err = failure(c.probe(ctx, server)); err == nil {
			c.service.Tried(server+1, "")
			return nil
		}
		c.service.Tried(server+1, "no response")
		c.next(server)
	}
	return err
}

// probe checks the health of a server. It opens a new connection and makes a small call that the server must answer from its backing database. It
// returns errHangs if that takes longer than probeTime.
func (c *client) probe(ctx context.Context, server int) error {
	ctx, cancel := context.WithTimeout(ctx, c.probeTime)
	defer cancel()
	for ctx.Err() == nil { // a dial is given up sooner
		conn, err := c.dial(ctx, server)
		if err == nil {
			err = conn.run(ctx, func(ctx context.Context, m *hmspb.ThriftHiveMetastoreClient) error {
				_, err := m.GetDatabase(ctx, catalog.DefaultDatabase)
				return err
			})
			if conn.Close(); answered(err) {
				return nil
			}
		}
		if !timedOut(err) {
			return err
		}
	}
	return fmt.Errorf("%w in %s", errHangs, c.probeTime)
}

// watch is like conn.run, but abandons the call if the server hangs. A large response can take minutes, so elapsed time alone does not indicate a hang.
// The call therefore continues as long as the server responds to probes. But a probe cannot show that an outage has
// left this one connection dead, so the first attempt ends after stallTime.
func (c *client) watch(ctx context.Context, conn *connection, first bool, do func(context.Context, *hmspb.ThriftHiveMetastoreClient) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	if first {
		defer time.AfterFunc(c.stallTime, func() { cancel(os.ErrDeadlineExceeded) }).Stop()
	}
	go func() { // ends with the call
		for {
			select {
			case <-ctx.Done():
				return
			case <-time.After(c.lateTime):
			}
			if err := c.probe(ctx, conn.server); errors.Is(err, errHangs) {
				cancel(err)
			}
		}
	}()
	err := conn.run(ctx, do)
	if cause := context.Cause(ctx); !answered(err) && errors.Is(cause, errHangs) {
		return cause
	}
	return err
}
