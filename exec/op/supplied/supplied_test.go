package supplied

import (
	"context"
	"errors"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

func TestRowsEndWithTheScan(t *testing.T) {
	broken, ended := errors.New("broken"), 0
	var tables Tables
	props := tables.Add(func(_ context.Context, yield func(arrow.Record) bool) error {
		yield(array.NewRecord(arrow.NewSchema(nil, nil), nil, 3))
		ended++
		return broken
	})
	open := func() op.Operator {
		spec := &winnowpb.HandlerScan{Handler: Handler, Properties: props}
		s, err := New(&op.Env{Counters: op.NewCounters()}, &winnowpb.Node{Op: &winnowpb.Node_HandlerScan{HandlerScan: spec}})
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	if _, err := open().Next(t.Context()); diag.KindOf(err) != diag.Internal {
		t.Errorf("outside its statement: %v", err)
	}
	ctx, closed, read := tables.Context(t.Context()), open(), open()
	for _, s := range []op.Operator{closed, read} {
		if rec, err := s.Next(ctx); err != nil || rec.NumRows() != 3 {
			t.Fatalf("the first batch: %v, %v", rec, err)
		}
	}
	if _, err := read.Next(ctx); !errors.Is(err, broken) {
		t.Errorf("after the last batch: %v", err)
	}
	if err := closed.Close(); err != nil || ended != 2 {
		t.Errorf("%d of 2 producers have ended: %v", ended, err)
	}
}
