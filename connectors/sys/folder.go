package sys

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
)

// ErrBrokenLink is in the error for a folder that is, or lies below, a symbolic link whose target does not exist.
var ErrBrokenLink = errors.New("a broken symbolic link")

// folderTries limits the repetitions of MakeFolder and InFolder, since the error can have another cause.
const folderTries = 100

// MakeFolder is os.MkdirAll for a folder that other writes create and remove at the same time. Its error is never
// fs.ErrExist, which callers take to mean that the name of their file is in use.
func MakeFolder(dir string) (err error) {
	for range folderTries {
		err = os.MkdirAll(dir, 0o777)
		removedMeanwhile := errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrExist)
		if !removedMeanwhile {
			return err
		}
	}
	if link, ok := errors.AsType[*fs.PathError](err); ok && errors.Is(err, fs.ErrExist) {
		return &fs.PathError{Op: "mkdir", Path: dir, Err: fmt.Errorf("%s is %w", link.Path, ErrBrokenLink)}
	}
	return err
}

// InFolder creates a folder, and calls add to put a file into it. It begins again if the folder vanishes in between,
// because other writes remove the folders that they find empty.
func InFolder(dir string, add func() error) (err error) {
	for range folderTries {
		if err := MakeFolder(dir); err != nil {
			return err
		}
		if err = add(); !errors.Is(err, fs.ErrNotExist) {
			break
		}
	}
	return err
}
