package diskcache

import (
	"errors"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/winnowdb/winnow/connectors/sys"
)

const (
	// Writes of at least this many bytes are not copied to the buffer if they do not fit into it.
	directBytes = 32 << 10
	// A growing draft reserves up to this many bytes more than it needs, so that it seldom locks the ledger.
	maxReserveAhead = 4 << 20
	// After a write has failed, none is tried for this time.
	failurePause = 2 * time.Second
)

// draft is the temporary file of a cache entry that is being written. The file is created when the buffer fills up or the draft is committed, and it
// stays locked while it is open. The file's length always equals the length recorded in the ledger, which tracks the size of the cache. After a failure,
// the draft's methods do nothing.
type draft struct {
	c        *Cache
	name     string // of the entry
	f        *os.File
	buf      *[]byte // the bytes after written
	written  int64
	reserved int64 // the length of the file
	ended    bool  // committed or aborted
}

// size returns the number of bytes written to the draft so far, including buffered bytes.
func (d *draft) size() int64 {
	if d.buf == nil {
		return d.written
	}
	return d.written + int64(len(*d.buf))
}

func (d *draft) write(p []byte) {
	if d.ended {
		return
	}
	if d.buf == nil {
		d.buf = d.c.buffer()
	}
	if len(*d.buf)+len(p) > bufferBytes {
		if len(p) >= directBytes {
			d.flush(p)
			return
		}
		if d.flush(nil); d.ended {
			return
		}
	}
	*d.buf = append(*d.buf, p...)
}

// flush writes the buffer and then p.
func (d *draft) flush(p []byte) {
	var err error
	if end := d.size() + int64(len(p)); end > d.reserved {
		if maxBytes := d.c.Limit() / 2; end > maxBytes {
			err = errNoRoom
		} else {
			err = d.c.withLedger(func(l *ledger) error { return d.resize(l, end+min(end, maxReserveAhead, maxBytes/32, maxBytes-end)) })
		}
	}
	if err == nil {
		err = d.put(*d.buf)
	}
	if err == nil {
		err = d.put(p)
	}
	*d.buf = (*d.buf)[:0]
	d.failIf(err)
}

func (d *draft) put(p []byte) error {
	n, err := d.f.WriteAt(p, d.written)
	d.written += int64(n)
	return err
}

// copyTo appends the bytes of d to another draft.
func (d *draft) copyTo(to *draft) error {
	buf := d.c.buffer()
	defer d.c.buffers.Put(buf)
	for at := int64(0); at < d.written; at += bufferBytes {
		b := (*buf)[:min(bufferBytes, d.written-at)]
		if _, err := d.f.ReadAt(b, at); err != nil {
			return err
		}
		to.write(b)
	}
	if d.buf != nil {
		to.write(*d.buf)
	}
	return nil
}

// cut discards all but the first n bytes.
func (d *draft) cut(n int64) {
	if d.buf != nil {
		d.written = min(d.written, n)
		*d.buf = (*d.buf)[:n-d.written]
	}
}

// resize makes the file n bytes long.
func (d *draft) resize(l *ledger, n int64) error {
	if err := d.reserve(l, n); err != nil {
		return err
	}
	return d.f.Truncate(n)
}

// reserve records in the ledger that the draft's file will be n bytes long. It creates the file if necessary.
func (d *draft) reserve(l *ledger, n int64) error {
	if d.f != nil {
		// If the folder was deleted, the ledger does not know the file.
		if _, err := os.Lstat(d.f.Name()); err != nil {
			return err
		}
	}
	if more := onDisk(n) - onDisk(d.reserved); more <= 0 {
		l.size += more
	} else if err := l.reserve(more); err != nil {
		return err
	}
	d.reserved = n
	if d.f != nil {
		return nil
	}
	return d.create()
}

func (d *draft) create() (err error) {
	path := filepath.Join(d.c.dir, draftsFolder, d.name+"-"+strconv.FormatUint(rand.Uint64(), 10))
	const flags = os.O_RDWR | os.O_CREATE | os.O_EXCL | openFlags
	if d.f, err = os.OpenFile(path, flags, 0o600); errors.Is(err, fs.ErrNotExist) {
		if err = d.c.createDraftsFolder(); err == nil {
			d.f, err = os.OpenFile(path, flags, 0o600)
		}
	}
	if err == nil {
		_, err = sys.TryLock(d.f) // no other process can hold the lock, because sweeping drafts needs the ledger
	}
	return err
}

// createDraftsFolder creates the drafts folder with the mode of the cache folder, which several users may share.
func (c *Cache) createDraftsFolder() error {
	folder, err := os.Stat(c.dir)
	if err != nil {
		return err
	}
	if err := os.Mkdir(c.path(draftsFolder), 0o700); err != nil {
		return err
	}
	os.Chmod(c.path(draftsFolder), folder.Mode()|0o700) // some file systems have no modes
	return nil
}

// commit publishes the draft as the cache entry.
func (d *draft) commit() {
	switch {
	case d.ended:
	case d.size() > d.c.Limit()/2:
		d.abort()
	default:
		d.failIf(d.c.withLedger(d.publish))
		d.end()
	}
}

func (d *draft) publish(l *ledger) error {
	// The old entry is deleted first. That makes room, and ext4 starts writing a file to disk immediately if the file replaces another.
	if old, err := os.Lstat(d.c.path(d.name)); err == nil {
		if err := l.remove(d.name, old.Size()); err != nil {
			return errors.Join(errNoRoom, err) // other entries can still be written
		}
	}
	grow := d.reserve
	if d.size() < d.reserved {
		grow = d.resize
	}
	if err := grow(l, d.size()); err != nil {
		return err
	}
	if err := d.put(*d.buf); err != nil {
		return err
	}
	if err := d.f.Close(); err != nil {
		return err
	}
	return os.Rename(d.f.Name(), d.c.path(d.name))
}

// failIf aborts the draft if err is not nil. It also pauses all writes to the cache, because most errors would affect the next entry too. Writes are not
// paused if the error means that the cache is full, another process has locked the ledger, or the folder was deleted.
func (d *draft) failIf(err error) {
	if err == nil {
		return
	}
	d.abort()
	if !errors.Is(err, errNoRoom) && !errors.Is(err, errBusy) && !errors.Is(err, fs.ErrNotExist) {
		d.c.pause(failurePause)
	}
}

// abort deletes the draft. It does nothing after commit.
func (d *draft) abort() {
	if !d.ended && d.f != nil {
		name := filepath.Join(draftsFolder, filepath.Base(d.f.Name()))
		err := d.c.withLedger(func(l *ledger) error {
			d.f.Close()
			return l.remove(name, d.reserved)
		})
		if err != nil { // its space counts until the next walk
			d.f.Close()
			os.Remove(d.f.Name())
		}
	}
	d.end()
}

func (d *draft) end() {
	if d.buf != nil {
		d.c.buffers.Put(d.buf)
	}
	d.f, d.buf, d.ended = nil, nil, true
}
