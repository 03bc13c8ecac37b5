package scan

import (
	"fmt"
	"hash/crc32"
	"io"

	"github.com/winnowdb/winnow/connectors"
)

// This file lets a scan with property.MayGrow go on in the newer version of a file, such as a flow log of Azure that
// has got another record before its closing brackets. The rows are then exactly those of that version. Nothing that is
// learnt about such a file may be cached, since keys name the listed version.

// readGrowing is like read, but moves on to a longer version of the object that begins with the bytes read so far.
func (r *rangeReader) readGrowing(p []byte) (n int, _ error) {
	err := connectors.ReadGrowing(r.ctx, r.store, r.object, func(version connectors.Object) (err error) {
		if version != r.object {
			if err := r.moveTo(version); err != nil {
				return err
			}
		}
		if n, err = r.read(p); n > 0 {
			r.sum, r.last = crc32.Update(r.sum, crc32.IEEETable, p[:n]), p[n-1]
			return nil // the next read meets an error again
		}
		endsWithinBatch := err == io.EOF && r.last != '}' && r.last != '\n'
		if endsWithinBatch && connectors.Scheme(version.Path) == "" && !r.grown.Load() {
			return errMayBeCut
		}
		return err
	})
	if err == errMayBeCut {
		err = io.EOF
	}
	return n, err
}

// errMayBeCut makes readGrowing look for a newer version of a local file. Its store takes growth for an append, and
// ends the newer version at the listed size.
var errMayBeCut = fmt.Errorf("the last batch may be cut: %w", connectors.ErrChanged)

// moveTo makes r read another version. It fails with ErrChanged if that does not begin with the bytes read so far.
func (r *rangeReader) moveTo(version connectors.Object) error {
	start, err := r.store.OpenRange(r.ctx, version, 0, r.off)
	if err != nil {
		return err
	}
	defer start.Close() // nothing was written
	sum := crc32.NewIEEE()
	if _, err := io.Copy(sum, start); err != nil {
		return err
	}
	if sum.Sum32() != r.sum {
		return connectors.ErrChanged
	}
	r.Close() // its request has failed
	r.object, r.want = version, version.Size
	r.grown.Store(true)
	return nil
}

// hasGrown reports whether f is read from a newer version than the listed one.
func (f *openFile) hasGrown() bool { return f.raw != nil && f.raw.grown.Load() }
