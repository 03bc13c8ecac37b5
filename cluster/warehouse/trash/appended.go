package trash

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/textfile"
)

// keepAppended copies the bytes that were appended to the replaced files of f into new files of the table. It runs
// after the move, when a program that opens a file by its name can no longer add to it.
func (m *move) keepAppended(ctx context.Context, f catalog.Folder, destinations []destination, stays bool) error {
	if mayGrow := slices.ContainsFunc(f.Files, func(file catalog.File) bool { return file.Sum != "" }); !mayGrow {
		return nil
	}
	places := m.used(destinations)
	if stays {
		places = append(places, destination{folder: f.Path})
	}
	for _, at := range places {
		there, err := m.FilesBelow(ctx, at.folder)
		if err != nil {
			return err
		}
		for _, was := range f.Files {
			o := there[was.Name+at.suffix]
			grown, err := visibility.Continues(ctx, m.Set, was, o)
			filledInTrash := was.Size == 0 && o.Size > 0 && at.folder != f.Path
			if grown || filledInTrash {
				err = m.copyTail(ctx, f, was, o)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// Continuation returns the path of the file that gets the bytes that were appended to a replaced file of d.
func Continuation(d *catalog.Discarded, file string) string {
	folder, name := path.Split(file)
	return fmt.Sprintf("%scontinued-%d-%s", folder, d.Number, name)
}

// copyTail writes the header of o, and the bytes that was did not have, to a new file in f.
func (m *move) copyTail(ctx context.Context, f catalog.Folder, was catalog.File, o connectors.Object) error {
	store, err := m.Set.Store(o.Path)
	if err != nil {
		return err
	}
	var header []byte
	if f.Header > 0 && !textfile.HasCompressedName(was.Name) {
		if header, err = firstLines(ctx, store, o, was.Size, f.Header); err != nil {
			return err
		}
	}
	to := Continuation(m.d, f.Path+"/"+was.Name)
	if err := m.Set.Remove(ctx, to); err != nil { // the copy that a killed process has made
		return err
	}
	r, err := store.OpenRange(ctx, o, was.Size, o.Size-was.Size)
	if err != nil {
		return err
	}
	return errors.Join(m.Set.Put(ctx, to, io.MultiReader(bytes.NewReader(header), r)), r.Close())
}

// firstLines returns up to n whole lines from the first size bytes of o.
func firstLines(ctx context.Context, store connectors.Store, o connectors.Object, size int64, n int) ([]byte, error) {
	r, err := store.OpenRange(ctx, o, 0, size)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	var lines []byte
	for text := bufio.NewReader(r); n > 0; n-- {
		line, err := text.ReadBytes('\n')
		if err == io.EOF {
			break
		} else if err != nil {
			return nil, err
		}
		lines = append(lines, line...)
	}
	return lines, nil
}
