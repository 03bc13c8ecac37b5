package iceberg

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
)

// Storage gives one user access to the files of a table.
type Storage struct {
	Set   *connectors.Set
	Table string // its name in messages
	// Allow returns an error for a file that the user may not read. It is called from several goroutines, and may be nil.
	Allow func(path string) error
	// Cache keeps copies of remote manifests and their lists. It may be nil.
	Cache *diskcache.Cache
}

const (
	// maxFileBytes bounds a file of metadata, also after decompression.
	maxFileBytes = 256 << 20
	// parsedFactor is about how much memory a byte of such a file takes until it is parsed.
	parsedFactor = 4
)

// feature is the error for something valid that is not implemented.
type feature string

func (f feature) Error() string { return string(f) }

// Unwrap lets the choice of an engine recognize the error.
func (feature) Unwrap() error { return errors.ErrUnsupported }

func unsupported(format string, args ...any) error { return feature(fmt.Sprintf(format, args...)) }

// plain returns a location as the stores name it.
func plain(location string) string {
	if connectors.Scheme(location) == "file" {
		return "/" + strings.TrimLeft(location[len("file:"):], "/")
	}
	return location
}

// resolve returns the path of a file that the metadata names.
func (s Storage) resolve(location string) (string, error) {
	path := plain(location)
	if s.Allow == nil {
		return path, nil
	}
	return path, s.Allow(path)
}

// parser parses a whole file. memory is released when it returns.
type parser func(data []byte, memory *budget.Budget) error

// parse reads a file. A recorded size saves a request. If it is wrong, p can be called a second time.
func (s Storage) parse(ctx context.Context, f file, p parser) error {
	what, size := f.what, f.size
	path, err := s.resolve(f.location)
	if err != nil || ctx.Err() != nil {
		return cmp.Or(err, ctx.Err())
	}
	store, err := s.Set.Store(path)
	if err != nil {
		return err
	}
	if _, remote := store.(connectors.Expecter); remote && f.edition != "" {
		if data := s.cached(f); data != nil {
			memory := budget.FromContext(ctx).Part(0)
			defer memory.Close()
			if err := memory.Take(parsedFactor * int64(len(data))); err != nil {
				return err
			}
			return s.explain(p(data, memory), what, path)
		}
		p = s.keeping(f, p)
	}
	try := func(o connectors.Object) error {
		memory := budget.FromContext(ctx).Part(0)
		defer memory.Close()
		r, err := store.OpenRange(ctx, o, 0, o.Size)
		if err != nil {
			return err
		}
		data, err := readAll(r, memory)
		if err := cmp.Or(err, r.Close()); err != nil {
			return err
		}
		return cmp.Or(ctx.Err(), s.explain(p(data, memory), what, path))
	}
	var failed error
	if size > 0 {
		if failed = try(connectors.Object{Path: path, Size: size}); failed == nil || connectors.IsOutage(failed) {
			return failed
		}
	}
	o, err := connectors.Find(ctx, store, path)
	switch {
	case err != nil:
		return err
	case o == nil:
		return diag.Errorf(diag.NotFound, "the %s %s of the Iceberg table %s is missing", what, path, s.Table).
			WithHint("if its snapshot has just expired, run the statement again; otherwise files of the table were moved or deleted")
	case failed != nil && o.Size == size:
		return failed
	}
	return try(*o)
}

// explain turns the error of a parser into one for the user.
func (s Storage) explain(err error, what, path string) error {
	var missing feature
	switch {
	case errors.As(err, &missing):
		return diag.Errorf(diag.Unsupported, "the Iceberg table %s has %w, which winnow does not read", s.Table, missing).
			WithHint("offload the query to an engine that reads it: set winnow.engine=athena, trino or spark")
	case err == nil || errors.As(err, &doubt{}) || diag.KindOf(err) != diag.Internal:
		return err
	}
	return diag.Errorf(diag.BadFile, "the %s %s of the Iceberg table %s is damaged: %v", what, path, s.Table, err)
}

// readAll charges the bytes of r as they come, since no recorded length is trusted.
func readAll(r io.Reader, memory *budget.Budget) ([]byte, error) {
	const step = 64 << 10
	var parts [][]byte // one growing buffer would be copied again and again
	for size := 0; size <= maxFileBytes; {
		if err := memory.Take(parsedFactor * step); err != nil {
			return nil, err
		}
		part, err := io.ReadAll(io.LimitReader(r, step))
		parts, size = append(parts, part), size+len(part)
		if ended := len(part) < step && size <= maxFileBytes; ended || err != nil {
			return bytes.Join(parts, nil), err
		}
	}
	return nil, diag.Errorf(diag.Limit, "a file of Iceberg metadata has more than %d MiB", maxFileBytes>>20).
		WithHint("expire old snapshots and rewrite the manifests with the engine that writes the table")
}
