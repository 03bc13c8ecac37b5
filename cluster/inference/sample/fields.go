package sample

import (
	"context"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/infer"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// This file finds a column that a statement names among the fields of other formats. A pattern gives those their names,
// so a search of the text would not find them.

// findField is like search followed by add, for a table that detects formats. The samples are tried first.
func (t *guessed) findField(ctx context.Context, n needle, in searchScope) (changed bool, err error) {
	name := strings.ToLower(n.text)
	if !t.options.DetectsFormats() || t.samples == nil || t.hasColumn(name) {
		return false, nil
	}
	all := *t.Table
	if all.options.AllFields = true; t.CanDetectFormats() {
		if err := all.inferAgain(); err != nil {
			return false, err
		}
	}
	if keyed := all; n.addsKeys && !all.hasColumn(name) {
		keyed.options.Keys = true
		if err := keyed.inferAgain(); err != nil {
			return false, err
		} else if keyed.hasColumn(name) {
			all = keyed
		}
	}
	if !all.hasColumn(name) && t.partial && t.CanDetectFormats() {
		trial, err := all.OpenWith(name, t.options.Encoding)
		if err != nil {
			return false, err
		}
		found, _, err := t.searchWith(ctx, trial, needle{text: name, isField: true}, in)
		if err != nil {
			return false, err
		}
		all.samples = slices.Clone(all.samples)
		if _, err := all.add(ctx, found); err != nil {
			return false, err
		}
	}
	if all.hasColumn(name) {
		*t.Table = all
	}
	return t.hasColumn(name), nil
}

// appendWithField appends a chunk if any of its records has a value in the last column.
func (s *searcher) appendWithField(dst, chunk []byte) ([]byte, error) {
	values, err := s.table.LastColumn(chunk)
	if err != nil {
		return dst, err
	}
	for row := range values.N {
		if !values.IsNull(row) {
			s.left = 0 // a scan corrects the type
			return append(append(dst, chunk...), '\n'), nil
		}
	}
	return dst, nil
}

// withFieldsOfLines returns stored with the fields that the sample of t has in other formats. Scans do not count those
// as unknown keys if a column has the text of their lines.
func (t *Table) withFieldsOfLines(stored *catalog.Table) (*catalog.Table, error) {
	namesOthers := func(p infer.Prop) bool { return p.Key == property.OtherFormats.Key }
	if !property.DetectsFormat(stored.Properties()) || !slices.ContainsFunc(t.Table, namesOthers) {
		return stored, nil
	}
	return t.extended(stored)
}

// samplePrograms adds the starts of many more files to the samples. Each container or tag may be another program with
// fields of its own, and a stored table gets no columns later.
func (t *Table) samplePrograms(ctx context.Context, files []connectors.Object) error {
	const most = 128
	files = slices.DeleteFunc(slices.Clone(filesource.ToSample(files)), func(o connectors.Object) bool {
		return t.sampleOf(o.Path) >= 0
	})
	return t.sampleStarts(ctx, evenly(files, most), func(connectors.Object) int64 { return lookedBytes })
}
