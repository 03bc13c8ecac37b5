package iceberg

import (
	"context"

	"github.com/winnowdb/winnow/proto/budget"
)

// A manifest list that was cut between two blocks is still a valid Avro file. Only the totals of the summary can show
// that, but they are also too high, all of them and in all later snapshots, once a writer has not counted what it removed.

// doubt is the error for a file that has been parsed, but may be incomplete.
type doubt struct{ error }

// checkComplete compares a list with the totals. The error is a doubt unless the last commit confirms the loss.
func (v *version) checkComplete(ctx context.Context, list []*manifest) error {
	s, listed := v.snapshot.Summary, countFiles(list)
	err := checkCount(listed, int(s.DataFiles+s.DeleteFiles))
	mayBeEmpty := s.Operation == "delete" || s.Operation == "overwrite"
	switch {
	case listed < 0 || err == nil:
		return nil
	case len(list) == 0 && !mayBeEmpty,
		listed < v.keptFiles(ctx)+int(s.AddedData+s.AddedDeletes):
		return err
	}
	return doubt{err}
}

// keptFiles returns how many files of the previous snapshot are known to remain.
func (v *version) keptFiles(ctx context.Context) int {
	s := v.snapshot
	gone := int(s.Summary.RemovedData + s.Summary.RemovedDeletes)
	countsRemovals := s.Summary.Operation == "append" || s.Summary.AddedDeletes > 0 || gone > 0
	if !countsRemovals || s.parentList == "" {
		return 0
	}
	before := 0
	f := file{what: "manifest list", location: s.parentList}
	err := v.storage.parse(ctx, f, func(data []byte, memory *budget.Budget) error {
		list, err := v.parseManifestList(data, memory, memory)
		before = countFiles(list)
		return err
	})
	if err != nil { // it may have expired, and the query does not need it
		return 0
	}
	return max(0, before-gone)
}
