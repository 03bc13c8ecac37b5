package visibility

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
)

// Markers are hidden files. Their names say what they record, so a listing is usually enough to read them.
const (
	// goneKey is the key of the tombstone for a whole partition. It hides no file; a take-over reads it.
	goneKey = "partition"
	// tombstonePrefix begins the name of a tombstone. The rest of the name is a write and the key of files in the same folder, and records that the
	// write has replaced those files.
	tombstonePrefix = ".winnow-replaced-"
	// folderMarker is an entry that keeps a folder without files in existence in an object store.
	folderMarker = ".winnow-folder"
)

// Root returns the folder that holds the markers of writes to folder. That is the location of t if folder is below it, and otherwise folder itself. The
// table t may be nil.
func Root(t *catalog.Table, folder string) string {
	if t != nil && t.Location != "" && connectors.Below(catalog.Canonical(folder), catalog.Canonical(t.Location)) {
		return strings.TrimSuffix(t.Location, "/")
	}
	return folder
}

// WriterOf returns the write that created the data file, tombstone or marker at p, or "".
func WriterOf(p string) string {
	name := path.Base(p)
	if rest, isTombstone := strings.CutPrefix(name, tombstonePrefix); isTombstone {
		write, _ := catalog.CutWrite(rest)
		return write
	}
	if write, _ := markerAt(p); write != "" {
		return write
	}
	return catalog.WriteOf(p)
}

// Gone returns the path of the tombstone which records that a write has dropped the partition in folder.
func Gone(folder, write string) string { return folder + "/" + tombstonePrefix + write + "-" + goneKey }

// Emptied is like Gone, for a folder from which a write has only removed files.
func Emptied(folder, write string) string { return folder + "/" + tombstonePrefix + write + "-files" }

// Wrote reports whether the file or tombstone at p belongs to write.
func Wrote(write, p string) bool {
	return catalog.WriteOf(p) == write || strings.HasPrefix(path.Base(p), tombstonePrefix+write+"-")
}

// unique reports whether a file name contains the random ID of a write, which guarantees that no other file ever has that name.
func unique(name string) bool {
	w, _ := catalog.ParseWrite(catalog.WriteOf(name))
	return w.ID != ""
}

// marksAtOnce is the number of markers that are created or read concurrently.
const marksAtOnce = 16

// Marker is a marker file that has yet to be created.
type Marker struct{ Path, Text string }

// Mark creates empty marker files at the given paths.
func Mark(ctx context.Context, set *connectors.Set, paths ...string) error {
	markers := make([]Marker, len(paths))
	for i, p := range paths {
		markers[i].Path = p
	}
	return Put(ctx, set, markers)
}

// Put creates marker files.
func Put(ctx context.Context, set *connectors.Set, markers []Marker) error {
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(marksAtOnce)
	for _, m := range markers {
		g.Go(func() error {
			const tries = 10 // another write removes the folder of markers when it is empty
			for try := 1; ; try++ {
				err := set.Put(ctx, m.Path, strings.NewReader(m.Text))
				if !errors.Is(err, fs.ErrNotExist) || try == tries {
					return err
				}
			}
		})
	}
	return g.Wait()
}

// KeepFolder makes sure that a folder still exists after its last file is deleted.
func KeepFolder(ctx context.Context, set *connectors.Set, folder string) error {
	store, err := set.Store(folder)
	if _, hasFolders := store.(connectors.DirMaker); hasFolders || err != nil {
		return err
	}
	return PutEntry(ctx, set, folder+"/"+folderMarker)
}

// Checksum returns the value of catalog.File.Sum for o. It identifies the file in a copy of the warehouse, where its modification time can differ. The
// result is "" if the file name alone identifies the file.
func Checksum(ctx context.Context, set *connectors.Set, o connectors.Object) (string, error) {
	if unique(o.Path) {
		return "", nil
	}
	sum, err := checksum(ctx, set, o, o.Size)
	if diag.KindOf(err) == diag.Denied { // a file that cannot be read is not copied either
		return "", nil
	}
	return sum, err
}

// Same reports whether o is still the replaced file that the catalog recorded at that path. Another program may have put a new file there.
func (f *Filter) Same(ctx context.Context, set *connectors.Set, was catalog.File, o connectors.Object) (bool, error) {
	switch {
	case unique(o.Path):
		return true, nil
	case was.Size != o.Size || was.Modified == o.ModTime.UnixNano():
		return was.Size == o.Size, nil
	case was.Sum == "":
		return f.files().Wrote(o.Path)
	}
	sum, err := checksum(ctx, set, o, o.Size)
	return sum == was.Sum, err
}

// Continues reports whether o is the replaced file with more bytes at its end, like a log that is still written.
func Continues(ctx context.Context, set *connectors.Set, was catalog.File, o connectors.Object) (bool, error) {
	if was.Sum == "" || was.Size == 0 || o.Size <= was.Size {
		return false, nil
	}
	sum, err := checksum(ctx, set, o, was.Size)
	return sum == was.Sum, err
}

// checksumBytes is the number of bytes at each end of a file that its checksum covers.
const checksumBytes = 32 << 10

// checksum returns the checksum of the first size bytes of o.
func checksum(ctx context.Context, set *connectors.Set, o connectors.Object, size int64) (string, error) {
	store, err := set.Store(o.Path)
	if err != nil {
		return "", err
	}
	h, n := sha256.New(), min(size, checksumBytes)
	for _, off := range slices.Compact([]int64{0, size - n}) {
		r, err := store.OpenRange(ctx, o, off, n)
		if err != nil {
			return "", err
		}
		_, err = io.Copy(h, r)
		if err := errors.Join(err, r.Close()); err != nil {
			return "", err
		}
	}
	return fmt.Sprintf("%x", h.Sum(nil)[:12]), nil
}
