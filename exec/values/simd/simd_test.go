package simd

import (
	"math/big"
	"math/rand/v2"
	"slices"
	"testing"
)

// longest covers two vectors of bytes and every remainder.
const longest = 100

func random[T Integer](seed, n int) []T {
	r := rand.New(rand.NewPCG(uint64(seed), uint64(n)))
	v := make([]T, n)
	for i := range v {
		v[i] = T(r.Uint64())
	}
	return v
}

func checkConvert[D, S Integer](t *testing.T) {
	for n := range longest {
		src, got := random[S](1, n), random[D](2, n+1)
		want, base := slices.Clone(got), got[n]
		for i, x := range src {
			want[i] = base + D(x)
		}
		if Convert(got, src, base); !slices.Equal(got, want) {
			t.Fatalf("%T to %T: %v, want %v", src, got, got, want)
		}
	}
}

func checkConvertFrom[S Integer](t *testing.T) {
	checkConvert[int8, S](t)
	checkConvert[int16, S](t)
	checkConvert[int32, S](t)
	checkConvert[int64, S](t)
}

func TestConvert(t *testing.T) {
	for _, check := range []func(*testing.T){
		checkConvertFrom[int8], checkConvertFrom[int16], checkConvertFrom[int32], checkConvertFrom[int64],
		checkConvertFrom[uint8], checkConvertFrom[uint16], checkConvertFrom[uint32], checkConvertFrom[uint64],
	} {
		check(t)
	}
}

func TestDivide(t *testing.T) {
	for n := range longest {
		src, got, want := random[int32](1, n), make([]float64, n+1), make([]float64, n+1)
		unit := []float64{1, 10, 1000}[n%3]
		for i, x := range src {
			want[i] = float64(x) / unit
		}
		if Divide(got, src, unit); !slices.Equal(got, want) {
			t.Fatalf("%v, want %v", got, want)
		}
	}
}

func checkWithin[U Narrow](t *testing.T) {
	for n := 1; n < 5*longest; n++ {
		v := random[U](1, n)
		lo, width := uint32(v[0]), uint32(v[n/2])-uint32(v[0])
		var want []uint32
		for i, x := range v {
			if uint32(x)-lo <= width {
				want = append(want, uint32(7+i))
			}
		}
		if got := Within(make([]uint32, n), v, 7, lo, width); !slices.Equal(got, want) {
			t.Fatalf("%T: %v, want %v", v, got, want)
		}
	}
}

func TestWithin(t *testing.T) {
	checkWithin[uint8](t)
	checkWithin[uint16](t)
	checkWithin[uint32](t)
}

func randomMarks(n int) (rows []int32, codes []uint32, marks []uint8) {
	marks = random[uint8](3, 256+MarksSlack)[:256]
	for i := range marks {
		marks[i] &= 1
	}
	for i, code := range random[uint8](4, n) {
		rows, codes = append(rows, int32(i)), append(codes, uint32(code))
	}
	return rows, codes, marks
}

func TestMarked(t *testing.T) {
	for n := 1; n < 70; n++ {
		rows, codes, marks := randomMarks(n)
		rows = slices.DeleteFunc(rows[n/5:], func(row int32) bool { return n%3 == 0 && row == 20 })
		want := slices.DeleteFunc(slices.Clone(rows), func(row int32) bool { return marks[codes[row]] == 0 })
		if got, ok := Marked(make([]int32, n), rows, codes, marks); !ok || !slices.Equal(got, want) {
			t.Errorf("%d rows: got %v, want %v", n, got, want)
		}
		codes[rows[len(rows)/2]] = 256 << (n % 24)
		if _, ok := Marked(make([]int32, n), rows, codes, marks); ok {
			t.Errorf("%d rows: a code without a mark is accepted", n)
		}
	}
}

func checkExtremes[T Signed | Narrow](t *testing.T) {
	for n := 1; n < longest; n++ {
		v := random[T](1, n)
		if least, most := Extremes(v); least != slices.Min(v) || most != slices.Max(v) {
			t.Fatalf("%d and %d of %v", least, most, v)
		}
	}
}

func TestExtremes(t *testing.T) {
	checkExtremes[int8](t)
	checkExtremes[int16](t)
	checkExtremes[int32](t)
	checkExtremes[int64](t)
	checkExtremes[uint8](t)
	checkExtremes[uint16](t)
	checkExtremes[uint32](t)
}

func checkExact[T Signed](t *testing.T, loop func(out, a, b []T) bool, exact func(z, a, b *big.Int) *big.Int) {
	for n := 1; n < 3*longest; n++ {
		a, b, want, fits := random[T](1, n), random[T](2, n), make([]T, n), true
		for i := range a {
			if mayOverflow := i == 1009%n; !mayOverflow {
				a[i], b[i] = a[i]/2, b[i]/2
			}
			z := exact(new(big.Int), big.NewInt(int64(a[i])), big.NewInt(int64(b[i])))
			want[i] = T(z.Int64())
			fits = fits && z.Cmp(big.NewInt(int64(want[i]))) == 0
		}
		if ok := loop(a, a, b); ok != fits || ok && !slices.Equal(a, want) {
			t.Fatalf("%T: %v and %t, want %v and %t", a, a, ok, want, fits)
		}
	}
}

func TestAddAndSubtract(t *testing.T) {
	checkExact(t, Add[int16], (*big.Int).Add)
	checkExact(t, Add[int32], (*big.Int).Add)
	checkExact(t, Add[int64], (*big.Int).Add)
	checkExact(t, Subtract[int16], (*big.Int).Sub)
	checkExact(t, Subtract[int32], (*big.Int).Sub)
	checkExact(t, Subtract[int64], (*big.Int).Sub)
}

func BenchmarkAssembly(b *testing.B) {
	const n = 2048
	short, ints, out := random[uint16](1, n), random[int32](2, n), make([]int32, n)
	rows, floats := make([]uint32, n), make([]float64, n)
	run := func(name string, do func()) {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				do()
			}
			b.ReportMetric(float64(b.Elapsed())/float64(b.N*n), "ns/value")
		})
	}
	run("convert/vector", func() { Convert(out, short, 5) })
	run("convert/portable", func() { convert(out, short, 5) })
	run("divide/vector", func() { Divide(floats, ints, 10) })
	run("divide/portable", func() { divide(floats, ints, 10) })
	run("within/vector", func() { Within(rows, short, 0, 5, 9000) })
	run("within/portable", func() { within(rows, short, 0, 5, 9000) })
	all, codes, marks := randomMarks(n)
	run("marked/vector", func() { Marked(out, all, codes, marks) })
	run("marked/portable", func() { marked(out, all, codes, marks) })
	run("extremes/vector", func() { short[0], short[1] = Extremes(short) })
	run("extremes/portable", func() { short[0], short[1] = extremes(short, 0, 0) })
	longs, marks := random[int64](3, n+1), make([]uint8, n)
	run("sum/vector", func() { longs[0], longs[1] = Sum(longs) })
	run("sum/portable", func() { longs[0], longs[1] = sum(longs) })
	run("changes/vector", func() { MarkChanges(marks, longs) })
	run("changes/portable", func() { markChanges(marks, longs) })
	run("digits/vector", func() { AddDigits(rows, 9, ints, 5, 7) })
	run("digits/portable", func() { addDigits(rows, 9, ints, 5, 7) })
	run("wide digits/vector", func() { AddDigits(rows, 9, longs, 5, 7) })
	run("wide digits/portable", func() { addDigits(rows, 9, longs, 5, 7) })
	run("add/vector", func() { Add(out, ints, ints) })
	run("add/portable", func() { add(out, ints, ints) })
}
