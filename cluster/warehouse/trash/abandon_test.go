package trash_test

import (
	"os"
	"testing"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/warehouse/trash"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/local"
	"github.com/winnowdb/winnow/connectors/sys"
)

// TestAbandonRemovesEmptyPartitions undoes a write that was killed after it had made the folder of a partition.
func TestAbandonRemovesEmptyPartitions(t *testing.T) {
	dir := t.TempDir()
	for _, folder := range []string{"/new/a=1/b=2", "/old/a=1"} {
		if err := os.MkdirAll(dir+folder, 0o777); err != nil {
			t.Fatal(err)
		}
	}
	trash := &trash.Trash{Set: &connectors.Set{Stores: map[string]connectors.Store{"": local.New(sys.Host(t.TempDir()))}}, Warehouse: dir}
	owned := func(folder string) bool { return folder == dir+"/old" }
	if err := trash.Abandon(t.Context(), &catalog.Write{Name: "w"}, []string{dir + "/new", dir + "/old"}, owned); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(dir + "/new"); err == nil {
		t.Error("the folder of the write is still there")
	}
	if _, err := os.Stat(dir + "/old/a=1"); err != nil {
		t.Errorf("the partition of a table is gone: %v", err)
	}
}
