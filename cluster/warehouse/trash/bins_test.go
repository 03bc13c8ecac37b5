package trash

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sync/errgroup"
)

// TestMakePrivateBesideAVacuum creates bins while others remove the empty folder above them, as vacuum does.
func TestMakePrivateBesideAVacuum(t *testing.T) {
	const writers, rounds = 4, 50
	root := filepath.ToSlash(t.TempDir())
	outside := root + "/" + OutsideFolder
	var g errgroup.Group
	for i := range writers {
		bin := fmt.Sprint(outside, "/", i)
		g.Go(func() error {
			for range rounds {
				if err := makePrivate(bin, root); err != nil {
					return err
				}
				if err := os.Remove(bin); err != nil {
					return err
				}
				_ = os.Remove(outside) // it fails while the folder has another bin
			}
			return nil
		})
	}
	if err := g.Wait(); err != nil {
		t.Error(err)
	}
}
