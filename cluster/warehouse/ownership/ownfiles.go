package ownership

import (
	"context"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
)

// SparesOthers reports whether DROP and vacuum remove only the OwnFiles of the managed table t. That is so in S3 and
// HDFS, where people declare tables over archives without EXTERNAL, unless t has its default folder.
func SparesOthers(snap *catalog.Snapshot, t *catalog.Table) bool {
	if connectors.Scheme(catalog.Canonical(t.Location)) == "" {
		return false
	}
	database, name, _ := strings.Cut(t.NamesInFolder()[0], ".")
	db := snap.Database(database)
	if db == nil {
		return true
	}
	// CREATE TABLE takes any other spelling of the default folder for a LOCATION of its own, and reads the files there.
	isDefaultIn := func(parent string) bool { return t.Location == catalog.NamedFolder(parent, name) }
	return !isDefaultIn(db.Location) && !slices.ContainsFunc(db.Former, isDefaultIn)
}

// NamesFolder reports whether the folder of t has the table's name.
func NamesFolder(t *catalog.Table) bool {
	return strings.HasSuffix(catalog.Canonical(t.Location), "/"+t.Name)
}

// OwnFiles divides the files in the folder of the managed table t into those that any warehouse and version wrote for
// it, and those that it has only found. In doubt, a file is found. writes has the commits of this warehouse.
func OwnFiles(
	ctx context.Context, set *connectors.Set, writes *catalog.Files, t *catalog.Table, files []connectors.Object,
) (own, found []connectors.Object, err error) {
	entries, err := labels(ctx, set, strings.TrimSuffix(t.Location, "/"))
	if err != nil {
		return nil, nil, err
	}
	e := evidence{table: t, writes: writes, label: matchLabels(entries, t.FullName()), stamps: stampsOf(t)}
	for _, entry := range entries {
		if stamp, isFormer := strings.CutPrefix(entry, formerLabel); isFormer && e.label == SameName {
			e.stamps = append(e.stamps, stamp)
		}
	}
	for _, name := range t.NamesInFolder() {
		e.externalStamps = append(e.externalStamps, ExternalStamp(name, t.Location))
	}
	for _, f := range files {
		switch isOwn, err := e.isOwn(f.Path); {
		case err != nil:
			return nil, nil, err
		case isOwn:
			own = append(own, f)
		default:
			found = append(found, f)
		}
	}
	return own, found, nil
}

// evidence is what tells the files of a managed table from others.
type evidence struct {
	table          *catalog.Table
	writes         *catalog.Files
	label          Match
	stamps         []string
	externalStamps []string // ALTER TABLE can make an external table managed
}

func (e evidence) isOwn(file string) (bool, error) {
	marks := MarksOf(file)
	byThisWarehouse, err := e.writes.Wrote(file)
	if marks.ForeignRows || err != nil {
		return false, err
	}
	switch {
	case byThisWarehouse:
		return e.wasWrittenForTable(file, marks.Stamp)
	case e.label == OtherName: // the file's warehouse may have renamed its table
		return false, nil
	case marks.Stamp != "":
		return slices.Contains(e.stamps, marks.Stamp), nil
	}
	// Up to version 0.2.0 there was no label, so only the folder's name tells its table.
	return ByWinnow(file) && (e.label == SameName || NamesFolder(e.table)), nil
}

// wasWrittenForTable is isOwn for a file of this warehouse.
func (e evidence) wasWrittenForTable(file, stamp string) (bool, error) {
	commit, err := e.writes.Commit(catalog.WriteOf(file), file)
	sinceCreation := commit.Number > e.table.ID // the catalog has one counter for both
	switch {
	case commit.Export: // scripts for Hive fill a table by writing to its folder
		return sinceCreation && stamp == ExportStamp(e.table.Location), err
	case stamp == "":
		return sinceCreation || e.label != OtherName, err
	}
	return slices.Contains(e.stamps, stamp) || slices.Contains(e.externalStamps, stamp), err
}
