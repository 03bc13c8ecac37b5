package ddl

import (
	"context"
	"maps"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/projection"
	"github.com/winnowdb/winnow/proto/diag"
)

// anchorTemplate makes the template of t absolute if it is local, as a LOCATION is, and if set says that it was set now.
func (e *Env) anchorTemplate(t *catalog.Table, set func(key string) bool, at diag.Span) (err error) {
	for key, template := range t.Props {
		local := template != "" && !strings.HasPrefix(template, "${") && (!strings.Contains(template, "://") || strings.HasPrefix(template, "file:"))
		if strings.EqualFold(key, catalog.TemplateProperty) && set(key) && local && t.Catalog == "" {
			if t.Props[key], err = e.Locate(template, at); err != nil {
				return err
			}
		}
	}
	return nil
}

// WarnProjection warns if the projection of t makes values that do not fit their columns, and if t no longer finds its partitions as old did.
// old is nil for a new table.
func (e *Env) WarnProjection(ctx context.Context, old, t *catalog.Table) error {
	switch {
	case old != nil && old.PathPartitioned() && !t.PathPartitioned():
		e.Warn(t.FullName() + " now reads only the partitions that are registered: MSCK REPAIR TABLE registers its other folders")
	case old != nil && !old.PathPartitioned() && t.PathPartitioned():
		e.Warn(t.FullName() + " no longer uses its registered partitions, nor their own locations and formats")
	}
	p, err := projection.Of(t)
	if p == nil || old != nil && maps.Equal(old.Props, t.Props) {
		return err
	}
	sample := make([]catalog.Value, len(t.Partition))
	for i := range sample {
		sample[i].Null = true
		if values, err := p.Values(i, e.Now); err == nil && len(values) > 0 { // injected values come with a query, which also reports other errors
			sample[i] = catalog.Value{Text: values[0]}
		}
	}
	return e.WarnUnreadable(ctx, t, []catalog.PartitionSpec{{Values: sample}})
}
