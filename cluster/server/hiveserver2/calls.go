package hiveserver2

import (
	"bytes"
	"context"
	"fmt"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/proto/diag"
)

// protocolLimits prevents a length field in a Thrift message from causing an allocation larger than the maximum message size.
var protocolLimits = &thrift.TConfiguration{MaxMessageSize: maxMessage}

// call is the handler of one Thrift service method. It reads the method's arguments, runs the method and returns its result.
type call func(*client, context.Context, thrift.TProtocol) (thrift.TStruct, error)

// calls maps the method names of the Thrift service TCLIService to their handlers.
var calls = map[string]call{
	"OpenSession":          method((*client).openSession),
	"CloseSession":         method((*client).closeSession),
	"SetClientInfo":        method((*client).setClientInfo),
	"GetInfo":              method((*client).getInfo),
	"ExecuteStatement":     method((*client).executeStatement),
	"GetOperationStatus":   method((*client).getOperationStatus),
	"GetQueryId":           method((*client).getQueryID),
	"GetResultSetMetadata": method((*client).getResultSetMetadata),
	"FetchResults":         method((*client).fetchResults),
	"CancelOperation":      method((*client).cancelOperation),
	"CloseOperation":       method((*client).closeOperation),
	"GetTypeInfo":          method((*client).getTypeInfo),
	"GetCatalogs":          method((*client).getCatalogs),
	"GetSchemas":           method((*client).getSchemas),
	"GetTables":            method((*client).getTables),
	"GetTableTypes":        method((*client).getTableTypes),
	"GetColumns":           method((*client).getColumns),
	"GetFunctions":         method((*client).getFunctions),
	"GetPrimaryKeys":       method((*client).getPrimaryKeys),
	"GetCrossReference":    method((*client).getCrossReference),
}

// method adapts the typed method f to the type call. It reads the request from Thrift argument 1.
func method[Q any, R interface {
	*Q
	thrift.TStruct
}, A thrift.TStruct](f func(*client, context.Context, R) A) call {
	return func(c *client, ctx context.Context, in thrift.TProtocol) (thrift.TStruct, error) {
		var request R
		if _, err := in.ReadStructBegin(ctx); err != nil {
			return nil, err
		}
		for {
			_, t, id, err := in.ReadFieldBegin(ctx)
			if err != nil {
				return nil, err
			}
			if t == thrift.STOP {
				break
			}
			if id == 1 && t == thrift.STRUCT {
				request = new(Q)
				err = request.Read(ctx, in)
			} else {
				err = in.Skip(ctx, t)
			}
			if err != nil {
				return nil, err
			}
		}
		if request == nil {
			return nil, fmt.Errorf("the call has no request")
		}
		return f(c, ctx, request), nil
	}
}

// handleMessage runs the call in a message and returns the reply. An error means that the message is malformed, so the rest of the connection cannot
// be parsed either.
func (c *client) handleMessage(ctx context.Context, message []byte) ([]byte, error) {
	in := thrift.NewTBinaryProtocolConf(&thrift.TMemoryBuffer{Buffer: bytes.NewBuffer(message)}, protocolLimits)
	name, kind, number, err := in.ReadMessageBegin(ctx)
	if err != nil {
		return nil, err
	}
	if kind != thrift.CALL {
		return nil, diag.Errorf(diag.Protocol, "a Thrift message of type %d is refused: it is not a call", kind)
	}
	f := calls[name]
	if f == nil {
		return exception(name, number, thrift.UNKNOWN_METHOD, fmt.Sprintf("Invalid method name: '%.100s'", name)), nil
	}
	result, err := c.callRecovering(ctx, f, in)
	if err != nil {
		return exception(name, number, thrift.PROTOCOL_ERROR, err.Error()), nil
	}
	return reply(name, thrift.REPLY, number, func(out thrift.TProtocol) error {
		if err := out.WriteFieldBegin(ctx, "success", thrift.STRUCT, 0); err != nil {
			return err
		}
		if err := result.Write(ctx, out); err != nil {
			return err
		}
		return out.WriteFieldStop(ctx)
	})
}

// callRecovering turns a panic of f into an error.
func (c *client) callRecovering(ctx context.Context, f call, in thrift.TProtocol) (result thrift.TStruct, err error) {
	defer wire.Recovered(&err)
	return f(c, ctx, in)
}

func reply(name string, kind thrift.TMessageType, number int32, body func(thrift.TProtocol) error) ([]byte, error) {
	ctx, out := context.Background(), thrift.NewTMemoryBuffer()
	p := thrift.NewTBinaryProtocolConf(out, nil)
	if err := p.WriteMessageBegin(ctx, name, kind, number); err != nil {
		return nil, err
	}
	if err := body(p); err != nil {
		return nil, err
	}
	err := p.WriteMessageEnd(ctx)
	return out.Bytes(), err
}

// exception returns the reply to an unknown or unreadable call.
func exception(name string, number, kind int32, text string) []byte {
	b, err := reply(name, thrift.EXCEPTION, number, func(out thrift.TProtocol) error {
		return thrift.NewTApplicationException(kind, text).Write(context.Background(), out)
	})
	if err != nil { // writing to memory does not fail
		return nil
	}
	return b
}
