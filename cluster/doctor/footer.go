package doctor

import (
	"context"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/proto/meter"
)

// Footer opens the file o of t, which must be columnar.
func (t Table) Footer(ctx context.Context, o connectors.Object) (columnar.File, error) {
	store, err := t.Set.Store(o.Path)
	if err != nil {
		return nil, err
	}
	return serde.Columnar(t.Format.Reader()).OpenObject(meter.For(ctx, meter.Sample), store, o)
}

// ByPosition reports whether t, which must be columnar, ignores the names in f.
func ByPosition(t *catalog.Table, f columnar.File) bool {
	format := serde.Columnar(t.Format.Reader())
	return format.Matching(t.Properties(), catalog.ColumnNames(t.Columns), catalog.ColumnNames(t.Partition)).ByPosition(f)
}

// Misplaced returns a description of a column whose position in the columnar file o differs from its position in t, or "" if there is no such column.
func (t Table) Misplaced(ctx context.Context, o connectors.Object) (string, error) {
	if o.Size == 0 {
		return "", nil
	}
	f, err := t.Footer(ctx, o)
	if err != nil {
		return "", err
	}
	return t.Checks().Misplaced(f), nil
}
