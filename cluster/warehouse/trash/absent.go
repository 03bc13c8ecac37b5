package trash

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"syscall"
	"time"
)

// In the new warehouse of a job, DROP … IF EXISTS finds nothing, and only the following CREATE says where the table is.
// That may run in another process, so the name is noted in the trash, as an empty folder.

// absentFor is how long a note counts. A later CREATE is no part of the same job.
const absentFor = 24 * time.Hour

const absentPrefix = ".absent-"

func (t *Trash) absentPath(user, name string) string {
	sum := sha256.Sum256([]byte(user + "\x00" + strings.ToLower(name)))
	return fmt.Sprintf("%s/%s%x", t.root(), absentPrefix, sum[:8])
}

// NoteAbsent notes that a user has dropped a table or database which the catalog does not have.
func (t *Trash) NoteAbsent(user, name string, now time.Time) error {
	note := t.absentPath(user, name)
	err := os.MkdirAll(note, 0o777)
	if err == nil {
		err = os.Chtimes(note, now, now)
	}
	if readOnly := errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EROFS); readOnly { // no CREATE can follow
		return nil
	}
	return err
}

// NotedAbsent reports whether there is a recent note of NoteAbsent.
func (t *Trash) NotedAbsent(user, name string, now time.Time) bool {
	info, err := os.Stat(t.absentPath(user, name))
	return err == nil && now.Sub(info.ModTime()) < absentFor
}

// forgetExpired removes the notes that no CREATE has used.
func (t *Trash) forgetExpired(now time.Time) error {
	notes, err := fs.Glob(os.DirFS(t.root()), absentPrefix+"*")
	for _, name := range notes {
		note := t.root() + "/" + name
		if info, gone := os.Stat(note); gone == nil && now.Sub(info.ModTime()) >= absentFor {
			err = errors.Join(err, os.RemoveAll(note))
		}
	}
	return err
}

// ForgetAbsent removes the note of NoteAbsent, if there is one.
func (t *Trash) ForgetAbsent(user, name string) error {
	if err := os.Remove(t.absentPath(user, name)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
