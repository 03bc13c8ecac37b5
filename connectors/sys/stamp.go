package sys

import (
	"crypto/sha256"
	"io/fs"
	"os"
	"time"
)

// coarsestTick is the coarsest timestamp resolution of any file system. Two writes within one tick leave the same modification time.
const coarsestTick = 2 * time.Second

// Stamp is a fingerprint of a small file, which lets a server reload the file when it changes. The zero value matches no file content.
type Stamp struct {
	info    fs.FileInfo
	sum     [sha256.Size]byte
	settled bool // any further write would change the modification time
}

// Next returns the current stamp of the file at path, and reports whether the content has changed since s was taken. It reads the file only if the
// modification time and size are inconclusive. A pipe can be read only once, so it is treated as never changing.
func (s *Stamp) Next(path string) (next Stamp, changed bool, err error) {
	info, err := os.Stat(path)
	if err != nil {
		return *s, false, err
	}
	if s.settled && os.SameFile(info, s.info) && info.ModTime().Equal(s.info.ModTime()) && info.Size() == s.info.Size() {
		return *s, false, nil
	}
	next = Stamp{info: info, settled: time.Since(info.ModTime()).Abs() > coarsestTick}
	if info.Mode().IsRegular() {
		text, err := os.ReadFile(path)
		if err != nil {
			return *s, false, err
		}
		next.sum = sha256.Sum256(text)
	}
	if changed = s.info == nil || next.sum != s.sum; !changed {
		*s = next
	}
	return next, changed, nil
}
