package ddl

import (
	"fmt"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/proto/diag"
)

// settleProjection makes a local template absolute, as a LOCATION is, and warns of dates that their column cannot hold. It looks only at the
// properties of t that set says were set now.
func (e *Env) settleProjection(t *catalog.Table, set func(key string) bool, at diag.Span) (err error) {
	for key, template := range t.Props {
		local := template != "" && !strings.HasPrefix(template, "${") && (!strings.Contains(template, "://") || strings.HasPrefix(template, "file:"))
		if strings.EqualFold(key, catalog.TemplateProperty) && set(key) && local && t.Catalog == "" {
			if t.Props[key], err = e.Locate(template, at); err != nil {
				return err
			}
		}
	}
	props := t.Properties()
	for _, c := range t.Partition {
		key := "projection." + c.Name + ".format"
		if format := props[key]; c.Type.ID() == arrow.DATE32 && set(key) && format != "" && !strings.HasPrefix(strings.ToLower(format), "yyyy-mm-dd") {
			e.Warn(fmt.Sprintf("the values of %s, in the format %s, are not dates of SQL and are read as NULL: declare the column as string", c.Name, format))
		}
	}
	return nil
}
