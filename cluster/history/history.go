// Package history stores data about completed statements. The data is stored on disk, with an age limit and a size limit, or in memory if the process
// has no history folder. The package also records running statements, so that they are not lost if the process is killed. It does not depend on plans.
//
// Read Statement and Log first.
package history

import (
	"bytes"
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/meter"
	"github.com/winnowdb/winnow/proto/progress"
	"github.com/winnowdb/winnow/proto/warning"
)

// States of a statement or a task.
const (
	Queued    = "queued"
	Running   = "running"
	Finished  = "finished"
	Failed    = "failed"
	Cancelled = "cancelled"
)

// Statement describes a statement that runs or has ended.
type Statement struct {
	ID         string           `json:"id"`
	User       string           `json:"user,omitempty"`
	Client     string           `json:"client,omitempty"`
	SQL        string           `json:"sql"` // without secrets
	State      string           `json:"state"`
	Started    time.Time        `json:"started"`
	Wall       time.Duration    `json:"wall"` // nanoseconds, like CPU
	CPU        time.Duration    `json:"cpu,omitempty"`
	Rows       int64            `json:"rows,omitempty"` // rows of the result
	RowsRead   int64            `json:"rows_read,omitempty"`
	Bytes      int64            `json:"bytes,omitempty"`    // as stored
	ReadBy     map[string]int64 `json:"read_by,omitempty"`  // Bytes by the scheme of the store: file, s3, hdfs
	Requests   meter.Usage      `json:"requests,omitempty"` // to stores, also those that Bytes and Files leave out
	Files      int64            `json:"files,omitempty"`
	Partitions int              `json:"partitions,omitempty"`
	Of         int              `json:"of,omitempty"`       // partitions of the tables; -1: not known
	Splits     int              `json:"splits,omitempty"`   // tasks that read files
	Done       int              `json:"done,omitempty"`     // of them
	Fraction   float64          `json:"progress,omitempty"` // of the statement that is done
	Spilled    int64            `json:"spilled,omitempty"`  // bytes
	Peak       int64            `json:"peak,omitempty"`     // the most bytes of memory that its operators held at once in one process
	BadRows    int64            `json:"bad_rows,omitempty"`
	BadValues  int64            `json:"bad_values,omitempty"`
	BadTexts   int64            `json:"bad_texts,omitempty"` // strings that are not UTF-8
	Warnings   []string         `json:"warnings,omitempty"`
	Codes      []warning.Code   `json:"warning_codes,omitempty"` // of Warnings, in their order
	Incomplete bool             `json:"incomplete,omitempty"`    // a warning says that rows are missing or values are changed
	Reason     diag.Reason      `json:"reason,omitempty"`        // of Error
	Kind       diag.Kind        `json:"kind,omitempty"`          // of Error
	Error      string           `json:"error,omitempty"`
	Plan       string           `json:"plan,omitempty"` // with what each operator did
	Tasks      []Task           `json:"tasks,omitempty"`
	Closed     bool             `json:"closed,omitempty"`    // its user may not see the metrics, plan and error
	Engine     string           `json:"engine,omitempty"`    // the other engine that has run it; "": winnow
	EngineID   string           `json:"engine_id,omitempty"` // that engine's ID of the query
	Trace      string           `json:"trace,omitempty"`     // the client's own: a traceparent of W3C Trace Context
	Avoided
	progress.Counts
}

// SetWarnings records the warnings of the statement, one for each kind.
func (s *Statement) SetWarnings(list warning.List) {
	list = list.Grouped()
	s.Warnings, s.Codes, s.Incomplete = list.Texts(), list.Codes(), list.AffectsResult()
}

// Task is one attempt to run a task.
type Task struct {
	Stage   uint32        `json:"stage"`
	Index   uint32        `json:"task"`
	Attempt uint32        `json:"attempt,omitempty"`
	Worker  string        `json:"worker"`
	State   string        `json:"state"`
	Started time.Time     `json:"started"`
	Wall    time.Duration `json:"wall"`
	Rows    int64         `json:"rows_read,omitempty"`
	Bytes   int64         `json:"bytes,omitempty"`
	Error   string        `json:"error,omitempty"`
}

// Limits of a Log. Only whole files are removed, so the folder can grow slightly beyond maxBytes.
const (
	maxBytes     = 64 << 20
	maxFileBytes = 4 << 20
	maxKept      = 200 // statements of a log without a folder
	flushAfter   = time.Second
	maxUntold    = 256 // statements that may wait to be described; their plans stay in memory until then
	pattern      = "statements-*.jsonl"
)

// Log stores data about completed statements. It is safe for concurrent use.
type Log struct {
	dir  string
	keep time.Duration
	log  *slog.Logger

	mu     sync.Mutex
	recent []*Statement // of a log without a folder
	room   int64        // for recent, in bytes; 0: any
	untold []func() *Statement
	timer  *time.Timer // takes them in; nil if there are none
	buf    bytes.Buffer
	file   *os.File
	size   int64
	torn   bool     // the last write has failed, so file may end within a line
	lock   *os.File // shows other processes that this one is alive; nil before its first note
	notes  int      // how many it has written
	closed bool

	adopting sync.Mutex // held by adoptOrphans
}

