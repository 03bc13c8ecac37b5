package diskcache

import (
	"cmp"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/winnowdb/winnow/connectors/sys"
)

const (
	// A process waits this long for the ledger. A process that holds it for longer is suspended, or is walking a very large folder.
	lockWait = 2 * time.Second
	// Changes that other programs make to the folder trigger a walk at most once per this interval.
	walkInterval = 5 * time.Second
	// A process looks for drafts of killed processes when it first writes, and then at this interval.
	sweepInterval = time.Minute
	// Older releases do not lock their drafts. After this time, such a draft is taken to be left by a killed process.
	abandoned = time.Hour
)

var (
	errBusy   = errors.New("the cache is locked by another process")
	errNoRoom = errors.New("the entry does not fit into the cache")
)

// account holds the contents of the ledger file, which records the size of the cache.
type account struct {
	size    int64 // of all entries and drafts
	changed int64 // the modification time of the folder when size was right
	walked  int64 // when the files were last counted
}

const accountBytes = 3*8 + 4

func readAccount(f *os.File) (account, bool) {
	var b [accountBytes]byte
	le := binary.LittleEndian
	if _, err := f.ReadAt(b[:], 0); err != nil || le.Uint32(b[24:]) != crc32.Checksum(b[:24], castagnoli) {
		return account{}, false
	}
	return account{int64(le.Uint64(b[0:])), int64(le.Uint64(b[8:])), int64(le.Uint64(b[16:]))}, true
}

func (a account) write(f *os.File) error {
	le := binary.LittleEndian
	b := make([]byte, 0, accountBytes)
	b = le.AppendUint64(le.AppendUint64(le.AppendUint64(b, uint64(a.size)), uint64(a.changed)), uint64(a.walked))
	_, err := f.WriteAt(le.AppendUint32(b, crc32.Checksum(b, castagnoli)), 0)
	return err
}

// Size returns the bytes that count towards the size limit, as recorded by the last writer.
func (c *Cache) Size() int64 {
	if c == nil {
		return 0
	}
	f, _ := c.open(ledgerName)
	if f == nil {
		return 0
	}
	defer f.Close()
	a, _ := readAccount(f)
	return a.size
}

// ledger is the locked file that records the total size of the cache, so that a process can enforce the size limit without checking every entry.
//
// Cache files are created, grown, renamed and deleted only while the ledger is locked. Space is recorded before it is used, so after a process is killed
// the recorded size may be too large, but never too small. Changes made by users or by older releases are detected from the modification time of the
// folder. A walk over the folder corrects the size.
type ledger struct {
	account
	c       *Cache
	f       *os.File
	saved   account
	foreign bool // others have changed the folder since size was right
}

// withLedger runs change with the ledger locked. It creates the folder if necessary.
func (c *Cache) withLedger(change func(*ledger) error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.writable() { // a write failed while this goroutine was waiting
		return errBusy
	}
	l, err := c.openLedger()
	if err == nil {
		err = change(l)
		err = cmp.Or(err, l.close())
	}
	if errors.Is(err, errBusy) {
		c.pause(10 * lockWait)
	}
	return err
}

func (c *Cache) openLedger() (*ledger, error) {
	f, err := c.openLedgerFile()
	if err != nil {
		return nil, err
	}
	l := &ledger{c: c, f: f}
	if err = lock(f); err == nil {
		err = l.load()
	}
	if err != nil {
		f.Close()
		return nil, err
	}
	return l, nil
}

func (c *Cache) openLedgerFile() (*os.File, error) {
	path := c.path(ledgerName)
	if f, err := os.OpenFile(path, os.O_RDWR|openFlags, 0); err == nil {
		return f, nil
	}
	if err := c.createFolder(); err != nil {
		return nil, err
	}
	folder, err := c.statFolder()
	if err != nil {
		return nil, err
	}
	if info, err := os.Lstat(path); err == nil && (!info.Mode().IsRegular() || info.Mode().Perm()&0o600 != 0o600) {
		os.Remove(path) // it is damaged; if it stays, it cannot be opened
	}
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|openFlags, 0o600)
	if err == nil && !c.own {
		f.Chmod(0o600 | folder.Mode().Perm()&0o066) // all users of a shared folder need it; only its owner can change the mode
	}
	return f, err
}

// lock acquires the file lock on f, or returns errBusy after lockWait. It polls instead of blocking, because a suspended process that holds the lock
// must not block the others.
func lock(f *os.File) error {
	start := time.Now()
	for wait := 50 * time.Microsecond; ; wait = min(2*wait, 2*time.Millisecond) {
		if ok, err := sys.TryLock(f); ok || err != nil {
			return err
		}
		if time.Since(start) > lockWait {
			return errBusy
		}
		time.Sleep(wait)
	}
}

