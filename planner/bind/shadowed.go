package bind

import (
	"cmp"
	"slices"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/proto/warning"
)

// warnShadowed warns if a view reads t in place of the permanent table of that name, as it does in Hive.
func (b *binder) warnShadowed(t *catalog.Table) {
	whole := cmp.Or(b.env.Snapshot.Whole, b.env.Snapshot)
	if len(b.views) > 0 && t.Temporary && slices.Contains(whole.Shadowed, t.FullName()) {
		b.warn(warning.ShadowedTable.Newf("view %s reads the temporary table %s in place of the permanent one: "+
			"drop or rename the temporary table", b.views[0], t.FullName()).OnTable(t.FullName()))
	}
}
