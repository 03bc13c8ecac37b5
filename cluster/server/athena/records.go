package athena

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/winnowdb/winnow/connectors/stores/local"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// records stores the executions of all coordinators of a warehouse, in a folder for each user.
//
// A record is a file of two JSON lines: the submission, and the outcome once there is one. It has two names. Its entry,
// TIME_ID_WORKGROUP, is made first, and lets executions be listed and expired without opening them. The second name is
// the ID, which follows from the request token. Making that link fails if it exists, so of all the requests with one
// token only one ever runs, whichever process gets them.
//
// The process that runs the statement holds a lock on the file. A record without outcome or lock is of a killed process.
type records struct{ folder string }

// submission is what is known of an execution before it runs.
type submission struct {
	ID        string
	Request   string // a hash, which tells a repeated request from another one with the same token
	Query     string // without secrets
	Kind      kind
	WorkGroup string
	Context   executionContext
	Results   resultConfiguration // its OutputLocation is that of this execution
	Reuse     *reuseConfiguration `json:",omitempty"`
	Submitted time.Time
}

// The states of an execution.
const (
	queued    = "QUEUED"
	running   = "RUNNING"
	succeeded = "SUCCEEDED"
	failed    = "FAILED"
	cancelled = "CANCELLED"
)

// outcome is how an execution has ended.
type outcome struct {
	State     string
	Reason    string   `json:",omitempty"` // the error, or the warnings
	Failure   *failure `json:",omitempty"`
	Completed time.Time
	Waited    time.Duration
	Scanned   int64 // bytes
	Reused    bool
	Columns   []columnInfo
	Updated   int64 // rows
	FileSize  int64 // of the result file or the manifest
	Guarded   bool  // its rows need a permit
}

// record is an execution. Its outcome is nil while it runs.
type record struct {
	submission
	*outcome
}

// formerID returns the ID that 0.2.0 gave to the execution with a request token. It has the form of a UUID.
func formerID(user, token string) string {
	h := sha256.Sum256([]byte(user + "\x00" + token))
	h[6], h[8] = h[6]&0x0f|0x40, h[8]&0x3f|0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", h[:4], h[4:6], h[6:8], h[8:10], h[10:16])
}

func randomID() string { return formerID("", rand.Text()) }

var validID = lazyregexp.New(`^[0-9a-f-]{36}$`)

func openRecords(folder string) (records, error) {
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return records{}, diag.Errorf(diag.Config, "cannot create the folder for the records of Athena's API: %w", err)
	}
	return records{folder}, nil
}

func (r records) of(user string) string {
	h := sha256.Sum256([]byte(user)) // a name can contain slashes
	return filepath.Join(r.folder, hex.EncodeToString(h[:16]))
}

// entry is the first name of a record. Entries sort by time.
type entry string

func stamp(t time.Time) string { return fmt.Sprintf("%016x", t.UnixNano()) }

func (e entry) parts() (id, workGroup string) {
	_, rest, _ := strings.Cut(string(e), "_")
	id, workGroup, _ = strings.Cut(rest, "_")
	return id, workGroup
}

// claim is the locked record of an execution that this process runs.
type claim struct {
	file    *os.File
	durable bool
}

// create stores a submission. The error is fs.ErrExist if its ID is taken.
func (r records) create(user string, sub submission) (*claim, error) {
	folder := r.of(user)
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return nil, err
	}
	name := filepath.Join(folder, stamp(sub.Submitted)+"_"+sub.ID+"_"+sub.WorkGroup)
	f, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	c := &claim{file: f, durable: !sub.Kind.ReadOnly} // to repeat a query after a power failure does no harm
	if err := c.publish(sub, filepath.Join(folder, sub.ID)); err != nil {
		return nil, errors.Join(err, f.Close(), os.Remove(name))
	}
	if c.durable {
		if err := errors.Join(local.Sync(folder), local.Sync(r.folder)); err != nil {
			return nil, errors.Join(err, f.Close())
		}
	}
	return c, nil
}

