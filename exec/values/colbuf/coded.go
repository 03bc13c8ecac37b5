package colbuf

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/bitutil"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/values/vec"
)

// dictionary has the distinct strings that several blocks refer to. Their batches all select from the same array, so
// operators can remember what they have computed for each of its values.
type dictionary struct {
	entries
	array   arrow.Array // owns the memory of entries
	longest int         // bytes of an entry
	repeats bool        // enough for batches to keep the codes
	answers []answers
}

// readDictionary reads what appendDictionary has written for a column of this type. It returns nil for no entries.
// owner has the memory of the input.
func readDictionary(in *input, like *Column, owner *memory.Buffer) *dictionary {
	n := in.count()
	if n == 0 || !in.check(n <= mostEntries+1) {
		return nil
	}
	null, values := in.count(), in.uvarint()
	d := &dictionary{repeats: 2*values >= 3*uint64(n)}
	if d.offsets = readOffsets(in, fresh[int32](like.Mem, n+1), n); !in.check(null <= n) {
		return nil
	}
	var room []byte
	size := int(d.offsets[n])
	if d.data = readData(in, size, like, &room); in.failed {
		return nil
	}
	buffers := []*memory.Buffer{nil, like.buffer(arrow.Int32Traits.CastToBytes(d.offsets)), nil}
	if wasCompressed := room != nil; wasCompressed {
		buffers[2] = like.buffer(d.data)
	} else {
		end := cap(owner.Bytes()) - cap(in.rest)
		buffers[2] = memory.SliceBuffer(owner, end-size, size)
		d.data = buffers[2].Bytes() // with room after it
	}
	defer buffers[1].Release()
	defer buffers[2].Release()
	if null > 0 {
		buffers[0] = memory.NewBufferBytes(slices.Repeat([]byte{0xff}, (n+7)/8))
		bitutil.ClearBit(buffers[0].Bytes(), null-1)
	}
	data := array.NewData(like.typ, n, buffers, nil, min(null, 1), 0)
	defer data.Release()
	d.array = array.MakeFromData(data)
	d.longest = int(vec.Longest(d.array))
	return d
}

func (d *dictionary) release() {
	if d != nil {
		d.array.Release()
	}
}

// moreCodes adds n codes of d to c, which the caller must set. It returns nil if c cannot keep such codes.
func (c *Column) moreCodes(d *dictionary, n int) []int32 {
	if isEmpty := c.dictionary == nil && len(c.Offsets) == 1; isEmpty && d.repeats {
		c.dictionary = d
		d.array.Retain()
	}
	if c.dictionary != d {
		return nil
	}
	c.codes = lengthen(c, c.codes, n)
	return c.codes[len(c.codes)-n:]
}

// expand replaces the codes of c and of its fields by their strings.
func (c *Column) expand() {
	if d := c.dictionary; d != nil {
		d.gather(c, d.offsets, inBytes[uint32](bytesOf(c.codes)))
		c.dropCodes()
	}
	for _, k := range c.Children {
		k.expand()
	}
}

func (c *Column) dropCodes() {
	c.dictionary.release()
	c.dictionary, c.codes = nil, c.codes[:0]
}

// HasCodes reports whether c, or a field of it, has codes of a dictionary instead of strings. Only a Reader can add to
// such a column, and only Columns.FinishSelection can finish it.
func (c *Column) HasCodes() bool {
	return c.dictionary != nil || slices.ContainsFunc(c.Children, (*Column).HasCodes)
}

// HasCodes reports whether a column has codes.
func (c *Columns) HasCodes() bool { return slices.ContainsFunc(c.Cols, (*Column).HasCodes) }

// Expand replaces all codes by their strings.
func (c *Columns) Expand() {
	for _, col := range c.Cols {
		col.expand()
	}
}

// FinishSelection is like Finish, but strings with codes are selected from their dictionary instead of being copied.
func (c *Columns) FinishSelection(mem memory.Allocator) *vec.Selection {
	if c.schema == nil {
		c.schema = schemaOf(c.Cols)
	}
	out := finishAll(mem, c.schema, c.Cols, c.rows)
	c.rows = 0
	return out
}

func schemaOf(cols []*Column) *arrow.Schema {
	fields := make([]arrow.Field, len(cols))
	for i, c := range cols {
		fields[i] = arrow.Field{Type: c.typ, Nullable: true}
	}
	return arrow.NewSchema(fields, nil)
}

func finishAll(mem memory.Allocator, schema *arrow.Schema, cols []*Column, n int) *vec.Selection {
	out := vec.NewSelection(mem, schema, n)
	for _, c := range cols {
		c.N = n // nothing is appended to an absent field
		switch {
		case c.dictionary != nil:
			out.AddRows(c.dictionary.array, c.codes)
			c.dropCodes()
		case c.HasCodes() && !slices.ContainsFunc(c.Children, c.hides):
			out.AddStruct(c.buffers()[0], finishAll(mem, schemaOf(c.Children), c.Children, n))
		default:
			c.expand()
			out.AddArray(c.Finish())
		}
		c.N, c.nulls, c.valid = 0, 0, nil
	}
	return out
}

// hides reports whether a field of the struct c has a value in a row in which c is NULL.
func (c *Column) hides(field *Column) bool {
	if c.nulls == 0 || field.Kind == kindAbsent {
		return false
	}
	if field.nulls == 0 {
		return true
	}
	var hidden byte
	for i, valid := range c.valid[:c.N/8] {
		hidden |= field.valid[i] &^ valid
	}
	for i := c.N &^ 7; i < c.N; i++ {
		hidden |= bit(field.valid, i) &^ bit(c.valid, i)
	}
	return hidden != 0
}
