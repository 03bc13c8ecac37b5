package columnar

import (
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"
)

func TestAsText(t *testing.T) {
	for _, c := range []struct {
		k            *Conversion
		stored, want string
		lost         bool
	}{
		{ClocksAsText(), `[0, 36061000010, 86399100000, null]`, `["00:00:00.000000" "10:01:01.000010" "23:59:59.100000" (null)]`, false},
		{UUIDsAsText(), `["/wAAAAAAAAAAAAAAAAAAAQ==", null]`, `["ff000000-0000-0000-0000-000000000001" (null)]`, false},
		{UUIDsAsText(), `["YWJj"]`, `[(null)]`, true},
	} {
		stored, _, err := array.FromJSON(memory.DefaultAllocator, c.k.From, strings.NewReader(c.stored))
		if err != nil {
			t.Fatal(err)
		}
		got, err := c.k.Apply(memory.DefaultAllocator, stored, nil)
		if err != nil || got.String() != c.want || (c.k.Lost != "") != c.lost {
			t.Errorf("%s: got %v and lost %q: %v", c.stored, got, c.k.Lost, err)
		}
	}
}
