package local

import (
	"io"
	"sync"
	"time"

	"github.com/zeebo/xxh3"
)

// This file tells a log that has grown from a file that was overwritten with longer content. Both keep their inode.

// fingerprints remembers how the versions of files that were opened lately begin and end.
type fingerprints struct {
	mu    sync.Mutex
	slots [1024]struct{ version, content uint64 }
}

func (p *fingerprints) get(etag string) (content uint64, known bool) {
	version := xxh3.HashString(etag)
	p.mu.Lock()
	defer p.mu.Unlock()
	slot := p.slots[version%uint64(len(p.slots))]
	return slot.content, slot.version == version
}

func (p *fingerprints) put(etag string, content uint64) {
	version := xxh3.HashString(etag)
	p.mu.Lock()
	defer p.mu.Unlock()
	slot := &p.slots[version%uint64(len(p.slots))]
	slot.version, slot.content = version, content
}

// ends returns a hash of the first and last listed bytes of the file, and whether they end a line. The first alone
// would not do, since two exports have the same header.
func (r *reader) ends() (hash uint64, endsLine bool, err error) {
	const sampled = 512
	var buf [2 * sampled]byte
	n := min(r.o.Size, sampled)
	for i, at := range []int64{0, r.o.Size - n} {
		if _, err := r.readAt(buf[i*sampled:][:n], at); err != nil && err != io.EOF {
			return 0, false, fault(err)
		}
	}
	return xxh3.Hash(buf[:]), n == 0 || buf[sampled+n-1] == '\n', nil
}

// remember takes the fingerprint of the open file.
func (r *reader) remember() error {
	if r.o.ETag == "" {
		return nil
	}
	if _, known := r.store.seen.get(r.o.ETag); known {
		return nil
	}
	hash, _, err := r.ends()
	if err == nil {
		r.store.seen.put(r.o.ETag, hash)
	}
	return err
}

// onlyGrown reports whether the open file, which now has the version v, still begins with the listed content.
func (r *reader) onlyGrown(v version) (bool, error) {
	if r.kept != nil && r.kept.end != nil { // an append changes the time before the size
		hash, _, err := r.ends()
		return v.size >= r.o.Size && hash == r.kept.ends, err
	}
	if v.size <= r.o.Size || !v.sameInode(r.o.ETag) {
		return false, nil
	}
	hash, endsLine, err := r.ends()
	if before, known := r.store.seen.get(r.o.ETag); known {
		return hash == before, err
	}
	// It changed before it was first opened. Only a log that is being written can end within a line.
	beingWritten := time.Unix(0, v.modified).Sub(r.o.ModTime) < time.Minute
	return endsLine || beingWritten, err
}
