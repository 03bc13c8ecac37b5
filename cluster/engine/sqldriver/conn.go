package sqldriver

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"fmt"

	"github.com/winnowdb/winnow/cluster/client"
	"github.com/winnowdb/winnow/cluster/engine"
)

// conn implements driver.Conn. It is one winnow session in the database/sql connection pool.
type conn struct {
	session *engine.Conn
	owner   *connector // closed with the connection; nil: it is shared
}

func (c *conn) QueryContext(ctx context.Context, query string, named []driver.NamedValue) (driver.Rows, error) {
	args, err := positional(named)
	if err != nil {
		return nil, err
	}
	running, cancel := context.WithCancel(ctx)
	result, err := c.session.Query(running, query, args...)
	if err != nil {
		cancel()
		return nil, err
	}
	r := &rows{ctx: running, cancel: cancel, session: c.session, result: result}
	if late := ctx.Err(); late != nil && result.Schema().NumFields() == 0 {
		// database/sql would report the bare error of the context, and the caller would repeat a write.
		return nil, errors.Join(fmt.Errorf("winnow: %w, but the statement has taken effect", late), r.Close())
	}
	return r, nil
}

func (c *conn) ExecContext(ctx context.Context, query string, named []driver.NamedValue) (driver.Result, error) {
	args, err := positional(named)
	if err != nil {
		return nil, err
	}
	sum, err := c.session.Exec(ctx, query, args...)
	reportWarnings(ctx, sum)
	if err != nil {
		return nil, err
	}
	return driver.RowsAffected(sum.RowsWritten), nil
}

func positional(named []driver.NamedValue) ([]any, error) {
	args := make([]any, len(named))
	for i, arg := range named {
		if arg.Name != "" {
			return nil, fmt.Errorf("winnow: the named argument %q is refused: write ? for each argument", arg.Name)
		}
		args[i] = arg.Value
	}
	return args, nil
}

// Prepare returns a statement that is checked and planned each time it runs.
func (c *conn) Prepare(query string) (driver.Stmt, error) { return statement{c, query}, nil }

func (c *conn) Begin() (driver.Tx, error) { return c.BeginTx(context.Background(), driver.TxOptions{}) }

// BeginTx opens a transaction, in which the engine refuses writes because it could not roll them back.
func (c *conn) BeginTx(ctx context.Context, options driver.TxOptions) (driver.Tx, error) {
	if level := sql.IsolationLevel(options.Isolation); level > sql.LevelReadCommitted {
		return nil, fmt.Errorf("winnow: the isolation level %s is refused: each statement sees the tables as they are when it begins", level)
	}
	if _, err := c.ExecContext(ctx, "start transaction", nil); err != nil {
		return nil, err
	}
	return transaction{c}, nil
}

// Ping implements driver.Pinger.
func (c *conn) Ping(ctx context.Context) error {
	_, err := c.ExecContext(ctx, "", nil)
	if err != nil && !c.IsValid() {
		return driver.ErrBadConn
	}
	return err
}

// IsValid implements driver.Validator. The pool replaces a connection whose session on the server has ended.
func (c *conn) IsValid() bool {
	remote, ok := c.session.Client().(*client.Remote)
	return !ok || !remote.Lost()
}

// ResetSession implements driver.SessionResetter.
func (c *conn) ResetSession(context.Context) error {
	if !c.IsValid() {
		return driver.ErrBadConn
	}
	return nil
}

func (c *conn) Close() error {
	err := c.session.Close()
	if c.owner != nil {
		return errors.Join(err, c.owner.Close())
	}
	return err
}

type transaction struct{ conn *conn }

func (t transaction) Commit() error   { return t.end("commit") }
func (t transaction) Rollback() error { return t.end("rollback") }

func (t transaction) end(verb string) error {
	_, err := t.conn.ExecContext(context.Background(), verb, nil)
	return err
}

type statement struct {
	conn  *conn
	query string
}

func (s statement) QueryContext(ctx context.Context, args []driver.NamedValue) (driver.Rows, error) {
	return s.conn.QueryContext(ctx, s.query, args)
}

func (s statement) ExecContext(ctx context.Context, args []driver.NamedValue) (driver.Result, error) {
	return s.conn.ExecContext(ctx, s.query, args)
}

func (s statement) Query(args []driver.Value) (driver.Rows, error) {
	return s.QueryContext(context.Background(), numbered(args))
}

func (s statement) Exec(args []driver.Value) (driver.Result, error) {
	return s.ExecContext(context.Background(), numbered(args))
}

func numbered(args []driver.Value) []driver.NamedValue {
	named := make([]driver.NamedValue, len(args))
	for i, value := range args {
		named[i] = driver.NamedValue{Ordinal: i + 1, Value: value}
	}
	return named
}

// NumInput returns -1, so that the engine checks the number of arguments instead of database/sql.
func (statement) NumInput() int { return -1 }
func (statement) Close() error  { return nil }
