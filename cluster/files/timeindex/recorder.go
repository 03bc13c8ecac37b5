package timeindex

import (
	"slices"
	"sync"

	"github.com/winnowdb/winnow/connectors/stores/listing"
	"github.com/winnowdb/winnow/planner/timecolumn"
)

// Recorder collects the records of one scan, so that the index is written once. It is safe for concurrent use.
type Recorder struct {
	Index
	// Column returns the time column by which later queries may skip some files, or nil. A long scan drops the older
	// records of the files that it finds by their paths, which then stay unseen. Without the function, all are kept.
	Column func([]timecolumn.File) *timecolumn.Column

	mu      sync.Mutex
	records []Record
	needed  int // so many of the first records are of late files
	gaps    []Record
}

// Note adds a record.
func (r *Recorder) Note(record Record) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.records = append(r.records, record)
	if r.Column != nil && len(r.records)-r.needed > 2*listing.KeptFiles {
		newer := r.needed + listing.KeptFiles
		r.needed += len(r.onlyLate(r.records[r.needed:newer]))
		r.records = slices.Delete(r.records, r.needed, newer)
	}
}

// FilesOf returns the files of records.
func FilesOf(records []Record) []timecolumn.File {
	files := make([]timecolumn.File, len(records))
	for i, record := range records {
		files[i] = record.File
	}
	return files
}

// onlyLate deletes the records of the files that a query finds without the index.
func (r *Recorder) onlyLate(records []Record) []Record {
	files := FilesOf(records)
	column := r.Column(files)
	r.gaps = append(r.gaps, gapsOf(files, column)...)
	if column == nil {
		return nil
	}
	return slices.DeleteFunc(records, func(r Record) bool { return !r.IsLate(column) })
}

// IsLate reports whether a query that prunes by column can miss rows of the file unless it has the record.
func (r Record) IsLate(column *timecolumn.Column) bool {
	return r.Timeless || column.Excess(r.File) > 0
}

// Records returns the records, once the scan has ended.
func (r *Recorder) Records() []Record {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clip(r.records)
}
