package main

import (
	"encoding/json"
	"os"
	"sync"
	"time"

	"github.com/winnowdb/winnow/cluster/coord"
	"github.com/winnowdb/winnow/cluster/dispatch"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/diag/redact"
)

// audit is a file with a line of JSON for each login, and for the start and the end of each statement. A line is written before the login or
// statement continues, so no line is missing after the server was killed.
type audit struct {
	path string

	mu   sync.Mutex
	file *os.File
}

// auditLine is one line. Texts are without secrets.
type auditLine struct {
	Time      time.Time `json:"time"`
	Event     string    `json:"event"` // login, refused, begin or end
	User      string    `json:"user"`
	Client    string    `json:"client,omitempty"`
	ID        string    `json:"id,omitempty"` // of the statement
	Statement string    `json:"statement,omitempty"`
	State     string    `json:"state,omitempty"` // of one that has ended: finished, failed or cancelled
	Kind      diag.Kind `json:"kind,omitempty"`  // of the error: DENIED is what the user had no right to
	Error     string    `json:"error,omitempty"`
	Rows      int64     `json:"rows,omitempty"` // of the answer
}

func openAudit(path string) (*audit, error) {
	a := &audit{path: path}
	a.mu.Lock()
	defer a.mu.Unlock()
	return a, a.open()
}

// open opens the file, again if another program has moved it away. The caller holds a.mu.
func (a *audit) open() error {
	if a.file != nil {
		now, err := os.Stat(a.path)
		have, herr := a.file.Stat()
		if err == nil && herr == nil && os.SameFile(now, have) {
			return nil
		}
		a.file.Close() // nothing is buffered
	}
	var err error
	a.file, err = os.OpenFile(a.path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		a.file = nil
		return diag.Errorf(diag.Config, "--audit-log: %w", err)
	}
	return nil
}

func (a *audit) write(l auditLine) error {
	l.Time = time.Now().UTC()
	b, err := json.Marshal(l)
	if err != nil {
		return err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if err := a.open(); err != nil {
		return err
	}
	_, err = a.file.Write(append(b, '\n'))
	return err
}

// login writes of a login that was asked for.
func (a *audit) login(user string, right bool) {
	event := "refused"
	if right {
		event = "login"
	}
	a.write(auditLine{Event: event, User: user}) // the statements that follow say that the file cannot be written
}

// Begin implements coord.Audit.
func (a *audit) Begin(r *coord.Running) error {
	err := a.write(auditLine{Event: "begin", User: r.User, Client: r.Client, ID: r.ID, Statement: r.SQL()})
	if err != nil {
		return diag.Errorf(diag.Unavailable, "the statement is refused, since the audit log cannot be written")
	}
	return nil
}

// End implements coord.Audit.
func (a *audit) End(r *coord.Running, rows int64, err error) {
	l := auditLine{Event: "end", User: r.User, ID: r.ID, Rows: rows}
	l.State, l.Kind, l.Error = dispatch.Outcome(err)
	if err != nil { // one that was refused before it began has no other line
		l.Statement, l.Error = r.SQL(), redact.Text(l.Error)
	}
	a.write(l) // the next statement says that the file cannot be written
}
