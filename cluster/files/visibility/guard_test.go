package visibility_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/local"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/warning"
)

// TestGuardOfStores checks and lists one file through stores with each kind of guard, and without one.
func TestGuardOfStores(t *testing.T) {
	bare := &connectors.Set{Stores: map[string]connectors.Store{"": local.New(sys.Host(""))}}
	user := visibility.Guard(bare, func(context.Context) (*privileges.Set, error) {
		return new(privileges.Policy).Of("ann", &catalog.Snapshot{}), nil
	})
	unknownUser := visibility.Guard(bare, func(context.Context) (*privileges.Set, error) {
		return nil, errors.New("the catalog is away")
	})
	for name, c := range map[string]struct {
		set     *connectors.Set
		file    string
		refusal string // "": the file is allowed
	}{
		"missing guard":      {bare, "a.log", "no guard"},
		"nil privileges":     {visibility.Guard(visibility.Unguarded(bare), nil), "a.log", "no guard"},
		"no user":            {visibility.Unguarded(bare), visibility.CatalogCopy, ""},
		"ordinary file":      {user, "a.log", ""},
		"catalog copy":       {user, visibility.CatalogCopy, "only administrators"},
		"unknown privileges": {unknownUser, visibility.CatalogCopy, "the catalog is away"},
	} {
		path := filepath.Join(t.TempDir(), c.file)
		if err := os.WriteFile(path, []byte("x\n"), 0o644); err != nil {
			t.Fatal(err)
		}
		files, listErr := new(visibility.Filter).List(t.Context(), c.set, nil, filepath.Dir(path), warning.Discard)
		if isAllowed := c.refusal == ""; (len(files) == 1) != isAllowed {
			t.Errorf("%s: listed %v", name, files)
		}
		for _, err := range []error{listErr, visibility.CheckFile(t.Context(), c.set, path)} {
			if (err == nil) != (c.refusal == "") || (err != nil && !strings.Contains(err.Error(), c.refusal)) {
				t.Errorf("%s: got the error %v, want %q", name, err, c.refusal)
			}
		}
	}
}
