// Package saved stores the rows of a result in a local Arrow file until they have been delivered to all receivers. It is a storage handler, and the
// table property "path" names the file.
package saved

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/ipc"

	"github.com/winnowdb/winnow/connectors"
)

// Handler implements connectors.Handler. Its fault injection point is "saved.rows".
type Handler struct{ Fault func(point string) error }

// Schema implements connectors.Handler.
func (h Handler) Schema(_ context.Context, props map[string]string) (*arrow.Schema, error) {
	r, err := open(props)
	if err != nil {
		return nil, err
	}
	return r.Schema(), r.close()
}

// Read implements connectors.Handler.
func (h Handler) Read(_ context.Context, props map[string]string) (array.RecordReader, error) {
	return open(props)
}

// Append writes the file atomically. The file must not exist.
func (h Handler) Append(_ context.Context, props map[string]string, _ connectors.Run, rows array.RecordReader) (added connectors.Added, err error) {
	path := filepath.FromSlash(props["path"])
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil { // private, because the rows come from tables that not everybody may read
		return added, err
	}
	f, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".new-*")
	if err != nil {
		return added, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, f.Close(), os.Remove(f.Name()))
		}
	}()
	w, err := ipc.NewFileWriter(f, ipc.WithSchema(rows.Schema()))
	if err != nil {
		return added, err
	}
	for rows.Next() {
		added.Rows += rows.Record().NumRows()
		if err := w.Write(rows.Record()); err != nil {
			return added, err
		}
	}
	if err := errors.Join(rows.Err(), w.Close(), f.Sync(), h.Fault("saved.rows")); err != nil {
		return added, err
	}
	if err := os.Rename(f.Name(), path); err != nil {
		return added, err
	}
	return added, f.Close()
}

// reader reads the batches of a file one after the other.
type reader struct {
	file *os.File
	ipc  *ipc.FileReader
	next int
	rec  arrow.Record
	err  error
}

func open(props map[string]string) (*reader, error) {
	f, err := os.Open(filepath.FromSlash(props["path"]))
	if err != nil {
		return nil, err
	}
	r, err := ipc.NewFileReader(f)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("saved rows %s: %w", f.Name(), err), f.Close())
	}
	return &reader{file: f, ipc: r}, nil
}

func (r *reader) close() error { return errors.Join(r.ipc.Close(), r.file.Close()) }

// Retain implements array.RecordReader; a reader has one owner.
func (r *reader) Retain() {}

// Release implements array.RecordReader.
func (r *reader) Release() { r.err = errors.Join(r.err, r.close()) }

// Schema implements array.RecordReader.
func (r *reader) Schema() *arrow.Schema { return r.ipc.Schema() }

// Record implements array.RecordReader.
func (r *reader) Record() arrow.Record { return r.rec }

// Err implements array.RecordReader.
func (r *reader) Err() error { return r.err }

// Next implements array.RecordReader.
func (r *reader) Next() bool {
	if r.err != nil || r.next == r.ipc.NumRecords() {
		return false
	}
	r.rec, r.err = r.ipc.Record(r.next) // the file reader frees it with the next one
	r.next++
	return r.err == nil
}
