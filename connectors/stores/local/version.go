package local

import (
	"io/fs"
	"strconv"
	"strings"
	"time"

	"github.com/winnowdb/winnow/connectors"
)

// version identifies a version of a file. A file that was replaced, truncated or overwritten has a different version.
type version struct {
	size     int64
	modified int64  // nanoseconds since 1970; a writer can set it to any value
	inode    uint64 // 0 where files have none
	changed  int64  // nanoseconds since 1970 at the last change of any kind, by the clock of the file system; 0 where that is not known
	regular  bool
	permissions
}

func versionOf(info fs.FileInfo) version {
	number, changed := inode(info)
	return version{info.Size(), info.ModTime().UnixNano(), number, changed, info.Mode().IsRegular(), permissionsOf(info)}
}

// changedMark precedes the change time in an ETag.
const changedMark = "@"

// etag returns the version as text.
func (v version) etag() string {
	b := append(v.content(make([]byte, 0, 80)), changedMark...)
	return string(strconv.AppendInt(b, v.changed, 16))
}

// content appends to b the parts of the version that change when the file's content changes. It omits the inode change time, because that also changes
// with the file's mode or links.
func (v version) content(b []byte) []byte {
	b = strconv.AppendInt(b, v.size, 16)
	b = strconv.AppendInt(append(b, '-'), v.modified, 16)
	return strconv.AppendUint(append(b, '-'), v.inode, 16)
}

// sameContent reports whether tag, a result of etag, identifies the version v. It ignores the inode change time.
func (v version) sameContent(tag string) bool {
	content, _, _ := strings.Cut(tag, changedMark)
	return string(v.content(make([]byte, 0, 64))) == content
}

// sameInode reports whether tag, which was returned by etag, identifies the same file as v, even if its size and times have changed.
func (v version) sameInode(tag string) bool {
	content, _, _ := strings.Cut(tag, changedMark)
	return v.inode != 0 && strings.HasSuffix(content, "-"+strconv.FormatUint(v.inode, 16))
}

// tick is a duration longer than the timestamp resolution of file systems.
const tick = 20 * time.Millisecond

// Settled implements connectors.Settler. The copy of a pipe has no change time, so it is never settled and never cached.
func (s *Store) Settled(o connectors.Object, at time.Time) bool {
	_, changed, _ := strings.Cut(o.ETag, changedMark)
	n, err := strconv.ParseInt(changed, 16, 64)
	return err == nil && time.Unix(0, n).Add(s.Tick).Before(at)
}
