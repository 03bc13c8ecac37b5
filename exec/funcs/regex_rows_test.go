package funcs

import (
	"math/rand/v2"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// damagedLogLines returns lines of an access log, of which some are damaged, empty or NULL. The middle one, which
// decides whether an Extractor is used, is whole.
func damagedLogLines(r *rand.Rand, n int) arrow.Array {
	const line = `10.0.0.1 - bob [02/Mar/2026:00:00:00 +0000] "GET /a?b=c HTTP/1.1" 200 512 "-" "Mozilla/5.0 (X11; Linux)"`
	pieces := []string{" ", `"`, `\"`, "é", "\u2028", "\xff", "\r", strings.Repeat("long ", 400)}
	b := array.NewStringBuilder(heap)
	for i := range n {
		switch at, kind := r.IntN(len(line)), r.IntN(12); {
		case kind > 4 || i == n/2:
			b.Append(line)
		case kind == 0:
			b.AppendNull()
		case kind == 1:
			b.Append(line[:at*r.IntN(2)])
		default:
			b.Append(line[:at] + pieces[r.IntN(len(pieces))] + line[at+r.IntN(2):])
		}
	}
	return b.NewArray()
}

// TestExtractedRowsEqualSingleRows relies on a single row being too few for an Extractor.
func TestExtractedRowsEqualSingleRows(t *testing.T) {
	const n, pattern = 5 * leastExtracted, `^(\S+) \S+ \S+ \[([^:]+):[^\]]+\] "(\w+) (\S+) [^"]*" (\d+)( x)?`
	lines := array.NewSlice(damagedLogLines(rand.New(rand.NewPCG(1, 2)), n+6), 3, n+3)
	for _, call := range [][]any{
		{"parse_clf"}, {"grok", "%{COMBINEDAPACHELOG}"}, {"grok", `%{IP:a} (?<b>\S+) (?!\1)`},
		{"regexp_extract", pattern}, {"regexp_extract", pattern, 4}, {"regexp_extract", pattern, 6},
		{dialect.Athena.Functions + "regexp_extract", pattern}, {dialect.Athena.Functions + "regexp_extract", pattern, 5},
		{"regexp_groups", pattern, 5, 2, 6}, {"regexp_groups", pattern, 0, 1},
	} {
		types, args := []Arg{{Type: datatype.String}}, []Vec{{Array: lines}}
		for _, value := range call[1:] {
			b := array.NewBuilder(heap, datatype.BigInt)
			if text, ok := value.(string); ok {
				b = array.NewStringBuilder(heap)
				b.(*array.StringBuilder).Append(text)
			} else {
				b.(*array.Int64Builder).Append(int64(value.(int)))
			}
			a := b.NewArray()
			types, args = append(types, Arg{Type: a.DataType(), Const: a}), append(args, Vec{Array: a, Const: true})
		}
		bound, err := FindScalar(call[0].(string)).Bind(types)
		if err != nil {
			t.Fatal(err)
		}
		all, err := bound.Kernel(&Ctx{Mem: heap}, args, n)
		if err != nil {
			t.Fatal(err)
		}
		for i := range int64(n) {
			args[0].Array = array.NewSlice(lines, i, i+1)
			want, err := bound.Kernel(&Ctx{Mem: heap}, args, 1)
			if got := array.NewSlice(all, i, i+1); err != nil || !array.Equal(got, want) {
				t.Fatalf("%v on %v: %v, want %v, %v", call, args[0].Array, got, want, err)
			}
		}
	}
}

func TestTranslationByBytesEqualsByRunes(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	pieces := []string{"a", "b", "c", "\x00", "é", "😀", "\xff", "\xc3", "\ufffd"}
	text := func(most int) (b []byte) {
		for range r.IntN(most) {
			b = append(b, pieces[r.IntN(len(pieces))]...)
		}
		return b
	}
	for range 2000 {
		from, to, s := text(5), text(5), text(20)
		table, want := newCharacterMapping(from, to), []byte("x")
		for _, c := range string(s) {
			if mapped, ok := table.byRune[c]; ok {
				c = mapped
			}
			if c >= 0 {
				want = utf8.AppendRune(want, c)
			}
		}
		if got := table.append([]byte("x"), s); string(got) != string(want) {
			t.Fatalf("translate(%q, %q, %q) is %q, want %q", s, from, to, got, want)
		}
	}
}
