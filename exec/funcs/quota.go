package funcs

import (
	"context"
	"slices"

	"github.com/winnowdb/winnow/exec/vec"
)

// This file limits the memory and the time of kernels. Most kernels need not call it: the columns that they build (textOut, textItems, takeLists)
// check the limits for each row.

// Alive yields to other tasks and aborts the kernel if its query has ended. Loops with slow iterations call it.
func (c *Ctx) Alive() {
	c.Slot.Yield()
	if c.Context != nil && c.Err() != nil {
		panic(vec.Stopped{Cause: context.Cause(c)})
	}
}

// everyFewRows calls Alive once every 64 rows. Slow loops over rows call it with the row index i.
func (c *Ctx) everyFewRows(i int) {
	if i&63 == 63 {
		c.Alive()
	}
}

// scratch charges the memory quota for the growth of a slice. had and has are the old and new number of elements, and size is the size of one element in
// bytes. It returns has.
func (c *Ctx) scratch(had, has, size int) int {
	if has != had {
		c.Quota.SetScratch(c.Quota.Scratch() + int64(has-had)*int64(size))
	}
	return has
}

// room returns dst with room for n more bytes. Functions that build long strings from short ones call it before they append.
func (c *Ctx) room(dst []byte, n int) []byte {
	if n <= cap(dst)-len(dst) {
		return dst
	}
	c.Alive()
	c.Quota.Check(int64(len(dst) + n))
	return slices.Grow(dst, n)
}
