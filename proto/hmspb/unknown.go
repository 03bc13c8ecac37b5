// Package hmspb is the Thrift API of the Hive metastore. All of it is generated, except NewProtocol.
package hmspb

import (
	"context"
	"io"

	"github.com/apache/thrift/lib/go/thrift"
)

// unknownID is the number of the field "unknown" in hive_metastore.thrift.
const unknownID = 32767

// NewProtocol returns Thrift's binary protocol, extended so that a struct loses nothing when it is read and written
// back. The fields that the generated code skips arrive in the struct's field Unknown, still encoded, and are sent in
// its place.
func NewProtocol(stream io.ReadWriter, cfg *thrift.TConfiguration) thrift.TProtocol {
	t := &recorder{StreamTransport: thrift.NewStreamTransportRW(stream)}
	return &lossless{TProtocol: thrift.NewTBinaryProtocolConf(t, cfg), transport: t}
}

type lossless struct {
	thrift.TProtocol
	transport *recorder

	skipped [][]byte // the unknown fields of each struct that is being read, outermost first
	field   int16    // the number of the field that is being read
	ended   bool     // the innermost struct has ended on the wire, and its field Unknown is being read
	raw     bool     // a field Unknown is being written
}

func (p *lossless) ReadStructBegin(ctx context.Context) (string, error) {
	p.skipped = append(p.skipped, nil)
	return p.TProtocol.ReadStructBegin(ctx)
}

func (p *lossless) ReadStructEnd(ctx context.Context) error {
	p.skipped = p.skipped[:len(p.skipped)-1]
	p.ended = false
	return p.TProtocol.ReadStructEnd(ctx)
}

func (p *lossless) ReadFieldBegin(ctx context.Context) (name string, typ thrift.TType, id int16, err error) {
	if p.ended {
		return "", thrift.STOP, 0, nil
	}
	name, typ, p.field, err = p.TProtocol.ReadFieldBegin(ctx)
	if err == nil && typ == thrift.STOP && p.skipped[len(p.skipped)-1] != nil {
		p.ended = true
		return "", thrift.STRING, unknownID, nil
	}
	return name, typ, p.field, err
}

func (p *lossless) ReadBinary(ctx context.Context) ([]byte, error) {
	if p.ended {
		return p.skipped[len(p.skipped)-1], nil
	}
	return p.TProtocol.ReadBinary(ctx)
}

func (p *lossless) Skip(ctx context.Context, typ thrift.TType) error {
	if p.ended { // the struct has no field Unknown
		return nil
	}
	if len(p.skipped) == 0 { // a whole message
		return p.TProtocol.Skip(ctx, typ)
	}
	fields := &p.skipped[len(p.skipped)-1]
	p.transport.record = append(*fields, byte(typ), byte(p.field>>8), byte(p.field))
	err := p.TProtocol.Skip(ctx, typ)
	*fields, p.transport.record = p.transport.record, nil
	return err
}

func (p *lossless) WriteFieldBegin(ctx context.Context, name string, typ thrift.TType, id int16) error {
	if p.raw = id == unknownID; p.raw {
		return nil
	}
	return p.TProtocol.WriteFieldBegin(ctx, name, typ, id)
}

func (p *lossless) WriteBinary(ctx context.Context, value []byte) error {
	if !p.raw {
		return p.TProtocol.WriteBinary(ctx, value)
	}
	_, err := p.transport.Write(value)
	return err
}

// recorder is a transport that appends what it reads to record, unless that is nil.
type recorder struct {
	*thrift.StreamTransport
	record []byte
}

func (r *recorder) Read(into []byte) (int, error) {
	n, err := r.StreamTransport.Read(into)
	if r.record != nil {
		r.record = append(r.record, into[:n]...)
	}
	return n, err
}

func (r *recorder) ReadByte() (byte, error) {
	b, err := r.StreamTransport.ReadByte()
	if r.record != nil && err == nil {
		r.record = append(r.record, b)
	}
	return b, err
}
