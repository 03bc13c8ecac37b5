package parquet

import (
	"bytes"
	"math/bits"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/format/columnar"
)

// Codes implements columnar.Reader.
func (r *Reader) Codes(i int, rows []int32) (columnar.Coded, error) {
	c := r.cols[i]
	if c == nil || !c.leaves[0].flat {
		return columnar.Coded{}, nil
	}
	if err := r.reading(i, func() error { return r.read(c, rows) }); err != nil || !c.coded {
		return columnar.Coded{}, err
	}
	return columnar.Coded{Codes: c.codes, Size: c.leaves[0].known + 1}, nil
}

// Dictionary implements columnar.Reader.
func (r *Reader) Dictionary(i int) (out arrow.Array, err error) {
	c := r.cols[i]
	if t, ok := c.leaves[0].values.(*texts); ok && len(t.dict.data)+copied*c.leaves[0].known > mostText {
		return nil, nil
	}
	err = r.reading(i, func() (err error) {
		out, err = r.decodeDictionary(c, true)
		return err
	})
	return out, err
}

// SkipCoded implements columnar.Reader.
func (r *Reader) SkipCoded(i int) error {
	c := r.cols[i]
	l := c.leaves[0]
	return r.reading(i, func() error {
		c.row, l.left = c.row+int64(l.left), 0
		for l.pages.left > 0 {
			p, err := l.pages.peek()
			if err != nil {
				return err
			}
			if p.kind == dictionaryPage || !p.indexed() {
				break
			}
			if err := l.pages.skip(); err != nil {
				return err
			}
			c.row += int64(p.entries)
		}
		r.to = max(r.to, min(c.row, r.groupRows))
		return nil
	})
}

// scratch is temporary memory that the columns of a reader share.
type scratch struct {
	mem       memory.Allocator
	picked    []uint32
	positions []int32
	valid     bitmap // of the array under way
}

// among returns the index in its first argument of each row in its second argument. The second list must be a subset of the first.
func (s *scratch) among(all, some []int32) []int32 {
	s.positions = resize(s.mem, s.positions, int(all[len(all)-1])+1+len(some))
	out, position := s.positions[:len(some)], s.positions[len(some):]
	for i, row := range all {
		position[row] = int32(i)
	}
	gather(out, position, some)
	return out
}

// span returns the length of the row range that the ascending indexes in rows cover, including any gaps.
func span(rows []int32) int { return int(rows[len(rows)-1]-rows[0]) + 1 }

// codesOf returns the dictionary codes of c for the given rows, as a contiguous slice.
func (s *scratch) codesOf(c *column, rows []int32) []uint32 {
	if span(rows) == len(rows) {
		return c.codes[rows[0]:][:len(rows)]
	}
	s.picked = resize(s.mem, s.picked, len(rows))
	gather(s.picked, c.codes, rows)
	return s.picked
}

// decode looks up codes in the dictionary of c and returns the values as an Arrow array. nulls says whether any of the codes may represent NULL.
func (s *scratch) decode(c *column, codes []uint32, nulls bool) (arrow.Array, error) {
	if err := c.leaves[0].values.pick(codes); err != nil {
		return nil, err
	}
	if s.valid.begin(len(codes)); nulls {
		s.valid.addCodes(codes)
	}
	return s.finish(c, len(codes))
}

// finish returns the n values that have been collected for c as an Arrow array. s.valid must either be empty or hold a validity bit for each value.
func (s *scratch) finish(c *column, n int) (arrow.Array, error) {
	var valid []byte
	if countBits(s.valid.b, 0, s.valid.n) < s.valid.n {
		valid = bytes.Clone(s.valid.b[:(n+7)/8])
	}
	return c.bound.finish(valid, n)
}

// readFlat reads the given rows of a non-nested column. If all of them are encoded with the same dictionary, it reads only their dictionary codes;
// otherwise it reads their values.
func (r *Reader) readFlat(c *column, rows []int32) error {
	l := c.leaves[0]
	r.valid.begin(len(rows))
	coded := 0 // the rows before done whose codes have not become values
	pick := func(done int) error {
		if coded == 0 {
			return nil
		}
		codes := r.codesOf(c, rows[done-coded:done])
		coded = 0
		r.valid.addCodes(codes)
		return l.values.pick(codes)
	}
	for done := 0; done < len(rows); {
		if err := c.seek(r.from + int64(rows[done])); err != nil {
			return err
		}
		part := rows[done:]
		if l.left < span(part) {
			n, _ := slices.BinarySearch(part, part[0]+int32(l.left))
			part = part[:n]
		}
		var err error
		if l.indexed {
			c.codes, c.nulls = grow(r.opts.Mem, c.codes, max(0, int(r.to-r.from)-len(c.codes))), c.nulls || l.valid != nil
			c.codes = c.codes[:cap(c.codes)]
			err = r.takeCodes(l, part, c.codes)
			coded += len(part)
		} else if err = pick(done); err == nil {
			err = r.takeValues(l, part)
		}
		if err != nil {
			return err
		}
		c.advance(span(part))
		done += len(part)
	}
	if c.coded = coded == len(rows); c.coded {
		return nil
	}
	if err := pick(len(rows)); err != nil {
		return err
	}
	values, err := r.finish(c, len(rows))
	c.values = values
	return err
}

