package sharedindex

import (
	"container/list"
	"sync"
)

// Cache holds the sections that the statements of a process have read last. Segments never change, and each statement
// still lists them, so it cannot be outdated. It is safe for concurrent use, and a nil *Cache holds nothing.
type Cache struct {
	mu       sync.Mutex
	free     int64
	sections map[sectionKey]*list.Element
	recent   list.List // a cachedSection for each, the most recently used first
}

// sectionKey names a section of one version of a segment.
type sectionKey struct {
	path, etag     string
	size, modified int64
	section
}

type cachedSection struct {
	key      sectionKey
	contents []byte
}

// bytes returns about what a cached section takes with its key.
func (k sectionKey) bytes() int64 { return k.length + int64(len(k.path)) + 256 }

// NewCache returns a Cache that takes at most the given memory.
func NewCache(bytes int64) *Cache {
	return &Cache{free: bytes, sections: map[sectionKey]*list.Element{}}
}

func (f *segmentFile) keyOf(s section) sectionKey {
	return sectionKey{f.object.Path, f.object.ETag, f.object.Size, f.object.ModTime.UnixNano(), s}
}

// get returns the contents of a section, which must not be changed.
func (c *Cache) get(key sectionKey) (contents []byte, ok bool) {
	if c == nil {
		return nil, false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	e := c.sections[key]
	if e == nil {
		return nil, false
	}
	c.recent.MoveToFront(e)
	return e.Value.(cachedSection).contents, true
}

func (c *Cache) put(key sectionKey, contents []byte) {
	if c == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.sections[key] != nil {
		return
	}
	c.sections[key] = c.recent.PushFront(cachedSection{key, contents})
	for c.free -= key.bytes(); c.free < 0; {
		oldest := c.recent.Remove(c.recent.Back()).(cachedSection)
		delete(c.sections, oldest.key)
		c.free += oldest.key.bytes()
	}
}
