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

func TestProcessBytes(t *testing.T) {
	for _, c := range []struct {
		flag, runtime string
		want          int64 // 0: refused
	}{
		{"", "", machineMemory()}, {"", "off", machineMemory()}, {"", "200MiB", 200 << 20}, {"", "1MiB", 128e6},
		{"300MB", "200MiB", 300e6}, {"1000TB", "", machineMemory()}, {"512", "", 0}, {"much", "", 0},
	} {
		t.Setenv("GOMEMLIMIT", c.runtime)
		if got, err := (Config{MaxMemory: c.flag}).ProcessBytes(); got != c.want || (err != nil) != (c.want == 0) {
			t.Errorf("%+v: %d, %v", c, got, err)
		}
	}
}
