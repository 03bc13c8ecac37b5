package simulation

import (
	"io"
	"os"
	"runtime"
	"testing"

	_ "github.com/winnowdb/winnow/proto/scaletest" // for its setting of the garbage collector
	"github.com/winnowdb/winnow/proto/winnowpb"
)

func TestSmallCluster(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("the memory is read from /proc")
	}
	binary, err := binaryOr(os.Getenv("WINNOW_BINARY"), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	cfg := Config{Binary: binary, Workers: 3, Slots: 2, Objects: 6000, PerFolder: 1100, Speed: 200, Log: io.Discard}
	for _, q := range Queries {
		t.Run(q.Name, func(t *testing.T) {
			t.Parallel()
			r, err := Run(cfg, q, t.TempDir())
			const splitObjects = 3 // at most
			if err != nil || r.PeakMB == 0 || r.Tasks >= cfg.Objects/splitObjects {
				t.Errorf("got %+v, %v", r, err)
			}
		})
	}
}

func TestLedgerFindsLostAndDoubledObjects(t *testing.T) {
	l := newLedger(2)
	for i, step := range []struct {
		task   uint32
		object int
		ok     bool
	}{{0, 0, false}, {1, 1, true}, {1, 1, true}, {2, 1, false}} {
		l.finish(&task{Assignment: &winnowpb.Assignment{Index: step.task}, objects: [][]int{{step.object}}})
		if _, _, err := l.totals(); (err == nil) != step.ok {
			t.Errorf("step %d: %v", i, err)
		}
	}
}
