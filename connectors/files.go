package connectors

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"io"
	"io/fs"
	"path"
	"strings"
)

// Copy copies a file. The copy is not visible before it is complete.
func (s *Set) Copy(ctx context.Context, from Object, to string) error {
	source, err := s.Store(from.Path)
	if err != nil {
		return err
	}
	r, err := source.OpenRange(ctx, from, 0, from.Size)
	if err != nil {
		return err
	}
	defer r.Close()
	return s.Put(ctx, to, r)
}

// Put writes a file with the contents of r. It is not visible before it is complete.
func (s *Set) Put(ctx context.Context, to string, r io.Reader) error {
	store, err := s.Store(to)
	if err != nil {
		return err
	}
	w, err := store.Create(ctx, to)
	if err != nil {
		return err
	}
	return Fill(w, r, to)
}

// Fill copies r to the writer of the new file at to, and closes or aborts it.
func Fill(w io.WriteCloser, r io.Reader, to string) error {
	if _, err := io.Copy(w, r); err != nil {
		if a, ok := w.(Aborter); ok {
			a.Abort() // the error of the copy is returned
		}
		return fmt.Errorf("copy to %s: %w", to, err)
	}
	return w.Close()
}

// MoveByCopy moves files between stores, or within one that is not a Mover, and returns how many it has moved.
func (s *Set) MoveByCopy(ctx context.Context, files []Rename) (int, error) {
	for i, f := range files {
		store, err := s.Store(f.From)
		if err != nil {
			return i, err
		}
		o, err := Find(ctx, store, f.From)
		if o == nil {
			return i, fmt.Errorf("move %s: %w", f.From, cmp.Or(err, fs.ErrNotExist))
		}
		if err := s.Copy(ctx, *o, f.To); err != nil {
			return i, err
		}
		if err := s.Remove(ctx, f.From); err != nil {
			return i, err
		}
	}
	return len(files), nil
}

// Remove deletes a file or folder, if its store can delete.
func (s *Set) Remove(ctx context.Context, p string) error {
	store, err := s.Store(p)
	if err != nil {
		return err
	}
	if r, ok := store.(Remover); ok {
		return r.Remove(ctx, p)
	}
	return nil
}

// fileRemover is a Store that deletes many files in one request.
type fileRemover interface {
	RemoveFiles(ctx context.Context, paths []string) error
}

// RemoveFiles deletes files of one disk, bucket or cluster, in any order. It is not an error if some are gone.
func (s *Set) RemoveFiles(ctx context.Context, paths ...string) error {
	if len(paths) == 0 {
		return nil
	}
	if r, ok := s.Stores[Scheme(paths[0])].(fileRemover); ok {
		return r.RemoveFiles(ctx, paths)
	}
	for _, p := range paths {
		if err := s.Remove(ctx, p); err != nil {
			return err
		}
	}
	return nil
}

// RemoveEmpty removes folder if it is empty, and then each parent folder that has become empty. It stops below the folder top, which is never removed.
func (s *Set) RemoveEmpty(ctx context.Context, folder, top string) error {
	store, err := s.Store(folder)
	if err != nil {
		return err
	}
	d, ok := store.(DirMaker)
	for ; ok && folder != "/" && strings.HasPrefix(folder, top+"/"); folder = path.Dir(folder) {
		if err := d.RemoveDir(ctx, folder); err != nil {
			return err
		}
	}
	return nil
}

// Lines returns the lines of o that are not blank.
func (s *Set) Lines(ctx context.Context, o Object) (lines []string, err error) {
	store, err := s.Store(o.Path)
	if err != nil {
		return nil, err
	}
	r, err := store.OpenRange(ctx, o, 0, o.Size)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	in := bufio.NewScanner(r)
	for in.Scan() {
		if line := strings.TrimSpace(in.Text()); line != "" {
			lines = append(lines, line)
		}
	}
	return lines, in.Err()
}
