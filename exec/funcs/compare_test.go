package funcs

import (
	"math/rand/v2"
	"testing"

	"github.com/apache/arrow/go/v15/arrow/decimal128"
)

// TestCompareLoops compares columns with constants on either side, in batches that do not fill whole bytes either.
func TestCompareLoops(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for n := range 40 {
		a, c := make([]int32, n), []int32{1}
		for i := range a {
			a[i] = r.Int32N(3)
		}
		equal, less, more := make([]byte, n/8+1), make([]byte, n/8+1), make([]byte, n/8+1)
		equalLoop(equal, a, c, n)
		lessLoop(less, a, c, n)
		lessLoop(more, c, a, n)
		for i, v := range a {
			got := [3]bool{equal[i>>3]>>(i&7)&1 == 1, less[i>>3]>>(i&7)&1 == 1, more[i>>3]>>(i&7)&1 == 1}
			if want := [3]bool{v == 1, v < 1, v > 1}; got != want {
				t.Fatalf("row %d of %d is %d: equal to, less and more than 1 are %v, want %v", i, n, v, got, want)
			}
		}
	}
}

func TestCompareDecimalsAndTexts(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	words := []string{"", "a", "a\x00", "\xffé", "12345678", "123456789", "12345678x", "1234567", "1234567812345678", "12345678123456789", "1234567812345678x"}
	for n := range 200 {
		a, b := make([]decimal128.Num, n), make([]decimal128.Num, []int{1, n}[n%2])
		for _, list := range [][]decimal128.Num{a, b} {
			for i := range list {
				list[i] = decimal128.New(r.Int64N(3)-1, r.Uint64N(4)<<62)
			}
		}
		texts := byteView{mask: -1, data: []byte("before"), offsets: []int32{6}}
		for range n {
			texts.data = append(texts.data, words[r.IntN(len(words))]...)
			texts.offsets = append(texts.offsets, int32(len(texts.data)))
		}
		less, same, want := make([]byte, n/8+1), make([]byte, n/8+1), words[n%len(words)]
		lessDecimals(less, a, b, n)
		markText(same, texts, []byte(want), n)
		for i := range n {
			if y := b[i%len(b)]; less[i>>3]>>(i&7)&1 != bit(a[i].Less(y)) {
				t.Fatalf("%v < %v is wrong", a[i], y)
			}
			if same[i>>3]>>(i&7)&1 != bit(string(texts.at(i)) == want) {
				t.Fatalf("%q = %q is wrong", texts.at(i), want)
			}
		}
	}
}