// load reads the recorded cache size from the ledger's file. If the record is missing, damaged or out of date, load recomputes the size from the files
// in the folder.
func (l *ledger) load() error {
	folder, err := l.c.statFolder()
	if err != nil {
		return err
	}
	var ok bool
	l.account, ok = readAccount(l.f)
	l.saved, l.foreign = l.account, l.changed != folder.ModTime().UnixNano()
	now := l.c.now()
	if !ok || l.foreign && now.Sub(time.Unix(0, l.walked)).Abs() > walkInterval {
		_, err = l.walk()
	} else if now.Sub(l.c.swept).Abs() > sweepInterval {
		var freed int64
		_, freed, err = l.sweep()
		l.size -= freed
	}
	return err
}

func (l *ledger) save() error {
	if l.account == l.saved {
		return nil
	}
	l.saved = l.account
	return l.account.write(l.f)
}

func (l *ledger) close() error {
	if folder, err := os.Stat(l.c.dir); err == nil && !l.foreign {
		l.changed = folder.ModTime().UnixNano()
	}
	return cmp.Or(l.save(), l.f.Close())
}

// reserve records n more bytes in the ledger. If they do not fit, it first deletes the least recently used entries until a tenth of the cache is free.
func (l *ledger) reserve(n int64) error {
	if limit := l.c.Limit(); l.size+n > limit {
		entries, err := l.walk()
		if err != nil {
			return err
		}
		slices.SortFunc(entries, func(a, b stored) int { return cmp.Compare(a.used, b.used) })
		for _, e := range entries {
			if l.size+n <= limit/10*9 {
				break
			}
			l.remove(e.name, e.size) // one that cannot be deleted still counts
		}
		if l.size+n > limit {
			return errNoRoom
		}
	}
	l.size += n
	return l.save()
}

// remove deletes a file of n bytes. name is relative to the folder.
func (l *ledger) remove(name string, n int64) error {
	err := os.Remove(l.c.path(name))
	if err == nil {
		l.size -= onDisk(n)
	}
	return err
}

// stored describes the file in which a cache entry is stored.
type stored struct {
	name       string
	size, used int64
}

// walk recomputes the size of the cache from its files and returns the list of entries. It also deletes the unfinished entries (drafts) that killed
// processes left behind.
func (l *ledger) walk() ([]stored, error) {
	size, _, err := l.sweep()
	if err != nil {
		return nil, err
	}
	var entries []stored
	now := l.c.now()
	wanted := func(name string) bool { return isEntry(name) || isOldDraft(name) }
	err = eachFile(l.c.dir, wanted, func(f os.FileInfo) {
		if !isOldDraft(f.Name()) {
			entries = append(entries, stored{f.Name(), f.Size(), f.ModTime().UnixNano()})
		} else if now.Sub(f.ModTime()) > abandoned && os.Remove(l.c.path(f.Name())) == nil {
			return
		}
		size += onDisk(f.Size())
	})
	if err != nil {
		return nil, err
	}
	if l.c.own {
		l.c.markFolder()
	}
	l.size, l.walked, l.foreign = size+diskBlock, now.UnixNano(), false // the block is for the ledger and the tag
	return entries, nil
}

// sweep deletes the drafts that no process has locked. It returns the total size of the remaining drafts and the number of bytes freed.
func (l *ledger) sweep() (left, freed int64, err error) {
	l.c.swept = l.c.now()
	dir := l.c.path(draftsFolder)
	if info, err := os.Lstat(dir); err == nil && !info.IsDir() { // it is damaged, or a link that must not be followed
		return 0, 0, os.Remove(dir)
	}
	err = eachFile(dir, isDraft, func(f os.FileInfo) {
		if path := filepath.Join(dir, f.Name()); unlocked(path) && os.Remove(path) == nil {
			freed += onDisk(f.Size())
		} else {
			left += onDisk(f.Size())
		}
	})
	return left, freed, err
}

func unlocked(path string) bool {
	f, err := os.OpenFile(path, os.O_RDWR|openFlags, 0)
	if err != nil {
		return false
	}
	defer f.Close()
	ok, _ := sys.TryLock(f)
	return ok
}

// forget deletes a damaged entry, unless a new entry has replaced it in the meantime. If the deletion fails, the next reader detects the damage again.
func (c *Cache) forget(name string, damaged os.FileInfo) {
	err := c.withLedger(func(l *ledger) error {
		info, err := os.Lstat(c.path(name))
		if err != nil || !os.SameFile(info, damaged) {
			return err
		}
		// The damage may have changed the size of the file, so its share of the total is unknown. The next walk corrects the total.
		l.foreign, l.changed = true, 0
		return os.Remove(c.path(name))
	})
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		os.Remove(c.path(name)) // the ledger is busy, or the disk is full
	}
}
