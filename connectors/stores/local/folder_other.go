//go:build !linux

package local

import (
	"context"
	"io/fs"
	"os"

	"github.com/winnowdb/winnow/connectors"
)

// folder is a folder whose entries have been read.
type folder struct {
	entries []fs.DirEntry
	name    string
}

func openFolder(name string) (folder, error) {
	entries, err := os.ReadDir(name)
	return folder{entries, name}, err
}

func (f folder) close() {}

// each calls the callback with the name and type of each entry of the folder, in no particular order. It stops when the callback returns an error.
func (f folder) each(ctx context.Context, found func(name string, typ fs.FileMode) error) error {
	for _, e := range f.entries {
		if err := found(e.Name(), e.Type()); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// version returns the current version of the named file in the folder. It follows symbolic links.
func (f folder) version(name string) (version, error) {
	info, err := os.Stat(connectors.WithSlash(f.name) + name)
	if err != nil {
		return version{}, err
	}
	return versionOf(info), nil
}
