package doctor

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/smallfiles"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/ast"
)

// Doctor warns about a table that has at least smallFiles files with an average size below smallBytes, because reading each file costs a request.
const (
	smallFiles = 100
	smallBytes = 1 << 20
)

// sizes reports large numbers of small files.
func (d *doctor) sizes(ctx context.Context, files []File) error {
	sum, needsConsent := int64(0), !d.t.OwnsFolder() || d.t.Catalog != ""
	for _, f := range files {
		sum += f.Size
		needsConsent = needsConsent || !connectors.Below(f.Path, strings.TrimSuffix(d.t.Location, "/"))
	}
	average := sum / int64(len(files))
	if len(files) < smallFiles || average >= smallBytes {
		return nil
	}
	saved, err := d.t.savedByMerge(ctx, files)
	if err != nil {
		return err
	}
	mend, effect := "alter table "+d.name+" concatenate", ""
	switch {
	case saved < len(files)/2:
		mend = "create table " + ast.QuoteName(d.t.Name+"_packed") + " as select * from " + d.name
	case needsConsent:
		mend = "set winnow.force.overwrite=true;\n" + mend + ";\nset winnow.force.overwrite=false"
		effect = "; this moves the originals to the trash, even if other programs wrote them"
	}
	d.find(mend, "there are %d files of %d bytes on average: a few large files are faster to read%s",
		len(files), average, effect)
	return nil
}

// savedByMerge returns how many fewer files CONCATENATE would leave, judging by their names. It is 0 for a refusal.
func (t Table) savedByMerge(ctx context.Context, files []File) (saved int, _ error) {
	objects, specs := map[string][]connectors.Object{}, map[string]catalog.PartitionSpec{}
	for _, f := range files {
		folder, _ := connectors.Glob(cmp.Or(f.spec.Location, t.Location))
		folder = strings.TrimSuffix(folder, "/")
		objects[folder] = append(objects[folder], f.Object)
		specs[folder] = f.spec
	}
	readers, err := smallfiles.FindReaders(ctx, t.Source, t.Table, slices.Collect(maps.Keys(specs)), false)
	if err != nil || smallfiles.WhyNotMergeable(t.Table) != "" {
		return 0, err
	}
	for folder, spec := range specs {
		own, err := spec.Defined(t.Table)
		if err != nil || smallfiles.WhyNotMergeable(own) != "" {
			return 0, err
		}
		rotating := smallfiles.Rotating(objects[folder])
		stays := func(o connectors.Object) bool { return o.Size == 0 || rotating[o.Path] }
		groups, _ := smallfiles.Groups(slices.DeleteFunc(objects[folder], stays), readers, math.MaxInt64)
		for _, g := range groups {
			if readers.Harmed(own, g) != nil {
				return 0, nil
			}
			saved += len(g.Files) - 1
		}
	}
	return saved, nil
}
