//go:build amd64 || arm64

package local

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/sys"
)

// mapLog maps all but the first 10 bytes of a new file.
func mapLog(t *testing.T, text string) (connectors.Mapping, string) {
	s, path := New(sys.Host("")), filepath.Join(t.TempDir(), "log")
	write(t, path, text)
	for o, err := range s.List(t.Context(), path) {
		if err != nil {
			t.Fatal(err)
		}
		m, err := s.Map(t.Context(), o, 10, o.Size-10)
		if err != nil {
			t.Fatal(err)
		}
		if m == nil {
			t.Skip("the file system does not tell what is cached")
		}
		t.Cleanup(func() { m.Close() })
		return m, path
	}
	t.Fatal("no file")
	return nil, ""
}

func TestMappedFileChanges(t *testing.T) {
	text := strings.Repeat("a line\n", dropBytes/6)
	for name, c := range map[string]struct {
		size    int
		changed bool
	}{"same": {len(text), false}, "grown": {len(text) + 9, false}, "emptied": {0, true}, "cut in its last page": {len(text) - 1, true}} {
		m, path := mapLog(t, text)
		equal := false
		err := m.Use(dropBytes, func() {
			if c.size != len(text) {
				if err := os.Truncate(path, int64(c.size)); err != nil {
					t.Fatal(err)
				}
			}
			equal = bytes.Equal(m.Bytes(), []byte(text[10:]))
		})
		if errors.Is(err, connectors.ErrChanged) != c.changed || equal == c.changed {
			t.Errorf("%s: equal %v, error %v", name, equal, err)
		}
	}
}

func TestMappingKeepsOtherPanics(t *testing.T) {
	m, _ := mapLog(t, strings.Repeat("x", 2*minMapped))
	defer func() {
		if caught := recover(); caught != "other" {
			t.Errorf("caught %v", caught)
		}
	}()
	t.Errorf("Use returned %v", m.Use(0, func() { panic("other") }))
}
