package main

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/winnowdb/winnow/cmd/winnow-torture/life"
	"github.com/winnowdb/winnow/connectors"
)

// settling is how long the test waits after it changes a local file. winnow does not cache a file for a short time after a modification, so the test
// waits longer than that.
const settling = 22 * time.Millisecond

// longAgo is the modification time of all old files, so that it reveals nothing about their contents.
func longAgo() time.Time { return time.Date(2024, 4, 1, 0, 0, 0, 0, time.UTC) }

// changeFile performs a step that changes data files. It tolerates a missing file, because INSERT OVERWRITE may have removed it.
func (s *cacheSite) changeFile(step life.Step) error {
	if key, ok := strings.CutPrefix(step.Path, life.Bucket+"/"); ok {
		return s.changeObject(step, key)
	}
	if !step.Hurried {
		defer func() { s.settled = time.Now().Add(settling) }()
	}
	path := s.resolve(step.Path)
	switch step.Action {
	case life.Remove:
		return unlessMissing(os.Remove(path))
	case life.Rename:
		to := s.resolve(step.Text)
		return errors.Join(os.MkdirAll(filepath.Dir(to), 0o777), unlessMissing(os.Rename(path, to)))
	case life.Age:
		return filepath.WalkDir(s.Root, func(path string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() {
				return unlessMissing(err)
			}
			info, err := d.Info()
			if err != nil || info.ModTime().Equal(longAgo()) {
				return err
			}
			return os.Chtimes(path, longAgo(), longAgo())
		})
	}
	modified, written := longAgo(), path
	if step.Fresh {
		modified = time.Now()
	}
	if step.Action == life.Replace {
		written = filepath.Join(s.dir, "new-file")
	} else if info, err := os.Stat(path); err == nil && info.Size() == int64(len(step.Data)) {
		modified = info.ModTime()
	}
	err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o777), os.WriteFile(written, step.Data, 0o666), os.Chtimes(written, modified, modified))
	if err != nil || written == path {
		return err
	}
	return os.Rename(written, path)
}

func (s *cacheSite) changeObject(step life.Step, key string) error {
	switch step.Action {
	case life.Replace, life.Rewrite:
		s.s3.Put(key, step.Data)
		return nil
	case life.Rename:
		s.s3.Put(strings.TrimPrefix(step.Text, life.Bucket+"/"), s.s3.Object(key))
	}
	return s.owner.set.Stores["s3"].(connectors.Remover).Remove(context.Background(), step.Path)
}

func (s *cacheSite) resolve(text string) string {
	return strings.ReplaceAll(text, life.Root, s.Root)
}
