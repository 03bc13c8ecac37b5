package diskcache

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"hash/crc32"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"
)

// Kind is the type of data in a cache entry. It is also the extension of the entry's file name.
type Kind string

// The kinds of entries.
const (
	Objects    Kind = "part" // copies of ranges of remote objects; see Cache.Tee
	Statistics Kind = "statistics"
	Fragments  Kind = "fragments"
	Columns    Kind = "columns"
)

// Key identifies a cache entry. Without a Revision, a lookup finds only what the same build of winnow has written.
type Key struct {
	Table string   // as it is shown to users
	Kind  Kind     // not Objects
	Sum   [32]byte // a digest of everything that determines the contents, apart from the files
	Pack  uint64   // the group of files
	// Common makes the entry the same for all tables. It is listed under the one that has written it last.
	Common bool
	// Revision names the encoding and meaning of the contents. All builds that state the same one share the entry.
	Revision string
}

// Member identifies the part of a cache entry that holds the data for one byte range of a source file.
type Member struct {
	Name    uint64 // a hash of the path and the offset
	Version uint64 // a hash of the ETag, size, time and length
}

const (
	hashBytes      = 20 // of the name of an entry
	tableHashBytes = 6  // the first of these, which are the same for all entries of a table
	// The time of an entry's last use is updated only if it is older than this.
	useInterval = 10 * time.Second
	// The free space of the disk is measured again after this time.
	limitInterval = 5 * time.Second
	bufferBytes   = 128 << 10
)

// commonTable stands for the table in the name of a Common entry.
const commonTable = "\x00"

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Cache is a size-limited cache in a local folder. Several processes and goroutines may use the folder at the same time. A nil *Cache has no entries and
// stores none.
type Cache struct {
	dir      string
	maxBytes int64
	own      bool // the folder is the default one; see NewDefault
	now      func() time.Time
	free     func(dir string) (int64, error)
	build    [32]byte

	trusted    atomic.Bool  // the folder was seen to be private
	pausedTill atomic.Int64 // nothing is written before this time, in nanoseconds
	limit      atomic.Int64
	limitTill  atomic.Int64 // limit is valid before this time, in nanoseconds
	buffers    sync.Pool    // of *[]byte

	revising sync.Mutex

	mu    sync.Mutex // held while the ledger is locked
	swept time.Time  // when this process last looked for drafts of killed processes
}

// New returns a cache of at most maxBytes bytes in a folder that the user chose, and creates the folder if necessary.
func New(dir string, maxBytes int64, now func() time.Time) (*Cache, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	return &Cache{dir: dir, maxBytes: maxBytes, now: now, build: buildID()}, nil
}

// NewDefault returns a cache in the default folder, for when the user has not chosen one. The folder is created by the first write, and is marked so
// that backups skip it. It is not used if it belongs to another user or if others may write to it. The cache takes at most a tenth of the free disk
// space.
func NewDefault(dir string, maxBytes int64, now func() time.Time) *Cache {
	return &Cache{dir: dir, maxBytes: maxBytes, own: true, now: now, free: freeBytes, build: buildID()}
}

// Dir returns the folder.
func (c *Cache) Dir() string {
	if c == nil {
		return ""
	}
	return c.dir
}

// Limit returns the bound on the size of the folder.
func (c *Cache) Limit() int64 {
	if c == nil {
		return 0
	}
	if !c.own {
		return c.maxBytes
	}
	if now := c.now(); now.UnixNano() >= c.limitTill.Load() {
		c.limit.Store(c.measureLimit())
		c.limitTill.Store(now.Add(limitInterval).UnixNano())
	}
	return c.limit.Load()
}

// measureLimit computes the size limit. It counts the cache's own size as free space; otherwise the limit would fall as the cache grows.
func (c *Cache) measureLimit() int64 {
	for dir := c.dir; ; dir = filepath.Dir(dir) {
		if free, err := c.free(dir); err == nil {
			return min(c.maxBytes, (free+c.Size())/10)
		}
		if dir == filepath.Dir(dir) {
			return c.maxBytes
		}
	}
}

// name returns the name of the file of an entry.
func (c *Cache) name(k Key) string {
	if k.Common {
		k.Table = commonTable
	}
	table := sha256.Sum256([]byte(k.Table))
	writer := c.build
	if k.Revision != "" {
		writer = sha256.Sum256([]byte(k.Revision))
	}
	b := make([]byte, 0, 128)
	b = append(append(append(b, writer[:]...), table[:]...), k.Sum[:]...)
	h := sha256.Sum256(binary.LittleEndian.AppendUint64(b, k.Pack))
	copy(h[:], table[:tableHashBytes])
	return hex.EncodeToString(h[:hashBytes]) + "." + string(k.Kind)
}

func (c *Cache) path(name string) string { return c.dir + string(filepath.Separator) + name }

// open opens the named cache file. It returns nil if the file does not exist or was not written by this user.
func (c *Cache) open(name string) (*os.File, os.FileInfo) {
	if c.own && !c.trusted.Load() {
		if _, err := c.statFolder(); err != nil {
			return nil, nil
		}
	}
	f, err := os.OpenFile(c.path(name), os.O_RDONLY|openFlags, 0)
	if err != nil {
		return nil, nil
	}
	info, err := f.Stat()
	if err != nil || !info.Mode().IsRegular() || c.own && !mine(info) {
		f.Close()
		return nil, nil
	}
	return f, info
}

// used marks an entry as recently used by updating the modification time of its file. Errors are ignored, because they only cause the entry to be
// evicted earlier.
func (c *Cache) used(name string, info os.FileInfo) {
	if now := c.now(); now.Sub(info.ModTime()).Abs() > useInterval {
		os.Chtimes(c.path(name), now, now)
	}
}

// writable reports whether the cache currently accepts writes. Writes are paused for a while after a failure.
func (c *Cache) writable() bool { return c != nil && c.now().UnixNano() >= c.pausedTill.Load() }

// pause stops writes for a while after one has failed, so that callers do not prepare entries that cannot be stored.
func (c *Cache) pause(d time.Duration) { c.pausedTill.Store(c.now().Add(d).UnixNano()) }

// buffer returns an empty buffer with room for at least bufferBytes. The caller puts it back into c.buffers.
func (c *Cache) buffer() *[]byte {
	if b, ok := c.buffers.Get().(*[]byte); ok {
		*b = (*b)[:0]
		return b
	}
	b := make([]byte, 0, bufferBytes)
	return &b
}
