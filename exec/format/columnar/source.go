package columnar

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
)

// TailBytes is how much of the end of a file the first request reads. It covers the footer of most files.
const TailBytes = 64 << 10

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

// ReadAt fills b with the bytes of src from offset off.
func ReadAt(src Source, off int64, b []byte) error {
	r, err := src.OpenRange(off, int64(len(b)))
	if err != nil {
		return err
	}
	_, err = io.ReadFull(r, b)
	return errors.Join(err, r.Close())
}

// Damaged returns the error for a file that breaks the rules of its format.
func Damaged(path, format string, args ...any) *diag.Error {
	return diag.Errorf(diag.BadFile, "%s: %s", path, fmt.Sprintf(format, args...)).
		WithHint("set the table property 'on_bad_file'='skip' to skip such files")
}

// Unsupported returns the error for a file that cannot be read but is not damaged, and is therefore never skipped.
func Unsupported(path, format string, args ...any) *diag.Error {
	return diag.Errorf(diag.Unsupported, "%s: %s", path, fmt.Sprintf(format, args...))
}
