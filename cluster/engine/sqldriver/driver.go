// Package sqldriver registers winnow with database/sql under the name "winnow". It is part of the public API.
//
//	db, err := sql.Open("winnow", "")                                    // an engine in this process, with a temporary warehouse
//	db, err := sql.Open("winnow", "/data/warehouse?memory=1GiB")         // the same with a persistent warehouse
//	db, err := sql.Open("winnow", "grpc+tls://ann:secret@db1:32010/web") // a server, in its database web
//
// The page docs/go.md describes the parameters and the Go types of values. NewConnector takes any engine.DB.
package sqldriver

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"log/slog"

	"github.com/winnowdb/winnow/cluster/engine"
)

func init() { sql.Register("winnow", winnowDriver{}) }

type winnowDriver struct{}

// OpenConnector implements driver.DriverContext. All connections of a sql.DB share one engine.
func (winnowDriver) OpenConnector(dsn string) (driver.Connector, error) { return openDSN(dsn) }

// Open implements driver.Driver. It exists for driver wrappers that do not use connectors. Each connection that it returns has its own engine.
func (winnowDriver) Open(dsn string) (driver.Conn, error) {
	connector, err := openDSN(dsn)
	if err != nil {
		return nil, err
	}
	c, err := connector.connect(context.Background())
	if err != nil {
		return nil, errors.Join(err, connector.Close())
	}
	c.owner = connector
	return c, nil
}

// NewConnector returns a connector for sql.OpenDB. Each new connection first runs the setup statements, such as USE and SET. The caller must close db
// after closing the sql.DB.
func NewConnector(db *engine.DB, setup ...string) driver.Connector {
	return &connector{db: db, setup: setup}
}

type connector struct {
	db    *engine.DB
	setup []string
	owned bool // Close closes db
}

func (c *connector) Driver() driver.Driver { return winnowDriver{} }

func (c *connector) Connect(ctx context.Context) (driver.Conn, error) {
	conn, err := c.connect(ctx)
	if err != nil {
		return nil, err
	}
	return conn, nil
}

func (c *connector) connect(ctx context.Context) (*conn, error) {
	session, err := c.db.Conn(ctx)
	if err != nil {
		return nil, err
	}
	n := &conn{session: session}
	for _, statement := range c.setup {
		if _, err := n.ExecContext(ctx, statement, nil); err != nil {
			return nil, errors.Join(err, session.Close())
		}
	}
	return n, nil
}

// Close is called by sql.DB.Close.
func (c *connector) Close() error {
	if !c.owned {
		return nil
	}
	return c.db.Close()
}

type warningsKey struct{}

// WithWarnings returns a context that makes statements pass their warnings to f when they end. database/sql has no API for warnings, so by default they
// go to the default logger of log/slog.
func WithWarnings(ctx context.Context, f func(text string)) context.Context {
	if f == nil {
		return WithWarningDetails(ctx, nil)
	}
	return WithWarningDetails(ctx, func(w engine.Warning) { f(w.Message) })
}

// WithWarningDetails is like WithWarnings, but f also gets the code, the class and the place of each warning.
func WithWarningDetails(ctx context.Context, f func(engine.Warning)) context.Context {
	return context.WithValue(ctx, warningsKey{}, f)
}

func reportWarnings(ctx context.Context, sum engine.Summary) {
	f, _ := ctx.Value(warningsKey{}).(func(engine.Warning))
	for _, w := range sum.Details {
		if f != nil {
			f(w)
		} else {
			slog.WarnContext(ctx, "winnow: "+w.Message, "code", w.Code)
		}
	}
}
