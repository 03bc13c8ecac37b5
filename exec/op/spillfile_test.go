package op

import (
	"errors"
	"io"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/connectors/sys"
)

func TestTruncatedSpillFileFails(t *testing.T) {
	env := &Env{Machine: sys.Host(t.TempDir()), Mem: memory.DefaultAllocator, Counters: NewCounters()}
	schema := arrow.NewSchema([]arrow.Field{{Name: "n", Type: arrow.PrimitiveTypes.Int64}}, nil)
	b := array.NewRecordBuilder(env.Mem, schema)
	b.Field(0).AppendEmptyValue()
	f, err := NewSpillFile(env, schema)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if err := f.Write(b.NewRecord()); err != nil {
		t.Fatal(err)
	}
	for size := range f.size {
		r := f.Reader(env)
		r.size = size
		if _, err := r.Next(t.Context()); errors.Is(err, io.EOF) || !IsSpillError(err) {
			t.Errorf("%d of %d bytes: %v", size, f.size, err)
		}
	}
}
