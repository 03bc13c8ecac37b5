//go:build unix

package local

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/sys"
)

// meddler treats all files as logs, and calls meddle whenever a listing asks it something.
type meddler struct {
	Rotations
	meddle func()
}

func (m meddler) Logs(names []string) []string {
	m.meddle()
	return slices.Clone(names)
}

func (m meddler) Origin(name string) string {
	m.meddle()
	return strings.TrimSuffix(name, filepath.Ext(name))
}

func TestSnapshotHasEachLogOnce(t *testing.T) {
	for at := range 4 {
		s, dir, calls := New(sys.Host("")), t.TempDir(), 0
		log := filepath.Join(dir, "a")
		err := errors.Join(os.WriteFile(log, []byte("2\n"), 0o600), os.WriteFile(log+".1", []byte("1\n"), 0o600))
		s.Rotations = meddler{meddle: func() {
			if calls == at {
				err = errors.Join(err, os.Rename(log+".1", log+".2"), os.Rename(log, log+".1"), os.WriteFile(log, nil, 0o600))
			}
			calls++
		}}
		var snapshot connectors.Snapshot
		set := connectors.Set{Stores: map[string]connectors.Store{"": s}}
		for range 2 { // the second time, the files are gone
			var got []string
			for o, listErr := range s.List(snapshot.Context(t.Context()), dir) {
				lines, readErr := set.Lines(t.Context(), o)
				got = append(got, lines...)
				err = errors.Join(err, listErr, readErr, os.RemoveAll(o.Path))
			}
			if err != nil || calls <= at || !slices.Equal(got, []string{"2", "1"}) {
				t.Errorf("a rotation at step %d of %d: %q, %v", at, calls, got, err)
			}
		}
		snapshot.Close()
		if files, bytes := s.kept.usage(); files+bytes > 0 {
			t.Errorf("%d files and %d bytes are still kept", files, bytes)
		}
	}
}
