package smallfiles

import (
	"context"
	"fmt"
	"iter"
	"path"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/discover"
	"github.com/winnowdb/winnow/catalog/layout"
	"github.com/winnowdb/winnow/connectors"
)

// Readers is the tables and partitions that may read the files.
type Readers struct {
	byFolder map[string][]*reader
	resolved map[string]string // the folders of files
}

type reader struct {
	catalog.Owner
	reads    func(resolved string) bool
	written  string // Folder as the table spells it
	selector *connectors.Selector
	layout   *layout.Layout
}

// FindReaders returns the Readers of some folders of t. recursive is as in catalog.Owner.Reader.
func FindReaders(
	ctx context.Context, source catalog.Warehouse, t *catalog.Table, folders []string, recursive bool,
) (*Readers, error) {
	owners, err := source.Owners(ctx, catalog.Question{Locations: folders, Depth: catalog.Attached, Partial: true})
	if err != nil {
		return nil, err
	}
	own := catalog.At(folders...).Filter(new(catalog.Resolver), t.Owners()) // in case its catalog cannot be listed
	return newReaders(append(owners, own...), recursive), nil
}

func newReaders(owners []catalog.Owner, recursive bool) *Readers {
	all := &Readers{byFolder: map[string][]*reader{}, resolved: map[string]string{}}
	for _, o := range owners {
		if !o.Live() {
			continue
		}
		r := &reader{Owner: o, reads: o.Reader(recursive), selector: discover.Selector(o.Table)}
		r.written = strings.TrimSuffix(strings.TrimSuffix(o.Location, o.Pattern()), "/")
		r.layout, _ = layout.Of(o.Table) // a table with a wrong layout cannot be read
		all.byFolder[o.Folder] = append(all.byFolder[o.Folder], r)
	}
	return all
}

// of yields the readers of a file, each with its spelling of the path.
func (all *Readers) of(file string) iter.Seq2[*reader, string] {
	folder := connectors.Parent(file)
	if _, known := all.resolved[folder]; !known {
		all.resolved[folder] = new(catalog.Resolver).Literal(folder)
	}
	file = all.resolved[folder] + "/" + path.Base(file)
	return func(yield func(*reader, string) bool) {
		for _, up := range catalog.Upwards(file) {
			for _, r := range all.byFolder[up] {
				written := r.written + file[len(up):]
				if r.reads(file) && !r.selector.Excludes(written) && !yield(r, written) {
					return
				}
			}
		}
	}
}

// Harmed returns another table or partition whose rows could change if t merges g, or nil.
func (all *Readers) Harmed(t *catalog.Table, g Group) *catalog.Owner {
	for r := range all.of(g.Files[0].Path) {
		if !r.Is(t) && !findsSameRecords(t, r.Table) {
			return &r.Owner
		}
	}
	return nil
}

// meaning is equal for files that have the same readers, and the same periods in their layouts.
func (all *Readers) meaning(file string) (text string) {
	for r, written := range all.of(file) {
		text += fmt.Sprintf("%p %t ", r, r.selector.Match(written))
		below, ok := strings.CutPrefix(written, strings.TrimSuffix(r.selector.Folder, "/")+"/")
		if ok && r.layout != nil {
			text += fmt.Sprint(r.layout.Period(below, len(below)))
		}
	}
	return text
}
