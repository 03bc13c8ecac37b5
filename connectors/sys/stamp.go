package sys

import (
	"crypto/sha256"
	"io/fs"
	"os"
	"time"
)

// coarsestTick is the longest step of a file system's clock. Two writes within one step leave the same time of modification.
const coarsestTick = 2 * time.Second

// Stamp identifies the content of a small file that a server reads again when it changes. The zero value stands for no content.
type Stamp struct {
	info    fs.FileInfo
	sum     [sha256.Size]byte
	settled bool // another write would leave another time
}

// Next returns the stamp that the file has now, and whether its content is another one than that of s. It reads the file only while its time
// and size cannot tell. A pipe, which can be read only once, never changes.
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
