package diskcache

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"runtime/debug"
)

// The linker writes the build ID within this many bytes of the start of an executable.
const buildIDWithin = 32 << 10

// buildID returns a value that differs between any two builds of the running binary. It reads only the start of the executable.
func buildID() (id [32]byte) {
	f, err := openExecutable()
	if err == nil {
		defer f.Close()
		id, err = identify(f)
	}
	if err != nil {
		rand.Read(id[:]) // this process shares entries with no other
	}
	return id
}

func openExecutable() (*os.File, error) {
	// On Linux this is the running binary even after its file was replaced.
	if f, err := os.Open("/proc/self/exe"); err == nil {
		return f, nil
	}
	path, err := os.Executable()
	if err != nil {
		return nil, err
	}
	return os.Open(path)
}

// identify returns a digest that identifies an executable. It normally hashes Go's build ID, which is near the start of the file and is itself a hash of
// the whole file. If the linker was told to omit the build ID, identify hashes the start of the file, its modification time and the versions of its
// modules instead.
func identify(f *os.File) ([32]byte, error) {
	info, err := f.Stat()
	if err != nil {
		return [32]byte{}, err
	}
	head := make([]byte, min(buildIDWithin, info.Size()))
	if _, err := io.ReadFull(f, head); err != nil {
		return [32]byte{}, err
	}
	if id := goBuildID(head); id != nil {
		return sha256.Sum256(fmt.Appendf(nil, "%d %s", info.Size(), id)), nil
	}
	modules, _ := debug.ReadBuildInfo()
	return sha256.Sum256(fmt.Appendf(head, "%d %d %v", info.Size(), info.ModTime().UnixNano(), modules)), nil
}

// goBuildID finds the ID that the go command gives to an executable: four hashes with slashes between them. It returns nil if there is none.
func goBuildID(head []byte) []byte {
	const length = 4*20 + 3
	// The first mark is the end of the header of an ELF note. Other formats have the second at the start of their code.
	for _, mark := range []string{"\x04\x00\x00\x00Go\x00\x00", "\xff Go build ID: \""} {
		if _, id, ok := bytes.Cut(head, []byte(mark)); ok && len(id) >= length && id[20] == '/' && id[41] == '/' && id[62] == '/' {
			return id[:length]
		}
	}
	return nil
}
