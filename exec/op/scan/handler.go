package scan

import (
	"cmp"
	"context"
	"fmt"
	"io"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/text/textvalue"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// handlerScan reads the rows of a STORED BY table. It calls the handler at the first Next.
type handlerScan struct {
	env      *op.Env
	spec     *winnowpb.HandlerScan
	schema   *arrow.Schema
	rows     array.RecordReader
	casts    []funcs.Kernel      // per output column; nil: only the type's name differs
	unparsed []connectors.Misfit // per output column; what cellParser could not read
	ended    bool

	counted bool // countMisfits has run
	warned  int  // the warnings of rows that were passed on
}

// NewHandler returns the operator of a HandlerScan node: a STORED BY table.
func NewHandler(env *op.Env, n *winnowpb.Node) (op.Operator, error) {
	schema, err := op.SchemaOf(n.Schema)
	if err != nil {
		return nil, err
	}
	h := &handlerScan{env: env, spec: n.GetHandlerScan(), schema: schema}
	h.unparsed = make([]connectors.Misfit, len(h.spec.Columns))
	if len(h.spec.Columns) != len(schema.Fields()) {
		return nil, diag.Errorf(diag.Internal, "plan: handler scan of %d columns has %d fields", len(h.spec.Columns), len(schema.Fields()))
	}
	return h, nil
}

// Schema implements Operator.
func (h *handlerScan) Schema() *arrow.Schema { return h.schema }

// Close implements Operator.
func (h *handlerScan) Close() error {
	h.ended = true
	if h.rows != nil {
		h.countMisfits()
		h.rows.Release()
		h.rows = nil
	}
	return nil
}

// warn passes on the warnings that the handler has added since the last call. Some are known only after the last row.
func (h *handlerScan) warn() {
	if w, ok := h.rows.(connectors.Warner); ok {
		all := w.Warnings()
		h.env.Counters.Warn(all[h.warned:]...)
		h.warned = len(all)
	}
}

// countMisfits adds to the task's statistics the bad values that the handler found in the scanned columns.
func (h *handlerScan) countMisfits() {
	m, ok := h.rows.(connectors.Misfits)
	if !ok || h.counted {
		return
	}
	h.counted = true
	where, bad := m.Misfits()
	for i, c := range h.spec.Columns {
		if w, ok := h.rows.(connectors.ColumnWarner); ok {
			h.env.Counters.Warn(w.ColumnWarnings(int(c))...)
		}
		m, f := cmp.Or(bad[c], h.unparsed[i]), h.schema.Field(i)
		if m.Count == 0 {
			continue
		}
		unread := textvalue.Unread{Column: f.Name, Type: f.Type, Texts: []string{m.Example}, Count: m.Count}
		h.env.Counters.Warn(unread.In(where, ""))
		h.env.Counters.Add(&winnowpb.Stats{
			BadValues: m.Count, Bad: []*winnowpb.BadValues{{Column: f.Name, File: where, Count: m.Count}},
		})
	}
}

func (h *handlerScan) open(ctx context.Context) error {
	handler, err := h.env.Set.Handler(h.spec.Handler)
	if err != nil {
		return err
	}
	if err := h.env.Machine.Fault("scan.open"); err != nil {
		return fmt.Errorf("%s: %w", h.spec.Handler, err)
	}
	var rows array.RecordReader
	h.env.Slot.Without(func() { rows, err = handler.Read(ctx, h.spec.Properties) })
	if err != nil {
		return err // rows may be a nil pointer
	}
	h.rows = rows
	h.warn()
	have := h.rows.Schema()
	h.casts = make([]funcs.Kernel, len(h.spec.Columns))
	for i, c := range h.spec.Columns {
		if int(c) >= len(have.Fields()) {
			return diag.Errorf(diag.Config, "%s returns only %d columns, but the table has column %s at position %d",
				h.spec.Handler, len(have.Fields()), h.schema.Field(i).Name, c+1)
		}
		from, to := have.Field(int(c)).Type, h.schema.Field(i).Type
		if arrow.TypeEqual(datatype.Plain(from), datatype.Plain(to)) {
			continue
		}
		name := have.Field(int(c)).Name
		if notation := property.Notation.For(name).Get(h.spec.Properties); notation != "" && datatype.IsText(from) {
			h.casts[i], err = cellParser(to, notation, property.Currency.For(name).Get(h.spec.Properties), &h.unparsed[i])
		} else {
			h.casts[i], err = handlerCast(from, to)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// handlerCast returns the kernel that casts from a handler's type to a column's type. Timestamps need special treatment, because handlers use Arrow's
// native timestamp type rather than winnow's.
func handlerCast(from, to arrow.DataType) (funcs.Kernel, error) {
	unit, ok := from.(*arrow.TimestampType)
	if !ok {
		return funcs.CastKernel(from, to)
	}
	cast, err := funcs.CastKernel(datatype.Timestamp, to)
	if err != nil {
		return nil, err
	}
	nanos := unit.Unit.Multiplier().Nanoseconds()
	return func(c *funcs.Ctx, args []funcs.Vec, n int) (arrow.Array, error) {
		in := args[0].Array.(*array.Timestamp)
		b := array.NewDecimal128Builder(c.Mem, datatype.Plain(datatype.Timestamp).(*arrow.Decimal128Type))
		defer b.Release()
		b.Reserve(n)
		for i := range n {
			if in.IsNull(i) {
				b.UnsafeAppendBoolToBitmap(false)
				continue
			}
			b.UnsafeAppend(decimal128.FromI64(int64(in.Value(i))).Mul(decimal128.FromI64(nanos)))
		}
		plain := b.NewArray()
		defer plain.Release()
		ts := datatype.Relabel(plain, datatype.Timestamp)
		defer ts.Release()
		return cast(c, []funcs.Vec{{Array: ts}}, n)
	}, nil
}

// Next implements Operator.
func (h *handlerScan) Next(ctx context.Context) (arrow.Record, error) {
	if h.ended {
		return nil, io.EOF
	}
	if h.rows == nil {
		if err := h.open(ctx); err != nil {
			return nil, err
		}
	}
	for {
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		if err := h.env.Machine.Fault("scan.read"); err != nil {
			return nil, fmt.Errorf("%s: %w", h.spec.Handler, err)
		}
		var more bool
		if h.env.Slot.Without(func() { more = h.rows.Next() }); !more {
			h.ended = true
			if err := h.rows.Err(); err != nil {
				return nil, err
			}
			h.warn()
			h.countMisfits()
			return nil, io.EOF
		}
		rec := h.rows.Record()
		if rec.NumRows() == 0 {
			continue
		}
		h.env.Counters.Add(&winnowpb.Stats{RowsRead: rec.NumRows()})
		return h.convert(rec)
	}
}

// convert returns the columns of the scan from a handler's record. The handler still owns rec.
func (h *handlerScan) convert(rec arrow.Record) (arrow.Record, error) {
	n := int(rec.NumRows())
	cols := make([]arrow.Array, 0, len(h.spec.Columns))
	defer func() { vec.ReleaseAll(cols) }()
	for i, c := range h.spec.Columns {
		in := rec.Column(int(c))
		if h.casts[i] == nil {
			cols = append(cols, datatype.Relabel(in, h.schema.Field(i).Type))
			continue
		}
		a, err := h.casts[i](h.env.Funcs, []funcs.Vec{{Array: in}}, n)
		if err != nil {
			return nil, err
		}
		cols = append(cols, a)
	}
	return array.NewRecord(h.schema, cols, int64(n)), nil
}
