package backup

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/winnowdb/winnow/catalog/store"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
)

// mirrorFile is the name of the only file of a catalog copy, so that one conditional write replaces all of it. Its
// first line has a checksum and the JSON of a mirrorHeader. The catalog file follows, compressed with gzip.
const mirrorFile = visibility.CatalogCopy

const (
	mirrorFormat = 1
	maxHeader    = 16 << 10
)

// mirrorHeader says whose catalog a copy contains.
type mirrorHeader struct {
	Format    int
	Warehouse string
	Taken     time.Time
	Family    uint64 // as in store.Mirror
	Epoch     int64
	Revision  store.Revision
	Size      int64 // of the catalog file
}

// mirrored is one version of a mirrorFile.
type mirrored struct {
	mirrorHeader
	object connectors.Object
	start  int64 // of the compressed catalog
}

func headerSum(text []byte) string { return fmt.Sprintf("%08x", crc32.ChecksumIEEE(text)) }

func damagedMirror(file string, reason any) error {
	return diag.Errorf(diag.BadFile, "the catalog copy %s is damaged: %v", file, reason).
		WithHint("nothing was changed: restore an earlier version of the file, or a backup, with --take-over")
}

// findMirrored returns the catalog copy at location, or nil if there is none.
func findMirrored(ctx context.Context, set *connectors.Set, location string) (*mirrored, error) {
	from, err := set.Store(location)
	if err != nil {
		return nil, err
	}
	o, err := connectors.Find(ctx, from, location+"/"+mirrorFile)
	if o == nil {
		return nil, err
	}
	return readMirrored(ctx, from, *o)
}

// readMirrored reads the header of a mirrorFile.
func readMirrored(ctx context.Context, from connectors.Store, o connectors.Object) (*mirrored, error) {
	if o.Size == 0 {
		return nil, damagedMirror(o.Path, "it is empty")
	}
	r, err := from.OpenRange(ctx, o, 0, min(o.Size, maxHeader))
	if err != nil {
		return nil, err
	}
	defer r.Close()
	line, err := bufio.NewReader(r).ReadBytes('\n')
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	m := &mirrored{object: o, start: int64(len(line))}
	sum, text, _ := bytes.Cut(bytes.TrimSpace(line), []byte(" "))
	if string(sum) != headerSum(text) || json.Unmarshal(text, &m.mirrorHeader) != nil {
		return nil, damagedMirror(o.Path, "its first line does not match its checksum")
	}
	if m.Format > mirrorFormat {
		return nil, diag.Errorf(diag.Config, "the catalog copy %s was written by a newer winnow", o.Path).
			WithHint("use that version")
	}
	return m, nil
}

// extract verifies the catalog and writes it to file.
func (m *mirrored) extract(ctx context.Context, set *connectors.Set, file string) error {
	if _, err := copyFile(ctx, set, m.object, file+".gz"); err != nil { // first, so that an outage is not called damage
		return err
	}
	packed, err := os.Open(file + ".gz")
	if err != nil {
		return err
	}
	defer packed.Close()
	r, err := gzip.NewReader(io.NewSectionReader(packed, m.start, m.object.Size))
	if err != nil {
		return damagedMirror(m.object.Path, err)
	}
	limited := &io.LimitedReader{R: r, N: m.Size + 1}
	err = put(ctx, set, file, limited)
	if _, bad := r.Read(nil); bad != nil && !errors.Is(bad, io.EOF) { // the reader keeps its error
		return damagedMirror(m.object.Path, bad)
	}
	if err == nil && limited.N != 1 {
		return damagedMirror(m.object.Path, "the catalog has the wrong size")
	}
	return err
}

// verify returns the error with which extract would fail.
func (m *mirrored) verify(ctx context.Context, set *connectors.Set) error {
	temp, err := os.MkdirTemp("", "winnow-catalog-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(temp)
	return m.extract(ctx, set, filepath.ToSlash(filepath.Join(temp, catalogFile)))
}

// writeMirrored writes a mirrorFile with the catalog in file.
func writeMirrored(w io.Writer, h mirrorHeader, file string) error {
	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	h.Format, h.Size = mirrorFormat, info.Size()
	text, err := json.Marshal(h)
	if err != nil {
		return err
	}
	if _, err := fmt.Fprintf(w, "%s %s\n", headerSum(text), text); err != nil {
		return err
	}
	packed, err := gzip.NewWriterLevel(w, gzip.BestSpeed)
	if err != nil {
		return err
	}
	if _, err := io.Copy(packed, f); err != nil {
		return err
	}
	return packed.Close()
}
