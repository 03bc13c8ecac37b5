package sorting

import (
	"context"
	"errors"
	"io"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// prefilter drops rows that cannot be among the top rows of their window partition, before they are sent to another task. It never spills: when it holds
// too many rows, it emits them and starts again. If it drops too few rows to be worthwhile, it passes the remaining input through unchanged.
type prefilter struct {
	op.Unary
	rows *Sorter
	out  op.Operator // the rows that are being returned; nil: none
	seen int64       // rows read since the last ones were returned

	ended, passing bool
}

const (
	// maxPrefilterBytes is the maximum number of bytes that a prefilter retains after a truncation.
	maxPrefilterBytes = 16 << 20
	// A prefilter stops if it drops fewer than one of every uselessDrop rows.
	uselessDrop = 5
)

// NewPrefilter returns an operator whose output includes the top rows of its input. o holds the sort keys, and the parameter first specifies which rows
// count as top rows. The output is in no particular order and may include other rows too.
func NewPrefilter(env *op.Env, in op.Operator, o Keys, first vec.First) op.Operator {
	return &prefilter{Unary: op.Unary{Env: env, Input: in, OutSchema: in.Schema()}, rows: newSorter(env, in.Schema(), o, first)}
}

func (f *prefilter) Next(ctx context.Context) (arrow.Record, error) {
	for {
		switch {
		case f.out != nil:
			rec, err := f.out.Next(ctx)
			if !errors.Is(err, io.EOF) {
				return rec, err
			}
			f.out = nil
		case f.ended:
			return nil, io.EOF
		case f.passing:
			f.rows.dropLeaders()
			return f.Input.Next(ctx)
		default:
			if err := f.fill(ctx); err != nil {
				return nil, err
			}
		}
	}
}

// fill reads input until there are rows to emit, and sets f.out to an operator that returns them.
func (f *prefilter) fill(ctx context.Context) error {
	s := f.rows
	for f.out == nil {
		rec, err := f.Input.Next(ctx)
		if f.ended = errors.Is(err, io.EOF); f.ended {
			if s.leaders == nil {
				f.out = s.inMemory()
			} else {
				f.out = s.rowsOf(s.survivors())
			}
			break
		}
		if err != nil {
			return err
		}
		f.seen += rec.NumRows()
		added, err := s.addSelected(rec)
		if !added {
			rec = vec.Gather(rec)
			err = s.batch.Each(rec, s.addBatch, func() error { return nil })
		}
		rec.Release()
		if err != nil {
			return err
		}
		if !s.shouldTruncate() && !s.memory.ShouldSpill() {
			continue
		}
		refs := s.survivors()
		kept := int64(len(refs))
		f.passing = (f.seen-kept)*uselessDrop < f.seen
		if f.passing || s.memory.ShouldSpill() || s.memory.Bytes()/s.rows*kept > maxPrefilterBytes {
			f.out, f.seen, s.kept = s.rowsOf(refs), 0, 0
		} else if err := s.truncate(ctx, refs); err != nil {
			return err
		}
	}
	return nil
}

func (f *prefilter) Close() error {
	errs := []error{f.Input.Close(), f.rows.Close()}
	if f.out != nil {
		errs = append(errs, f.out.Close())
	}
	return errors.Join(errs...)
}
