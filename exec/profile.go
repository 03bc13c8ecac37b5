package exec

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/progress"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// selfTimer measures the time spent in an operator itself, excluding its inputs. All operators of a task run in one goroutine, so the time of the inputs
// is the total time of the calls nested within the operator's call.
type selfTimer struct{ children time.Duration }

// textReader is an operator that decodes text.
type textReader interface{ DecodedBytes() int64 }

// profiled wraps an operator and measures its rows, its bytes and the time spent in the operator itself. For a scan, the bytes are the size of the
// decoded text; for other operators, they are the size of the output batches. profiled also converts to errors the panics with which package vec reports
// oversized batches.
type profiled struct {
	op.Operator
	env    *op.Env
	timer  *selfTimer
	stats  winnowpb.NodeStats
	gather bool // the reader needs ordinary batches, not selections
	ended  bool
	sent   bool
}

// Unwrap implements op.Wrapper.
func (c *profiled) Unwrap() op.Operator { return c.Operator }

func (c *profiled) Next(ctx context.Context) (rec arrow.Record, err error) {
	if c.ended {
		return nil, io.EOF
	}
	if c.env.Slot.Yield(); ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	outer, start := c.timer.children, c.env.Machine.Now()
	c.timer.children = 0
	defer func() {
		took := c.env.Machine.Now().Sub(start)
		c.stats.Nanos += int64(took - c.timer.children)
		c.timer.children = outer + took
		if p := recover(); p != nil {
			d, ok := p.(*diag.Error)
			if !ok {
				panic(p)
			}
			rec, err = nil, d
		}
	}()
	rec, err = c.Operator.Next(ctx)
	if err == nil {
		if c.gather {
			rec = vec.Gather(rec)
		}
		c.stats.Rows += rec.NumRows()
		progress.FromContext(ctx).Processed(rec.NumRows())
		if _, ok := c.Operator.(textReader); !ok {
			c.stats.Bytes += vec.Size(rec)
		}
	}
	c.ended = errors.Is(err, io.EOF)
	return rec, err
}

func (c *profiled) Close() error {
	if !c.sent {
		c.sent, c.ended = true, true
		if d, ok := c.Operator.(textReader); ok {
			c.stats.Bytes = d.DecodedBytes()
		}
		c.env.Counters.Add(&winnowpb.Stats{Nodes: []*winnowpb.NodeStats{{
			Node: c.stats.Node, Name: c.stats.Name, Rows: c.stats.Rows, Nanos: c.stats.Nanos, Bytes: c.stats.Bytes,
			Memory: c.env.Budget.Peak(),
		}}})
	}
	c.env.Funcs.Budget.Close()
	return c.Operator.Close()
}
