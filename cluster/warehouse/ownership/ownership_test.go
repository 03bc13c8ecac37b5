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

func TestBin(t *testing.T) {
	for folder, want := range map[string]string{
		"s3://b/logs/t": "s3://b/logs/.winnow-trash/t", "/data/t/k=1": "/data/.winnow-trash/t%2Fk%3D1",
		"s3://b": "", "s3://b/k=1": "", "/k=1": "",
	} {
		if got := (&Record{Folder: folder}).Bin(); got != want {
			t.Errorf("%s: got %q, want %q", folder, got, want)
		}
	}
}
