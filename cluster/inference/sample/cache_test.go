package sample

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/connectors/stores/local"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/planner/infer"
)

func TestCacheFollowsFilesAndOptions(t *testing.T) {
	dir, settled := t.TempDir(), true
	set := visibility.Unguarded(&connectors.Set{Stores: map[string]connectors.Store{"": local.New(sys.Host(dir))}})
	disk, err := diskcache.New(t.TempDir(), 1<<20, time.Now)
	if err != nil {
		t.Fatal(err)
	}
	cache := Cache{Disk: disk, Settled: func(connectors.Object) bool { return settled }}
	write := func(record string) {
		text := strings.Repeat(record+"\n", largeBytes/len(record))
		if err := os.WriteFile(filepath.Join(dir, "a.json"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	expect := func(o infer.Options, columns string, cached bool) {
		t.Helper()
		got, err := cache.inferAs(t.Context(), set, dir, o, quick)
		if err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(got.summary(""), columns) || got.cached != cached {
			t.Errorf("got %s, cached %t; want %s, %t", got.summary(""), got.cached, columns, cached)
		}
	}
	write(`{"n":1}`)
	expect(infer.Options{}, "n bigint", false)
	expect(infer.Options{}, "n bigint", true)
	expect(infer.Options{AllText: true}, "n string", false)
	write(`{"n":1.5}`)
	expect(infer.Options{}, "n double", false)
	settled = false
	expect(infer.Options{}, "n double", false)
}

func TestInvalidUTF8IsNotCached(t *testing.T) {
	for text, want := range map[string]bool{"café": true, "caf\xe9": false} {
		if _, got := exactJSON(text); got != want {
			t.Errorf("%q is exact in JSON: got %t, want %t", text, got, want)
		}
	}
}
