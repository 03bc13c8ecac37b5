package catalog

import (
	"context"

	"github.com/winnowdb/winnow/exec/prune/zonemap"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Version is one state of a table whose own metadata lists its files. It never changes.
type Version interface {
	// Format returns the name of the table format, for messages.
	Format() string
	// String names the version, for EXPLAIN.
	String() string
	// PartitionedBy returns the columns from which the partitions of new files are derived.
	PartitionedBy() []string
	// FormerNames returns the other names that a column has had, as far as they are recorded.
	FormerNames(column int) []string
	// Files returns the data files that keep does not rule out, in the order of their paths. keep may be nil.
	Files(ctx context.Context, keep ZoneFilter) (*FileList, error)
	// Prepare tells a scan how to find the columns of the table in those files.
	Prepare(scan *winnowpb.Scan)
}

// ZoneFilter tests the conditions of a query on zones, which are files or sets of files. column returns what is known
// about a column, or about the field of a struct to which the further names lead; nil if nothing is. Calls must not
// overlap.
type ZoneFilter func(zones int, column func(path []string) *zonemap.Column) []zonemap.Verdict

// FileList holds the files of a Version that a scan reads.
type FileList struct {
	Files       []Object
	Rows        int64 // in Files, including deleted ones
	DeleteFiles int   // that apply to Files
	Warnings    warning.List

	TotalFiles                int // before pruning; -1: not known
	Manifests, TotalManifests int // those that were read, and all
}
