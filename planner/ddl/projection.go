package ddl

import (
	"context"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/projection"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// anchorTemplate makes the partition location template of t absolute if it is a local path, as is done for LOCATION. It does so only if the current
// statement sets the template. The callback reports whether the statement sets a given property.
func (e *Env) anchorTemplate(t *catalog.Table, set func(key string) bool, at diag.Span) (err error) {
	for key, template := range t.Props {
		local := template != "" && !strings.HasPrefix(template, "${") && (!strings.Contains(template, "://") || strings.HasPrefix(template, "file:"))
		if strings.EqualFold(key, property.Template.Key) && set(key) && local && t.Catalog == "" {
			if t.Props[key], err = e.Locate(template, at); err != nil {
				return err
			}
		}
	}
	return nil
}

// moveTemplate makes the location template of t follow from the folder old to the location of t. It warns if the
// template points elsewhere, because the location then does not decide which rows t has.
func (e *Env) moveTemplate(t *catalog.Table, old string) {
	template := func() string { return t.Properties()[property.Template.Key] }
	within := func(folder string) bool {
		return strings.HasPrefix(catalog.Canonical(template()), catalog.Canonical(folder)+"/")
	}
	location := t.Location
	if template() == "" || within(location) {
		return
	}
	t.Location = old
	t.Moved(strings.TrimSuffix(location, "/"), "")
	t.Location = location
	if !within(location) && property.Projection.Get(t.Props) {
		e.Warn(warning.IgnoredOption.Newf("the location of %s has no effect on its rows, which come from %s: set the property %q",
			t.FullName(), template(), property.Template.Key).OnTable(t.FullName()))
	}
}

// WarnProjection warns if the partition projection of t generates values that do not fit their columns. It also warns if t discovers its partitions
// differently than its previous definition, old, did. old is nil for a new table.
func (e *Env) WarnProjection(ctx context.Context, old, t *catalog.Table) error {
	switch {
	case old != nil && old.PathPartitioned() && !t.PathPartitioned():
		e.Warn(warning.Partitions.New(t.FullName() + " now reads only the partitions that are registered: " +
			"MSCK REPAIR TABLE registers its other folders"))
	case old != nil && !old.PathPartitioned() && t.PathPartitioned():
		e.Warn(warning.Partitions.New(t.FullName() + " no longer uses its registered partitions, " +
			"nor their own locations and formats"))
	}
	p, err := projection.Of(t)
	if p == nil {
		return err
	}
	var samples []catalog.PartitionSpec
	for i := range t.Partition {
		values, err := p.Values(i, e.Now)
		if err != nil { // injected values come with a query, which also reports other errors
			continue
		}
		if kind := t.Properties()["projection."+t.Partition[i].Name+".type"]; len(values) > 2 && !strings.EqualFold(kind, "enum") {
			values = []string{values[0], values[len(values)-1]} // checking the ends of a range is enough
		}
		for _, v := range values {
			if v != strings.TrimSpace(v) {
				e.Warn(warning.Definition.Newf("the projected value %q of %s includes its spaces, so the folder for %q is not read",
					v, t.Partition[i].Name, strings.TrimSpace(v)).OnTable(t.FullName()))
			}
			sample := slices.Repeat([]catalog.Value{{Null: true}}, len(t.Partition))
			sample[i] = catalog.Value{Text: v}
			samples = append(samples, catalog.PartitionSpec{Values: sample})
		}
	}
	return e.WarnUnreadable(ctx, t, samples)
}
