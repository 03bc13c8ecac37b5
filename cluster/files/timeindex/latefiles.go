package timeindex

import (
	"context"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/sharedindex"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/timecolumn"
	"github.com/winnowdb/winnow/proto/warning"
)

const (
	// lateFolder is the folder of the warehouse that has the late files of all tables.
	lateFolder = ".late-files"
	// tableFolder stands for the table's folder in a stored path, since a rename moves that of a managed table.
	tableFolder = "./"
)

// LateFiles keeps in the warehouse which files of a table contradict their paths. With a declared time column they
// decide the rows of a query, so they must not depend on a cache.
type LateFiles struct {
	index  Index
	folder string // of the table, with a slash at its end
	// Each record is stored under all kinds. One has the location, which serves a table that is declared again.
	// The other has the table's ID, which outlasts a rename of the table or of its time column.
	kinds []sharedindex.Kind
}

// OpenLateFiles returns the LateFiles of t. It reads nothing yet.
func OpenLateFiles(ctx context.Context, stores *connectors.Set, warehouse string, t *catalog.Table) LateFiles {
	all := sharedindex.Place{Stores: stores, Folder: warehouse + "/" + lateFolder, Root: lateFolder, MayBeEmpty: true}
	folder, _ := connectors.Glob(t.Location)
	l := LateFiles{index: Of(nil, t), folder: strings.TrimSuffix(folder, "/") + "/"}
	l.index.shared = all.Open(ctx)
	l.kinds = []sharedindex.Kind{kindOf("late at", l.index.key.Sum)}
	if isInWarehouse := t.ID != 0 && t.Catalog == "" && !t.Temporary; isInWarehouse {
		l.kinds = append(l.kinds, kindOf("late in", t.ID))
	}
	return l
}

// Keep stores those of the records that column would need without any slack, since that can be lowered. Earlier
// records stay: their files may be archived, or belong to another table at this location.
func (l LateFiles) Keep(records []Record, column timecolumn.Column) error {
	column.Slack = 0
	var late []Record
	for _, r := range records {
		if !r.IsLate(&column) {
			continue
		}
		if below, ok := strings.CutPrefix(r.Path, l.folder); ok {
			r.Path = tableFolder + below
		}
		late = append(late, r)
	}
	for _, kind := range l.kinds {
		if err := l.index.addShared(kind, late); err != nil {
			return err
		}
	}
	return l.index.shared.Commit(false)
}

// Find is like Index.Find. It warns of records that cannot be read.
func (l LateFiles) Find(wanted timecolumn.Wanted, warn warning.Func) (files []timecolumn.File, _ error) {
	for _, kind := range l.kinds {
		found, err := l.index.findShared(kind, wanted)
		if err != nil {
			return nil, err
		}
		files = append(files, found...)
	}
	for i, f := range files {
		if below, ok := strings.CutPrefix(f.Path, tableFolder); ok {
			files[i].Path = l.folder + below
		}
	}
	for _, w := range l.index.shared.Warnings() {
		warn(warning.DamagedFile.New("late rows may be missing: " + w.Text))
	}
	return files, nil
}
