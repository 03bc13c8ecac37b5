// Package textsheet is the Handler of tables that are one text file for people and their spreadsheet programs: CSV with a header, or an HTML page
// with a table. For logs in folders of CSV files use ROW FORMAT instead.
//
// Each write creates the file anew by the store's Create, and copies the old text unchanged.
//
// Read Handler first.
package textsheet

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/sheet"
	"github.com/winnowdb/winnow/proto/diag"
)

// MappingProperty lists the header text of each column, with commas between; without it the headers are the columns' names.
const MappingProperty = "columns.mapping"

// maxRuns is how many runs are remembered.
const maxRuns = 1000

// format is a kind of text file with one table.
type format interface {
	extension() string
	// begin and end return the text before and after the rows of a new file. title is the name of the file.
	begin(title string, columns []sheet.Column) string
	end() string
	// appendRow appends a row to dst.
	appendRow(dst []byte, cells []sheet.Cell) []byte
	// rows calls yield with the texts of each row, including the header, until yield returns false.
	rows(r io.Reader, yield func([]string) bool) error
	// insertAt returns the position of new rows in a file, and the text that must be before them.
	insertAt(text io.ReaderAt, size int64) (at int64, before string, err error)
}

// Handler reads, appends and replaces the rows of such files.
type Handler struct {
	stores *connectors.Set
	format func(props map[string]string) (format, error)

	mu sync.Mutex // held by writers where the store knows no locks
}

// CSV returns the Handler of CSV files in the stores of set.
func CSV(set *connectors.Set) *Handler { return &Handler{stores: set, format: newCSV} }

// HTML returns the Handler of HTML pages in the stores of set.
func HTML(set *connectors.Set) *Handler {
	return &Handler{stores: set, format: func(map[string]string) (format, error) { return page{}, nil }}
}

// target is the file that the properties name.
type target struct {
	store   connectors.Store
	format  format
	path    string
	columns []sheet.Column
	blank   int64 // rows that were written and are not read
}

func (h *Handler) target(props map[string]string) (*target, error) {
	f, err := h.format(props)
	if err != nil {
		return nil, err
	}
	file := props["location"]
	if file == "" {
		return nil, diag.Errorf(diag.Config, "the table needs a LOCATION: the %s file", f.extension())
	}
	if path.Ext(file) == "" {
		file = strings.TrimSuffix(file, "/") + "/data" + f.extension()
	}
	store, err := h.stores.Store(file)
	if err != nil {
		return nil, err
	}
	columns, err := sheet.Columns(props, MappingProperty)
	return &target{store: store, format: f, path: file, columns: columns}, err
}

// head finds the header among the first rows of the file. It returns nil if the file is empty.
func (t *target) head(ctx context.Context, o connectors.Object, reading bool) (*sheet.Head, error) {
	r, err := t.store.OpenRange(ctx, o, 0, o.Size)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	rows, err := headRows(func(yield func([]string) bool) error { return t.format.rows(r, yield) })
	if err != nil {
		return nil, diag.Errorf(diag.BadFile, "%s: %w", t.path, err)
	}
	return sheet.FindHead(t.columns, rows, t.path, reading)
}

// headRows returns as many rows of each as can have the header.
func headRows(each func(yield func([]string) bool) error) (rows [][]string, err error) {
	err = each(func(row []string) bool {
		rows = append(rows, slices.Clone(row))
		return len(rows) < sheet.HeadRows
	})
	return rows, err
}

// Schema returns the columns that props name, or a string column for each header of the file.
func (h *Handler) Schema(ctx context.Context, props map[string]string) (*arrow.Schema, error) {
	t, err := h.target(props)
	if err != nil {
		return nil, err
	}
	if len(t.columns) > 0 {
		return sheet.Schema(t.columns), nil
	}
	r, err := h.Read(ctx, props)
	if err != nil {
		return nil, err
	}
	defer r.Release()
	return r.Schema(), nil
}

// Append adds rows below the rows of the file, and creates the file if necessary.
func (h *Handler) Append(ctx context.Context, props map[string]string, run connectors.Run, rows array.RecordReader) (connectors.Added, error) {
	return h.write(ctx, props, run, rows, false)
}

// Replace implements connectors.Replacer.
func (h *Handler) Replace(ctx context.Context, props map[string]string, rows array.RecordReader) (connectors.Added, error) {
	return h.write(ctx, props, connectors.Run{}, rows, true)
}

func (h *Handler) write(ctx context.Context, props map[string]string, run connectors.Run, rows array.RecordReader, replace bool) (connectors.Added, error) {
	t, err := h.target(props)
	if err != nil {
		return connectors.Added{}, err
	}
	if len(t.columns) == 0 {
		for _, f := range rows.Schema().Fields() {
			t.columns = append(t.columns, sheet.Column{Name: f.Name, Type: f.Type, Header: f.Name})
		}
	}
	if err := sheet.CheckRows(t.columns, rows.Schema()); err != nil {
		return connectors.Added{}, err
	}
	unlock, err := h.lock(ctx, t)
	if err != nil {
		return connectors.Added{}, err
	}
	defer unlock()
	old, err := connectors.Find(ctx, t.store, t.path)
	if err != nil {
		return connectors.Added{}, err
	}
	done, known, err := t.begin(ctx, run, old)
	if err != nil || known {
		return connectors.Added{}, err
	}
	if replace {
		old = nil
	}
	n, err := t.replace(ctx, old, rows, done)
	added := connectors.Added{Rows: n}
	if t.blank > 0 {
		added.Warnings = append(added.Warnings, fmt.Sprintf("%d rows without any value are written to %s as blank rows, which are not read back", t.blank, t.path))
	}
	return added, err
}

