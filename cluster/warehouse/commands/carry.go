package commands

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"maps"
	"path"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/warehouse/ownership"
	"github.com/winnowdb/winnow/connectors"
)

const requestsAtOnce = 16

// carriedMark begins the number that copyAll puts into the name of a file.
const carriedMark = "moved"

// carriedFile is a file that is copied into a folder.
type carriedFile struct {
	from    connectors.Object
	name    string // the path of the copy below that folder
	renamed bool   // the copy is named after the write, so that it appears with the commit
	foreign bool   // the file was not written for the table, which a new name must show
}

// carry copies files into the folder of a table, given their paths below it. winnow's files are renamed. Those of other
// programs keep their names, unless another file has taken one.
func (t *transaction) carry(ctx context.Context, table *catalog.Table, files map[string]connectors.Object) error {
	folder := tableFolder(table)
	if err := t.join(ctx, table, folder); err != nil {
		return err
	}
	there, err := t.s.Trash.FilesBelow(ctx, folder)
	if err != nil {
		return err
	}
	var copies []carriedFile
	for _, name := range slices.Sorted(maps.Keys(files)) {
		foreign := !ownership.ByWinnow(name)
		other, taken := there[name]
		if taken && foreign {
			if same, err := t.s.sameContent(ctx, files[name], other); err != nil {
				return err
			} else if same { // a killed statement has copied it
				continue
			}
		}
		copies = append(copies, carriedFile{from: files[name], name: name, renamed: taken || !foreign, foreign: foreign})
	}
	return t.copyAll(ctx, table, folder, copies)
}

// copyAll adds the copies to a folder of the table. It overwrites no file.
func (t *transaction) copyAll(ctx context.Context, table *catalog.Table, folder string, copies []carriedFile) error {
	staging, prefix, err := t.into(ctx, table, folder)
	if err != nil {
		return err
	}
	made := make([]written, len(copies))
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(requestsAtOnce)
	copying, done := connectors.WithGrace(ctx) // or a copy could arrive after the transaction has removed its files
	defer done()
	for i, c := range copies {
		name := c.name
		if c.renamed {
			name = c.newName(prefix, i)
		}
		f := written{path: cmp.Or(staging, folder) + "/" + name, final: folder + "/" + name, size: c.from.Size}
		g.Go(func() error {
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
			err := t.s.Trash.Duplicate(copying, c.from, f.path)
			// A failed transaction removes its files. If an old name could not be taken, that file may be a new delivery.
			if err == nil || c.renamed {
				made[i] = f
			}
			return err
		})
	}
	err = g.Wait()
	t.add(slices.DeleteFunc(made, func(f written) bool { return f.path == "" }))
	return err
}

// newName returns the path of the i-th copy of the write whose files have the given prefix.
func (c carriedFile) newName(prefix string, i int) string {
	prefix = prefixFor(c.name, prefix)
	if c.foreign && !hasForeignRows(c.name) {
		prefix += ownership.ForeignMark
	}
	return path.Join(path.Dir(c.name), fmt.Sprintf("%s-%s%06d-%s", prefix, carriedMark, i, stem(c.name)))
}

// stem returns the name of a file without the parts that newName replaces, so that names do not grow.
func stem(file string) string {
	if !ownership.ByWinnow(file) {
		return path.Base(file)
	}
	_, rest, _ := strings.Cut(catalog.Bare(file), "-")
	if strings.HasPrefix(rest, carriedMark) {
		_, rest, _ = strings.Cut(rest, "-")
	}
	return rest
}

// sameContent reports whether two files have the same bytes. One of them is deleted if so, so a sample would not do.
func (s *Statement) sameContent(ctx context.Context, a, b connectors.Object) (bool, error) {
	if a.Size != b.Size {
		return false, nil
	}
	if a.ETag != "" && a.ETag == b.ETag && connectors.Scheme(a.Path) == "s3" {
		return true, nil
	}
	first, err := s.digest(ctx, a)
	if err != nil {
		return false, err
	}
	second, err := s.digest(ctx, b)
	return first == second, err
}

func (s *Statement) digest(ctx context.Context, o connectors.Object) (string, error) {
	store, err := s.Set.Store(o.Path)
	if err != nil {
		return "", err
	}
	r, err := store.OpenRange(ctx, o, 0, o.Size)
	if err != nil {
		return "", err
	}
	sum := sha256.New()
	_, err = io.Copy(sum, r)
	return fmt.Sprintf("%x", sum.Sum(nil)), errors.Join(err, r.Close())
}
