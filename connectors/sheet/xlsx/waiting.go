package xlsx

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/ipc"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/sheet"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
)

// While somebody has a workbook open, new rows for it are stored in a folder next to it, ".NAME.xlsx.waiting", with one Arrow IPC file for each INSERT.
// They are added in order once the workbook is closed. If that happens soon, the INSERT adds them itself. Otherwise they are added by a process that is
// still running, or by the next process that uses the table.
const (
	closePause = 200 * time.Millisecond // between two checks whether the workbook is closed
	watchPause = 2 * time.Second        // the same, after the INSERT has ended
	// waitingSeries is the series of runs for INSERTs without a name. It prevents duplicates if a process is killed after it has added their rows
	// and before it has removed their file.
	waitingSeries = "waiting"
	waitingKey    = "winnow.insert"
)

// insert describes the INSERT that produced a file of pending rows. It is stored in the header of that file.
type insert struct {
	Run   connectors.Run
	Props map[string]string
}

func (t *target) waitingDir() string {
	dir, name := path.Split(t.path)
	return dir + "." + name + ".waiting/"
}

// waiting returns the files of pending rows, oldest first.
func (t *target) waiting(ctx context.Context) ([]connectors.Object, error) {
	if _, ok := t.store.(connectors.Remover); !ok {
		return nil, nil
	}
	var files []connectors.Object
	for o, err := range t.store.List(ctx, t.waitingDir()) {
		if err != nil {
			return nil, err
		}
		if strings.HasSuffix(o.Path, ".rows") {
			files = append(files, o)
		}
	}
	return files, nil
}

// save writes rows to a file of pending rows, where they stay until the workbook is closed. The returned file name is "" if an earlier attempt with the
// same run.ID has already saved the rows.
func (h *Handler) save(ctx context.Context, t *target, props map[string]string, run connectors.Run, rows array.RecordReader) (file string, n int64, err error) {
	files, err := t.waiting(ctx)
	if err != nil {
		return "", 0, err
	}
	seq := h.machine.Now().UnixNano()
	for _, o := range files {
		in, r, err := t.openWaiting(ctx, o)
		if err != nil {
			return "", 0, err
		}
		r.Release()
		if run.ID != "" && in.Run.ID == run.ID {
			return "", 0, nil
		}
		last, _ := strconv.ParseInt(strings.TrimSuffix(path.Base(o.Path), ".rows"), 10, 64)
		seq = max(seq, last+1)
	}
	if run.ID == "" {
		run.ID = fmt.Sprintf("%s-%d", waitingSeries, seq)
		run.Open = []string{run.ID}
	}
	text, err := json.Marshal(insert{Run: run, Props: props})
	if err != nil {
		return "", 0, err
	}
	file = fmt.Sprintf("%s%020d.rows", t.waitingDir(), seq)
	out, err := t.store.Create(ctx, file)
	if err != nil {
		return "", 0, err
	}
	meta := arrow.NewMetadata([]string{waitingKey}, []string{string(text)})
	w := ipc.NewWriter(out, ipc.WithSchema(arrow.NewSchema(rows.Schema().Fields(), &meta)))
	for err == nil && rows.Next() {
		n += rows.Record().NumRows()
		err = w.Write(rows.Record())
	}
	if err = errors.Join(err, rows.Err(), ctx.Err()); err != nil {
		if a, ok := out.(connectors.Aborter); ok {
			a.Abort()
		}
		return "", 0, err
	}
	return file, n, errors.Join(w.Close(), out.Close())
}

// openWaiting opens a file of pending rows. The caller releases the reader.
func (t *target) openWaiting(ctx context.Context, o connectors.Object) (in insert, r *waitingReader, err error) {
	file, err := t.store.OpenRange(ctx, o, 0, o.Size)
	if err != nil {
		return in, nil, err
	}
	rows, err := ipc.NewReader(file)
	if err == nil {
		text, _ := rows.Schema().Metadata().GetValue(waitingKey)
		err = json.Unmarshal([]byte(text), &in)
	}
	if err != nil {
		file.Close()
		return in, nil, diag.Errorf(diag.BadFile, "cannot read %s, which should contain pending rows for %s: %w", o.Path, t.path, err)
	}
	return in, &waitingReader{rows, file}, nil
}

// waitingReader reads a file of pending rows. Releasing the reader closes the file.
type waitingReader struct {
	*ipc.Reader
	file interface{ Close() error }
}

// Release implements array.RecordReader.
func (r *waitingReader) Release() {
	r.Reader.Release()
	r.file.Close()
}

// deliver adds the pending rows to the workbook. The caller must have locked the workbook, and no other program may have it open.
func (h *Handler) deliver(ctx context.Context, t *target) error {
	return sheet.Rewrite(ctx, h.machine, t.store, t.path, func() error { return h.deliverOnce(ctx, t) })
}

// deliverOnce is one attempt of deliver.
func (h *Handler) deliverOnce(ctx context.Context, t *target) error {
	files, err := t.waiting(ctx)
	if err != nil || len(files) == 0 {
		return err
	}
	remover := t.store.(connectors.Remover)
	for _, o := range files {
		in, rows, err := t.openWaiting(ctx, o)
		if err != nil {
			return err
		}
		of, err := h.target(in.Props)
		if err == nil {
			_, err = h.add(ctx, of, in.Run, rows)
		}
		rows.Release()
		if err != nil {
			return fmt.Errorf("cannot add the pending rows in %s: %w", o.Path, err)
		}
		t.warnings.AddNew(of.warnings...)
		if err := remover.Remove(ctx, o.Path); err != nil {
			return err
		}
	}
	if _, unlocked := t.store.(connectors.Swapper); unlocked { // another process may have added rows to the folder meanwhile
		return nil
	}
	return remover.Remove(ctx, strings.TrimSuffix(t.waitingDir(), "/"))
}

// deliverNow adds the pending rows to the workbook. It returns a Conflict error if another program has the workbook open.
func (h *Handler) deliverNow(ctx context.Context, t *target) error {
	unlock, err := h.lock(ctx, t)
	if err != nil {
		return err
	}
	defer unlock()
	if err := t.checkOpen(ctx); err != nil {
		return err
	}
	return h.deliver(ctx, t)
}

// deliverLater waits until the workbook is closed and then adds the pending rows. It returns a Conflict error if the workbook is still open after
// h.openWait.
func (h *Handler) deliverLater(ctx context.Context, t *target) error {
	deadline := time.Now().Add(h.openWait)
	for {
		err := h.deliverNow(ctx, t)
		if diag.KindOf(err) != diag.Conflict || time.Now().After(deadline) {
			return err
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(closePause):
		}
	}
}

// watch starts a goroutine that keeps trying to add the pending rows to t for as long as the process runs. It uses the session settings from ctx. If the
// process is killed, nothing is lost.
func (h *Handler) watch(ctx context.Context, t *target) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.watched[t.path] {
		return
	}
	h.watched[t.path] = true
	ctx = settings.NewContext(context.Background(), settings.FromContext(ctx))
	go func() {
		// The first check is delayed too. Otherwise a shell that exits right after its INSERT could leave the lock file behind.
		for range time.Tick(watchPause) {
			if diag.KindOf(h.deliverNow(ctx, t)) != diag.Conflict {
				break
			}
		}
		h.mu.Lock()
		defer h.mu.Unlock()
		delete(h.watched, t.path)
	}()
}
