package expr

import (
	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/bitutil"
	"github.com/apache/arrow/go/v15/arrow/decimal128"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/vec"
)

// piece is the value of one branch for the rows that took it.
type piece struct {
	v     funcs.Vec
	rows  []int32 // of the input; nil: those that no other piece has
	whole bool    // v has a value for each row of the input, and not only for rows
}

// at returns the index in p.v of the value for p.rows[i].
func (p *piece) at(i int) int {
	if p.whole {
		i = int(p.rows[i])
	}
	return p.v.At(i)
}

func computeCase(c *funcs.Ctx, e *Case, in *input) (funcs.Vec, error) {
	if in.n == 0 {
		return funcs.Vec{Array: datatype.Nulls(c.Mem, e.T, 0)}, nil
	}
	var pieces []piece
	s := newCursor(in, allTrue(in.n))
	defer func() {
		s.release()
		for _, p := range pieces {
			p.v.Release()
		}
	}()
	for i := 0; ; i++ {
		then, yes := e.Else, s.open
		if i < len(e.Whens) {
			var err error
			if yes, err = s.test(c, e.Whens[i].Cond); err != nil {
				return funcs.Vec{}, err
			}
			then = e.Whens[i].Then
		}
		count := yes.count()
		if count == 0 {
			continue
		}
		if count == in.n {
			return eval(c, then, in)
		}
		s.open = s.open.without(yes)
		last := s.open.count() == 0
		p, err := s.branch(c, then, yes, last)
		if err != nil {
			return funcs.Vec{}, err
		}
		if pieces = append(pieces, p); last {
			return funcs.Vec{Array: merge(c.Mem, e.T, pieces, in.n)}, nil
		}
	}
}

// branch computes e for the rows yes of s.in. last says that no rows are left for further branches.
func (s *cursor) branch(c *funcs.Ctx, e Expr, yes truth, last bool) (p piece, err error) {
	_, constant := e.(*Literal)
	dense := s.top.parent == nil && isLeaf(e) || yes.count()*sparse >= s.top.n && s.top.harmless(e)
	if p.whole = constant || dense; p.whole {
		if !last {
			p.rows = s.inTop(yes.rows())
		}
		p.v, err = eval(c, e, s.top)
		return p, err
	}
	sub := s.in.sub(yes.rows())
	defer sub.release()
	p.rows = s.inTop(sub.sel)
	p.v, err = eval(c, e, sub)
	return p, err
}

// merge returns the values of the pieces, which together have n rows, in row order. Only the last piece can be without rows.
func merge(mem memory.Allocator, t arrow.DataType, pieces []piece, n int) arrow.Array {
	switch t.ID() {
	case arrow.INT32, arrow.FLOAT32, arrow.DATE32:
		return mergeFixed[uint32](mem, t, pieces, n)
	case arrow.INT64, arrow.FLOAT64:
		return mergeFixed[uint64](mem, t, pieces, n)
	case arrow.DECIMAL128:
		return mergeFixed[decimal128.Num](mem, t, pieces, n)
	}
	arrays, refs := make([]arrow.Array, len(pieces)), make([]vec.Ref, n)
	for k := len(pieces) - 1; k >= 0; k-- {
		p := &pieces[k]
		arrays[k] = p.v.Array
		if p.rows == nil {
			for r := range refs {
				refs[r] = vec.Ref{Batch: int32(k), Row: int32(p.v.At(r))}
			}
		}
		for i, r := range p.rows {
			refs[r] = vec.Ref{Batch: int32(k), Row: int32(p.at(i))}
		}
	}
	return vec.Interleave(mem, t, arrays, refs)
}

// mergeFixed is merge for values that are stored as T.
func mergeFixed[T arrow.FixedWidthType](mem memory.Allocator, t arrow.DataType, pieces []piece, n int) arrow.Array {
	data := memory.NewResizableBuffer(mem)
	defer data.Release()
	data.Resize(n * t.(arrow.FixedWidthDataType).Bytes())
	out := arrow.GetData[T](data.Bytes())[:n]
	for k := len(pieces) - 1; k >= 0; k-- {
		p := &pieces[k]
		values, constant := make([]T, 1), true
		if p.v.NullN() < p.v.Len() { // an array of NULLs may lack values
			values, constant = arrow.GetValues[T](p.v.Data(), 1), p.v.Const
		}
		switch {
		case p.rows == nil && constant:
			for done := copy(out, values); done < n; done *= 2 {
				copy(out[done:], out[:done])
			}
		case p.rows == nil:
			copy(out, values)
		case constant:
			for _, r := range p.rows {
				out[r] = values[0]
			}
		case p.whole:
			for _, r := range p.rows {
				out[r] = values[r]
			}
		default:
			for i, r := range p.rows {
				out[r] = values[i]
			}
		}
	}
	valid, nulls := mergeValidity(mem, pieces, n)
	if valid != nil {
		defer valid.Release()
	}
	d := array.NewData(t, n, []*memory.Buffer{valid, data}, nil, nulls, 0)
	defer d.Release()
	return array.MakeFromData(d)
}

// mergeValidity returns the bitmap of merge's values, nil if no piece has a NULL, and the number of NULLs.
func mergeValidity(mem memory.Allocator, pieces []piece, n int) (*memory.Buffer, int) {
	var buf *memory.Buffer
	var valid []byte
	for k := len(pieces) - 1; k >= 0; k-- {
		p := &pieces[k]
		nulls := p.v.NullN()
		if buf == nil {
			if nulls == 0 {
				continue
			}
			buf = memory.NewResizableBuffer(mem)
			buf.Resize(int(bitutil.BytesForBits(int64(n))))
			valid = buf.Bytes()
			memory.Set(valid, 0xff)
		}
		bits, offset := p.v.NullBitmapBytes(), p.v.Data().Offset()
		switch {
		case p.rows == nil && nulls == p.v.Len():
			clear(valid)
		case p.rows == nil:
			bitutil.CopyBitmap(bits, offset, n, valid, 0)
		}
		for i, r := range p.rows {
			bitutil.SetBitTo(valid, int(r), nulls == 0 || nulls < p.v.Len() && bitutil.BitIsSet(bits, offset+p.at(i)))
		}
	}
	if buf == nil {
		return nil, 0
	}
	return buf, n - bitutil.CountSetBits(valid, 0, n)
}
