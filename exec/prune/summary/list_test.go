package summary

import (
	"math/rand/v2"
	"slices"
	"testing"
)

func TestListHasExactlyTheAddedHashes(t *testing.T) {
	rnd := rand.New(rand.NewPCG(1, 2))
	d := distinct{lists: true}
	for _, c := range []struct{ distinct, rounds int }{{mostExact + 5000, 17}, {5, 2}, {0, 1}} {
		hashes, want := []uint64{0}, []uint64{0}
		for range c.distinct {
			h := rnd.Uint64()
			hashes, want = append(hashes, h), append(want, h>>(64-ListedBits)<<(64-ListedBits))
		}
		for range c.rounds {
			d.addHashes(slices.Clone(hashes))
		}
		list := List(d.encode())
		var got []uint64
		for bucket := range Buckets {
			got = append(got, slices.Sorted(list.Bucket(bucket))...)
		}
		if list.Len() != len(got) || len(got) > 3*len(want) {
			t.Errorf("%v: the list has %d hashes, and says %d", c, len(got), list.Len())
		}
		slices.Sort(want)
		if !slices.Equal(slices.Compact(got), slices.Compact(want)) {
			t.Errorf("%v: the hashes differ", c)
		}
		d.reset()
	}
}
