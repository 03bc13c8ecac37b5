package timeindex

import (
	"slices"
	"sync"
)

// Recorder collects the records of one scan, so that the index is written once. It is safe for concurrent use.
type Recorder struct {
	Index

	mu      sync.Mutex
	records []Record
}

// Note adds a record.
func (r *Recorder) Note(record Record) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.records = append(r.records, record)
}

// Records returns the records so far.
func (r *Recorder) Records() []Record {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clip(r.records)
}
