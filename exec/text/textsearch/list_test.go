package textsearch

import (
	"fmt"
	"math/rand/v2"
	"testing"
)

// eachList calls f with lists of addresses and of IDs, and a log that has similar ones and the last of the list.
func eachList(sizes []int, f func(name string, l *List, log []byte)) {
	r := rand.New(rand.NewPCG(1, 1))
	address := func() string { return fmt.Sprintf("%d.%d.%d.%d", r.IntN(256), r.IntN(256), r.IntN(256), r.IntN(256)) }
	id := func() string { return fmt.Sprintf("%016x%016x", r.Uint64(), r.Uint64()) }
	var log []byte
	for range 5000 {
		log = fmt.Appendf(log, `{"ts":"10:00:00","id":"%s","ip":"%s","agent":"Firefox/120.0"}`+"\n", id(), address())
	}
	for kind, next := range []func() string{address, id} {
		for _, n := range sizes {
			l := &List{}
			for range n {
				l.Texts = append(l.Texts, next())
			}
			f(fmt.Sprint([]string{"addresses", "IDs"}[kind], "/", n), l, append(log, l.Texts[n-1]...))
		}
	}
}

func TestFiltersPassFewPositions(t *testing.T) {
	eachList([]int{100, 5000}, func(name string, l *List, log []byte) {
		if _, end := NewSet([]Literal{{List: l}}).Index(log, 0); end != len(log) {
			t.Errorf("%s: the match ends at %d, want %d", name, end, len(log))
		}
		passed := 0
		for _, f := range l.filters {
			for at := f.next(log, 0, len(log)); at < len(log); at = f.next(log, at+f.stride, len(log)) {
				passed += f.stride
			}
		}
		if passed > len(log)/100 {
			t.Errorf("%s: %d of %d positions pass", name, passed, len(log))
		}
	})
}

func BenchmarkList(b *testing.B) {
	eachList([]int{100, 5000, 100_000}, func(name string, l *List, log []byte) {
		set := NewSet([]Literal{{List: l}})
		set.Index(log, 0)
		b.Run(name, func(b *testing.B) {
			b.SetBytes(int64(len(log)))
			for b.Loop() {
				for at := 0; at >= 0; {
					_, at = set.Index(log, at)
				}
			}
		})
	})
}
