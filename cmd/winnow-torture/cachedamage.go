package main

import (
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"

	"github.com/winnowdb/winnow/cmd/winnow-torture/life"
)

// cacheFolder is the path of a cache folder. Its methods access the files directly, as another program would.
type cacheFolder string

// cacheFile is a file in a cacheFolder.
type cacheFile struct {
	path       string
	size       int64
	unfinished bool // an entry is written in a folder below the cache's
}

// files returns all files in the cache folder. It tolerates entries that vanish during the walk, and a cache folder that is missing or has been replaced
// by a file.
func (c cacheFolder) files() (files []cacheFile, err error) {
	err = filepath.WalkDir(string(c), func(path string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() && path != string(c) {
			var info fs.FileInfo
			if info, err = d.Info(); err == nil {
				files = append(files, cacheFile{path, info.Size(), filepath.Dir(path) != string(c)})
			}
		}
		return unlessMissing(err)
	})
	return files, err
}

// drafts returns the paths of the cache entries that have not been completely written.
func (c cacheFolder) drafts() (paths []string, err error) {
	files, err := c.files()
	for _, f := range files {
		if f.unfinished {
			paths = append(paths, f.path)
		}
	}
	return paths, err
}

// hasDraftBesides reports whether the cache has an incompletely written entry whose path is not in known.
func (c cacheFolder) hasDraftBesides(known []string) (bool, error) {
	paths, err := c.drafts()
	return slices.ContainsFunc(paths, func(path string) bool { return !slices.Contains(known, path) }), err
}

func unlessMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// diskBlock is the unit in which files take space.
const diskBlock = 4096

// within returns the disk space used by all cache entries, including unfinished ones. It returns an error if the total exceeds bound. Each of the given
// number of tasks is allowed to overshoot the bound by the size of the largest entry.
func (c cacheFolder) within(bound int64, tasks int) (size int64, err error) {
	files, err := c.files()
	var largest int64
	for _, f := range files {
		if name := filepath.Base(f.path); name != "winnow-size" && name != "CACHEDIR.TAG" {
			blocks := (f.size + diskBlock - 1) / diskBlock * diskBlock
			size, largest = size+blocks, max(largest, blocks)
		}
	}
	if size > bound+int64(tasks)*largest {
		return size, fmt.Errorf("%w: the cache has %d bytes with %d tasks; its bound is %d, and its largest entry has %d", errWrong, size, tasks, bound, largest)
	}
	return size, err
}

// damage performs a step that damages or repairs the folder.
func (c cacheFolder) damage(step life.Step) error {
	dir := string(c)
	switch step.Action {
	case life.DeleteFolder:
		return os.RemoveAll(dir)
	case life.Protect: // this does not hinder root, as Obstruct does
		return c.setMode(0o500)
	case life.Obstruct:
		return errors.Join(os.RemoveAll(dir), os.WriteFile(dir, nil, 0o600))
	case life.Repair:
		if info, err := os.Stat(dir); err == nil && !info.IsDir() {
			return os.Remove(dir)
		}
		return c.setMode(0o700)
	}
	files, err := c.files()
	if err != nil {
		return err
	}
	rnd := rand.New(rand.NewPCG(step.Choice, 0))
	files = slices.DeleteFunc(files, func(f cacheFile) bool { return f.size == 0 || rnd.IntN(3) > 0 })
	for i, f := range files {
		switch step.Action {
		case life.FlipBits:
			err = flipBit(f.path, rnd)
		case life.Truncate:
			err = os.Truncate(f.path, rnd.Int64N(f.size))
		case life.Delete:
			err = os.Remove(f.path)
		case life.Swap: // neighbours by name are often of one table and one kind
			other, aside := files[max(i-1, 0)].path, dir+".aside"
			if other != f.path {
				err = errors.Join(os.Rename(other, aside), os.Rename(f.path, other), os.Rename(aside, f.path))
			}
		}
		if err := unlessMissing(err); err != nil {
			return err
		}
	}
	return nil
}

func flipBit(path string, rnd *rand.Rand) error {
	b, err := os.ReadFile(path)
	if err != nil || len(b) == 0 {
		return err
	}
	b[rnd.IntN(len(b))] ^= 1 << rnd.IntN(8)
	return os.WriteFile(path, b, 0o600)
}

// setMode sets the permissions of the cache folder and all its subfolders.
func (c cacheFolder) setMode(mode fs.FileMode) error {
	return filepath.WalkDir(string(c), func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() {
			err = os.Chmod(path, mode)
		}
		return unlessMissing(err)
	})
}
