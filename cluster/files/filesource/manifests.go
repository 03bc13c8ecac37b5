package filesource

import (
	"context"
	"fmt"
	"strings"

	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
)

// linked returns the files that the given manifest files refer to, as in Hive's SymlinkTextInputFormat. Each line of a manifest is the path of a file or
// folder. Blank lines are skipped. A path that does not exist is an error.
func linked(ctx context.Context, set *connectors.Set, lists []connectors.Object) ([]connectors.Object, error) {
	var out []connectors.Object
	for _, list := range lists {
		paths, err := set.Lines(ctx, list)
		if err != nil {
			return nil, err
		}
		for _, path := range paths {
			store, err := set.Lister(path)
			if err != nil {
				return nil, err
			}
			found := false
			base := strings.TrimSuffix(strings.TrimPrefix(path, "file://"), "/")
			for o, err := range store.List(ctx, base) {
				if err != nil {
					return nil, fmt.Errorf("list %s: %w", path, err)
				}
				found = true
				if !visibility.Hidden(strings.TrimPrefix(strings.TrimPrefix(o.Path, base), "/")) && o.Size > 0 {
					out = append(out, o)
				}
			}
			if !found {
				return nil, diag.Errorf(diag.NotFound, "nothing exists at %s, which is listed in %s", path, list.Path).
					WithHint("a SymlinkTextInputFormat table reads the paths that its files list: correct or remove that line")
			}
		}
	}
	return out, nil
}
