package local

import (
	"bytes"
	"context"
	"encoding/binary"
	"io/fs"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/winnowdb/winnow/connectors"
)

// folder is an open folder. Its files are accessed relative to its descriptor, so the kernel need not resolve the full path for each of them.
type folder struct {
	fd   int
	name string
}

func openFolder(name string) (folder, error) {
	for {
		fd, err := unix.Open(name, unix.O_RDONLY|unix.O_CLOEXEC|unix.O_DIRECTORY, 0)
		switch {
		case err == nil:
			return folder{fd, name}, nil
		case err != unix.EINTR:
			return folder{}, &fs.PathError{Op: "open", Path: name, Err: err}
		}
	}
}

func (f folder) close() { unix.Close(f.fd) }

// The offsets of the fields of a record of getdents(2).
const (
	direntLength = unsafe.Offsetof(unix.Dirent{}.Reclen)
	direntType   = unsafe.Offsetof(unix.Dirent{}.Type)
	direntName   = unsafe.Offsetof(unix.Dirent{}.Name)
)

// each calls the callback with the name and type of each entry of the folder, in no particular order. It stops when the callback returns an error.
func (f folder) each(ctx context.Context, found func(name string, typ fs.FileMode) error) error {
	var buf [4 << 10]byte
	for ctx.Err() == nil {
		n, err := unix.Getdents(f.fd, buf[:])
		switch {
		case err == unix.EINTR:
			continue
		case err != nil:
			return &fs.PathError{Op: "readdirent", Path: f.name, Err: err}
		case n == 0:
			return nil
		}
		for rest := buf[:n]; len(rest) > 0; {
			record := rest[:binary.NativeEndian.Uint16(rest[direntLength:])]
			rest = rest[len(record):]
			raw, _, _ := bytes.Cut(record[direntName:], []byte{0})
			if string(raw) == "." || string(raw) == ".." {
				continue
			}
			name := string(raw)
			typ, err := f.typeOf(name, record[direntType])
			if err == nil {
				err = found(name, typ)
			} else if absent(err) {
				continue
			}
			if err != nil {
				return err
			}
		}
	}
	return ctx.Err()
}

// typeOf returns the file type of the named entry. The parameter told is the type that getdents(2) reported. Some file systems report none, and typeOf
// then calls stat.
func (f folder) typeOf(name string, told byte) (fs.FileMode, error) {
	if told == unix.DT_UNKNOWN {
		var st unix.Stat_t
		if err := f.stat(name, &st, unix.AT_SYMLINK_NOFOLLOW); err != nil {
			return 0, err
		}
		told = byte(st.Mode & unix.S_IFMT >> 12)
	}
	switch told {
	case unix.DT_REG:
		return 0, nil
	case unix.DT_DIR:
		return fs.ModeDir, nil
	case unix.DT_LNK:
		return fs.ModeSymlink, nil
	}
	return fs.ModeIrregular, nil
}

// version returns the current version of the named file in the folder. It follows symbolic links.
func (f folder) version(name string) (version, error) {
	var st unix.Stat_t
	err := f.stat(name, &st, 0)
	return versionOfStat(&st), err
}

func (f folder) stat(name string, st *unix.Stat_t, flags int) error {
	for {
		switch err := unix.Fstatat(f.fd, name, st, flags); err {
		case nil:
			return nil
		case unix.EINTR:
		default:
			return &fs.PathError{Op: "stat", Path: connectors.WithSlash(f.name) + name, Err: err}
		}
	}
}
