// Package wire converts the data that coordinator and workers exchange: record batches to Arrow IPC, and sessions and
// diag errors to messages. It also walks the messages of a plan.
//
// Read Encode and Decode first.
package wire

import (
	"bytes"
	"errors"
	"fmt"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/ipc"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/values/arrowipc"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// MaxMessage is the size of the largest accepted gRPC message in bytes. Batches are cut to about aimMessage.
const (
	MaxMessage = 256 << 20
	aimMessage = 8 << 20
)

// headBytes is the approximate size of an encoded batch without its values.
const headBytes = 1 << 10

// Encode splits rec into messages of a few MiB and passes them to send. The columns are encoded in their plain Arrow storage types.
func Encode(rec arrow.Record, partition uint32, send func(*winnowpb.Batch) error) error {
	rows := rec.NumRows()
	step := max(1, rows*aimMessage/max(1, vec.Size(rec)))
	for start := int64(0); start < rows; start += step {
		part := rec.NewSlice(start, min(rows, start+step))
		b, err := encode(part)
		part.Release()
		if err != nil {
			return err
		}
		if err := send(&winnowpb.Batch{Partition: partition, Ipc: b, Rows: min(rows, start+step) - start}); err != nil {
			return err
		}
	}
	return nil
}

func encode(rec arrow.Record) ([]byte, error) {
	schema := datatype.PlainSchema(rec.Schema())
	plain := datatype.RelabelRecord(rec, schema)
	defer plain.Release()
	var buf bytes.Buffer
	buf.Grow(int(vec.Size(rec)) + headBytes)
	w := ipc.NewWriter(&buf, ipc.WithSchema(schema))
	if err := w.Write(plain); err != nil {
		return nil, fmt.Errorf("encode batch: %w", err)
	}
	if err := w.Close(); err != nil {
		return nil, fmt.Errorf("encode batch: %w", err)
	}
	return buf.Bytes(), nil
}

// Decode reads a batch that a node of this cluster has sent. The caller releases it.
func Decode(b *winnowpb.Batch) (arrow.Record, error) {
	rec, err := arrowipc.ReadRecord(b.Ipc)
	if err != nil {
		return nil, diag.Errorf(diag.Protocol, "batch: %w", err)
	}
	if rows := rec.NumRows(); rows != b.Rows {
		rec.Release()
		return nil, diag.Errorf(diag.Protocol, "a batch declared %d rows but contained %d", b.Rows, rows)
	}
	return rec, nil
}

// Fault converts err to its protobuf message. It returns nil if err is nil.
func Fault(err error) *winnowpb.Fault {
	if err == nil {
		return nil
	}
	err = connectors.ExplainChange(err)
	var d *diag.Error
	if !errors.As(err, &d) {
		return &winnowpb.Fault{Kind: string(diag.Internal), Message: err.Error()}
	}
	msg := d.Msg
	if err != error(d) {
		msg = strings.Replace(err.Error(), d.Error(), d.Msg, 1) // the kind and the hint have fields of their own
	}
	f := &winnowpb.Fault{
		Kind: string(d.Kind), Message: msg, Hint: d.Hint, SpanStart: int64(d.Span.Start), SpanEnd: int64(d.Span.End),
		Reason: string(d.Reason), Database: d.Table.Database, Table: d.Table.Name,
	}
	if m := d.Misfit; m != nil {
		f.Misfit = &winnowpb.Misfit{Location: m.Location, File: m.File, Records: m.Records, OfValue: m.OfValue}
	}
	return f
}

// Error is the inverse of Fault.
func Error(f *winnowpb.Fault) error {
	if f == nil {
		return nil
	}
	err := &diag.Error{
		Kind: diag.Kind(f.Kind), Msg: f.Message, Hint: f.Hint, Span: diag.Span{Start: int(f.SpanStart), End: int(f.SpanEnd)},
		Reason: diag.Reason(f.Reason), Table: diag.TableName{Database: f.Database, Name: f.Table},
	}
	if m := f.Misfit; m != nil {
		err.Misfit = &diag.Misfit{Location: m.Location, File: m.File, Records: m.Records, OfValue: m.OfValue}
	}
	return err
}

// OnWorker returns err with the name of a worker in its message.
func OnWorker(name string, err error) error {
	fault := Fault(err)
	fault.Message = "on worker " + name + ": " + fault.Message
	return Error(fault)
}
