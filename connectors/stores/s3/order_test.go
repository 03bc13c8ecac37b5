package s3

import (
	"crypto/md5"
	"fmt"
	"iter"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/connectors"
	cached "github.com/winnowdb/winnow/connectors/stores/listing"
	"github.com/winnowdb/winnow/proto/scaletest"
)

// convincing is the size of the smallest page from which package objectstore concludes that a server sorts its keys.
const convincing = 64

func hashOf(text string) string { return fmt.Sprintf("%x", md5.Sum([]byte(text))) }

// TestListingOrders lists random trees on servers that sort in different ways, alone and through the listing cache.
func TestListingOrders(t *testing.T) {
	for name, order := range map[string]func(string) string{
		"bytes":            func(key string) string { return key },
		"folder by folder": func(key string) string { return strings.ReplaceAll(key, "/", "\x00") },
		"hashed keys":      hashOf,
		"backwards":        func(key string) string { return strings.Map(func(r rune) rune { return 127 - r }, key) },
		"encrypted names": func(key string) (out string) {
			for name := range strings.SplitSeq(key, "/") {
				out += hashOf(name)
			}
			return out
		},
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range scaletest.Count(t, uint64(4)) {
				listRandomTree(t, seed, order)
			}
		})
	}
}

func listRandomTree(t *testing.T, seed uint64, order func(string) string) {
	rnd := rand.New(rand.NewPCG(seed, 1))
	f := newFake(t)
	f.Order, f.PageSize = order, []int{2, convincing, convincing, 1000}[seed%4]
	files := map[string][]string{}
	var folders, filled, all []string
	for _, app := range []string{"a", "api-gateway", "api.v2", "api", "b", "web-1", "web"} {
		folder := "s3://b/t/" + app + "/"
		for i := range rnd.IntN(4) * min(f.PageSize, convincing) / 2 { // so that folders often end with a page
			p := fmt.Sprintf("%s%03d", folder, i)
			f.Put(strings.TrimPrefix(p, "s3://b/"), []byte("x"))
			files[folder], all = append(files[folder], p), append(all, p)
		}
		if files[folder] != nil {
			filled = append(filled, folder)
		}
		if rnd.IntN(4) > 0 {
			folders = append(folders, folder)
		}
	}
	check := func(what string, listed iter.Seq2[connectors.Object, error], want []string) {
		var got []string
		for o, err := range listed {
			if err != nil {
				t.Fatalf("seed %d: %s: %v", seed, what, err)
			}
			got = append(got, o.Path)
		}
		if slices.Sort(got); !slices.Equal(got, want) {
			t.Fatalf("seed %d: %s has %d entries, want %d", seed, what, len(got), len(want))
		}
	}
	set := cached.Once(t.Context(), &connectors.Set{Stores: map[string]connectors.Store{"s3": f.store()}})
	s := set.Stores["s3"].(*cached.Store)
	s.Gather(folders)
	for _, folder := range folders {
		check(folder, s.List(t.Context(), folder), files[folder])
	}
	check("the top folder", s.ListDir(t.Context(), "s3://b/t"), filled)
	check("the tree", s.List(t.Context(), "s3://b/t/"), all)
}
