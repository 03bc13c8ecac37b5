package textsheet

import (
	"context"
	"io"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/sheet"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// batchRows is the maximum number of rows in one Arrow record.
const batchRows = 4096

// rowFunc receives the cells of a row, and returns whether to go on. An empty cell is NULL, unless its position is in
// emptyStrings.
type rowFunc = func(texts []string, emptyStrings []int) bool

// reader returns the rows of a file as records.
type reader struct {
	array.RecordReader
	path     string
	bad      []connectors.Misfit // by the column of the table
	warnings warning.List
}

// Misfits implements connectors.Misfits.
func (r *reader) Misfits() (string, []connectors.Misfit) { return r.path, r.bad }

// Warnings implements connectors.Warner.
func (r *reader) Warnings() warning.List { return r.warnings }

// Read returns the rows of the file. It reads the whole file into memory, because such files are meant for people and therefore small. The caller
// releases the reader.
func (h *Handler) Read(ctx context.Context, props map[string]string) (array.RecordReader, error) {
	t, err := h.target(props)
	if err != nil {
		return nil, err
	}
	o, err := connectors.Find(ctx, t.store, t.path)
	if err != nil {
		return nil, err
	}
	if o == nil {
		return nil, diag.Errorf(diag.NotFound, "there is no file %s", t.path).WithHint("the first INSERT into the table creates it")
	}
	head, err := t.head(ctx, *o, true)
	if err != nil {
		return nil, err
	}
	file, err := t.store.OpenRange(ctx, *o, 0, o.Size)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return t.readAll(ctx, file, head)
}

func (t *target) readAll(ctx context.Context, file io.Reader, head *sheet.Head) (*reader, error) {
	if head == nil {
		head = &sheet.Head{Columns: t.columns, Positions: slices.Repeat([]int{sheet.Lacking}, len(t.columns))}
	}
	r := &reader{path: t.path, bad: make([]connectors.Misfit, len(head.Columns)), warnings: head.Warnings}
	schema := sheet.Schema(head.Columns)
	b := array.NewRecordBuilder(memory.DefaultAllocator, schema)
	defer b.Release()
	var records []arrow.Record
	defer func() {
		for _, rec := range records {
			rec.Release()
		}
	}()
	row, n := 0, 0
	err := t.format.rows(file, func(texts []string, emptyStrings []int) bool {
		// Blank rows separate the parts of a sheet. With one column, an empty cell is the only way to write NULL.
		single := len(head.Texts) == 1 && len(texts) == 1
		if row++; row <= head.Rows || !single && !slices.ContainsFunc(texts, func(s string) bool { return !isBlank(s) }) {
			return true
		}
		for i, p := range head.Positions {
			cell := sheet.Cell{}
			filled := p >= 0 && p < len(texts) && texts[p] != ""
			emptyString := !single && slices.Contains(emptyStrings, p)
			if filled || emptyString {
				cell = sheet.Cell{Kind: sheet.Text, Text: strings.Clone(texts[p])}
			}
			if !sheet.Append(b.Field(i), cell) {
				r.bad[i].Add(cell)
			}
		}
		if n++; n%batchRows == 0 {
			records = append(records, b.NewRecord())
		}
		return ctx.Err() == nil
	})
	if err != nil {
		return nil, diag.Errorf(diag.BadFile, "%s: %w", t.path, err)
	}
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	records = append(records, b.NewRecord())
	r.RecordReader, err = array.NewRecordReader(schema, records)
	return r, err
}

func isBlank(text string) bool { return strings.TrimSpace(text) == "" }
