package sample

import (
	"strings"
	"testing"

	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/local"
	"github.com/winnowdb/winnow/connectors/sys"
)

func TestIsColumnar(t *testing.T) {
	dir := t.TempDir()
	set := visibility.Unguarded(&connectors.Set{Stores: map[string]connectors.Store{"": local.New(sys.Host(dir))}})
	const head = "ORC\x0a\x06\x12\x04\x08\x01\x50\x00"
	for name, data := range map[string]string{"hive/000000_0": head, "mixed/a": head, "mixed/b": "ORCHID bloomed\n"} {
		if err := set.Put(t.Context(), dir+"/"+name, strings.NewReader(data)); err != nil {
			t.Fatal(err)
		}
	}
	for name, want := range map[string]bool{"hive": true, "mixed/a": true, "mixed/b": false, "mixed": false, "none": false} {
		if got := IsColumnar(t.Context(), set, dir+"/"+name); got != want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
