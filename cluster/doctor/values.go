package doctor

import (
	"context"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/connectors"
)

// HasRows reports whether t finds a row in the file o.
func (t Table) HasRows(ctx context.Context, o connectors.Object) (has bool, err error) {
	if o.Size == 0 {
		return false, nil
	}
	err = readColumns(ctx, t.Set, t.Table, nil, fileRange(o, nil), 1, func(rec arrow.Record) {
		has = has || rec.NumRows() > 0
	})
	return has, err
}

// LosesValues reports whether a sampled file has values for a column of t, but none under its name in the next
// definition.
func (t Table) LosesValues(ctx context.Context, oldName string, next *catalog.Table, newName string) (bool, error) {
	const sampledFiles = 8
	files, err := t.filesNearEnds(ctx)
	if err != nil {
		return false, err
	}
	for _, f := range filesource.Spread(files, sampledFiles) {
		had, err := hasValues(ctx, t.Set, t.Table, oldName, f.Object)
		if err != nil {
			return false, err
		}
		if !had {
			continue
		}
		if has, err := hasValues(ctx, t.Set, next, newName, f.Object); !has {
			return err == nil, err
		}
	}
	return false, nil
}

// hasValues reports whether a column is not NULL in one of the first rows of a file.
func hasValues(
	ctx context.Context, set *connectors.Set, t *catalog.Table, column string, o connectors.Object,
) (has bool, err error) {
	const sampledRows = 10_000
	err = readColumns(ctx, set, t, []int{t.ColumnIndex(column)}, fileRange(o, nil), sampledRows, func(rec arrow.Record) {
		has = has || rec.Column(0).NullN() < rec.Column(0).Len()
	})
	return has, err
}
