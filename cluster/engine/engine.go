// Package engine is winnow's public Go API. It runs SQL in an engine in the calling process or on a winnow server, and returns results as standard
// Arrow batches. Package sqldriver offers the same through database/sql. All other packages of this module are implementation and can change in any
// release.
//
// The package needs no cgo and changes nothing global: it registers no flags or signal handlers, and leaves the garbage collector alone. A process
// can have several engines.
//
// Read Open first, then DB.Query and Rows.
package engine

import (
	"context"
	"errors"
	"os"
	"sync"

	"github.com/winnowdb/winnow/cluster/client"
	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/proto/buildinfo"
	"github.com/winnowdb/winnow/proto/diag"
)

type (
	// Config configures an engine in this process. The zero value is an engine with a temporary warehouse.
	Config = instance.Config
	// CacheConfig is the type of Config.Cache.
	CacheConfig = instance.CacheConfig
	// Remote is an engine to which queries can be offloaded, such as Config.Trino.
	Remote = instance.Remote
	// Server says where a winnow server is and how to authenticate to it. Its fields are Address (HOST or HOST:PORT), User, Password (a token if there
	// is no User) and TLS (a *tls.Config; nil: no encryption).
	Server = client.Server
)

// ErrClosed is returned when a DB or Conn is used after Close, and by Rows whose statement was interrupted by Close.
var ErrClosed = errors.New("winnow: the database or the connection is closed")

// ErrorKind returns the error code of a statement's error, such as "SYNTAX", "UNKNOWN", "DENIED" or "UNAVAILABLE". It returns "" for any other error.
func ErrorKind(err error) string {
	if e, ok := errors.AsType[*diag.Error](err); ok {
		return string(e.Kind)
	}
	return ""
}

// DB is a handle to an engine in this process or to a winnow server. It is safe for concurrent use.
type DB struct {
	instance  *instance.Engine // nil for a server
	server    Server
	temporary string // warehouse that Close removes; "": none

	mu    sync.Mutex
	conns map[*Conn]bool // nil after Close
}

// Open starts an engine in this process. Without Config.Warehouse, the catalog and the managed tables are in a temporary folder, which Close removes.
func Open(cfg Config) (*DB, error) {
	db := &DB{conns: map[*Conn]bool{}}
	var err error
	if cfg.Warehouse == "" {
		if db.temporary, err = os.MkdirTemp("", "winnow-warehouse-"); err != nil {
			return nil, diag.Errorf(diag.Config, "cannot create a temporary warehouse: %w", err)
		}
		cfg.Warehouse = db.temporary
	}
	if db.instance, err = instance.Open(cfg, buildinfo.Version, instance.Cluster{}); err != nil {
		return nil, errors.Join(err, db.Close())
	}
	return db, nil
}

// OpenServer returns a DB whose statements run on a server. It does not connect: each Conn has a network connection of its own.
func OpenServer(s Server) *DB { return &DB{server: s, conns: map[*Conn]bool{}} }

// Conn opens a session. Its current database, settings, variables and temporary tables last until it is closed.
func (db *DB) Conn(ctx context.Context) (*Conn, error) {
	c := &Conn{db: db}
	if db.instance != nil {
		c.client = client.Embedded{Conn: db.instance.Connect()}
	} else {
		remote, err := client.Dial(ctx, db.server)
		if err != nil {
			return nil, err
		}
		c.client = remote
	}
	c.closing, c.interrupt = context.WithCancel(context.Background())
	db.mu.Lock()
	open := db.conns != nil
	if open {
		db.conns[c] = true
	}
	db.mu.Unlock()
	if !open {
		return nil, errors.Join(ErrClosed, c.Close())
	}
	return c, nil
}

// Query is like Conn.Query, but runs the statement in a new session that is closed together with the rows. It rejects statements that only change the
// session, such as SET and USE.
func (db *DB) Query(ctx context.Context, sql string, args ...any) (*Rows, error) {
	if err := refuseSessionChange(sql); err != nil {
		return nil, err
	}
	c, err := db.Conn(ctx)
	if err != nil {
		return nil, err
	}
	c.single = true
	rows, err := c.Query(ctx, sql, args...)
	if err != nil {
		c.Close() // the error of the statement is the one to report
		return nil, err
	}
	return rows, nil
}

// Exec is like Conn.Exec, but runs the statement in a new session. It rejects statements that only change the session, such as SET and USE.
func (db *DB) Exec(ctx context.Context, sql string, args ...any) (Summary, error) {
	return discard(db.Query(ctx, sql, args...))
}

// Close cancels the running statements, waits for them, and closes all sessions. It may be called twice.
func (db *DB) Close() error {
	db.mu.Lock()
	conns := db.conns
	db.conns = nil
	db.mu.Unlock()
	var errs []error
	for c := range conns {
		errs = append(errs, c.Close())
	}
	if db.instance != nil {
		db.instance.Coord.Trash().Background.Wait()
		errs = append(errs, db.instance.Catalog.Close())
	}
	if db.temporary != "" {
		errs = append(errs, os.RemoveAll(db.temporary))
	}
	return errors.Join(errs...)
}

// Instance returns the components of an engine in this process, or nil for a server. It is for the winnow binary and is not part of the public API.
func (db *DB) Instance() *instance.Engine { return db.instance }
