package history

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/diag"
)

// A statement that has been running for noteAfter is recorded in a note, a file named running-OWNER.N.json, until it ends. Shorter statements need no
// file.
//
// A process that writes notes holds a lock on running-OWNER.lock for as long as it lives. If another process can acquire that lock, the owner has died,
// and the other process adds the notes to the history as failed statements.
const (
	noteAfter  = 100 * time.Millisecond
	notePrefix = "running-"
	lockSuffix = ".lock"
)

// lostError is the error of a statement whose process ended before it did.
const lostError = "the coordinator stopped or was killed before the statement ended, so its run time and metrics are not known"

// Pending is a statement that has not ended.
type Pending struct {
	log   *Log
	timer *time.Timer // writes the note; nil for a log without a folder

	mu    sync.Mutex
	ended bool
	note  string // the path; "": there is none
}

// Begin registers a running statement, so that it appears in the history even if this process is killed before the statement ends. The callback must
// return the statement's current record.
func (l *Log) Begin(describe func() *Statement) *Pending {
	p := &Pending{log: l}
	if l.dir == "" {
		return p
	}
	p.timer = time.AfterFunc(noteAfter, func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		if p.ended {
			return
		}
		var err error
		if p.note, err = l.writeNote(describe()); err != nil {
			l.log.Error("cannot record a running statement in the query history", "err", err)
		}
	})
	return p
}

// End marks the statement as ended and adds it to the log. The callback must return its final record, as for Log.Add.
func (p *Pending) End(tell func() *Statement) {
	if p.timer != nil {
		p.timer.Stop()
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.ended = true
	p.log.Add(tell)
	if p.note != "" { // The note goes first, so that a statement that has succeeded is never reported as failed.
		p.log.remove(p.note)
		p.log.Flush()
	}
}

// writeNote writes a note file for the running statement s and returns its path. It returns the path even if the write fails, so that the partial file
// can be removed. The path is "" if no file was created.
func (l *Log) writeNote(s *Statement) (path string, err error) {
	text, err := json.Marshal(s)
	if err != nil {
		return "", err
	}
	if path, err = l.nextNote(); path == "" {
		return "", err
	}
	return path, os.WriteFile(path, text, 0o600)
}

// nextNote returns the path for a new note file, or "" if the log is closed. On first use it creates and locks this process's lock file.
func (l *Log) nextNote() (string, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return "", nil
	}
	if l.lock == nil {
		f, err := os.CreateTemp(l.dir, notePrefix+"*"+lockSuffix)
		if err != nil {
			return "", err
		}
		if _, err := sys.TryLock(f); err != nil { // no other process tries the lock of a new file that has no notes
			return "", errors.Join(err, f.Close(), os.Remove(f.Name()))
		}
		l.lock = f
	}
	l.notes++
	return fmt.Sprintf("%s.%d.json", strings.TrimSuffix(l.lock.Name(), lockSuffix), l.notes), nil
}

// owners returns a map from the path of each lock file in the folder to the paths of that process's note files.
func (l *Log) owners() (map[string][]string, error) {
	entries, err := os.ReadDir(l.dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	all := map[string][]string{}
	for _, e := range entries {
		owner, _, _ := strings.Cut(e.Name(), ".")
		if !strings.HasPrefix(owner, notePrefix) {
			continue
		}
		lock := filepath.Join(l.dir, owner+lockSuffix)
		notes := all[lock]
		if !strings.HasSuffix(e.Name(), lockSuffix) {
			notes = append(notes, filepath.Join(l.dir, e.Name()))
		}
		all[lock] = notes
	}
	return all, err
}

// unlock releases this process's lock. If note files remain, the lock file is kept, so that the next process adds those notes to the history. The caller
// holds l.mu.
func (l *Log) unlock() error {
	if l.lock == nil {
		return nil
	}
	lock := l.lock
	l.lock = nil
	owners, err := l.owners()
	if err = errors.Join(err, lock.Close()); err == nil && len(owners[filepath.Clean(lock.Name())]) == 0 {
		l.remove(lock.Name())
	}
	return err
}

// adoptOrphans adds to the history the statements whose processes died while they were running.
func (l *Log) adoptOrphans() {
	l.adopting.Lock()
	defer l.adopting.Unlock()
	owners, err := l.owners()
	l.mu.Lock()
	if l.lock != nil { // NFS would grant a process its own lock again
		delete(owners, filepath.Clean(l.lock.Name()))
	}
	l.mu.Unlock()
	for lock, notes := range owners {
		if st, failed := os.Stat(lock); failed == nil && (len(notes) > 0 || time.Since(st.ModTime()) > time.Minute) {
			err = errors.Join(err, l.adopt(lock))
		}
	}
	if err != nil {
		l.log.Error("cannot add the statements of a stopped coordinator to the query history", "err", err)
	}
}

// adopt adds the notes that belong to a lock file to the history as failed statements. It does nothing if the process that owns the lock is still alive.
func (l *Log) adopt(lock string) error {
	f, err := os.OpenFile(lock, os.O_RDWR, 0)
	if errors.Is(err, fs.ErrNotExist) { // another process was faster
		return nil
	}
	if err != nil {
		return err
	}
	if free, err := sys.TryLock(f); !free {
		return errors.Join(err, f.Close())
	}
	if err := errors.Join(l.adoptNotes(lock), f.Close()); err != nil {
		return err
	}
	l.remove(lock)
	return nil
}

// adoptNotes does the work of adopt. The caller must have acquired the lock.
func (l *Log) adoptNotes(lock string) error {
	owners, err := l.owners() // again, since the notes could change until the lock was taken
	if err != nil {
		return err
	}
	for _, note := range owners[lock] {
		text, err := os.ReadFile(note)
		if err != nil {
			return err
		}
		if s := l.decode(text); s != nil {
			s.State, s.Kind, s.Error = Failed, diag.Unavailable, lostError
			l.Add(func() *Statement { return s })
		}
	}
	l.Flush()
	for _, note := range owners[lock] {
		l.remove(note)
	}
	return nil
}
