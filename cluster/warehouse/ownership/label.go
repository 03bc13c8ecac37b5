package ownership

import (
	"context"
	"crypto/sha256"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
)

// labelPrefix begins the entry with the hash of the name of the folder's managed table. It lets a job with a new
// warehouse tell its earlier output from a table that has been renamed.
const labelPrefix = "table-"

func labelOf(table string) string {
	sum := sha256.Sum256([]byte(table))
	return fmt.Sprintf("%s%x", labelPrefix, sum[:6])
}

func labels(ctx context.Context, set *connectors.Set, folder string) (names []string, _ error) {
	entries, err := visibility.Entries(ctx, set, folder+"/"+Folder)
	if kind := diag.KindOf(err); kind == diag.Denied || kind == diag.NotFound {
		return nil, nil
	}
	for _, entry := range entries {
		if name := path.Base(entry); strings.HasPrefix(name, labelPrefix) {
			names = append(names, name)
		}
	}
	return names, err
}

// Label records the name of the table in a folder.
func Label(ctx context.Context, set *connectors.Set, folder, table string) error {
	old, err := labels(ctx, set, folder)
	label, within := labelOf(table), folder+"/"+Folder+"/"
	if err == nil && !slices.Contains(old, label) {
		err = visibility.PutEntry(ctx, set, within+label)
	}
	for _, name := range old {
		if err == nil && name != label {
			err = set.Remove(ctx, within+name)
		}
	}
	return err
}

// MayBeOf reports whether a folder has the label of the table, or none, as earlier versions left it.
func MayBeOf(ctx context.Context, set *connectors.Set, folder, table string) (bool, error) {
	names, err := labels(ctx, set, folder)
	return len(names) == 0 || slices.Contains(names, labelOf(table)), err
}
