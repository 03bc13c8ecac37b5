package postings

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/winnowdb/winnow/proto/scaletest"
)

// random returns postings in the order of their blocks. Terms are rare, common, neighbouring or in every block.
func random(rnd *rand.Rand, blocks, termsPerBlock int) (list []Posting) {
	for block := range uint32(blocks) {
		list = append(list, Term(1<<TermBits-1).In(block), Term(block/100).In(block))
		for range termsPerBlock {
			list = append(list, TermOf(rnd.Uint64()>>rnd.IntN(64)*0x9e3779b97f4a7c15).In(block))
		}
	}
	return list
}

func TestSortMergeAndEncode(t *testing.T) {
	var sorter Sorter
	for seed := range scaletest.Count(t, 100) {
		rnd := rand.New(rand.NewPCG(uint64(seed), 1))
		l := Layout{Pages: 1 + rnd.IntN(20), Blocks: 1 + rnd.IntN(1<<rnd.IntN(11))}
		var lists [][]Posting
		var want, got []Posting
		for range 1 + rnd.IntN(7) {
			list := random(rnd, l.Blocks, rnd.IntN(8))
			want = append(want, list...)
			lists = append(lists, slices.Clone(sorter.Sort(list)))
		}
		rest := sorter.Merge(lists)
		for page := range l.Pages {
			var list []Posting
			list, rest = Cut(rest, l.FirstTerm(page+1))
			decoded, ok := l.Decode(nil, page, l.Encode(nil, page, list))
			if !ok || l.PageOf(l.FirstTerm(page)) != page || l.PageOf(l.FirstTerm(page+1)-1) != page {
				t.Fatalf("seed %d: page %d is invalid, or has other terms", seed, page)
			}
			got = append(got, decoded...)
		}
		if slices.Sort(want); !slices.Equal(got, slices.Compact(want)) {
			t.Fatalf("seed %d: the postings differ", seed)
		}
	}
}

func TestDamagedPagesGiveOnlyPossiblePostings(t *testing.T) {
	refused := 0
	for seed := range scaletest.Count(t, 2000) {
		rnd := rand.New(rand.NewPCG(uint64(seed), 2))
		l := Layout{Pages: 1, Blocks: 1 + rnd.IntN(20)}
		page := l.Encode(nil, 0, slices.Compact(new(Sorter).Sort(random(rnd, l.Blocks, 2))))
		page[rnd.IntN(len(page))] = byte(rnd.Uint32())
		list, ok := l.Decode(nil, 0, page[:len(page)-rnd.IntN(2)])
		isUnknown := func(p Posting) bool { return int(p.Block()) >= l.Blocks }
		if !ok {
			refused++
		} else if !slices.IsSorted(list) || slices.ContainsFunc(list, isUnknown) {
			t.Fatalf("seed %d: %x", seed, list)
		}
	}
	if refused == 0 {
		t.Error("no page was refused")
	}
}

func BenchmarkPage(b *testing.B) {
	l := Layout{Pages: 1, Blocks: 3000}
	list := slices.Compact(new(Sorter).Sort(random(rand.New(rand.NewPCG(1, 1)), l.Blocks, 8)))
	page := l.Encode(nil, 0, list)
	for name, run := range map[string]func(){
		"encode": func() { l.Encode(page[:0], 0, list) },
		"decode": func() { l.Decode(list[:0], 0, page) },
	} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				run()
			}
			b.ReportMetric(float64(b.Elapsed())/float64(b.N*len(list)), "ns/posting")
		})
	}
}
