package diskcache

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"

	"github.com/winnowdb/winnow/connectors"
)

// sumBytes is the length of the checksum at the end of a cached copy of an object range. The checksum covers the copy's file name and its data. Objects
// without a version (ETag or edition) are not copied.
const sumBytes = 4

// objectName returns the file name of the cached copy of n bytes of o, starting at off. Unlike other entry names, this name is the same for all builds
// of winnow, because the cached bytes are the same too. Older releases use a different checksum, and therefore different names.
func objectName(o connectors.Object, off, n int64) string {
	// The time matters on servers that give every version the same ETag.
	h := sha256.Sum256(fmt.Appendf(nil, "2 %d %q %q %d %d %d", o.Size, o.Path, versionOf(o), o.ModTime.UnixNano(), off, n))
	return hex.EncodeToString(h[:hashBytes]) + "." + string(Objects)
}

func versionOf(o connectors.Object) string {
	if o.Edition != 0 {
		return fmt.Sprint("edition ", o.Edition)
	}
	return o.ETag
}

func nameSum(name string) uint32 { return crc32.Checksum([]byte(name), castagnoli) }

// Open returns a reader of the cached copy of n bytes of o, starting at off. It returns nil if the range is not cached or the copy is damaged. If the
// copy becomes damaged while it is read, the reader returns connectors.ErrChanged.
func (c *Cache) Open(o connectors.Object, off, n int64) io.ReadCloser {
	if c == nil || versionOf(o) == "" {
		return nil
	}
	name := objectName(o, off, n)
	f, info := c.open(name)
	if f == nil {
		return nil
	}
	if info.Size() != n+sumBytes || !c.intact(f, name, n) {
		f.Close()
		c.forget(name, info)
		return nil
	}
	c.used(name, info)
	return &reader{c: c, f: f, info: info, path: o.Path, left: n, sum: nameSum(name)}
}

// intact reports whether the checksum of a cached copy of n bytes is correct. It is called before the first read, because bytes that have been returned
// to the caller cannot be taken back.
func (c *Cache) intact(f *os.File, name string, n int64) bool {
	buf := c.buffer()
	defer c.buffers.Put(buf)
	sum := nameSum(name)
	for at := int64(0); at < n; at += bufferBytes {
		part := (*buf)[:min(bufferBytes, n-at)]
		if _, err := f.ReadAt(part, at); err != nil {
			return false
		}
		sum = crc32.Update(sum, castagnoli, part)
	}
	var want [sumBytes]byte
	_, err := f.ReadAt(want[:], n)
	return err == nil && binary.LittleEndian.Uint32(want[:]) == sum
}

type reader struct {
	c    *Cache
	f    *os.File
	info os.FileInfo
	path string
	left int64
	sum  uint32
}

// Read implements io.Reader. It verifies the checksum before it returns the last byte.
func (r *reader) Read(p []byte) (int, error) {
	if r.left == 0 {
		return 0, io.EOF
	}
	n, err := r.f.Read(p[:min(int64(len(p)), r.left)])
	r.sum = crc32.Update(r.sum, castagnoli, p[:n])
	if r.left -= int64(n); err == nil && r.left == 0 {
		var want [sumBytes]byte
		if _, err = io.ReadFull(r.f, want[:]); err == nil && binary.LittleEndian.Uint32(want[:]) != r.sum {
			err = io.ErrUnexpectedEOF
		}
	}
	if err != nil {
		r.f.Close() // Windows removes no open file
		r.c.forget(r.info.Name(), r.info)
		return 0, fmt.Errorf("%s: its copy %s is damaged: %w", r.path, r.f.Name(), connectors.ErrChanged)
	}
	return n, nil
}

// Close implements io.Closer.
func (r *reader) Close() error {
	if err := r.f.Close(); !errors.Is(err, os.ErrClosed) {
		return err
	}
	return nil
}

// Tee returns a reader that passes through the data of src and stores it in the cache once all of it has been read. src must supply n bytes of o,
// starting at off. If the data cannot be written to the cache, it is not stored, and no error is reported.
func (c *Cache) Tee(o connectors.Object, off, n int64, src io.ReadCloser) io.ReadCloser {
	if versionOf(o) == "" || !c.writable() || n+sumBytes > c.Limit()/2 {
		return src
	}
	name := objectName(o, off, n)
	return &cachingReader{ReadCloser: src, draft: draft{c: c, name: name}, left: n, sum: nameSum(name)}
}

type cachingReader struct {
	io.ReadCloser
	draft draft
	left  int64
	sum   uint32
}

// Read implements io.Reader.
func (k *cachingReader) Read(p []byte) (int, error) {
	n, err := k.ReadCloser.Read(p)
	if n == 0 || k.draft.ended {
		return n, err
	}
	k.sum = crc32.Update(k.sum, castagnoli, p[:n])
	k.left -= int64(n)
	k.draft.write(p[:n])
	if k.left < 0 {
		k.draft.abort()
	} else if k.left == 0 {
		k.draft.write(binary.LittleEndian.AppendUint32(nil, k.sum))
		k.draft.commit()
	}
	return n, err
}

// Close implements io.Closer.
func (k *cachingReader) Close() error {
	k.draft.abort()
	return k.ReadCloser.Close()
}
