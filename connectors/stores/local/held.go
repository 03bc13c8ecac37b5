package local

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"

	"github.com/winnowdb/winnow/connectors"
)

// FileID implements connectors.Holder: it returns the inode number.
func (s *Store) FileID(o connectors.Object) uint64 {
	content, _, _ := strings.Cut(o.ETag, changedMark)
	if strings.Count(content, "-") < 2 { // the copy of a pipe
		return 0
	}
	id, _ := strconv.ParseUint(content[strings.LastIndexByte(content, '-')+1:], 16, 64)
	return id
}

// Hold implements connectors.Holder.
func (s *Store) Hold(_ context.Context, o connectors.Object) (connectors.Held, error) {
	f, err := s.open(o)
	if err != nil {
		return nil, err
	}
	v, err := f.version()
	if err == nil && (!v.regular || !v.sameInode(o.ETag)) {
		err = fmt.Errorf("%s: %w", o.Path, connectors.ErrChanged)
	}
	if err != nil {
		f.Close()
		return nil, fault(err)
	}
	return held{f, o.Path}, nil
}

// held is an open file.
type held struct {
	*file
	path string
}

// Object implements connectors.Held.
func (h held) Object() (connectors.Object, error) {
	v, err := h.version()
	return object(h.path, v), fault(err)
}

// SameFile implements connectors.Holder.
func (s *Store) SameFile(a, b connectors.Object) bool {
	if a.ETag == b.ETag {
		return true
	}
	// The file may have grown between the two looks at it.
	var infos []os.FileInfo
	for _, o := range []connectors.Object{a, b} {
		file, err := name(o.Path)
		if err != nil {
			return false
		}
		info, err := os.Stat(file)
		if err != nil { // reading it gives the error
			return false
		}
		infos = append(infos, info)
	}
	return os.SameFile(infos[0], infos[1])
}
