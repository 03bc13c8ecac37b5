package colbuf

// texts is texts or binary values in a block: their lengths and their bytes.
type texts struct {
	offsets []int32
	data    []byte
}

type (
	dictionary  struct{}
	textHistory struct{}
)

func (e *Encoder) appendTexts(dst, data []byte, offsets []int32, _ *textHistory) []byte {
	return append(e.appendLengths(dst, offsets), data[offsets[0]:offsets[len(offsets)-1]]...)
}

func (t *texts) open(in *input, n int) {
	if t.offsets, _ = readOffsets(in, t.offsets, n); !in.failed {
		t.data = in.bytes(int(t.offsets[n]))
	}
}

func (t *texts) appendTo(c *Column, s selection) {
	offsets := t.offsets[s.from:]
	ends, end := c.moreOffsets(s.n)
	if s.rows == nil {
		shiftOffsets(ends, offsets[1:], end-offsets[0])
		b := t.data[offsets[0]:offsets[s.n]]
		c.Data = append(Grow(c, c.Data, len(b)), b...)
		return
	}
	for i, r := range s.rows {
		b := t.data[offsets[r]:offsets[r+1]]
		c.Data = append(Grow(c, c.Data, len(b)), b...)
		ends[i] = int32(len(c.Data))
	}
}
