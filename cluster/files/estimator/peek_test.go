package estimator_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/estimator"
	"github.com/winnowdb/winnow/cluster/files/splits"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/local"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/planner/logical"
)

func TestSizeReusesPeek(t *testing.T) {
	dir := t.TempDir()
	write := func(name string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("1\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	stores := visibility.Unguarded(&connectors.Set{Stores: map[string]connectors.Store{"": local.New(sys.Host(t.TempDir()))}})
	l := estimator.New(stores, func() splits.Config { return splits.Config{Visible: &visibility.Filter{}} })
	scan := &logical.Scan{Table: &catalog.Table{Location: filepath.ToSlash(dir)}, Recursive: true}
	write("a")
	l.Peek(t.Context(), scan)
	write("b")
	for _, want := range []int64{2, 4} {
		if got, _ := l.Size(t.Context(), scan); got != want {
			t.Errorf("got %d bytes, want %d", got, want)
		}
		l.Reset()
	}
}
