package optimize

import (
	"context"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/warning"
)

// Misfits returns a warning for each partition column of a finished scan whose invalid values affect the result,
// because a condition has tested them or because the scan returns them.
func Misfits(ctx context.Context, session *funcs.Session, s *logical.Scan) (warning.List, error) {
	k := &keyFilter{env: &Env{Session: session}, scan: s}
	if tested := s.Pruned.Filter.Misfits; tested != nil {
		k.misfits = tested.Settled()
	}
	converted := slices.DeleteFunc(slices.Clone(s.Columns), func(c logical.ScanColumn) bool {
		return c.Source != logical.PartitionKey || datatype.IsText(c.Field.T)
	})
	if len(converted) == 0 {
		return k.misfits, nil
	}
	parts := make([]catalog.PartitionSpec, len(s.Pruned.Partitions))
	for i, p := range s.Pruned.Partitions {
		parts[i].Values = p.Values
	}
	keys := catalog.PartitionKeys(s.Table, parts, len(s.Table.Partition))
	defer keys.Release()
	typed, err := k.typed(ctx, keys)
	if err != nil {
		return nil, err
	}
	defer typed.Release()
	for _, c := range converted {
		k.noteMisfit(keys, typed, c.Index, slices.Repeat([]bool{true}, len(parts)))
	}
	return k.misfits, nil
}

// noteMisfits notes the invalid values in keys that a condition tests, unless others exclude their partitions anyway.
func (k *keyFilter) noteMisfits(ctx context.Context, keys, typed arrow.Record) error {
	for i, values := range typed.Columns() {
		if values.NullN() == keys.Column(i).NullN() {
			continue
		}
		tests := func(e expr.Expr) bool {
			return slices.ContainsFunc(expr.Columns(e), func(id uint32) bool { return k.key(id) == i })
		}
		if !slices.ContainsFunc(k.scan.Filters, tests) {
			continue
		}
		wanted, err := k.satisfy(ctx, slices.DeleteFunc(slices.Clone(k.conds), tests), keys, typed, false)
		if err != nil {
			return err
		}
		k.noteMisfit(keys, typed, i, wanted)
	}
	return nil
}

// noteMisfit notes the first invalid value of partition column i among the wanted rows.
func (k *keyFilter) noteMisfit(keys, typed arrow.Record, i int, wanted []bool) {
	t, texts := k.scan.Table, keys.Column(i)
	column := t.Partition[i]
	if slices.ContainsFunc(k.misfits, func(w warning.Warning) bool { return w.Column == column.Name }) {
		return
	}
	for row := range wanted {
		invalid := typed.Column(i).IsNull(row) && texts.IsValid(row) && texts.ValueStr(row) != ""
		if invalid && wanted[row] {
			k.misfits.Add(warning.BadPartitionValue.Newf("the partition value %s of %s is not a valid %s and is read as NULL",
				t.FolderName(keys, row, i), t.FullName(), datatype.Name(column.Type)).OnTable(t.FullName()).OfColumn(column.Name))
			return
		}
	}
}
