package shell

import (
	"context"
	"errors"
	"io"
	"strings"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
)

// tailBytes implements tail -c. It prints files as they are stored.
func (s *Shell) tailBytes(ctx context.Context, t Tail, files []string) error {
	if s.opts.Stores == nil {
		return diag.Errorf(diag.Unsupported, "-c cannot be combined with --server")
	}
	out := s.newRecordWriter(t.style, &logTables{})
	for _, file := range files {
		if t.style.headings || len(files) > 1 && !t.style.none {
			out.heading(file)
		}
		err := s.copyFile(ctx, byteWriter{out}, connectors.ReadPath(expand(file)), func(size int64) int64 {
			if t.fromStart {
				return min(size, t.amount)
			}
			return max(0, size-t.amount)
		})
		if err != nil {
			return err
		}
	}
	return s.out.Flush()
}

// byteWriter writes text without labels, and escapes it for a terminal.
type byteWriter struct{ *recordWriter }

// Write implements io.Writer.
func (w byteWriter) Write(b []byte) (int, error) {
	for line := range strings.Lines(string(b)) {
		text, ended := strings.CutSuffix(line, "\n")
		if w.write("", text); ended {
			w.end('\n')
		}
	}
	return len(b), w.out.Flush()
}

// copyFile writes a file to w, from the offset that start returns for its size.
func (s *Shell) copyFile(ctx context.Context, w io.Writer, file string, start func(size int64) int64) error {
	location, err := connectors.Absolute(file)
	if err != nil {
		return err
	}
	store, err := s.opts.Stores.Store(location)
	if err != nil {
		return err
	}
	var found connectors.Object
	store.List(ctx, location)(func(o connectors.Object, failed error) bool {
		found, err = o, failed
		return false
	})
	if err == nil && found.Path != location {
		return diag.Errorf(diag.NotFound, "%s is not a file", file)
	}
	from := start(found.Size)
	if err != nil || from == found.Size {
		return err
	}
	r, err := store.OpenRange(ctx, found, from, found.Size-from)
	if err != nil {
		return err
	}
	_, err = io.Copy(w, r)
	return errors.Join(err, r.Close())
}