// advance records that n entries of the current page have been consumed.
func (c *column) advance(n int) {
	l := c.leaves[0]
	c.row, l.left, l.at = c.row+int64(n), l.left-n, l.at+n
}

// seek advances c to the given row of the row group, skipping or opening pages as needed.
func (c *column) seek(row int64) (err error) {
	l := c.leaves[0]
	for c.row+int64(l.left) <= row {
		c.advance(l.left)
		p, err := l.nextHeader()
		switch {
		case err != nil:
		case p == nil:
			err = errCut
		case c.row+int64(p.entries) <= row:
			c.row += int64(p.entries)
			err = l.pages.skip()
		default:
			err = l.openPage(p)
		}
		if err != nil {
			return err
		}
	}
	n := int(row - c.row)
	if there := l.valuesIn(n); l.indexed {
		err = l.places.fillSome(nil, nil, there)
	} else {
		l.data, err = l.values.some(l.data, there, nil)
	}
	c.advance(n)
	return err
}

// valuesIn returns the number of non-NULL values among the next n entries of a non-nested column.
func (l *leaf) valuesIn(n int) int {
	if l.valid == nil {
		return n
	}
	return countBits(l.valid, l.at, n)
}

// valuePositions returns, for each non-NULL row, its position among the remaining values of the current page. The first row must be the page's next
// entry.
func (s *scratch) valuePositions(l *leaf, rows []int32) []int32 {
	s.positions = resize(s.mem, s.positions, len(rows))
	out, first := s.positions, rows[0]
	if l.valid == nil {
		for k, row := range rows {
			out[k] = row - first
		}
		return out
	}
	n, start, before := 0, first, 0 // w has the bits of the rows from start on, and before counts the values in front of them
	w := bitsAt(l.valid, l.at) & lowBits(wordBits)
	for _, row := range rows {
		for row-start >= wordBits {
			before, start = before+bits.OnesCount64(w), start+wordBits
			w = bitsAt(l.valid, l.at+int(start-first)) & lowBits(wordBits)
		}
		out[n] = int32(before + bits.OnesCount64(w&lowBits(int(row-start))))
		n += int(w >> ((row - start) & 63) & 1)
	}
	return out[:n]
}

// sparse is the threshold for unpacking dictionary codes individually. That is faster than unpacking them all if at most one in this many entries is
// requested.
const sparse = 12

// takeCodes stores the dictionary codes of the given rows in codes. The rows must be in the current page, and the first must be the page's next entry.
func (s *scratch) takeCodes(l *leaf, rows []int32, codes []uint32) error {
	n := span(rows)
	there := l.valuesIn(n)
	if len(rows)*sparse > n {
		all := codes[rows[0]:][:n]
		err := l.places.fill(all[:there])
		if there < n {
			spreadCodes(all, there, l.valid, l.at)
		}
		return err
	}
	s.picked = resize(s.mem, s.picked, len(rows))
	if err := l.places.fillSome(s.picked, s.valuePositions(l, rows), there); err != nil {
		return err
	}
	k := 0
	for _, row := range rows {
		if bit := l.at + int(row-rows[0]); l.valid != nil && l.valid[bit>>3]>>(bit&7)&1 == 0 {
			codes[row] = 0
			continue
		}
		codes[row] = s.picked[k]
		k++
	}
	return nil
}

// takeValues adds the values of the given rows to l.values. The rows must be in the current page, and the first must be the page's next entry.
func (s *scratch) takeValues(l *leaf, rows []int32) (err error) {
	n, from := span(rows), s.valid.n
	there := l.valuesIn(n)
	switch {
	case there == n:
		s.valid.addRun(^uint64(0), len(rows))
	case len(rows) == n:
		s.valid.addFrom(l.valid, l.at, n)
	default:
		for some := range slices.Chunk(rows, wordBits) {
			w := uint64(0)
			for k, row := range some {
				bit := l.at + int(row-rows[0])
				w |= uint64(l.valid[bit>>3]>>(bit&7)&1) << (k & 63)
			}
			s.valid.add(w, len(some))
		}
	}
	if len(rows) == n {
		l.data, err = l.values.plain(l.data, there)
	} else {
		at := s.valuePositions(l, rows)
		l.data, err = l.values.some(l.data, there, at)
		there = len(at)
	}
	if err == nil && there < len(rows) {
		l.values.spread(s.valid.b, from, there, len(rows))
	}
	return err
}
