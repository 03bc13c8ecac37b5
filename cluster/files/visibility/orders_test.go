package visibility_test

import (
	"testing"
	"time"

	"github.com/winnowdb/winnow/cluster/warehouse/writetest"
	"github.com/winnowdb/winnow/proto/scaletest"
)

// TestRequestOrdersOfReaders lists a table, as a whole and by partition, while other warehouses write, stall and die.
// The readers do not stall, since a listing can miss a write that fits between two looks; see the package comment.
func TestRequestOrdersOfReaders(t *testing.T) {
	writetest.Run(t, scaletest.Count(t, uint64(50)), func(t *testing.T, w *writetest.World) {
		if !w.Job(writetest.Change{Rows: []int{100, 101, 200}}).Run(t.Context()) {
			t.Fatal("the first write has failed")
		}
		for writer := 1; writer <= 3; writer++ {
			job := w.Job(w.RandomChange(writer))
			job.Keeper.Silence = 500 * time.Millisecond // so that the readers also meet the settling of writes
			job.PlanFaults(40)
			w.Go(2*time.Second, func() { job.Run(t.Context()) })
		}
		partitions := []string{writetest.Folder(100), writetest.Folder(200), writetest.Folder(900)}
		byPath, byPartition := w.Process("reader by path"), w.Process("reader by partition")
		for range 20 {
			w.Go(4*time.Second, func() { byPath.Query(t.Context(), writetest.Table) })
			w.Go(4*time.Second, func() { byPartition.Query(t.Context(), partitions...) })
		}
		w.Wait()
		byPartition.Query(t.Context(), partitions...)
	})
}
