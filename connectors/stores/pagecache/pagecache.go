// Package pagecache reads the parts of local files that the operating system has in memory.
//
// Read Read first.
package pagecache

// Read reads from the file fd at offset off into p, but only as far as the data is in the page cache. It returns the
// number of bytes read, which may be 0. Such a read never blocks, so it bypasses the Go scheduler's handling of system
// calls, which would take a tenth of the CPU time in a scan of cached files.
func Read(fd uintptr, p []byte, off int64) int { return read(fd, p, off) }
