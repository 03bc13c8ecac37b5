package funcs

import (
	"math/rand"
	"strconv"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/values/datatype"
)

// Workers of different releases merge each other's partial states, so those must be equal byte for byte.
func TestNumberKeysEqualSortKeys(t *testing.T) {
	const groups, rows = 12, 20
	r := rand.New(rand.NewSource(1))
	for typ, values := range map[string]string{
		"int":           "NULL 0 1 -1 2147483647 -2147483648",
		"bigint":        "NULL 0 1 -1 9223372036854775807 -9223372036854775808",
		"date":          "NULL 0001-01-01 1969-12-31 1970-01-01 9999-12-31",
		"decimal(38,0)": "NULL 0 -1 18446744073709551616 -18446744073709551616 9223372036854775808",
	} {
		for round := range 200 {
			name, ys := []string{"min_by", "max_by"}[round%2], strings.Fields(values)
			b := bindAgg(t, name, []Arg{{Type: datatype.String}, {Type: typed(t, typ).DataType()}})
			numbers, keys := b.New(nil).(*bestByNumberState), bestBound(datatype.String, name == "max_by").New(nil)
			numbers.Grow(groups)
			keys.Grow(groups)
			for batch := range 4 {
				ids, x, y := make([]uint32, rows), make([]string, rows), make([]string, rows)
				for i := range ids {
					ids[i], x[i], y[i] = uint32(r.Intn(groups)), strconv.Itoa(r.Int()), ys[r.Intn(len(ys))]
				}
				args := []Vec{{Array: typed(t, "string", x...)}, {Array: typed(t, typ, y...)}}
				if r.Intn(8) == 0 {
					args[1] = Vec{Array: typed(t, typ, y[0]), Const: true}
				}
				add := func(s State) error { return s.Update(ids, args) }
				if batch%2 == 1 {
					other := bestBound(datatype.String, name == "max_by").New(nil)
					other.Grow(groups)
					partial := partialAfter(t, other, add)
					add = func(s State) error { return s.Merge(ids[:groups], partial) }
				}
				if got, want := partialAfter(t, numbers, add), partialAfter(t, keys, add); !array.Equal(got, want) {
					t.Fatalf("%s by %s: %v, want %v", name, typ, got, want)
				}
			}
		}
	}
}

func partialAfter(t *testing.T, s State, add func(State) error) arrow.Array {
	t.Helper()
	if err := add(s); err != nil {
		t.Fatal(err)
	}
	partial, err := s.Partial(heap)
	if err != nil {
		t.Fatal(err)
	}
	return partial
}

func TestBytesPerGroupKeepsLastValues(t *testing.T) {
	r := rand.New(rand.NewSource(1))
	var b bytesPerGroup
	var want []string
	for i := range 5000 {
		if i%50 == 0 {
			want = append(want, "NULL")
			b.grow(len(want))
		}
		g := r.Intn(len(want))
		want[g] = strings.Repeat(strconv.Itoa(i), r.Intn(20))
		b.set(uint32(g), []byte(want[g]))
		if got, err := b.array(heap, datatype.String); err != nil || !array.Equal(got, typed(t, "string", want...)) {
			t.Fatalf("step %d: %v, %v; want %q", i, got, err, want)
		}
		if most := 2*80*len(want) + len(want); cap(b.data) > most {
			t.Fatalf("step %d: the buffer has %d bytes, want at most %d", i, cap(b.data), most)
		}
	}
}
