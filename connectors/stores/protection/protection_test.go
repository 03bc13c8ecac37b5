package protection

import (
	"errors"
	"io/fs"
	"testing"
)

func TestUserWhoCannotChown(t *testing.T) {
	const refused = 0
	for source, want := range map[fs.FileMode]fs.FileMode{
		0o600: 0o600, 0o644: 0o644, 0o664: 0o644, 0o640: refused, 0o604: refused,
	} {
		var got fs.FileMode
		chmod := func(mode fs.FileMode) error {
			got = mode
			return nil
		}
		err := OfFile(source, "ann", "audit", "").Apply(func(_, _ string) error { return fs.ErrPermission }, chmod)
		if got != want || (want == refused && !errors.Is(err, ErrGroup)) || (want != refused && err != nil) {
			t.Errorf("%v: got %v, %v; want %v", source, got, err, want)
		}
	}
}

func TestOwnersOfPublicFilesDoNotMatter(t *testing.T) {
	if a, b := OfFile(0o644, "ann", "audit", ""), OfFile(0o644, "bob", "staff", ""); a != b {
		t.Errorf("%v differs from %v", a, b)
	}
}
