package hive

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/thrift/lib/go/thrift"

	"github.com/winnowdb/winnow/connectors/remote"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/hiveserver2pb"
)

const (
	// callTime is the timeout of a call. Kyuubi starts a Spark engine before it opens a session, and Hive plans a statement before it accepts it.
	callTime = 10 * time.Minute
	// closeTime is the timeout for closing a session.
	closeTime = 10 * time.Second
	// pageBytes is the target size of a page of rows. The number of rows to request is estimated from the previous page.
	pageBytes = 8 << 20
	// firstPage and largestPage are the initial and the maximum number of rows to request per page.
	firstPage, largestPage = 1000, 100_000
)

// answer is a statement that runs in a session of its own. It implements remote.Answer.
type answer struct {
	e         *Engine
	conn      *connection // nil if the connection has failed
	session   *hiveserver2pb.TSessionHandle
	operation *hiveserver2pb.TOperationHandle
	id        string
	columns   []remote.Column // nil while the statement is running
	page      int64           // number of rows to request
	rows      int64           // number of rows that Next has returned
	failed    error           // io.EOF once all rows have been fetched
}

// ID implements remote.Answer.
func (a *answer) ID() string { return a.id }

// Columns implements remote.Answer.
func (a *answer) Columns() []remote.Column { return a.columns }

// Progress implements remote.Answer. Spark reports no progress over this protocol.
func (a *answer) Progress() remote.Progress { return remote.Progress{} }

// Next implements remote.Answer.
func (a *answer) Next(ctx context.Context) (arrow.Record, error) {
	if a.failed != nil {
		return nil, a.failed
	}
	rec, err := a.next(ctx)
	if err != nil {
		if lost := (*diag.Error)(nil); a.rows > 0 && errors.As(err, &lost) && lost.Kind == diag.Unavailable {
			lost.Msg = fmt.Sprintf("after %d rows: %s", a.rows, lost.Msg)
		}
		a.failed = err
		return nil, err
	}
	a.rows += rec.NumRows()
	return rec, nil
}

func (a *answer) next(ctx context.Context) (arrow.Record, error) {
	if a.columns == nil {
		if err := a.finish(ctx); err != nil {
			return nil, err
		}
		if err := a.describe(ctx); err != nil {
			return nil, err
		}
	}
	if len(a.columns) == 0 {
		return nil, io.EOF
	}
	request := hiveserver2pb.TFetchResultsReq{OperationHandle: a.operation, MaxRows: a.page}
	var page hiveserver2pb.TFetchResultsResp
	if err := a.call(ctx, "FetchResults", &request, &page); err != nil {
		return nil, err
	}
	rec, size, err := record(a.columns, page.Results)
	if err != nil {
		return nil, a.e.garbage(err.Error())
	}
	n := rec.NumRows()
	if at := page.Results.StartRowOffset; at != 0 && at != a.rows && n > 0 { // some servers leave it out
		rec.Release()
		return nil, a.e.garbage(fmt.Sprintf("it sent row %d after row %d", at+1, a.rows))
	}
	if n == 0 && !page.GetHasMoreRows() { // true says that there are more, false says nothing
		rec.Release()
		return nil, io.EOF
	}
	if n > 0 {
		a.page = min(max(pageBytes*n/max(size, 1), 1), 4*a.page, largestPage)
	}
	return rec, nil
}

