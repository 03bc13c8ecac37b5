package scan

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// checkFooter is like checkFit for the schema of a columnar file.
func (p *columnarScan) checkFooter(f columnar.File, rng *winnowpb.FileRange) error {
	if !p.spec.Guessed || len(p.want) == 0 {
		return nil
	}
	names := f.Names()
	needsAll := readsAllColumns(p.spec)
	for _, c := range p.want {
		i := slices.Index(names, c.Name)
		if i < 0 {
			needsAll = true // for warnOfNames
		} else if hides(c.Type, f.Stored(i), c.Fields) {
			return p.footerMisfit(rng, "has a type of "+c.Name+" that the sample lacked")
		}
	}
	if !needsAll || slices.Equal(names, p.names) {
		return nil
	}
	for _, name := range names {
		isKey := slices.ContainsFunc(p.spec.PartitionColumns, func(c *winnowpb.Field) bool { return c.Name == name })
		if !isKey && !slices.Contains(p.names, name) {
			return p.footerMisfit(rng, "has the column "+name+", which the sample lacked")
		}
	}
	return nil
}

func (p *columnarScan) footerMisfit(rng *winnowpb.FileRange, what string) error {
	return p.misfit(&openFile{rng: rng}, nil, what)
}

// hides reports whether reading the given fields of a stored type as t drops a field, or turns values into strings.
func hides(t, stored arrow.DataType, fields []string) bool {
	if t.ID() != stored.ID() {
		return datatype.IsText(t) && stored.ID() != arrow.NULL
	}
	switch t := t.(type) {
	case *arrow.MapType:
		return hides(t.ItemType(), stored.(*arrow.MapType).ItemType(), nil)
	case *arrow.ListType:
		return hides(t.Elem(), stored.(*arrow.ListType).Elem(), fields)
	case *arrow.StructType:
		return slices.ContainsFunc(stored.(*arrow.StructType).Fields(), func(f arrow.Field) bool {
			below, wanted := columnar.Within(fields, f.Name)
			own, has := t.FieldByName(f.Name)
			return wanted && (!has || hides(own.Type, f.Type, below))
		})
	}
	return false
}