// New returns a Log that is stored in memory only.
func New() *Log { return &Log{} }

// Open returns the Log stored in the folder dir, and creates the folder if necessary. Several processes may write to the same folder. keep is how long
// statements are retained. Write errors are reported to the given logger and do not make statements fail.
func Open(dir string, keep time.Duration, log *slog.Logger) (*Log, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, diag.Errorf(diag.Config, "cannot create the query history folder: %w", err).
			WithHint("pass a --warehouse that this account may write")
	}
	l := &Log{dir: dir, keep: keep, log: log}
	l.trim()
	l.adoptOrphans()
	return l, nil
}

// Add adds a completed statement to the log. The callback must return the statement's record. It is called shortly after Add returns, because building
// the records of several statements in a batch is much cheaper than building each one during its query.
func (l *Log) Add(tell func() *Statement) {
	l.mu.Lock()
	l.untold = append(l.untold, tell)
	many := len(l.untold) >= maxUntold
	if l.timer == nil {
		l.timer = time.AfterFunc(flushAfter, l.Flush)
	}
	l.mu.Unlock()
	if many {
		l.Flush()
	}
}

// Flush stores all statements that were added.
func (l *Log) Flush() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.timer == nil {
		return
	}
	l.timer.Stop()
	l.timer = nil
	defer func() { l.buf = bytes.Buffer{} }() // it can be large
	for _, tell := range l.untold {
		s := tell()
		if l.dir == "" {
			l.recent = append(l.recent, s)
		} else if err := json.NewEncoder(&l.buf).Encode(s); err != nil {
			l.log.Error("cannot store a statement in the query history", "err", err)
		}
	}
	clear(l.untold)
	l.untold = l.untold[:0]
	if l.dir == "" {
		l.recent = slices.Delete(l.recent, 0, l.surplus())
		return
	}
	if err := l.write(); err != nil {
		l.log.Error("cannot write the query history", "err", err)
	}
}

// LimitMemory bounds a log without a folder in proportion to the given memory of the process; 0 means any amount.
func (l *Log) LimitMemory(process int64) {
	const part = 64
	l.mu.Lock()
	defer l.mu.Unlock()
	l.room = process / part
}

// surplus returns how many of the oldest statements in memory must go.
func (l *Log) surplus() int {
	const taskBytes = 128
	size := 0
	for i, s := range slices.Backward(l.recent) {
		size += len(s.SQL) + len(s.Plan) + len(s.Error) + taskBytes*len(s.Tasks)
		if full := l.room > 0 && int64(size) > l.room; full || len(l.recent)-i > maxKept {
			return i + 1
		}
	}
	return 0
}

func (l *Log) write() error {
	if l.file != nil && l.size > maxFileBytes {
		if err := l.file.Close(); err != nil {
			return err
		}
		l.file, l.size = nil, 0
		l.trim()
	}
	if l.file == nil {
		f, err := os.CreateTemp(l.dir, pattern)
		if err != nil {
			return err
		}
		l.file = f
	}
	lines := l.buf.Bytes()
	if l.torn {
		lines = append([]byte{'\n'}, lines...)
	}
	n, err := l.file.Write(lines)
	l.size, l.torn = l.size+int64(n), err != nil
	return err
}

// Close writes the remaining statements.
func (l *Log) Close() error {
	l.Flush()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closed = true
	if l.file == nil {
		return l.unlock()
	}
	return errors.Join(l.unlock(), l.file.Close())
}

// files returns the files of the folder, the oldest first.
func (l *Log) files() ([]fs.FileInfo, error) {
	names, err := filepath.Glob(filepath.Join(l.dir, pattern))
	if err != nil {
		return nil, err
	}
	var out []fs.FileInfo
	for _, name := range names {
		if st, err := os.Stat(name); err == nil { // another process may have removed it
			out = append(out, st)
		}
	}
	slices.SortFunc(out, func(a, b fs.FileInfo) int { return a.ModTime().Compare(b.ModTime()) })
	return out, nil
}

// trim removes files that are too old or exceed the size limit.
func (l *Log) trim() {
	files, err := l.files()
	if err != nil {
		l.log.Error("cannot list the query history", "err", err)
		return
	}
	var size int64
	for _, f := range files {
		size += f.Size()
	}
	for _, f := range files {
		if size <= maxBytes && time.Since(f.ModTime()) < l.keep {
			return
		}
		l.remove(filepath.Join(l.dir, f.Name()))
		size -= f.Size()
	}
}

// remove removes a file of the folder, unless another process has done so.
func (l *Log) remove(path string) {
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		l.log.Error("cannot remove a query history file", "err", err)
	}
}

// Folder is the folder of a warehouse in which the history is stored.
const Folder = ".winnow-history"