// publish gives the record its lock, its first line and then its second name.
func (c *claim) publish(sub submission, name string) error {
	if _, err := sys.TryLock(c.file); err != nil { // nobody else has opened it yet
		return err
	}
	if err := c.append(sub); err != nil {
		return err
	}
	return os.Link(c.file.Name(), name)
}

func (c *claim) append(line any) error {
	if err := json.NewEncoder(c.file).Encode(line); err != nil || !c.durable {
		return err
	}
	return c.file.Sync()
}

// finish stores the outcome and releases the record.
func (c *claim) finish(out *outcome) error { return errors.Join(c.append(out), c.file.Close()) }

// read returns a record of the user. The error is fs.ErrNotExist if there is none.
func (r records) read(user, id string) (*record, error) {
	if !validID().MatchString(id) {
		return nil, fs.ErrNotExist
	}
	f, err := os.OpenFile(filepath.Join(r.of(user), id), os.O_RDWR, 0) // NFS locks only what is open for writing
	if err != nil {
		return nil, err
	}
	defer f.Close()
	released, err := sys.TryLock(f) // before reading, because the outcome is written before the lock is released
	if err != nil {
		return nil, err
	}
	text, err := io.ReadAll(f)
	if err != nil {
		return nil, err
	}
	var rec record
	first, second, _ := bytes.Cut(text, []byte("\n"))
	if err := json.Unmarshal(first, &rec.submission); err != nil {
		return nil, diag.Errorf(diag.BadFile, "the record of query execution %s is damaged: %w", id, err)
	}
	var out outcome
	if ended := json.Unmarshal(second, &out) == nil; ended {
		rec.outcome = &out
	} else if released {
		rec.outcome = interrupted(rec.submission)
	}
	return &rec, nil
}

// interrupted returns the outcome of an execution whose process has not stored one.
func interrupted(sub submission) *outcome {
	err := diag.Errorf(diag.Unavailable, "the server stopped while the statement ran")
	if !sub.Kind.ReadOnly {
		err.Hint = "it may have taken effect: look at its table before you run it again"
	}
	f := failureOf("", err, !sub.Kind.ReadOnly)
	return &outcome{State: failed, Reason: f.ErrorMessage, Failure: f, Completed: sub.Submitted}
}

// list returns the newest n entries of a user's workgroup that are older than before, which may be "".
func (r records) list(user, workGroup string, before entry, n int) (newest []entry, err error) {
	err = eachEntry(r.of(user), func(e entry) error {
		if _, group := e.parts(); group == workGroup && (before == "" || e < before) {
			i, _ := slices.BinarySearchFunc(newest, e, func(a, b entry) int { return strings.Compare(string(b), string(a)) })
			newest = slices.Insert(newest, i, e)
			newest = newest[:min(n, len(newest))]
		}
		return nil
	})
	return newest, err
}

// eachEntry calls f with the entries in a folder, in no order.
func eachEntry(folder string, f func(entry) error) error {
	dir, err := os.Open(folder)
	if err != nil {
		return unlessGone(err)
	}
	defer dir.Close()
	for {
		names, err := dir.Readdirnames(1024)
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		for _, name := range names {
			if !strings.Contains(name, "_") {
				continue
			}
			if err := f(entry(name)); err != nil {
				return err
			}
		}
	}
}

func unlessGone(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// trim removes the records that were submitted before the given time.
func (r records) trim(before time.Time) error {
	users, err := os.ReadDir(r.folder)
	for _, user := range users {
		folder := filepath.Join(r.folder, user.Name())
		err = errors.Join(err, eachEntry(folder, func(e entry) error {
			if string(e) >= stamp(before) {
				return nil
			}
			return unlessGone(removeRecord(folder, e)) // another coordinator may be faster
		}))
	}
	return err
}

// removeRecord removes both names of a record, unless its statement still runs.
func removeRecord(folder string, e entry) error {
	f, err := os.OpenFile(filepath.Join(folder, string(e)), os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	if released, err := sys.TryLock(f); !released {
		return err
	}
	id, _ := e.parts()
	if err := unlessGone(os.Remove(filepath.Join(folder, id))); err != nil {
		return err
	}
	return os.Remove(f.Name())
}
