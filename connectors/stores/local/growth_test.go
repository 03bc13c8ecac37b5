package local

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/sys"
)

func TestLongerContentIsNotGrowth(t *testing.T) {
	header := strings.Repeat("name,", 200) + "\n"
	old := header + strings.Repeat("old\n", 2000)
	for name, c := range map[string]struct {
		now        string
		readBefore bool
		want       error
	}{
		"grown":                       {old + "more\n", true, nil},
		"grown before the read":       {old + "more\n", false, nil},
		"overwritten":                 {header + strings.Repeat("new\n", 3000), true, connectors.ErrChanged},
		"overwritten before the read": {header + strings.Repeat("newer\n", 3000), false, connectors.ErrChanged},
	} {
		s, path, long := New(sys.Host("")), filepath.Join(t.TempDir(), "a"), time.Now().Add(-time.Hour)
		err := errors.Join(os.WriteFile(path, []byte(old), 0o600), os.Chtimes(path, long, long))
		o, findErr := connectors.Find(t.Context(), s, path)
		read := func() error {
			r, err := s.OpenRange(t.Context(), *o, 0, o.Size)
			if err != nil {
				return err
			}
			_, err = io.Copy(io.Discard, r)
			return errors.Join(err, r.Close())
		}
		if c.readBefore {
			err = errors.Join(err, read())
		}
		if err := errors.Join(err, findErr, os.WriteFile(path, []byte(c.now), 0o600)); err != nil {
			t.Fatal(err)
		}
		if err := read(); !errors.Is(err, c.want) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
