package sample

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/ast"
)

// Named is a table to be created from the files at a location.
type Named struct{ Name, Location string }

// Statement returns the statement that makes n a temporary table.
func (n Named) Statement() string {
	return "create temporary table " + ast.QuoteName(n.Name) + " like file " + ast.Quote(n.Location)
}

// Tables returns one table for each group of same-format files at each path. Paths of individual files in the same folder count as one path. The notes
// report which files are left out, and which could not be separated by format.
func Tables(ctx context.Context, set *connectors.Set, paths []string) (tables []Named, notes []string, err error) {
	places, err := placesOf(ctx, set, paths)
	if err != nil {
		return nil, nil, err
	}
	for _, p := range places {
		found, told, err := p.tables(ctx)
		if err != nil {
			return nil, nil, err
		}
		tables, notes = append(tables, found...), append(notes, told...)
	}
	return distinct(tables), notes, nil
}

// Unsorted is like Tables, but returns one table per path without grouping the files by format. It is for files that this process cannot inspect.
func Unsorted(paths []string) (tables []Named) {
	for _, p := range paths {
		tables = append(tables, Named{TableName(p), p})
	}
	return distinct(tables)
}

// distinct appends a number to each table name that duplicates an earlier name.
func distinct(tables []Named) []Named {
	for i := range tables {
		for n, base := 2, tables[i].Name; slices.ContainsFunc(tables[:i], func(t Named) bool { return t.Name == tables[i].Name }); n++ {
			tables[i].Name = fmt.Sprintf("%s_%d", base, n)
		}
	}
	return tables
}

// place is a set of files that Tables examines together: a folder, a glob pattern, or individually named files from one folder.
type place struct {
	given    string // the first path as it was written
	location string // the same, absolute
	folder   string // of single files; else ""
	store    connectors.Store
	files    []connectors.Object
}

func placesOf(ctx context.Context, set *connectors.Set, paths []string) (places []*place, err error) {
	for _, given := range paths {
		p := &place{given: given}
		if p.location, err = connectors.Absolute(given); err != nil {
			return nil, err
		}
		if p.store, err = set.Store(p.location); err != nil {
			return nil, err
		}
		if p.files, _, err = listFiles(ctx, p.store, p.location, searchedFiles); err != nil {
			return nil, err
		}
		if len(p.files) == 1 && p.files[0].Path == p.location && !connectors.Hidden(path.Base(p.location)) { // a pattern would leave a hidden one out
			p.folder, _ = path.Split(p.location)
		}
		i := slices.IndexFunc(places, func(known *place) bool {
			return known.location == p.location || p.folder != "" && known.folder == p.folder
		})
		if i < 0 {
			places = append(places, p)
		} else if p.folder != "" && !slices.ContainsFunc(places[i].files, func(o connectors.Object) bool { return o.Path == p.location }) {
			places[i].files = append(places[i].files, p.files...)
		}
	}
	return places, nil
}

func (p *place) tables(ctx context.Context) (tables []Named, notes []string, err error) {
	whole := []Named{{TableName(p.given), p.given}}
	if len(p.files) < 2 { // without any, making the table says so
		return whole, nil, nil
	}
	kinds, others, err := (&sorter{store: p.store, most: 256, few: 32, families: true}).kinds(ctx, p.files)
	if err != nil {
		return nil, nil, err
	}
	for _, k := range kinds {
		if k.mixed != "" {
			notes = append(notes, k.mixed)
		}
	}
	l := &locator{folder: p.folder}
	if p.folder == "" {
		if len(kinds) == 1 && len(others) == 0 {
			return whole, notes, nil
		}
		if l, err = newLocator(ctx, p.store, p.location, p.files); err != nil {
			return nil, nil, err
		}
	}
	for _, k := range kinds {
		t := Named{k.name(l), l.of(k.files)}
		if t.Location == "" {
			return whole, append(notes, fmt.Sprintf("%s contains several kinds of files, and no file name pattern separates them", p.given)), nil
		}
		if len(kinds) == 1 && p.folder == "" {
			t.Name = whole[0].Name
		}
		tables = append(tables, t)
	}
	if len(others) > 0 {
		notes = append(notes, "skipped, because they are not data files: "+someNames(others))
	}
	return tables, notes, nil
}

// name returns a name for the table of k: the name of its folder if it has its own folder, or else the common prefix of its file names.
func (k *kind) name(l *locator) string {
	folder := l.commonFolder(k.files)
	if folder != l.folder && l.of(k.files)+"/" == folder {
		return TableName(folder)
	}
	var common []string
	for i, f := range k.files {
		words := strings.Split(TableName(strings.ReplaceAll(plain(path.Base(f.Path)), "?", "_")), "_")
		if i == 0 {
			common = words
		}
		n := 0
		for n < min(len(common), len(words)) && common[n] == words[n] {
			n++
		}
		common = common[:n]
	}
	if len(k.files) > 1 { // the year of sales-2024-05 is no part of the name
		for len(common) > 1 && strings.Trim(common[len(common)-1], digits) == "" {
			common = common[:len(common)-1]
		}
	}
	if len(common) > 0 {
		return strings.Join(common, "_")
	}
	largest := slices.MaxFunc(k.files, func(a, b connectors.Object) int { return int(a.Size - b.Size) })
	stem, _, _ := strings.Cut(masked(path.Base(largest.Path)), "*")
	return TableName(cmp.Or(stem, folder))
}
