package sample

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/zeebo/xxh3"

	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/infer"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// This file describes what a file has changed in an inferred table, for later statements; see recall.go.

// correction is what one version of a file has shown beyond the sample.
type correction struct {
	File    connectors.Object
	Family  string            // infer.Guess.Family before the correction
	Table   uint64            // guessed.identity of the table that was corrected
	Changes map[string]change // by the keys of an outline; empty if no definition fits the file
	// StopsAny is set if the file can also stop a scan that reads nothing of what has changed.
	StopsAny bool
	// Late is set if the statement could not restart, so the files after this one are unchecked.
	Late bool
	// Misfit repeats the correction without a scan. It is nil if the records are not kept.
	Misfit *diag.Misfit
}

// change holds the digests of a column or field in two outlines. 0 means that it does not exist.
type change struct{ Before, After uint64 }

// id is the same for corrections with the same effect, of which one is enough.
func (c correction) id() uint64 { return xxh3.Hash(fmt.Appendln(nil, c.Table, c.Changes, c.StopsAny)) }

// newKeys returns the columns and fields that c adds, sorted.
func (c correction) newKeys() []string {
	existed := func(path string) bool { return c.Changes[path].Before != 0 }
	return slices.DeleteFunc(slices.Sorted(maps.Keys(c.Changes)), existed)
}

// outline has a digest of how each column and field of a table is read, by its dotted path in lower case.
type outline map[string]uint64

// wholeTable is the path in an outline for the format and its properties.
const wholeTable = ""

func (t *Table) outline() outline {
	o := outline{}
	o.add(wholeTable, t.Log, t.SerDe)
	for _, p := range slices.Concat(t.Props, t.Table) {
		isOfColumns := property.Mapping.Names(p.Key) || p.Key == property.DecimalSeparator.Key
		if !isOfColumns {
			o.add(wholeTable, p)
		}
	}
	for _, c := range t.Columns {
		props := map[string]string{}
		t.AddPropsOf(c, props, map[string]string{})
		o.add(c.Name, props)
		typ, _ := datatype.Parse(c.Type) // inference has written it
		o.addType(c.Name, typ)
		for _, p := range slices.Concat(c.Mostly, c.Shapes) {
			o.add(c.Name+p.Key, p.Value)
		}
	}
	for _, path := range t.Unseen() {
		o.add(path, "unseen")
	}
	return o
}

func (o outline) add(path string, facts ...any) {
	o[strings.ToLower(path)] += xxh3.Hash(fmt.Appendln(nil, facts...))
}

func (o outline) addType(path string, t arrow.DataType) {
	switch t := t.(type) {
	case *arrow.StructType:
		o.add(path, "struct")
		for _, f := range t.Fields() {
			o.addType(path+"."+f.Name, f.Type)
		}
	case *arrow.ListType:
		o.add(path, "array")
		o.addType(path, t.Elem())
	default:
		o.add(path, t)
	}
}

// changesTo returns the paths that differ in after.
func (o outline) changesTo(after outline) map[string]change {
	changes := map[string]change{}
	for _, side := range []outline{o, after} {
		for path := range side {
			if o[path] != after[path] {
				changes[path] = change{o[path], after[path]}
			}
		}
	}
	return changes
}

// identity is the same for tables that read the same files with the same options.
func (t *guessed) identity() uint64 {
	options, _ := exactJSON(t.options) // a digest needs no exact text
	return xxh3.Hash(fmt.Appendln(options, t.Location, t.Exclude, t.enriched != nil, t.opened != nil))
}

// learn stores that the file at path has changed t, which was before. m is nil unless it has stopped a scan.
func (g *Guesses) learn(ctx context.Context, t *guessed, before *Table, path string, m *diag.Misfit) error {
	c := correction{Family: before.Family, Table: t.identity(), Late: g.isLate}
	c.Changes = before.outline().changesTo(t.outline())
	onlyAddsColumns := len(t.Columns)-len(before.Columns) == len(c.Changes)
	stoppedNamed := m != nil && onlyAddsColumns && !g.starred
	endsChecks := len(c.Changes) == 0 || g.rounds >= maxRounds
	c.StopsAny = endsChecks || stoppedNamed || t.mayRename(before, c.newKeys())
	var err error
	if c.File, err = t.versionOf(ctx, path); err != nil {
		return err
	}
	if g.Cache.Disk != nil && g.Cache.Settled(c.File) {
		c.Misfit = m
	}
	t.learnt = append(t.learnt, c)
	g.Cache.keep(t.root(), c)
	return nil
}

// mayRename reports whether a scan may take one of the added columns for another name of a column of before.
func (t *Table) mayRename(before *Table, added []string) bool {
	if t.footers == nil {
		return t.Format() == infer.FormatCSV && slices.ContainsFunc(added, serde.NamesTime)
	}
	isNew := func(c arrow.Field) bool { return !before.hasColumn(c.Name) }
	return slices.ContainsFunc(t.footers.schemas, func(f footer) bool {
		return len(f.columns) < len(t.Columns) && slices.ContainsFunc(f.columns, isNew)
	})
}

// versionOf returns the file at path as the statement has listed it, or else as it is now, with the size 0 if it is gone.
func (t *Table) versionOf(ctx context.Context, path string) (connectors.Object, error) {
	if o, ok := t.listed[path]; ok {
		return o, nil
	}
	files, _, err := filesource.Survey(ctx, t.set, filesource.Selection{Location: path})
	if len(files) > 0 {
		if t.listed != nil {
			t.listed[path] = files[0]
		}
		return files[0], err
	}
	if errors.Is(err, fs.ErrNotExist) || diag.KindOf(err) == diag.NotFound {
		err = nil
	}
	return connectors.Object{Path: path}, err
}
