package sys

import (
	"os"
	"path/filepath"
	"testing"
)

func TestFolderThatVanishesIsMadeAgain(t *testing.T) {
	dir, removals := filepath.Join(t.TempDir(), "a", "b"), 3
	err := InFolder(dir, func() error {
		if removals--; removals >= 0 {
			if err := os.RemoveAll(filepath.Dir(dir)); err != nil {
				t.Fatal(err)
			}
		}
		return os.WriteFile(filepath.Join(dir, "f"), nil, 0o666)
	})
	if err != nil || removals >= 0 {
		t.Errorf("%v, with %d removals to go", err, removals)
	}
}
