package visibility

import (
	"context"
	"errors"
	"path"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
)

// Kind is what follows the name of a write in the name of its marker in connectors.WritingFolder.
type Kind string

// The kinds of markers. Package lease describes their order.
const (
	Pending Kind = ".pending"      // from before the first file until after the commit
	Done    Kind = ".pending.done" // cancels Pending where the writer may not delete
	Void    Kind = ".pending.void" // an entry: the write never counts
	Lease   Kind = ".lease"
	Claim   Kind = ".claim"
	Outcome Kind = ".outcome" // an empty file means committed, and anything else aborted
)

// Path returns the path of a marker for a write to root.
func (k Kind) Path(root, write string) string {
	return root + "/" + connectors.WritingFolder + "/" + write + string(k)
}

// markerAt returns the write and the kind of the marker at p. The write is "" for other paths.
func markerAt(p string) (write string, k Kind) {
	folder, name := path.Split(strings.TrimSuffix(p, "/"))
	write, _, hasKind := strings.Cut(name, ".")
	_, isWrite := catalog.ParseWrite(write)
	if !isWrite || !hasKind || path.Base(folder) != connectors.WritingFolder {
		return "", ""
	}
	return write, Kind(name[len(write):])
}

// Marks are the markers of one write.
type Marks map[Kind]connectors.Object

// Has reports whether there is a marker of a kind.
func (m Marks) Has(k Kind) bool { return m[k].Path != "" }

// Unpublished reports whether the pending marker is in effect.
func (m Marks) Unpublished() bool { return m.Has(Pending) && !m.Has(Done) }

// Uncommitted reports whether other warehouses ignore the files of the write.
func (m Marks) Uncommitted() bool {
	committed := m.Has(Outcome) && m[Outcome].Size == 0 && !strings.HasSuffix(m[Outcome].Path, "/")
	return m.Has(Void) || m.Unpublished() && !committed
}

// Aborted reports whether the write can no longer commit.
func (m Marks) Aborted() bool { return m.Has(Void) || m.Uncommitted() && m.Has(Outcome) }

// unattended reports whether the write is undecided, and has no lease by which the next writer would settle it.
func (m Marks) unattended() bool {
	leaseMayBeAbove := strings.Contains(path.Base(homeOf(m[Pending].Path)), "=")
	return m.Uncommitted() && !m.Aborted() && !m.Has(Lease) && !leaseMayBeAbove
}

// ByWrite sorts the markers among objects. Temporary files are under the write "", with their paths as kinds.
func ByWrite(objects []connectors.Object) map[string]Marks {
	all := map[string]Marks{}
	for _, o := range objects {
		write, k := markerAt(o.Path)
		if isUnfinished(o.Path) {
			k = Kind(o.Path)
		} else if write == "" {
			continue
		}
		if all[write] == nil {
			all[write] = Marks{}
		}
		all[write][k] = o
	}
	return all
}

// MarksIn lists the markers of the writes to root; see ByWrite.
func MarksIn(ctx context.Context, set *connectors.Set, root string) (map[string]Marks, error) {
	objects, err := children(ctx, set, root+"/"+connectors.WritingFolder)
	if err != nil {
		return nil, listError(root, err)
	}
	return ByWrite(objects), nil
}

// pendingIn returns the set of uncommitted writes to root.
func pendingIn(ctx context.Context, set *connectors.Set, root string) (map[string]bool, error) {
	all, err := MarksIn(ctx, set, root)
	pending := map[string]bool{}
	for write, marks := range all {
		pending[write] = marks.Uncommitted()
	}
	return pending, err
}

// Publish removes the pending marker of a write that has committed, is void, or has no files any more.
func Publish(ctx context.Context, set *connectors.Set, root, write string) error {
	err := set.RemoveFiles(ctx, Pending.Path(root, write))
	if diag.KindOf(err) == diag.Denied {
		return Mark(ctx, set, Done.Path(root, write))
	}
	return errors.Join(err, set.RemoveEmpty(ctx, root+"/"+connectors.WritingFolder, root))
}