// finish waits for the end of the statement. The server blocks each status call for a few seconds (long polling).
func (a *answer) finish(ctx context.Context) error {
	for wait := 5 * time.Millisecond; ; wait = min(2*wait, time.Second) {
		asked := time.Now()
		var status hiveserver2pb.TGetOperationStatusResp
		if err := a.call(ctx, "GetOperationStatus", &hiveserver2pb.TOperationReq{OperationHandle: a.operation}, &status); err != nil {
			return err
		}
		if status.OperationState == nil {
			return a.e.garbage("it did not report the state of the statement")
		}
		switch *status.OperationState {
		case hiveserver2pb.TOperationState_FINISHED_STATE:
			return nil
		case hiveserver2pb.TOperationState_INITIALIZED_STATE, hiveserver2pb.TOperationState_PENDING_STATE, hiveserver2pb.TOperationState_RUNNING_STATE:
		case hiveserver2pb.TOperationState_CANCELED_STATE, hiveserver2pb.TOperationState_CLOSED_STATE:
			return diag.Errorf(diag.Cancelled, "the statement %s was cancelled in %s", a.id, a.e.Name())
		case hiveserver2pb.TOperationState_TIMEDOUT_STATE:
			return diag.Errorf(diag.Timeout, "the statement %s took longer than %s allows", a.id, a.e.Name())
		default:
			return a.e.fault(status.GetSqlState(), status.GetErrorMessage())
		}
		if time.Since(asked) > wait { // the server blocked the call
			continue
		}
		select {
		case <-time.After(wait):
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// describe fetches the columns of the result.
func (a *answer) describe(ctx context.Context) error {
	a.columns, a.page = []remote.Column{}, firstPage
	if !a.operation.HasResultSet {
		return nil
	}
	var meta hiveserver2pb.TGetResultSetMetadataResp
	if err := a.call(ctx, "GetResultSetMetadata", &hiveserver2pb.TOperationReq{OperationHandle: a.operation}, &meta); err != nil {
		return err
	}
	if meta.Schema == nil || len(meta.Schema.Columns) == 0 {
		return a.e.garbage("it sent rows without columns")
	}
	for _, c := range meta.Schema.Columns {
		name := typeName(c.TypeDesc)
		if name == "" {
			return a.e.garbage("it did not report the type of a column")
		}
		a.columns = append(a.columns, remote.Column{Name: c.ColumnName, Type: name})
	}
	return nil
}

// Close implements remote.Answer. Closing the session also stops its statement.
func (a *answer) Close() error {
	if a.session == nil {
		if a.conn != nil {
			a.conn.close()
		}
		return nil
	}
	// A new context is used, so that a statement whose context has ended is stopped too.
	ctx, cancel := context.WithTimeout(context.Background(), closeTime)
	defer cancel()
	if a.conn == nil {
		c, err := a.e.connect(ctx)
		if err != nil {
			return err
		}
		a.conn = c
	}
	session := a.session
	a.session = nil
	err := a.call(ctx, "CloseSession", &hiveserver2pb.TSessionReq{SessionHandle: session}, &hiveserver2pb.TStatusResp{})
	if a.conn != nil {
		a.conn.close()
	}
	return err
}

// response is the server's response to a call.
type response interface {
	thrift.TStruct
	GetStatus() *hiveserver2pb.TStatus
}

// call makes one RPC to the server, without retries. If the connection fails during the call, it is closed and not used again.
func (a *answer) call(ctx context.Context, name string, request thrift.TStruct, into response) error {
	if a.conn == nil {
		return diag.Errorf(diag.Unavailable, "the connection to %s was lost", a.e.at.host)
	}
	ctx, cancel := context.WithTimeoutCause(ctx, callTime, errSilent)
	defer cancel()
	got := result{to: into}
	err := a.conn.until(ctx, func() error {
		_, err := a.conn.Call(ctx, name, argument{request}, &got)
		return err
	})
	if err != nil {
		a.conn.close()
		a.conn = nil
		return a.e.lost(ctx, err)
	}
	status := into.GetStatus()
	switch {
	case !got.there || status == nil:
		return a.e.garbage("its response to " + name + " is empty")
	case status.StatusCode == hiveserver2pb.TStatusCode_SUCCESS_STATUS, status.StatusCode == hiveserver2pb.TStatusCode_SUCCESS_WITH_INFO_STATUS:
		return nil
	}
	return a.e.fault(status.GetSqlState(), status.GetErrorMessage())
}

// argument wraps the request of a call as field 1 of a Thrift struct.
type argument struct{ thrift.TStruct }

// Write implements thrift.TStruct.
func (a argument) Write(ctx context.Context, out thrift.TProtocol) error {
	if err := out.WriteFieldBegin(ctx, "req", thrift.STRUCT, 1); err != nil {
		return err
	}
	if err := a.TStruct.Write(ctx, out); err != nil {
		return err
	}
	return out.WriteFieldStop(ctx)
}

// result reads the response to a call from field 0 of a Thrift struct.
type result struct {
	to    thrift.TStruct
	there bool
}

// Write implements thrift.TStruct.
func (r *result) Write(context.Context, thrift.TProtocol) error { return errors.ErrUnsupported }

// Read implements thrift.TStruct.
func (r *result) Read(ctx context.Context, in thrift.TProtocol) error {
	for {
		_, kind, id, err := in.ReadFieldBegin(ctx)
		switch {
		case err != nil:
			return err
		case kind == thrift.STOP:
			return nil
		case id == 0 && kind == thrift.STRUCT:
			r.there = true
			err = r.to.Read(ctx, in)
		default:
			err = in.Skip(ctx, kind)
		}
		if err != nil {
			return err
		}
	}
}
