package parquet

import (
	"bytes"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
)

// mostDictionary is the maximum size in bytes of a dictionary that Reader.Selected exposes as an Arrow array. Batches keep that array alive.
const mostDictionary = 8 << 20

// Selected implements columnar.Reader.
func (r *Reader) Selected(i int, rows []int32) (source arrow.Array, positions []int32, err error) {
	c := r.cols[i]
	if c == nil || c.values != nil {
		return nil, nil, nil
	}
	t, ok := c.leaves[0].values.(*texts)
	if !ok || c.leaves[0].change != nil {
		return nil, nil, nil
	}
	coded, err := r.Codes(i, rows)
	if coded.Codes == nil {
		return nil, nil, err
	}
	err = r.reading(i, func() (err error) {
		if d := c.dictionary; d == nil || d.Len() != coded.Size || c.nulls && d.NullN() == 0 {
			expected := int64(len(rows)) * (1 + r.Left()/(r.to-r.from))
			if expected < 4*int64(coded.Size) || len(t.dict.data)+copied*coded.Size > mostDictionary || t.longest*r.batch > mostText {
				return nil
			}
			c.dropDictionary()
			// Rows are copied faster from an array without NULLs.
			if c.dictionary, err = r.decodeDictionary(c, c.nulls); err != nil {
				return err
			}
		}
		codes, largest := r.codesOf(c, rows), uint32(0)
		for _, code := range codes {
			largest = max(largest, code)
		}
		if int64(largest) >= int64(coded.Size) {
			return errPlace
		}
		if err := r.spendOnCodes(t, codes); err != nil {
			return err
		}
		source, positions = c.dictionary, arrow.GetData[int32](arrow.GetBytes(codes))
		return nil
	})
	return source, positions, err
}

// decodeDictionary returns the dictionary of c as an array, which is no part of the batch.
func (r *Reader) decodeDictionary(c *column, nulls bool) (arrow.Array, error) {
	l := c.leaves[0]
	if t, isText := l.values.(*texts); isText && l.change == nil && l.known > 0 {
		var valid []byte
		if nulls {
			valid = bytes.Repeat([]byte{0xff}, l.known/8+1)
			valid[0] &^= 1
		}
		data := t.share(c.bound.typ, valid)
		defer data.Release()
		return array.MakeFromData(data), nil
	}
	if err := r.hold(&l.pages.held.values, l.pages.held.dictionary); err != nil {
		return nil, err
	}
	l.values.limit(nil)
	return r.decode(c, r.allCodes(c), nulls)
}

// allCodes returns the codes of the dictionary of c, in order.
func (s *scratch) allCodes(c *column) []uint32 {
	s.picked = resize(s.mem, s.picked, c.leaves[0].known+1)
	for k := range s.picked {
		s.picked[k] = uint32(k)
	}
	return s.picked
}

func (c *column) dropDictionary() {
	if c.dictionary != nil {
		c.dictionary.Release()
		c.dictionary = nil
	}
}
