package logical

import (
	"cmp"
	"context"
	"slices"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/timecolumn"
	"github.com/winnowdb/winnow/proto/warning"
)

// FileFilter holds the conditions of a scan in the form in which a listing applies them. The zero value keeps all.
type FileFilter struct {
	Asked      *catalog.Table     // the table, with the conditions that its catalog or projection needs
	Partitions catalog.Pruner     // nil: all are kept
	Misfits    *warning.List      // about invalid partition values that conditions were tested on; may be nil
	Time       *timecolumn.Column // how partitions and paths relate to the times of rows; nil: that is not known
	// QuietPartitions is like Partitions, but gives no warnings and notes no misfits. It is for partitions that are not read.
	QuietPartitions catalog.Pruner
	// Times reports for each range whether a row with such a time can be wanted; nil: any can. Calls must not overlap.
	Times func(ctx context.Context, rows []timecolumn.Range) ([]bool, error)
	// Files holds the only files to read, by the location of their partition, if planning has chosen them.
	Files map[string][]catalog.Object
}

// File is a data file of a table.
type File struct {
	catalog.Object
	Partition *catalog.PartitionSpec
	Rows      timecolumn.Range // the times that its rows can have
}

// PartitionOf returns a partition of t as a scan reads it.
func PartitionOf(t *catalog.Table, spec catalog.PartitionSpec) Partition {
	name := make([]byte, 0, 128)
	for i, v := range spec.Values {
		if i > 0 {
			name = append(name, '/')
		}
		name = append(append(append(name, t.Partition[i].Name...), '='), v.Text...)
		if v.Null {
			name = append(name, datatype.DefaultPartition...)
		}
	}
	return Partition{Name: string(name), Location: spec.Location, Values: spec.Values, Own: spec.Own}
}

// Over returns a copy of n that reads only the given files.
func (n *Scan) Over(files []File) *Scan {
	pruned := *n.Pruned
	pruned.Partitions, pruned.Unlisted = nil, false
	pruned.Filter.Files = map[string][]catalog.Object{}
	seen := map[[2]string]bool{} // two partitions may share a folder
	byPath := func(a, b File) int { return cmp.Compare(a.Path, b.Path) }
	for _, f := range slices.SortedStableFunc(slices.Values(files), byPath) {
		p := PartitionOf(n.Table, *f.Partition)
		if !seen[[2]string{p.Name, p.Location}] {
			seen[[2]string{p.Name, p.Location}] = true
			pruned.Partitions = append(pruned.Partitions, p)
		}
		have := pruned.Filter.Files[p.Location]
		repeated := len(have) > 0 && have[len(have)-1].Path == f.Path
		if !repeated || n.Table.Format.Links() { // a file counts as often as manifests name it
			pruned.Filter.Files[p.Location] = append(have, f.Object)
		}
	}
	scan := *n
	scan.Pruned = &pruned
	return &scan
}
