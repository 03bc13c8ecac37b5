package local

import (
	"cmp"
	"fmt"
	"io"
	"sync"

	"github.com/winnowdb/winnow/connectors"
)

const (
	mostKept        = 512       // open files
	mostKeptRotated = 384       // leaves room for the current logs
	markBytes       = 512       // are compared to recognize a copy
	endangeredBytes = 256 << 10 // at the end of a log in use, which copytruncate may destroy before they are read
	mostEndangered  = 16 << 20  // bytes of all files
)

// kept is a listed version of a log that stays open, so that it can be read after it was renamed or deleted.
type kept struct {
	connectors.Object
	file  *file
	users int // guarded by keptFiles.mu

	current   bool   // it has not been rotated, so it may be truncated
	head, end []byte // its first and last bytes; nil if it is not expected to change
	ends      uint64 // see reader.ends

	mu       sync.Mutex
	copy     *file // has the content since the truncation; nil: none was needed
	copyPath string
}

// keptFiles are the kept files of a store. Statements that list the same version share it.
type keptFiles struct {
	mu    sync.Mutex
	files map[[2]string]*kept // by path and ETag
	bytes int                 // of their ends
}

func keyOf(o connectors.Object) [2]string { return [2]string{o.Path, o.ETag} }

// use returns the kept file of o, which the caller releases, or nil.
func (f *keptFiles) use(o connectors.Object) *kept {
	f.mu.Lock()
	defer f.mu.Unlock()
	k := f.files[keyOf(o)]
	if k != nil {
		k.users++
	}
	return k
}

// add is like use, but takes over k.
func (f *keptFiles) add(k *kept) *kept {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.files == nil {
		f.files = map[[2]string]*kept{}
	}
	if first := f.files[keyOf(k.Object)]; first != nil {
		k.file.Close() // nothing was written
		k = first
	} else {
		f.files[keyOf(k.Object)] = k
		f.bytes += len(k.end)
	}
	k.users++
	return k
}

func (f *keptFiles) release(k *kept) {
	f.mu.Lock()
	defer f.mu.Unlock()
	k.users--
	if k.users > 0 {
		return
	}
	delete(f.files, keyOf(k.Object))
	f.bytes -= len(k.end)
	k.file.Close() // nothing was written
	if k.copy != nil {
		k.copy.Close()
	}
}

func (f *keptFiles) usage() (files, bytes int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.files), f.bytes
}

// keep opens the present version of a listed log. It returns nil if too many are open.
func (s *Store) keep(o connectors.Object) (*kept, error) {
	files, bytes := s.kept.usage()
	k := &kept{current: s.Rotations.Origin(o.Path) == o.Path}
	hasRoom := files < mostKeptRotated || k.current && files < mostKept
	if !hasRoom || s.FileID(o) == 0 { // without inodes, an open file cannot be renamed
		return nil, nil
	}
	var err error
	if k.file, err = openPath(o.Path); err != nil {
		return nil, err
	}
	endBytes := int64(markBytes)
	if k.current && isInUse(o) && bytes < mostEndangered {
		endBytes = endangeredBytes
	}
	if err := k.inspect(o, endBytes); err != nil {
		k.file.Close()
		return nil, err
	}
	return s.kept.add(k), nil
}

// inspect notes the version of the open file, which must continue the listed one, and how it begins and ends.
func (k *kept) inspect(listed connectors.Object, endBytes int64) error {
	v, err := k.file.version()
	if err != nil {
		return err
	}
	if !v.regular || !v.sameInode(listed.ETag) || v.size < listed.Size {
		return fmt.Errorf("%s: %w", listed.Path, connectors.ErrChanged)
	}
	k.Object = object(listed.Path, v)
	if !k.current && !isInUse(k.Object) {
		return nil
	}
	k.head = make([]byte, min(v.size, markBytes))
	k.end = make([]byte, min(v.size, endBytes))
	k.ends, _, err = (&reader{f: k.file, o: k.Object}).ends()
	_, headErr := k.file.ReadAt(k.head, 0)
	_, endErr := k.file.ReadAt(k.end, k.endOffset())
	if err = cmp.Or(err, headErr, endErr); err == io.EOF {
		return fmt.Errorf("%s: %w", listed.Path, connectors.ErrChanged)
	}
	return err
}

func (k *kept) endOffset() int64 { return k.Size - int64(len(k.end)) }

// mayBeTruncated reports whether k, which may be nil, is a current log.
func (k *kept) mayBeTruncated() bool { return k != nil && k.current }
