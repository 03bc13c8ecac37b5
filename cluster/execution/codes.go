package execution

import (
	"github.com/winnowdb/winnow/proto/warning"
)

// The codes of warnings about what a scan leaves out.
var (
	UnregisteredFolder = warning.Define("UNREGISTERED_FOLDER", warning.RowsMissing, "a folder was not read, because it is not registered as a partition")
	MissedLateRows     = warning.Define("MISSED_LATE_ROWS", warning.RowsMissing, "a file with rows of the wanted time was skipped, because its path has another time")
)
