package instance

import "testing"

func TestDefaultQueryBytes(t *testing.T) {
	for _, c := range []struct{ availableMiB, cores, wantMiB int }{
		{0, 64, 4096}, {512, 16, 128}, {4096, 2, 1920}, {16384, 4, 4096}, {65536, 16, 16384},
	} {
		if got := defaultQueryBytes(int64(c.availableMiB)<<20, c.cores) >> 20; got != int64(c.wantMiB) {
			t.Errorf("%+v: %d MiB", c, got)
		}
	}
}
