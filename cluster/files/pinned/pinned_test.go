package pinned

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/local"
	"github.com/winnowdb/winnow/connectors/sys"
)

func deliver(t *testing.T, path string) {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte("1\n"), 0o600)); err != nil {
		t.Fatal(err)
	}
}

func names(t *testing.T, store connectors.Store, folder string) (all []string) {
	t.Helper()
	for o, err := range store.List(t.Context(), folder+"/") {
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, strings.TrimPrefix(o.Path, folder+"/"))
	}
	return all
}

func TestQueryAndReplacementShareOneListing(t *testing.T) {
	for _, queryFirst := range []bool{true, false} {
		dir, disk, f := t.TempDir(), local.New(sys.Host("")), New(nil)
		stores := []connectors.Store{f.ForReplacing(disk, dir), f.viewOf(disk, dir)}
		if queryFirst {
			slices.Reverse(stores)
		}
		deliver(t, dir+"/p=1/old")
		for _, store := range stores {
			if got := names(t, store, dir); !slices.Equal(got, []string{"p=1/old"}) {
				t.Errorf("query first: %t: got the files %q", queryFirst, got)
			}
			deliver(t, dir+"/p=1/new")
			deliver(t, dir+"/p=2/new")
		}
		if got := names(t, stores[1], dir+"/p=2"); got != nil {
			t.Errorf("query first: %t: a new folder has the files %q", queryFirst, got)
		}
	}
}

func TestLateTargetRestartsOnce(t *testing.T) {
	var f *Folders
	dir := t.TempDir()
	for _, want := range []error{connectors.ErrChanged, nil} {
		f = New(f)
		f.viewOf(local.New(sys.Host("")), dir)
		f.Target(dir)
		if err := f.Missed(); !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
	}
}
