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

// movedLabel says that a rename has taken the table's files to another folder. The next Label removes it.
const movedLabel = labelPrefix + "moved"

// formerLabel and a stamp say that the labeled table had that name before a rename. The entry is newer than all files
// with the stamp, so a lifecycle rule expires it after them.
const formerLabel = labelPrefix + "was-"

func isFormerLabel(name string) bool { return strings.HasPrefix(name, formerLabel) }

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

// Label records the name of the table in a folder, or that it has none if table is "".
func Label(ctx context.Context, set *connectors.Set, folder, table string, formerNames ...string) error {
	old, err := labels(ctx, set, folder)
	label, within := labelOf(table), folder+"/"+Folder+"/"
	if err == nil && table != "" && !slices.Contains(old, label) {
		err = visibility.PutEntry(ctx, set, within+label)
	}
	for _, former := range formerNames {
		if err == nil {
			err = visibility.PutEntry(ctx, set, within+formerLabel+ManagedStamp(former))
		}
	}
	sameTable := len(formerNames) > 0 || slices.Contains(old, label)
	for _, name := range old {
		stays := name == label || (sameTable && isFormerLabel(name))
		if err == nil && !stays {
			err = set.Remove(ctx, within+name)
		}
	}
	return err
}

// LabelMoved records that the table has left a folder.
func LabelMoved(ctx context.Context, set *connectors.Set, folder string) error {
	return visibility.PutEntry(ctx, set, folder+"/"+Folder+"/"+movedLabel)
}

// Moved reports whether LabelMoved was called after the last Label.
func Moved(ctx context.Context, set *connectors.Set, folder string) (bool, error) {
	names, err := labels(ctx, set, folder)
	return slices.Contains(names, movedLabel), err
}

// Match is how the label of a folder relates to the name of a table.
type Match int

// Earlier versions left all folders Unlabeled.
const (
	Unlabeled Match = iota
	SameName
	OtherName
)

// MatchLabel compares the label of a folder with the name of a table.
func MatchLabel(ctx context.Context, set *connectors.Set, folder, table string) (Match, error) {
	names, err := labels(ctx, set, folder)
	return matchLabels(names, table), err
}

func matchLabels(names []string, table string) Match {
	namesTable := func(name string) bool { return name != movedLabel && !isFormerLabel(name) }
	switch {
	case slices.Contains(names, labelOf(table)):
		return SameName
	case slices.ContainsFunc(names, namesTable):
		return OtherName
	}
	return Unlabeled
}