func (h *Handler) lock(ctx context.Context, t *target) (unlock func(), err error) {
	if l, ok := t.store.(connectors.Locker); ok {
		return l.Lock(ctx, t.path)
	}
	h.mu.Lock()
	return h.mu.Unlock, nil
}

// replace writes the file anew, with its old text and the new rows. It calls before when everything is written but not yet visible.
func (t *target) replace(ctx context.Context, old *connectors.Object, rows array.RecordReader, before func() error) (n int64, err error) {
	var head *sheet.Head
	if old != nil {
		if head, err = t.head(ctx, *old, false); err != nil {
			return 0, err
		}
	}
	w, err := t.store.Create(ctx, t.path)
	if err != nil {
		return 0, err
	}
	defer func() {
		if err != nil {
			if a, ok := w.(connectors.Aborter); ok {
				a.Abort()
			}
		}
	}()
	out := bufio.NewWriterSize(w, 1<<16)
	positions, width, tail := make([]int, len(t.columns)), len(t.columns), io.Reader(strings.NewReader(t.format.end()))
	for i := range positions {
		positions[i] = i
	}
	if head == nil {
		out.WriteString(t.format.begin(path.Base(t.path), t.columns))
	} else {
		positions, width = head.Positions, len(head.Texts)
		text := &object{ctx, t.store, *old}
		at, glue, err := t.format.insertAt(text, old.Size)
		if err != nil {
			return 0, err
		}
		if _, err := io.Copy(out, io.NewSectionReader(text, 0, at)); err != nil {
			return 0, err
		}
		out.WriteString(glue)
		tail = io.NewSectionReader(text, at, old.Size-at)
	}
	if n, err = t.writeRows(ctx, out, rows, positions, width); err != nil {
		return 0, err
	}
	if _, err = io.Copy(out, tail); err != nil {
		return 0, err
	}
	if err = errors.Join(out.Flush(), before()); err != nil {
		return 0, err
	}
	return n, w.Close()
}

func (t *target) writeRows(ctx context.Context, out *bufio.Writer, rows array.RecordReader, positions []int, width int) (n int64, err error) {
	cells, buf := make([]sheet.Cell, width), []byte(nil)
	for rows.Next() {
		record := rows.Record()
		encoders := make([]func(int) sheet.Cell, len(t.columns))
		for i := range encoders {
			if encoders[i], err = sheet.Encoder(record.Column(i), math.MaxInt32); err != nil {
				return 0, err
			}
		}
		for i := range int(record.NumRows()) {
			if i%1024 == 0 && ctx.Err() != nil {
				return 0, context.Cause(ctx)
			}
			clear(cells)
			for c, enc := range encoders {
				cells[positions[c]] = enc(i)
			}
			if width > 1 && !slices.ContainsFunc(cells, func(c sheet.Cell) bool { return c.Kind != sheet.Empty && (c.Kind != sheet.Text || !isBlank(c.Text)) }) {
				t.blank++
			}
			buf = t.format.appendRow(buf[:0], cells)
			if _, err := out.Write(buf); err != nil {
				return 0, err
			}
		}
		n += record.NumRows()
	}
	return n, rows.Err()
}

// object is a version of an object as a ReaderAt.
type object struct {
	ctx   context.Context
	store connectors.Store
	o     connectors.Object
}

// ReadAt implements io.ReaderAt.
func (o *object) ReadAt(p []byte, off int64) (int, error) {
	n := min(int64(len(p)), o.o.Size-off)
	if n <= 0 {
		return 0, io.EOF
	}
	r, err := o.store.OpenRange(o.ctx, o.o, off, n)
	if err != nil {
		return 0, err
	}
	defer r.Close()
	read, err := io.ReadFull(r, p[:n])
	if err == nil && read < len(p) {
		err = io.EOF
	}
	return read, err
}

// runs is the content of the hidden file beside a target, which lists the runs that have written to the target. Text files themselves have no place
// for that.
type runs struct {
	Done []string `json:"done"`
	// Last is the last run that wrote, or was killed before it could. In that case the file still has the size before the write, or -1 if there was
	// no file.
	Last   string `json:"last"`
	Before int64  `json:"before"`
}

// begin reports whether the rows of run are already in the file. If not, it returns a function that records the run. The function is called before
// the rows are written.
func (t *target) begin(ctx context.Context, run connectors.Run, old *connectors.Object) (note func() error, known bool, err error) {
	if run.ID == "" {
		return func() error { return nil }, false, nil
	}
	dir, name := path.Split(t.path)
	file := dir + "." + name + ".runs"
	o, err := connectors.Find(ctx, t.store, file)
	if err != nil {
		return nil, false, err
	}
	var have runs
	if o != nil {
		text, err := io.ReadAll(io.NewSectionReader(&object{ctx, t.store, *o}, 0, o.Size))
		if err == nil {
			err = json.Unmarshal(text, &have)
		}
		if err != nil {
			return nil, false, fmt.Errorf("read %s: %w", file, err)
		}
	}
	size := int64(-1)
	if old != nil {
		size = old.Size
	}
	if have.Last != "" && size != have.Before {
		have.Done = append(have.Done, have.Last)
	}
	if slices.Contains(have.Done, run.ID) {
		return nil, true, nil
	}
	have.Done = slices.DeleteFunc(have.Done, run.Settled)
	have.Done = have.Done[max(0, len(have.Done)-maxRuns):]
	have.Last, have.Before = run.ID, size
	text, err := json.Marshal(have)
	if err != nil {
		return nil, false, err
	}
	return func() error {
		w, err := t.store.Create(ctx, file)
		if err != nil {
			return err
		}
		_, err = io.Copy(w, bytes.NewReader(text))
		return errors.Join(err, w.Close())
	}, false, nil
}
