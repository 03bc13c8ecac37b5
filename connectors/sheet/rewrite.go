package sheet

import (
	"bufio"
	"context"
	"errors"
	"io"
	"math"
	"time"

	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/ipc"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/sys"
)

const (
	// rewriteTries limits the attempts of a writer that keeps losing to concurrent writers. In each round at least one writer succeeds.
	rewriteTries = 30
	// rewritePause is added to the maximum pause between two attempts after each attempt.
	rewritePause = 40 * time.Millisecond
)

// Rewrite calls attempt, which must read the file at path and replace it using connectors.Swap. If the store has no locks and another writer replaces
// the file first, Rewrite calls attempt again.
func Rewrite(ctx context.Context, m *sys.Machine, store connectors.Store, path string, attempt func() error) error {
	if _, ok := store.(connectors.Swapper); !ok {
		return attempt()
	}
	for try := 1; ; try++ {
		err := attempt()
		if !errors.Is(err, connectors.ErrOvertaken) && !errors.Is(err, connectors.ErrChanged) {
			return err
		}
		if try == rewriteTries {
			return connectors.Overtaken(path)
		}
		select {
		case <-time.After(time.Duration(m.Rand() % uint64(time.Duration(try)*rewritePause))):
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// RewriteWith is like Rewrite, but passes rows to attempt. Every attempt needs all rows, so they are buffered in a spill file if retries are possible.
func RewriteWith(ctx context.Context, m *sys.Machine, store connectors.Store, path string, rows array.RecordReader, attempt func(array.RecordReader) error) error {
	if _, ok := store.(connectors.Swapper); !ok {
		return attempt(rows)
	}
	file, err := m.Spill()
	if err != nil {
		return err
	}
	defer file.Close()
	if err := spill(ctx, file, rows); err != nil {
		return err
	}
	return Rewrite(ctx, m, store, path, func() error {
		again, err := ipc.NewReader(bufio.NewReader(io.NewSectionReader(file, 0, math.MaxInt64)))
		if err != nil {
			return err
		}
		defer again.Release()
		return attempt(again)
	})
}

// spill writes all rows to a file as an Arrow IPC stream.
func spill(ctx context.Context, file io.Writer, rows array.RecordReader) error {
	out := bufio.NewWriterSize(file, 1<<16)
	w := ipc.NewWriter(out, ipc.WithSchema(rows.Schema()))
	for rows.Next() {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if err := w.Write(rows.Record()); err != nil {
			return err
		}
	}
	if err := rows.Err(); err != nil {
		return err
	}
	return errors.Join(w.Close(), out.Flush())
}
