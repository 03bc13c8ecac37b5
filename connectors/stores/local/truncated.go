package local

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"path"

	"github.com/winnowdb/winnow/connectors"
)

// This file reads the listed version of a log after copytruncate has moved its content to another file.

// copySearches is how often a copy is looked for, since it may be renamed or compressed during a search.
const copySearches = 3

// resume makes r continue in a copy if err says that its log has changed. Otherwise it returns err.
func (r *reader) resume(err error) error {
	k := r.kept
	if !errors.Is(err, connectors.ErrChanged) || !k.mayBeTruncated() {
		return err
	}
	if r.off >= k.endOffset() {
		r.copied = io.NopCloser(bytes.NewReader(k.end[r.off-k.endOffset():]))
		return nil
	}
	if !r.store.findCopy(r.ctx, k) {
		return err
	}
	content, err := r.store.contentFrom(r.ctx, k.copy, k.copyPath, r.off)
	if err != nil {
		return err
	}
	r.copied = struct {
		io.Reader
		io.Closer
	}{io.MultiReader(io.LimitReader(content, k.endOffset()-r.off), bytes.NewReader(k.end)), content}
	return nil
}

func (r *reader) readCopied(p []byte) (int, error) {
	n, err := io.ReadFull(r.copied, p)
	if err != nil {
		return 0, fmt.Errorf("%s: %w, and so has its copy: %v", r.o.Path, connectors.ErrChanged, err)
	}
	r.off += int64(n)
	return n, nil
}

// findCopy sets k.copy, and reports whether there is one. A file that cannot be read is none.
func (s *Store) findCopy(ctx context.Context, k *kept) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	folder, _ := path.Split(k.Path)
	for try := 0; try < copySearches && k.copy == nil; try++ {
		for o, err := range s.ListDir(ctx, folder) {
			if err != nil || o.Path == k.Path || s.Rotations.Origin(o.Path) != k.Path {
				continue
			}
			f, err := openPath(o.Path)
			if err != nil {
				continue
			}
			mark := k.end[:min(len(k.end), markBytes)]
			if s.hasAt(ctx, f, o.Path, 0, k.head) && s.hasAt(ctx, f, o.Path, k.endOffset(), mark) {
				k.copy, k.copyPath = f, o.Path
				break
			}
			f.Close() // nothing was written
		}
	}
	return k.copy != nil
}

func (s *Store) hasAt(ctx context.Context, f *file, path string, off int64, want []byte) bool {
	content, err := s.contentFrom(ctx, f, path, off)
	if err != nil {
		return false
	}
	defer content.Close()
	got := make([]byte, len(want))
	_, err = io.ReadFull(content, got)
	return err == nil && bytes.Equal(got, want)
}

// contentFrom returns the uncompressed bytes of f from an offset on.
func (s *Store) contentFrom(ctx context.Context, f *file, path string, off int64) (io.ReadCloser, error) {
	if !s.Rotations.IsCompressed(path) {
		return io.NopCloser(io.NewSectionReader(f, off, math.MaxInt64-off)), nil
	}
	content, err := s.Rotations.Decompress(ctx, path, io.NewSectionReader(f, 0, math.MaxInt64))
	if err != nil {
		return nil, err
	}
	if _, err := io.CopyN(io.Discard, content, off); err != nil {
		content.Close()
		return nil, fmt.Errorf("%s: %w: %v", path, connectors.ErrChanged, err)
	}
	return content, nil
}
