package store

import (
	"errors"
	"hash/fnv"
	"io/fs"
	"strings"
	"sync"

	"github.com/winnowdb/winnow/catalog"
)

// A statement first holds all files of its snapshot, by the byte of its version. Once it knows what it reads, it holds
// only those folders. Each folder has a range of the lock file, with a byte for each version. Folders whose hashes
// collide merely wait for each other's readers.

const (
	versionBits = 35
	hashBits    = 26
	allVersions = 1 << versionBits
)

// wholeByte returns the byte that holds all files of a version.
func wholeByte(version uint64) int64 { return firstVersion + int64(max(version, 1)) }

// rangeOf returns the first byte of the range that the readers of a resolved folder lock.
func rangeOf(folder string) int64 {
	if rest, ok := strings.CutPrefix(folder, "hdfs://"); ok { // a cluster has several names
		folder = "hdfs:" + rest[strings.IndexByte(rest+"/", '/'):]
	}
	h := fnv.New32a()
	h.Write([]byte(strings.ToLower(folder))) // some disks ignore case
	return firstFolder + int64(h.Sum32()%(1<<hashBits))<<versionBits
}

// rangeBelow is like rangeOf, for the readers of anything below the folder.
func rangeBelow(folder string) int64 { return rangeOf(folder + "/*") }

// HoldFolders implements catalog.Warehouse.
func (s *Store) HoldFolders(snap *catalog.Snapshot, locations []string) (release func(), err error) {
	version := int64(snap.Version)
	wanted := map[int64]bool{earlierByte: true, firstNarrow + version: true}
	var r catalog.Resolver
	for _, location := range locations {
		folders := catalog.Upwards(r.Folder(location))
		wanted[rangeOf(folders[0])+version] = true
		for _, above := range folders[1:] {
			wanted[rangeBelow(above)+version] = true
		}
	}
	var held []int64
	release = sync.OnceFunc(func() {
		for _, at := range held {
			s.locks.drop(at)
		}
	})
	if !s.locks.opened() { // Hold has no lock either
		return release, nil
	}
	for at := range wanted {
		ok, err := s.locks.wait(at, s.locks.share) // on Windows, looking for locks takes them for a moment
		if err != nil {
			release()
			return nil, err
		}
		if ok {
			held = append(held, at)
		}
	}
	return release, nil
}

// oldestHeld returns the oldest version that a statement uses, or newest if there is no older one.
func (s *Store) oldestHeld(newest uint64) (uint64, error) {
	whole, _, err := s.locks.first(wholeByte(0), wholeByte(newest))
	if err != nil {
		return 0, err
	}
	narrow, _, err := s.locks.first(firstNarrow, firstNarrow+whole-firstVersion)
	return uint64(narrow - firstNarrow), err
}

// readers finds the statements whose snapshots are older than a version. After an error, everything counts as read.
type readers struct {
	locks    *locks
	before   int64
	resolver catalog.Resolver
	ranges   map[int64]bool // whether they are locked
	whole    bool           // a statement holds all files
	err      error
}

func (s *Store) readersBefore(version uint64) *readers {
	r := &readers{locks: s.locks, before: int64(version), ranges: map[int64]bool{}}
	// This comes first, because a statement gives up this byte after it has taken those of its folders.
	_, r.whole, r.err = s.locks.first(wholeByte(0), wholeByte(version))
	if errors.Is(r.err, fs.ErrNotExist) { // this user may not change the warehouse
		r.whole, r.err = true, nil
	}
	return r
}

func (r *readers) locked(first int64) bool {
	if _, known := r.ranges[first]; !known && r.err == nil {
		_, r.ranges[first], r.err = r.locks.first(first, first+r.before)
	}
	return r.ranges[first] || r.err != nil
}

// above reports whether a statement holds a location or a folder above it, on either side of symbolic links.
func (r *readers) above(location string) bool {
	for _, spelled := range catalog.Upwards(catalog.Canonical(location)) {
		if !strings.Contains(spelled, "/") {
			break
		}
		for _, folder := range catalog.Upwards(r.resolver.Folder(spelled)) {
			if r.locked(rangeOf(folder)) {
				return true
			}
		}
	}
	return false
}

// inFolder reports whether a statement may read anything in a folder.
func (r *readers) inFolder(folder string) bool {
	return r.whole || r.locked(firstNarrow) && (r.above(folder) || r.locked(rangeBelow(r.resolver.Folder(folder))))
}

// need reports whether a statement may read a file of d.
func (r *readers) need(d *catalog.Discarded) bool {
	if d.Table != nil {
		return r.inFolder(d.Table.Location)
	}
	for _, f := range d.Folders {
		if !r.inFolder(f.Path) {
			continue
		}
		if r.whole || r.above(f.Path) {
			return true
		}
		for _, file := range f.Files { // what is read below the folder may be another table
			if r.above(f.Path + "/" + file.Name) {
				return true
			}
		}
	}
	return false
}
