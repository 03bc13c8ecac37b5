package funcs

import (
	"context"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/proto/warning"
)

// CastStored converts the values of a columnar file to the type that their table declares. It is a columnar.Cast.
func CastStored(mem memory.Allocator, stored arrow.Array, to arrow.DataType, changed *bool) (arrow.Array, error) {
	cast, err := CastKernel(stored.DataType(), to)
	if err != nil {
		return nil, err
	}
	// The values of a file do not depend on the session that reads them.
	c := &Ctx{Context: context.Background(), Mem: mem, Session: &Session{Zone: time.UTC}, Warn: warning.Discard}
	out, err := cast(c, []Vec{{Array: stored}}, stored.Len())
	if err != nil {
		return nil, err
	}
	lossy := !AlwaysFits(stored.DataType(), to) && !isDate(to) // as in text, a date may drop a time of day
	if !lossy || *changed {
		return out, nil
	}
	*changed, err = CastChanged(c, stored, out)
	if err != nil {
		out.Release()
		return nil, err
	}
	return out, nil
}
