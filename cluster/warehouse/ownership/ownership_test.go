package ownership

import (
	"strings"
	"testing"

	"github.com/winnowdb/winnow/catalog"
)

func TestEntries(t *testing.T) {
	me := catalog.Identity{Family: "b", Instance: "1", Tag: "b"}
	for entries, want := range map[string]struct{ ignored, fenced bool }{
		"":                                   {},
		"owner owner-a fenced-b later-b-c":   {},
		"owner-b-1-x":                        {},
		"owner-b-2-b":                        {ignored: true},
		"owner-a-1-a owner-b-1-b":            {ignored: true},
		"fenced-a-b owner-a-1-a owner-b-1-b": {},
		"fenced-b-c owner-b-1-b":             {ignored: true, fenced: true},
	} {
		r := &Record{Folder: "s3://b/t", Heirs: map[string][]string{}}
		for entry := range strings.FieldsSeq(entries) {
			r.add(strings.Split(entry, "-"))
		}
		if ignored, err := !r.Follows(me), r.Fence(me); ignored != want.ignored || (err != nil) != want.fenced {
			t.Errorf("%q: ignored is %t with %v, want %+v", entries, ignored, err, want)
		}
	}
}
