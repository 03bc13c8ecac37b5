// Package parquet reads and writes Parquet files as batches of the engine's columns. It does not depend on operators.
//
// Columns and fields are matched by name and not by position, as in Hive.
//
// Read File first, then Writer.
package parquet

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/parquet/metadata"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
)

// Source provides the bytes of one version of a file.
type Source interface {
	// OpenRange returns a reader of n bytes from offset off.
	OpenRange(off, n int64) (io.ReadCloser, error)
}

// Object returns an object of a store as a Source.
func Object(ctx context.Context, store connectors.Store, o connectors.Object) Source {
	return &object{ctx, store, o}
}

// object implements Source for an object in a store. It stores a context because the methods of Source have no context parameter.
type object struct {
	ctx     context.Context
	store   connectors.Store
	version connectors.Object
}

// OpenRange implements Source.
func (o *object) OpenRange(off, n int64) (io.ReadCloser, error) {
	return o.store.OpenRange(o.ctx, o.version, off, n)
}

// File is a Parquet file whose footer has been read. It may be used by several goroutines.
type File struct {
	path   string // for messages
	meta   *metadata.FileMetaData
	fields []*node // the columns
	size   int64
	memory int64
}

// Magic is the marker at the start and end of a Parquet file.
const Magic = "PAR1"

const (
	encryptedMagic = "PARE"
	tailBytes      = 64 << 10 // read from the end in one request; covers the footer of most files
	lengthBytes    = 8        // the footer's length and the magic
)

// Open reads the footer of a file of size bytes. It fails with code BadFile if the file is not a complete Parquet file. Open and later calls fail with
// code Unsupported for a valid file that they cannot read, such as an encrypted one. memory may be nil.
func Open(path string, src Source, size int64, memory *budget.Buffers) (*File, error) {
	footer, err := readFooter(path, src, size, memory)
	if err != nil {
		return nil, err
	}
	f := &File{path: path, size: size, memory: footerGrowth * int64(len(footer))}
	if err := f.parseFooter(footer); err != nil {
		return nil, err
	}
	if f.meta.IsSetEncryptionAlgorithm() {
		return nil, encrypted(path)
	}
	return f, f.readSchema()
}

// OpenObject is Open for an object of a store. Its footer is charged to the statement of ctx while it is parsed.
func OpenObject(ctx context.Context, store connectors.Store, o connectors.Object) (*File, error) {
	memory := budget.NewBuffers(ctx, budget.Reading)
	defer memory.Release()
	return Open(o.Path, Object(ctx, store, o), o.Size, memory)
}

// Memory returns about how many bytes f takes.
func (f *File) Memory() int64 { return f.memory }

func readAt(src Source, off int64, b []byte) error {
	r, err := src.OpenRange(off, int64(len(b)))
	if err != nil {
		return err
	}
	_, err = io.ReadFull(r, b)
	return errors.Join(err, r.Close())
}

// Rows returns the number of rows of the file.
func (f *File) Rows() int64 { return f.meta.NumRows }

// GroupRows returns the number of rows in row group g.
func (f *File) GroupRows(g int) int64 { return f.meta.RowGroups[g].NumRows }

// Columns returns the file's columns as they would be declared in a table. The names are in lower case, and each type can represent all values of its
// column.
func (f *File) Columns() []arrow.Field {
	out := make([]arrow.Field, len(f.fields))
	for i, n := range f.fields {
		out[i] = arrow.Field{Name: n.name, Type: n.natural(), Nullable: true}
	}
	return out
}

// Untyped returns the number of untyped leaf columns within column i. Such leaves contain only NULL, and the Columns method reports them as strings.
func (f *File) Untyped(i int) int { return f.fields[i].untyped() }

// Named returns a copy of f whose leading columns are renamed to names. The remaining columns are dropped.
func (f *File) Named(names []string) *File {
	named := *f
	named.fields = make([]*node, min(len(names), len(f.fields)))
	for i := range named.fields {
		n := *f.fields[i]
		n.name, named.fields[i] = names[i], &n
	}
	return &named
}

func damaged(path, format string, args ...any) *diag.Error {
	return diag.Errorf(diag.BadFile, "%s: %s", path, fmt.Sprintf(format, args...)).
		WithHint("set the table property 'on_bad_file'='skip' to skip such files")
}

// unsupported returns the error for a file that cannot be read but is not damaged, and is therefore never skipped.
func unsupported(path, format string, args ...any) *diag.Error {
	return diag.Errorf(diag.Unsupported, "%s: %s", path, fmt.Sprintf(format, args...))
}

func encrypted(path string) *diag.Error {
	return unsupported(path, "the Parquet file is encrypted, and winnow has no keys for such files").
		WithHint("rewrite it without encryption, using the engine that created it")
}

// guard calls the function do, which uses the Arrow Parquet library, and converts its panics to errors. An error that does not come from the Source is
// taken to mean that the file is damaged.
func (f *File) guard(do func() error) (err error) {
	defer func() {
		if r := recover(); r != nil {
			err = damaged(f.path, "%s", plainText(fmt.Sprint(r)))
		}
	}()
	err = do()
	var known *diag.Error
	var source *sourceError
	switch {
	case err == nil || errors.As(err, &known):
		return err
	case errors.As(err, &source):
		return source.err
	case errors.As(err, new(unknownEncoding)), errors.Is(err, errLong):
		return unsupported(f.path, "%s", err).WithHint("write it with the default encodings and sizes of its writer")
	}
	return damaged(f.path, "%s", plainText(err.Error()))
}

// plainText removes the "parquet: " prefix from a message of the Arrow Parquet library.
func plainText(text string) string { return strings.TrimPrefix(text, "parquet: ") }

// sourceError wraps an I/O error from the Source, to distinguish it from errors caused by the file's contents.
type sourceError struct{ err error }

func (e *sourceError) Error() string { return e.err.Error() }
func (e *sourceError) Unwrap() error { return e.err }
