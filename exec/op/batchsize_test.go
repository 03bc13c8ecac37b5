package op

import (
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
)

// TestCheckSent refuses a row that is too long to be in memory several times, not many short ones.
func TestCheckSent(t *testing.T) {
	schema := arrow.NewSchema([]arrow.Field{{Name: "s", Type: arrow.BinaryTypes.String}}, nil)
	for _, c := range []struct {
		limit, row int64
		rows       int
		want       diag.Kind
	}{
		{64 << 20, 1 << 20, 20, ""}, {64 << 20, 17 << 20, 1, diag.Limit}, {64 << 20, 17 << 20, 2, diag.Limit}, {0, 17 << 20, 1, ""}, {128 << 20, 17 << 20, 1, ""},
	} {
		b := array.NewRecordBuilder(memory.DefaultAllocator, schema)
		for range c.rows {
			b.Field(0).(*array.StringBuilder).Append(strings.Repeat("x", int(c.row)))
		}
		rec := b.NewRecord()
		if err := CheckSent(budget.New(c.limit), rec); diag.KindOf(err) != c.want && (err != nil || c.want != "") {
			t.Errorf("%d rows of %d bytes with %d: %v", c.rows, c.row, c.limit, err)
		}
		rec.Release()
		b.Release()
	}
}
