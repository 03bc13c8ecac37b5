package colbuf

import (
	"testing"

	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/values/datatype"
)

func TestAbsentFieldsAreNullInBatchesOfAnySize(t *testing.T) {
	typ, err := datatype.Parse("struct<a:string,b:int,c:string,d:struct<e:int>>")
	if err != nil {
		t.Fatal(err)
	}
	c := NewColumn(typ, memory.DefaultAllocator)
	c.KeepFields([]string{"b"})
	for _, rounds := range []int{2, 50, 1} {
		for range rounds {
			c.AppendNull()
			c.EndEntries()
			c.Children[1].AppendInt32(7)
			c.EndEntries()
		}
		got := c.Finish().(*array.Struct)
		for i, nulls := range []int{3, 2, 3, 3} {
			if f := got.Field(i); f.Len() != 3*rounds || f.NullN() != nulls*rounds {
				t.Errorf("%d rows: field %d has %d values and %d NULLs", 3*rounds, i, f.Len(), f.NullN())
			}
		}
	}
}
