package s3

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/s3/s3test"
	"github.com/winnowdb/winnow/proto/scaletest"
)

// quirks make a server depart from Amazon's.
var quirks = map[string]func(fake){
	"none":       func(fake) {},
	"by folders": func(f fake) { f.Order = func(key string) string { return strings.ReplaceAll(key, "/", "\x00") } },
	"no order":   func(f fake) { f.Order = hashOf },
	"ignores the start": func(f fake) {
		f.Before(func(_ http.ResponseWriter, r *http.Request) bool {
			r.URL.RawQuery = strings.Replace(r.URL.RawQuery, "start-after", "ignored", 1)
			return false
		})
	},
	"refuses a start": func(f fake) {
		f.Before(func(w http.ResponseWriter, r *http.Request) bool {
			refuses := r.URL.Query().Has("start-after")
			if refuses {
				s3test.Fail(w, http.StatusBadRequest, "InvalidArgument")
			}
			return refuses
		})
	},
}

// checkSkipping lists keys with a selector, and returns how many of them were not listed.
func checkSkipping(t *testing.T, quirk string, keys []string, selector *connectors.Selector) (skipped int) {
	f := newFake(t)
	f.PageSize = convincing
	quirks[quirk](f)
	var got, want []string
	for _, key := range keys {
		f.Put(key, []byte("1"))
		if selector.Match("s3://b/" + key) {
			want = append(want, "s3://b/"+key)
		}
	}
	skipped = len(keys)
	ctx := connectors.Unwanted(func(folder string) bool { return !selector.MayHold(folder) }).Context(t.Context())
	for o, err := range f.store().List(ctx, "s3://b/") {
		if err != nil {
			t.Fatal(err)
		}
		skipped--
		if selector.Match(o.Path) {
			got = append(got, o.Path)
		}
	}
	slices.Sort(want)
	if quirk != "none" {
		slices.Sort(got)
	}
	if !slices.Equal(got, want) {
		t.Errorf("%q with the quirk %s:\ngot  %q\nwant %q", selector.Key(), quirk, got, want)
	}
	return skipped
}

func TestListingOrdersWithUnwantedFolders(t *testing.T) {
	skipped := 0
	for seed := range scaletest.Count(t, 20) {
		r := rand.New(rand.NewPCG(uint64(seed), 1))
		pick := func(words string) string { return strings.Split(words, " ")[r.IntN(1+strings.Count(words, " "))] }
		var keys []string
		for range 12 {
			const folders = "  a/ a-b/ a.gz/ old/ é/"
			folder, name := pick(folders)+pick(folders), pick("%d.gz z%d.gz %d/x a.%d.gz old.%d.gz")
			for i := range 1 + r.IntN(3)*r.IntN(70) {
				keys = append(keys, folder+fmt.Sprintf(name, i))
			}
		}
		slices.Sort(keys)
		keys = slices.Compact(keys)
		selector := connectors.NewSelector("s3://b/"+pick(" *.gz */*.gz */a {a,é}/*.gz"), pick("none a **/old/ a/* */a"))
		for quirk := range quirks {
			skipped += checkSkipping(t, quirk, keys, selector)
		}
	}
	if skipped == 0 {
		t.Error("nothing was skipped")
	}
}

func TestSkippingKeepsAFolderThatPrecedesItsNamesake(t *testing.T) {
	keys := []string{"api.gz", "api/x"}
	for i := range 200 {
		keys = append(keys, fmt.Sprint("a/", i))
	}
	checkSkipping(t, "by folders", keys, connectors.NewSelector("s3://b/", "a"))
}
