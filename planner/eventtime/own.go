package eventtime

import (
	"slices"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/text/logtime"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// This file is for the records of an inferred table whose time has a key or a notation that the sample lacked.

// OwnKeys returns the path of the scan column with their times, or nil if t has no such records. e may be nil.
func (e *Time) OwnKeys(t *catalog.Table) []string {
	isPartition := func(name string) bool { return t.ColumnIndex(name) < 0 }
	if e == nil || (e.Regex != "" && !property.DetectsFormat(t.Props)) || slices.ContainsFunc(e.Columns(), isPartition) {
		return nil
	}
	if t.Handler != "" || t.Version != nil || !serde.HasOwnTimes(t.Format.Reader(), t.Properties()) {
		return nil
	}
	var sources, refused []string
	for i, s := range e.Sources {
		if mayLackTime := i > 0 && e.Regex != "" && datatype.IsText(s[0].Type); !mayLackTime {
			sources = append(sources, s[0].Name())
		}
	}
	isUnion := property.OtherFormats.Get(t.Props) != "" // a key that is no time in one format may be that of another
	if isChosen := (Declared(t) && !isUnion) || property.TimeColumn.Get(t.Props) != ""; isChosen {
		chosen := e.Fields()
		for _, f := range fieldsOf(t, everyField) {
			if name := f.Name(); logtime.Rank(name) != logtime.NoRank && !slices.Contains(chosen, name) {
				refused = append(refused, name)
			}
		}
	}
	return serde.OwnTimeFields(sources, refused)
}

// Own returns the time in that column, on the clock of the session or of UTC.
func (e *Time) Own(b *expr.Builder, column expr.Expr, inUTC bool) expr.Expr {
	return b.Call(funcs.EventTime, column, expr.String(e.Zone), expr.Bool(inUTC),
		expr.Null(datatype.String), expr.Null(datatype.Timestamp))
}
