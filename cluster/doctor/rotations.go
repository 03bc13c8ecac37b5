package doctor

import (
	"path"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/layout"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/planner/timecolumn"
)

// This file finds the missed rotations of logs, whose rows are then in a file with another date.

// logName returns the path of f without its date, and without the numbers that follow a date in its name.
func (f datedFile) logName() string {
	folder, name := path.Split(textfile.UncompressedName(f.rest))
	year := f.period.From.Format("2006")
	folder, _, _ = strings.Cut(folder, year)
	before, after, _ := strings.Cut(name, year)
	return folder + before + "*" + strings.TrimLeft(after, "0123456789-_.:T")
}

// logs groups the files by logName, in the order of their dates.
func (d *Dates) logs() map[string][]datedFile {
	logs := map[string][]datedFile{}
	for _, f := range d.files {
		name := f.logName()
		logs[name] = append(logs[name], f)
	}
	return logs
}

// isRotated reports whether the files are in folders without dates, and mostly differ from others only in their dates.
func (d *Dates) isRotated() bool {
	newest := d.files[len(d.files)-1].rest
	folder, _ := d.layout.Period(newest, strings.LastIndexByte(newest, '/')+1)
	return !folder.Known() && 2*len(d.logs()) <= len(d.files)
}

// besideGaps returns the files before and after each missed rotation, with the times that the missing files would
// have had. Which of the two has those rows depends on whether a name is the start or the end of its file.
func (d *Dates) besideGaps(column *timecolumn.Column) (files []timecolumn.File) {
	if !d.Complete {
		return nil
	}
	for _, log := range d.logs() {
		var beside []timecolumn.File
		for i := 1; i < len(log); i++ {
			gap := layout.Period{From: log[i-1].period.To, To: log[i].period.From}
			if !gap.From.Before(gap.To) {
				continue
			}
			rows := timecolumn.Extent{Rows: column.RowsIn(gap)}
			for _, f := range log[i-1 : i+1] {
				beside = append(beside, timecolumn.File{Path: f.Path, Values: catalog.ParsePartitionName(f.rest), Extent: rows})
			}
		}
		// Names with random parts agree by chance, and then have a gap between any two.
		if hasNeighbours := len(beside)/2 < len(log)-1; hasNeighbours {
			files = append(files, beside...)
		}
	}
	return files
}
