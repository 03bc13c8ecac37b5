package logical

import (
	"context"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/timecolumn"
)

// FileFilter holds the conditions of a scan in the form in which a listing applies them. The zero value keeps all.
type FileFilter struct {
	Partitions catalog.Pruner     // nil: all are kept
	Time       *timecolumn.Column // how partitions and paths relate to the times of rows; nil: that is not known
	// Times reports for each range whether a row with such a time can be wanted; nil: any can. Calls must not overlap.
	Times func(ctx context.Context, rows []timecolumn.Range) ([]bool, error)
	// Files holds the only files to read, by the location of their partition, if planning has chosen them.
	Files map[string][]connectors.Object
}

// File is a data file of a table.
type File struct {
	connectors.Object
	Partition *catalog.PartitionSpec
	Rows      timecolumn.Range // the times that its rows can have
}
