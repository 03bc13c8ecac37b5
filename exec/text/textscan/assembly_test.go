package textscan

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"github.com/winnowdb/winnow/exec/kerneltest"
)

func BenchmarkAssembly(b *testing.B) {
	text := logLines(64 << 10)
	blocks, classes := make([]Block, len(text)/BlockSize), NewClasses(isQuote, isPlain, isDigit, isSpace)
	kerneltest.Compare(b, "classify", len(text),
		func() { classes.classify(blocks, text) }, func() { classifyGo(blocks, text, classes) })
	kerneltest.CompareAVX2(b, "countPairs", len(text), func() { CountPairs(text, '\r', '\n') })
	kerneltest.CompareAVX2(b, "blankLines", len(text), func() { HasBlankOrComment(text, '#', '#') })
	places := make([]uint32, 2*len(text))
	kerneltest.Compare(b, "newlines", len(text),
		func() { newlines(places[:0], text) }, func() { portable.fields(places, text, needles{'\n', '\n', '\r'}, every, 0) })

	var class [256]bool
	for c := range class {
		class[c] = c != '\n'
	}
	field, at, ends := NewDelimitedField(&class, 0, 1<<20, "\n"), make([]int32, 256), make([]int32, 256)
	skip := func(f func(at, ends []int32, b []byte)) func() {
		return func() {
			for i := range at {
				at[i], ends[i] = int32(128*i), int32(128*i+128)
			}
			f(at, ends, text)
		}
	}
	kerneltest.Compare(b, "delimitedField", 128*len(at), skip(field.skip), skip(field.skipPortable))

	mixed := bytes.Repeat([]byte("2024-03-05 ошибка соединения, 接続エラー, Verbindung gestört\n"), 500)
	kerneltest.Compare(b, "utf8", len(mixed), func() { ValidUTF8(mixed) }, func() { utf8.Valid(mixed) })
	csv := bytes.Repeat([]byte(`17,"GET /cart","a ""quoted"" word, and more",200`+"\n"), 500)
	quoted := NewQuotedScanner(Quoting{Sep: ',', Quote: '"', Doubled: true}, LineBreaks(false), []int{1})
	kerneltest.CompareAVX2(b, "quoted", len(csv), func() { quoted.Scan(csv) })

	dst, objects := make([]byte, len(text)), bytes.Repeat([]byte(`{"path":"/api/cart","tags":["a","b"],"ms":12},`), 500)
	kerneltest.Compare(b, "nesting", len(objects),
		func() { (&Nesting{Depth: 1}).copyBlocks(dst, objects) }, func() { (&Nesting{Depth: 1}).copyPortable(dst, objects) })
	escaped := bytes.Repeat([]byte(`the user \"bob\" has changed the amount of an order\n`), 500)
	kerneltest.Compare(b, "unescape", len(escaped),
		func() { unescape(dst, escaped) }, func() { unescapePortable(dst, escaped) })
}

func BenchmarkAssemblyOfValues(b *testing.B) {
	const n = 1 << 14
	r, text := rand.New(rand.NewPCG(3, 4)), bytes.Repeat([]byte(" "), 32)
	var from, to []uint32
	for range n {
		from = append(from, uint32(len(text)))
		text = fmt.Appendf(text, "%d.%02d", r.IntN(1<<(1+r.IntN(13))), r.IntN(100))
		to = append(to, uint32(len(text)))
	}
	decimals, floats, form := make([]decimal128.Num, n), make([]float64, n), newDecimalForm(2, 1e15)
	if done := shortDecimals(decimals, text, from, to, &form); done < n-8 {
		b.Fatalf("the kernel stops after %d values", done)
	}
	kerneltest.Compare(b, "decimals", len(text), func() { shortDecimals(decimals, text, from, to, &form) },
		func() { shortDecimalsPortable(decimals, text, from, to, &form) })
	kerneltest.CompareAVX2(b, "doubles", len(text), func() { doubles(floats, text, from, to) })
	ints, points := make([]int64, 0, n), make([]uint32, n)
	for i, end := range to {
		points[i] = end - uint32(len(".00"))
	}
	kerneltest.CompareAVX2(b, "ints", len(text), func() { Ints(ints, text, from, points) })
	data, ends := make([]byte, 0, len(text)+TextSlack), make([]int32, 0, n)
	kerneltest.CompareAVX2(b, "texts", len(text), func() { Texts(data, ends, text, from, to, len(text), `\N`) })
}
