package colbuf

import "slices"

// Absorb moves the rows and counts of other to the end of c, with the same result as decoding their records into c.
// Both must have the same columns, and both or neither must log oddities.
func (c *Columns) Absorb(other *Columns) {
	if c.Counts.Unread == "" && other.Counts.Unread != "" {
		c.Counts.Unread = other.Counts.Unread
		c.Counts.UnreadAt = int64(c.rows) + c.Counts.LeftOut + other.Counts.UnreadAt
	}
	c.Counts.add(&other.Counts)
	for i, col := range c.Cols {
		col.absorb(other.Cols[i], c.rows)
	}
	for row, key := range other.Skipped.All() {
		c.Skipped.add(c.rows+row, "", key)
	}
	c.rows += other.rows
	other.Truncate(0)
	other.ResetCounts()
}

func (c *Counts) add(o *Counts) {
	c.BadRows += o.BadRows
	c.ExtraFields += o.ExtraFields
	c.LongLines += o.LongLines
	c.BadUTF8 += o.BadUTF8
	c.TrailingText += o.TrailingText
	c.NoDelimiter += o.NoDelimiter
	c.FewFields += o.FewFields
	c.Unclosed += o.Unclosed
	c.StrayQuotes += o.StrayQuotes
	c.LostEscapes += o.LostEscapes
	c.UnknownKeys += o.UnknownKeys
	c.Recoded += o.Recoded
	c.LeftOut += o.LeftOut
	c.InValues += o.InValues
}

// absorb appends the values and counts of o, whose first value belongs to the given row.
func (c *Column) absorb(o *Column, row int) {
	c.absorbOddities(o, int32(row))
	if len(o.Offsets) > 0 {
		at := len(c.Offsets)
		base := c.Offsets[at-1]
		c.Offsets = joined(c, c.Offsets, o.Offsets[1:])
		for i := range c.Offsets[at:] {
			c.Offsets[at+i] += base
		}
	}
	if c.Kind == KindBool {
		c.bits = extend(c.bits, max(0, (c.N+o.N+7)/8-len(c.bits)))
		copyBits(c.bits, c.N, o.bits, 0, o.N)
	}
	// At most one of these is in use.
	c.i8 = joined(c, c.i8, o.i8)
	c.i16 = joined(c, c.i16, o.i16)
	c.Int32s = joined(c, c.Int32s, o.Int32s)
	c.Int64s = joined(c, c.Int64s, o.Int64s)
	c.Float32s = joined(c, c.Float32s, o.Float32s)
	c.Float64s = joined(c, c.Float64s, o.Float64s)
	c.Decimals = joined(c, c.Decimals, o.Decimals)
	c.Data = joined(c, c.Data, o.Data)
	for i, child := range c.Children {
		child.absorb(o.Children[i], row)
	}
	if o.nulls == 0 {
		c.AddedMany(o.N)
		return
	}
	if c.valid == nil {
		c.valid = slices.Repeat([]byte{0xff}, c.N/8+1)
	}
	c.growValid(c.N + o.N)
	copyBits(c.valid, c.N, o.valid, 0, o.N)
	c.nulls += o.nulls
	c.N += o.N
}

func joined[T any](c *Column, values, more []T) []T {
	return append(Grow(c, values, len(more)), more...)
}

func (c *Column) absorbOddities(o *Column, row int32) {
	for _, text := range o.unread {
		c.countBad(text)
	}
	c.bad += o.bad - o.examples
	c.fractions += o.fractions
	c.zoned += o.zoned
	if c.log != nil {
		c.log.values = appendMoved(c.log.values, o.log.values, row)
		c.log.notUTF8 = appendMoved(c.log.notUTF8, o.log.notUTF8, row)
	}
}

func appendMoved(log, more []Oddity, rows int32) []Oddity {
	for _, o := range more {
		o.Row += rows
		log = append(log, o)
	}
	return log
}
